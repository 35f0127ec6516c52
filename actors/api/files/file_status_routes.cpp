// system/consensus/files: what each member holds of the files, as this one knows it; and what an operator may ask the
// room of files to do. Requirements: PRE-07, C-23.
#include "actors/api/files/file_routes.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/router.hpp"
#include "actors/serving/file_client.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"
#include "util/json_value.hpp"

#include <utility>
#include <vector>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

constexpr std::size_t longest_file_order = 4096;

std::string held_by_json(const msg::member_files& member, bool own, std::uint64_t rate) {
  return msg::json_object()
      .text("Id", member.consensus_id)
      .flag("Self", own)
      .flag("Heard", member.heard)
      .number("Names", member.state.names)
      .number("Bytes", member.state.bytes)
      .number("Missing", member.state.missing)
      .number("MissingBytes", member.state.missing_bytes)
      .number("FreeBytes", member.state.free_bytes)
      .flag("Full", member.state.full)
      .flag("RootFailed", member.state.root_failed)
      .number("Rate", rate)
      .take();
}

/// `own_id`: ConsensusID of this node. Only its own rate is known.
std::string files_status_json(const msg::files_status& status, const std::string& own_id) {
  std::vector<std::string> members{held_by_json({own_id, true, status.own}, true, status.pull_rate)};
  for (const auto& member : status.others)
    members.push_back(held_by_json(member, false, 0));
  std::vector<std::string> lost;
  for (const auto& name : status.lost)
    lost.push_back(msg::json_string(name));
  std::vector<std::string> missing;
  for (const auto& name : status.missing)
    missing.push_back(msg::json_string(name));
  return msg::json_object()
      .raw("Members", msg::json_list(members))
      .number("Uploads", status.uploads)
      .number("Bad", status.bad)
      .number("Repaired", status.repaired)
      .number("Strangers", status.strangers)
      .number("Aside", status.aside)
      .text("AsideDirectory", status.aside_directory)
      .raw("ScrubbedSeconds", std::to_string(status.scrubbed_s))
      .raw("Lost", msg::json_list(lost))
      .raw("MissingNames", msg::json_list(missing))
      .text("SharesTreeWith", status.shares_tree_with)
      .text("NamesClash", status.names_clash)
      .text("Trouble", status.trouble)
      .text("RootTrouble", status.root_trouble)
      .take();
}

[[noreturn]] void refuse_file_order(const request_context& ctx, std::string why, unsigned status) {
  throw api_error({"system", "files", ctx.head().method_name, {std::move(why)}, status});
}

awaitable<net::http_response> get_files_status(request_context& ctx, std::string own_id) {
  const auto status = co_await ctx.first_loop().files.status();
  if (!status)
    refuse_file_order(ctx, "The file service of this node does not respond: try again in a moment",
                      http_status::service_unavailable);
  co_return json_response(files_status_json(*status, own_id));
}

/// {"Verb":"verify|adopt","Path":"files/a"}; an empty path means everything.
awaitable<net::http_response> post_file_order(request_context& ctx) {
  auto& files = ctx.first_loop().files;
  const auto body = co_await ctx.json_body(longest_file_order);
  const auto doc = json::parse(body);
  if (!doc || !doc->IsObject())
    refuse_file_order(ctx, R"(The body must be an object such as {"Verb":"verify","Path":"files/a"})",
                      http_status::bad_request);
  const std::string verb(json::text_at(*doc, "Verb"));
  const std::string path(json::text_at(*doc, "Path"));
  if (verb != "verify" && verb != "adopt")
    refuse_file_order(ctx, "Verb must be verify or adopt, not '" + verb + "'", http_status::bad_request);
  auto why = co_await files.control(
      verb == "verify" ? msg::file_operation::verify : msg::file_operation::adopt, path);
  if (why.status == msg::outcome::pending)
    co_return json_response(msg::json_string(why.text), http_status::accepted);
  if (why)
    refuse_file_order(ctx, std::move(why.text), http_status::conflict);
  co_return empty_response(http_status::no_content);
}

} // namespace

void add_file_status_routes(router& routes, std::function<std::string()> own_id) {
  routes.add(net::http_method::get, "system/consensus/files", admit::right("system", "list"),
             [own_id = std::move(own_id)](request_context& ctx) { return get_files_status(ctx, own_id()); });
  routes.add(net::http_method::post, "system/consensus/files", admit::superuser(), post_file_order);
}

} // namespace holdfast::api
