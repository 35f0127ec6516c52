// system/consensus/files: what each member holds of the files, as this one knows it; and what an operator may ask the
// room of files to do. Requirements: PRE-07, C-23.
#include "actors/api/files/file_routes.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/router.hpp"
#include "actors/serving/file_client.hpp"
#include "util/http_status.hpp"
#include "util/json_fields.hpp"
#include "util/json_value.hpp"

#include <utility>
#include <vector>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

constexpr std::size_t longest_file_order = 4096;

/// `own_id`: ConsensusID of this node. Only its own rate is known.
std::string files_status_json(const msg::files_status& status, const std::string& own_id) {
  auto members = status.others;
  members.insert(members.begin(), {own_id, true, status.own});
  const json::objects held(members, [&](auto& map, const msg::member_files& member) {
    const bool own = &member == members.data();
    const auto& state = member.state;
    map("Id", member.consensus_id, "Self", own, "Heard", member.heard, "Names", state.names, "Bytes",
        state.bytes);
    map("Missing", state.missing, "MissingBytes", state.missing_bytes, "FreeBytes", state.free_bytes);
    map("Full", state.full, "RootFailed", state.root_failed, "Rate", own ? status.pull_rate : 0);
  });
  return json::encode(json::object([&](auto& map) {
    map("Members", held, "Uploads", status.uploads, "Bad", status.bad, "Repaired", status.repaired);
    map("Strangers", status.strangers, "Aside", status.aside, "AsideDirectory", status.aside_directory);
    map("ScrubbedSeconds", status.scrubbed_s, "Lost", status.lost, "MissingNames", status.missing);
    map("SharesTreeWith", status.shares_tree_with, "NamesClash", status.names_clash);
    map("Trouble", status.trouble, "RootTrouble", status.root_trouble);
  }));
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
