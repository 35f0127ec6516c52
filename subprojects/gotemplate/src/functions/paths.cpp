// Sprig's functions on slash-separated paths. They are lexical and never access files.
#include "function.hpp"

#include <utility>

namespace holdfast::gotemplate {
namespace {

value clean_path(context& ctx, std::string_view path) {
  const bool absolute = path.starts_with('/');
  list_builder segments(ctx);
  std::size_t count = 0; // those after it were cancelled by ".."
  while (!path.empty()) {
    ctx.charge(1);
    const std::string_view segment = path.substr(0, path.find('/'));
    path.remove_prefix(std::min(segment.size() + 1, path.size()));
    if (segment == ".." && count > 0 && segments.items()[count - 1].as_string() != "..") {
      --count;
    } else if (!segment.empty() && segment != "." && (segment != ".." || !absolute)) {
      if (count == segments.items().size())
        segments.push({});
      segments.items()[count++] = value::of_string(segment);
    }
  }
  if (count == 0)
    return value::of_string(absolute ? "/" : ".");
  text_builder out(ctx);
  std::string_view separator = absolute ? "/" : "";
  for (const value segment : segments.items().first(count)) {
    out.append(std::exchange(separator, "/"));
    out.append(segment.as_string());
  }
  return out.finish();
}

value path_base(context&, arguments a) {
  std::string_view path = a[0].as_string();
  if (path.empty())
    return value::of_string(".");
  path = path.substr(0, path.find_last_not_of('/') + 1);
  return value::of_string(path.empty() ? "/" : path.substr(path.rfind('/') + 1));
}

value path_directory(context& ctx, arguments a) {
  const std::string_view path = a[0].as_string();
  return clean_path(ctx, path.substr(0, path.rfind('/') + 1));
}

value path_extension(context&, arguments a) {
  const std::string_view path = a[0].as_string();
  const std::size_t at = path.find_last_of("./");
  return value::of_string(at != path.npos && path[at] == '.' ? path.substr(at) : "");
}

constexpr function path_table[] = {
    {"base", "s", path_base},
    {"dir", "s", path_directory},
    {"ext", "s", path_extension},
    {"clean", "s", [](context& ctx, arguments a) { return clean_path(ctx, a[0].as_string()); }},
    {"isAbs", "s", [](context&, arguments a) { return value::of_bool(a[0].as_string().starts_with('/')); }},
};

} // namespace

function_table path_functions() {
  return path_table;
}

} // namespace holdfast::gotemplate
