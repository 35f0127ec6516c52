#include "store/file_path.hpp"

#include "util/utf8.hpp"

#include <algorithm>

namespace holdfast::msg {

namespace {

std::string component_defect(std::string_view name) {
  if (name.empty())
    return "the path has an empty component";
  if (name == "." || name == "..")
    return "\".\" and \"..\" are not allowed";
  if (name.size() > longest_path_component)
    return "a name is longer than 255 bytes";
  return {};
}

} // namespace

std::string path_defect(std::string_view key) {
  if (key.size() > longest_file_path)
    return "the path is longer than 1000 bytes";
  const auto control = [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; };
  if (std::any_of(key.begin(), key.end(), control))
    return "the path contains control characters";
  if (std::count(key.begin(), key.end(), '/') >= static_cast<std::ptrdiff_t>(deepest_file_path))
    return "the path has more than 60 components";
  if (!valid_utf8(key))
    return "the path is not valid UTF-8";
  if (key.substr(0, key.find('/')) == private_directory)
    return "that directory is reserved for the server";
  for (std::size_t at = 0;;) {
    const auto slash = key.find('/', at);
    if (auto defect = component_defect(key.substr(at, slash - at)); !defect.empty())
      return defect;
    if (slash == std::string_view::npos)
      return {};
    at = slash + 1;
  }
}

std::string directory_defect(std::string_view key) {
  if (key.empty())
    return {};
  return key.ends_with('/') ? path_defect(key.substr(0, key.size() - 1)) : "a directory ends in a slash";
}

std::vector<std::string> directories_above(std::string_view key) {
  std::vector<std::string> out;
  const auto last = key.empty() ? 0 : key.size() - 1; // the slash that ends a directory is none above it
  for (auto slash = key.find('/'); slash < last; slash = key.find('/', slash + 1))
    out.emplace_back(key.substr(0, slash + 1));
  return out;
}

} // namespace holdfast::msg
