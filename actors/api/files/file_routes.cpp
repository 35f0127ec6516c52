#include "actors/api/files/file_routes.hpp"

#include "actors/api/files/receive_body.hpp"
#include "actors/api/files/send_file.hpp"
#include "actors/api/files/upload_conditions.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/router.hpp"
#include "actors/api/objects/run_write.hpp"
#include "crypto/random.hpp"
#include "objects/file_lists.hpp"
#include "store/file_path.hpp"

namespace holdfast::api {

namespace {

using boost::asio::awaitable;
using net::http_method;
using net::http_response;

std::string files_prefix_of(const request_context& ctx) {
  return std::string(ctx.path.substr(0, ctx.path.find('/')));
}

/// Keys of files begin with a slash, which the path does not show. The router asked for the right to any file.
std::string admitted_path(const request_context& ctx, std::string_view action) {
  std::string path(ctx.param("path"));
  const auto prefix = files_prefix_of(ctx);
  ctx.require(prefix, action, shown_key(prefix, path));
  if (action != "get")
    require_writable_name(prefix, path, ctx.head().method_name);
  return path;
}

/// The key of a directory: "/a/b" and "a/b/" are "a/b/".
std::string directory_asked(const request_context& ctx) {
  auto text = ctx.head().query_value("path").value_or("");
  while (text.starts_with('/'))
    text.remove_prefix(1);
  while (text.ends_with('/'))
    text.remove_suffix(1);
  return text.empty() ? std::string() : std::string(text) + '/';
}

awaitable<http_response> get_file_list(request_context& ctx) {
  const auto prefix = files_prefix_of(ctx);
  const auto directory = directory_asked(ctx);
  const bool all = ctx.query_flag("all");
  // Without a right to any file there is nothing to look for.
  if (ctx.who && !ctx.who->may_in_part(prefix, "list", ""))
    co_return json_response("[]");
  if (stands_alone(ctx.first_loop()))
    co_await ctx.first_loop().files.control(msg::file_operation::look, prefix + '/' + directory);
  const auto view = co_await ctx.view();
  const auto visible = [&ctx, &prefix](std::string_view key) {
    return ctx.may(prefix, "list", key) && !ctx.who->hidden(prefix, key);
  };
  std::function<bool(std::string_view)> readable;
  if (ctx.query_flag("details"))
    readable = [&ctx, &prefix](std::string_view key) { return ctx.may(prefix, "get", key); };
  auto list = [&] { return list_files(*view, prefix, directory, all, visible, readable); };
  co_return json_response(co_await ctx.made(std::move(list)));
}

awaitable<void> get_file(request_context& ctx) {
  auto path = admitted_path(ctx, "get");
  co_await send_file(ctx, files_prefix_of(ctx), std::move(path));
}

/// POST files/b?from=/a: the same content under another name, without a byte of it.
awaitable<void> name_again(request_context& ctx, const std::string& prefix, const std::string& path,
                           std::string_view from) {
  while (from.starts_with('/'))
    from.remove_prefix(1);
  if (from.empty() || ctx.query_flag("explode") || !ctx.head().header("x-drp-sha256sum").empty())
    throw api_error(
        undecodable("POST", "from must name a file, and cannot be combined with explode or a digest"));
  const auto conditions = co_await resolve_upload_conditions(ctx, prefix, path);
  file_commit commit;
  commit.prefix = prefix;
  commit.names.push_back({path, {}});
  commit.if_match = conditions.if_match;
  commit.if_none_match = conditions.if_none_match;
  commit.from = from;
  commit.move = ctx.query_flag("move");
  auto key = ctx.idempotency_key();
  if (key.empty())
    key = "upload-" + net::random_text(24);
  auto answer = co_await commit_on_active(ctx, commit, std::move(key));
  co_await ctx.exchange->respond(std::move(answer));
}

awaitable<void> create_directory(request_context& ctx, const std::string& prefix, const std::string& path) {
  file_commit commit;
  commit.prefix = prefix;
  commit.names.push_back({path + '/', {}});
  auto key = "upload-" + net::random_text(24);
  auto answer = co_await commit_on_active(ctx, commit, std::move(key));
  co_await ctx.exchange->respond(std::move(answer));
}

awaitable<void> post_file(request_context& ctx) {
  auto path = admitted_path(ctx, "post");
  auto prefix = files_prefix_of(ctx);
  const auto& head = ctx.head();
  // The slash makes earlier releases refuse the request instead of storing an empty file.
  const bool directory = head.path.ends_with('/') && ctx.query_flag("directory") &&
                         head.content_length.value_or(0) == 0 && head.header("transfer-encoding").empty();
  const auto defect = msg::path_defect(head.path.ends_with('/') && !directory ? path + '/' : path);
  if (!defect.empty()) {
    const file_failure why{http_status::unprocessable_content, "Invalid file path: " + defect};
    throw api_error(file_error(why, prefix, path, head.method_name));
  }
  if (directory)
    co_return co_await create_directory(ctx, prefix, path);
  const auto from = head.query_value("from");
  if ((from && (!from->empty() || head.content_length.value_or(0) == 0)) || ctx.query_flag("move")) {
    co_await name_again(ctx, prefix, path, from.value_or(""));
    co_return;
  }
  const bool explode = ctx.query_flag("explode");
  received_upload what{std::move(prefix), std::move(path), explode};
  co_await receive_upload(ctx, std::move(what));
}

awaitable<http_response> delete_file(request_context& ctx) {
  const auto path = admitted_path(ctx, "delete");
  const auto prefix = files_prefix_of(ctx);
  if (stands_alone(ctx.first_loop())) {
    const auto now = co_await ctx.view(msg::consistency::local);
    if (!find_file(*now, prefix, path)) // it may have been put into the tree by hand
      co_await ctx.first_loop().files.control(msg::file_operation::look, prefix + '/' + path);
  }
  const bool recursive = ctx.query_flag("recursive");
  if (recursive)
    ctx.most_changes = 2 * most_committed_names;
  planner plan = [&ctx, &prefix, &path, recursive](const msg::view_ptr& view) {
    const auto require = [&](std::string_view name) {
      ctx.require(prefix, "delete", shown_key(prefix, name));
    };
    return recursive ? plan_recursive_delete(view, prefix, path, require)
                     : plan_file_delete(view, prefix, path);
  };
  auto answer = co_await run_write(ctx, std::move(plan));
  if (ctx.written_at != 0)
    co_await ctx.first_loop().files.drawn(ctx.written_at);
  co_return answer;
}

} // namespace

void add_file_routes(router& routes) {
  for (const char* prefix : {"files", "isos"}) {
    const auto one = std::string(prefix) + "/{path*}";
    routes.add(http_method::get, prefix, admit::own_view(), get_file_list);
    routes.add(route{http_method::get, one, admit::part_of_right(prefix, "get"), raw_handler{get_file}});
    routes.add(route{http_method::post, one, admit::part_of_right(prefix, "post"), raw_handler{post_file}});
    routes.add(http_method::del, one, admit::part_of_right(prefix, "delete"), delete_file);
  }
}

} // namespace holdfast::api
