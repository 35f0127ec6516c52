#include "actors/api/files/archive_commit.hpp"

#include "actors/api/files/commit_batch.hpp"
#include "actors/api/files/receive_body.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/serving/file_client.hpp"
#include "crypto/digest.hpp"
#include "objects/file_lists.hpp"
#include "store/file_path.hpp"
#include "util/json_texts.hpp"
#include "util/values.hpp"
#include "util/work_meter.hpp"

#include <set>

namespace holdfast::api {

namespace {

/// Finds before the first commit what would make a later one fail.
void check_extracted_name(const request_context& ctx, const msg::object_view& view, const std::string& prefix,
                          const std::string& path, std::set<std::string>& checked) {
  const auto refuse = [&](unsigned status, const std::string& cause) {
    throw api_error(
        file_error({status, cause + "; nothing was stored"}, prefix, path, ctx.head().method_name));
  };
  msg::work_meter::spend(100);
  ctx.require(prefix, "post", shown_key(prefix, path));
  if (const auto defect = path.ends_with('/') ? msg::directory_defect(path) : msg::path_defect(path);
      !defect.empty())
    refuse(http_status::unprocessable_content, "Invalid file path: " + defect);
  const auto store = msg::store_prefix(prefix);
  require_writable_name(prefix, path, ctx.head().method_name);
  if (view.get(store, path + '/'))
    refuse(http_status::conflict, "A directory has that name");
  auto parent = path;
  for (auto slash = parent.rfind('/'); slash != std::string::npos; slash = parent.rfind('/')) {
    parent.resize(slash);
    if (!checked.insert(parent).second)
      break;
    if (view.get(store, parent))
      refuse(http_status::conflict, parent + " is a file, and the archive needs a directory there");
  }
}

/// Appends texts to a list in the JSON body of a response.
void append_to_body(net::http_response& response, std::string_view list,
                    const std::vector<std::string>& added) {
  auto body = json::parse(response.body);
  if (added.empty() || !body || !body->IsObject())
    return;
  auto all = json::texts_at(*body, list);
  all.insert(all.end(), added.begin(), added.end());
  json::set_member(*body, list, json::make_texts(all, body->GetAllocator()), body->GetAllocator());
  response.body = json::compact(*body);
}

} // namespace

boost::asio::awaitable<net::http_response> commit_archive(request_context& ctx, const file_commit& archive,
                                                          const std::string& key) {
  const auto& own = archive.names.front();
  const auto directory = own.path.substr(0, own.path.rfind('/') + 1);
  msg::unpack_wish wish{own.content, own.path.substr(directory.size())};
  const auto content = co_await ctx.first_loop().files.unpack(std::move(wish));
  if (content->why)
    throw api_error(file_error(content->why, archive.prefix, own.path, ctx.head().method_name));
  auto view = co_await ctx.view(msg::consistency::local);
  auto warnings = content->warnings;
  auto plan = [&] {
    auto first = archive;
    first.holders = content->holders;
    commit_batch batch(std::move(first));
    batch.add(own.path, own.content);
    std::vector<file_commit> out;
    std::set<std::string> checked;
    warnings.resize(content->warnings.size());
    for (const auto& file : content->files) {
      const auto path = directory + file.path;
      check_extracted_name(ctx, *view, archive.prefix, path, checked);
      if (path == own.path) {
        warnings.push_back(file.path + " was left out: it would replace the archive");
        continue;
      }
      if (batch.full()) {
        out.push_back(batch.commit());
        batch.clear();
      }
      batch.add(path, file.content);
    }
    out.push_back(batch.commit());
    return out;
  };
  const auto commits = co_await ctx.made(std::move(plan));
  view.reset();
  auto response = co_await commit_on_active(ctx, commits.front(), key);
  if (http_status::is_error(response.status))
    co_return response;
  for (std::size_t part = 1; part < commits.size(); ++part) {
    auto part_key = net::sha256_hex(key + '/' + std::to_string(part)).substr(0, 32);
    auto next = co_await commit_on_active(ctx, commits[part], std::move(part_key));
    if (http_status::is_error(next.status)) {
      append_to_body(next, "Messages", {"Only a part of the archive was published: upload it again"});
      std::erase_if(next.headers, [](const auto& header) {
        return util::equal_ignoring_case(header.first, "x-holdfast-not-done");
      });
      co_return next;
    }
  }
  append_to_body(response, "Warnings", warnings);
  co_return response;
}

} // namespace holdfast::api
