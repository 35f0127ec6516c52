#include "tools/chaos/workload/file_clients.hpp"

#include "crypto/digest.hpp"
#include "util/http_status.hpp"

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <cstring>
#include <string_view>

namespace holdfast::chaos {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t paths_each = 6;
constexpr std::size_t small_bytes = std::size_t{64} << 10;
constexpr unsigned repeat_share = 6; ///< one upload in so many has content that others have too
constexpr unsigned repeated_contents = 4;
constexpr milliseconds shortest_patience = 20s; ///< a large file takes its time

std::string random_bytes(std::uint64_t seed, std::size_t size) {
  std::mt19937_64 dice{seed};
  std::string out(size, '\0');
  for (std::size_t at = 0; at < size; at += sizeof(std::uint64_t)) {
    const std::uint64_t word = dice();
    std::memcpy(out.data() + at, &word, std::min(sizeof word, size - at));
  }
  return out;
}

/// Refusals that a client may take for a fact: nothing was changed.
op_outcome outcome_of(const seen_answer& seen) {
  if (seen.answered &&
      (seen.status == http_status::insufficient_storage || seen.status == http_status::not_implemented))
    return op_outcome::refused;
  return classify_write(seen);
}

/// The digest in an ETag "SHA256:<64 hex>", with the quotes.
std::string digest_in(std::string_view tag) {
  constexpr std::string_view mark = "\"SHA256:";
  return tag.starts_with(mark) && tag.ends_with('"')
             ? std::string{tag.substr(mark.size(), tag.size() - mark.size() - 1)}
             : std::string{tag};
}

} // namespace

struct file_clients::client {
  unsigned number;
  std::mt19937_64 dice;
  std::int64_t next = 0;
  unsigned named = 0; ///< how many paths it has had
  std::vector<std::string> paths{};

  std::uint64_t below(std::uint64_t limit) { return dice() % limit; }
  std::string new_path() { return "chaos/" + std::to_string(number) + "/" + std::to_string(named++); }
};

file_clients::file_clients(cluster& over, const scenario& what, run_record& record, std::uint64_t seed)
    : cluster_(over), mix_(what.files), patience_(std::max(what.patience, shortest_patience)),
      record_(record), seed_(seed) {}

asio::awaitable<void> file_clients::prepare() {
  if (mix_.clients == 0)
    co_return;
  auto* active = co_await cluster_.find_active(cluster_.limit(30s));
  if (!active)
    throw std::runtime_error("no member became active");
  const auto got =
      co_await cluster_.ask(*active, "POST", "/api/v3/files/chaos/first", "first", cluster_.limit(patience_));
  if (got.seen.answered && got.seen.status == http_status::not_implemented)
    throw missing_ability("the daemon stores no files");
  if (!got.ok())
    throw std::runtime_error("cannot upload a file: " + got.text());
}

void file_clients::start(asio::any_io_executor executor) {
  const auto done = [this](const std::exception_ptr& error) {
    --running_;
    try {
      if (error)
        std::rethrow_exception(error);
    } catch (const std::exception& why) {
      failure_ = why.what();
    }
  };
  for (unsigned i = 0; i < mix_.clients; ++i, ++running_)
    asio::co_spawn(executor, run(i), done);
}

asio::awaitable<void> file_clients::stop() {
  stopping_ = true;
  while (running_ > 0)
    co_await sleep_for(10ms);
}

asio::awaitable<void> file_clients::run(unsigned number) {
  client who{number, std::mt19937_64{seed_ * 7919 + number}, now_ns()};
  for (std::size_t i = 0; i < paths_each; ++i)
    who.paths.push_back(who.new_path());
  while (!stopping_) {
    if (mix_.rate > 0) {
      const auto now = now_ns();
      who.next =
          std::max(who.next + static_cast<std::int64_t>(1'000'000'000LL * mix_.clients / mix_.rate), now);
      co_await sleep_for(std::chrono::nanoseconds{who.next - now});
    }
    if (!stopping_)
      co_await one_operation(who);
  }
}

std::string file_clients::draw_content(client& who, bool large) const {
  const auto longest = large ? std::size_t{mix_.largest_kib} << 10U : small_bytes;
  if (who.below(repeat_share) == 0)
    return random_bytes(who.below(repeated_contents), longest);
  return random_bytes(who.dice(), static_cast<std::size_t>(who.below(longest + 1)));
}

asio::awaitable<api_answer> file_clients::send(client& who, file_operation& op, std::string body) {
  static constexpr const char* methods[] = {"POST", "GET", "DELETE"};
  const auto all = cluster_.enrolled();
  auto& to = *all[who.below(all.size())];
  api_call call;
  call.method = methods[static_cast<int>(op.kind)];
  call.target = "/api/v3/files/" + op.path;
  call.body = std::move(body);
  call.time = patience_;
  op.called = now_ns();
  auto got = co_await cluster_.client().call(cluster_.place(to), std::move(call));
  op.note = "member " + std::to_string(to.number) + " " + (got.ok() ? std::to_string(got.seen.status) : got.text());
  co_return got;
}

asio::awaitable<void> file_clients::one_operation(client& who) {
  auto& path = who.paths[who.below(paths_each)];
  const auto draw = who.below(mix_.small + mix_.large + mix_.get + mix_.remove);
  file_operation op;
  op.path = path;
  std::string body;
  if (draw < mix_.small + mix_.large) {
    body = draw_content(who, draw >= mix_.small);
    op.digest = net::sha256_hex(body);
  } else {
    op.kind = draw < mix_.small + mix_.large + mix_.get ? file_op::get : file_op::remove;
  }
  const auto got = co_await send(who, op, std::move(body));
  const bool absent = got.seen.answered && got.seen.status == http_status::not_found;
  if (op.kind == file_op::get) {
    op.outcome = got.ok() || absent ? op_outcome::ok : op_outcome::unknown;
    op.digest = got.ok() ? net::sha256_hex(got.body) : "";
    op.told = got.ok() ? digest_in(got.etag) : "";
  } else {
    op.outcome = op.kind == file_op::remove && absent ? op_outcome::ok : outcome_of(got.seen);
    if (op.outcome == op_outcome::unknown) // what comes later would say little about this path
      path = who.new_path();
  }
  record_.files.push_back(std::move(op));
  if (!got.ok() && !absent)
    co_await sleep_for(20ms);
}

} // namespace holdfast::chaos
