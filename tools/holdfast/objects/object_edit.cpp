// Writes that depend on what the object was: patches, and the global flag --ref.

#include "tools/holdfast/input/param_input.hpp"
#include "tools/holdfast/objects/object_commands.hpp"
#include "util/limit_values.hpp"

#include <algorithm>

namespace holdfast::cli {

namespace {

struct object_version {
  document content;
  std::string etag;
};

object_version fetch_version(context& c, const std::string& path) {
  request what;
  what.path = path;
  const reply answer = c.server().call(std::move(what));
  return {parse_json(answer.body, "the response"), answer.header("etag")};
}

request write_request_to(const std::string& method, const std::string& path,
                         const std::optional<std::string>& body) {
  request what;
  what.method = method;
  what.path = path;
  what.body = body;
  return what;
}

document send_write(context& c, request what) {
  const reply answer = c.server().call(std::move(what));
  return answer.body.empty() ? document() : parse_json(answer.body, "the response");
}

document send_if_unchanged(context& c, request what, const object_version& seen) {
  if (seen.etag.empty())
    throw failure{"the server sends no ETag for " + what.path +
                  ", which this change needs; nothing was changed"};
  what.headers.emplace_back("If-Match", seen.etag);
  return send_write(c, std::move(what));
}

document read_reference(const context& c) {
  return read_argument(c.config.reference, c.warnings(), c.config.types);
}

void require_reference(bool matches, const std::string& path) {
  if (!matches)
    throw failure{path + " no longer matches --ref; nothing was changed. Read it again"};
}

bool fits_one_request(const document& patch, const std::string& text) {
  constexpr std::size_t largest_patch = std::size_t{7} << 20;
  const auto changes =
      std::count_if(patch.Begin(), patch.End(), [](const value& step) { return step["op"] != "test"; });
  return text.size() <= largest_patch && static_cast<std::size_t>(changes) <= msg::limit_of::patch_steps;
}

} // namespace

document edit_object(context& c, const std::string& path, const std::function<void(document&)>& edit) {
  const auto reference = c.config.reference.empty() ? document() : read_reference(c);
  const auto before = fetch_version(c, path);
  document after;
  after.CopyFrom(before.content, after.GetAllocator());
  edit(after);
  const auto patch = reference.IsNull() ? make_patch(before.content, after)
                                        : make_patch_against(reference, before.content, after);
  if (const auto text = to_compact(patch); before.etag.empty() || fits_one_request(patch, text))
    return c.server().send("PATCH", path, text);
  // The ETag takes the place of the tests, which repeat every old value.
  require_reference(reference.IsNull() || reference == before.content, path);
  return send_if_unchanged(
      c, write_request_to("PATCH", path, R"([{"op":"replace","path":"","value":)" + to_compact(after) + "}]"),
      before);
}

document send_guarded(context& c, const std::string& method, const std::string& object_path,
                      const std::string& below, const std::optional<std::string>& body) {
  const auto path = below.empty() ? object_path : join(object_path, below);
  if (c.config.reference.empty())
    return send_write(c, write_request_to(method, path, body));
  const auto reference =
      below.empty() ? read_reference(c)
                    : read_param_value(c.config.reference, {}, c.config.types, [](const std::string&) {});
  // The object is read first, so a change between the two reads fails the write.
  const auto seen = fetch_version(c, object_path);
  const auto is_old_value = [&] {
    const auto old = c.server().get(path);
    return reference == old || (old.IsString() && string_of(old) == c.config.reference);
  };
  require_reference(reference == seen.content || (!below.empty() && is_old_value()), path);
  return send_if_unchanged(c, write_request_to(method, path, body), seen);
}

} // namespace holdfast::cli
