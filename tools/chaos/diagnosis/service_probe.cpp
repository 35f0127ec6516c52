#include "tools/chaos/diagnosis/service_probe.hpp"

#include "tools/chaos/cluster/conditions.hpp"

#include <set>

namespace holdfast::chaos {

using namespace std::chrono_literals;

namespace {

/// The newest ones, which are the least likely to be on every member.
std::set<std::string> uploaded_paths(const run_record& record) {
  constexpr std::size_t most = 64;
  std::set<std::string> out;
  for (auto op = record.files.rbegin(); op != record.files.rend() && out.size() < most; ++op) {
    if (op->kind == file_op::put && op->outcome == op_outcome::ok)
      out.insert(op->path);
  }
  return out;
}

/// Clients may have deleted a file meanwhile; `no-lost-file` judges that. Returns why the request keeps failing.
asio::awaitable<std::string> insist(cluster& on, std::string method, std::string path, std::string body,
                                    milliseconds limit) {
  std::string failure = "no member is active";
  for (const auto end = now_ns() + limit / 1ns; now_ns() < end; co_await sleep_for(200ms)) {
    auto* active = co_await on.find_active(0ms);
    if (active == nullptr)
      continue;
    const auto got = co_await on.ask(*active, method, path, body, limit);
    if (got.ok() || (method == "GET" && got.seen.status == http_status::not_found))
      co_return "";
    failure = "member " + std::to_string(active->number) + " " + got.text();
  }
  co_return failure;
}

} // namespace

asio::awaitable<std::string> lost_service(cluster& on, const run_record& record, milliseconds limit) {
  // A full store still takes small writes and those that add nothing.
  const auto key = "/api/v3/kv/chaos-probe-" + std::to_string(now_ns());
  if (const auto why = co_await insist(on, "PUT", key, std::string(8192, 'x'), limit); !why.empty())
    co_return "writes fail: " + why;
  for (const auto end = now_ns() + limit / 1ns; on.config().spec.virtual_ip; co_await sleep_for(200ms)) {
    if (const bool answers = co_await address_answers(on); answers)
      break;
    if (now_ns() > end)
      co_return "nothing responds at the virtual IP";
  }
  const auto paths = uploaded_paths(record);
  for (const auto& path : paths) {
    auto why = co_await insist(on, "GET", "/api/v3/files/" + path, "", limit);
    if (!why.empty())
      co_return why.insert(0, "the file " + path + " is not served: ");
  }
  co_return "";
}

} // namespace holdfast::chaos
