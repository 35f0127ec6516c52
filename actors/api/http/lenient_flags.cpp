#include "actors/api/http/lenient_flags.hpp"

#include "actors/api/http/request_context.hpp"
#include "actors/serving/amended_exchange.hpp"
#include "util/values.hpp"

#include <algorithm>
#include <array>

namespace holdfast::api {

namespace {

struct lenient_flag {
  std::string_view name;
  std::string_view path_part; ///< on other paths, the name may be a filter on a param
};

constexpr std::array<lenient_flag, 11> lenient_flag_table{{{"decode", ""},
                                                           {"force", ""},
                                                           {"aggregate", "/params"},
                                                           {"compose", "/params"},
                                                           {"replaceWritable", "/contents"},
                                                           {"all", "/files"},
                                                           {"all", "/isos"},
                                                           {"move", "/files"},
                                                           {"move", "/isos"},
                                                           {"explode", "/files"},
                                                           {"explode", "/isos"}}};

bool has_unknown_value(const net::http_head& request, const lenient_flag& flag) {
  return std::ranges::any_of(request.query, [&](const auto& option) {
    return util::equal_ignoring_case(option.first, flag.name) && !util::parse_bool(option.second) &&
           request.path.find(flag.path_part) != std::string::npos &&
           (!option.second.empty() || request.target.find(option.first + '=') == std::string::npos);
  });
}

/// Earlier releases store a file for such a request, so it cannot be refused or create the directory.
bool lacks_directory_slash(const net::http_head& request) {
  const auto asks_for_directory = [](const auto& option) {
    return util::equal_ignoring_case(option.first, "directory") &&
           util::parse_bool(option.second).value_or(false);
  };
  return std::ranges::any_of(request.query, asks_for_directory) && request.method_name == "POST" &&
         !request.path.ends_with('/') &&
         (request.path.starts_with("/api/v3/files/") || request.path.starts_with("/api/v3/isos/"));
}

net::http_response add_flag_warnings(const net::http_head& request, net::http_response response, bool) {
  for (const auto& flag : lenient_flag_table)
    if (has_unknown_value(request, flag))
      add_warning(response, std::string(flag.name) + " must be true or false, and was read as false");
  if (lacks_directory_slash(request))
    add_warning(response, "directory needs a path that ends with a slash; this path names a file");
  return response;
}

} // namespace

bool is_lenient_flag(std::string_view name) {
  return std::ranges::any_of(lenient_flag_table,
                             [name](const auto& flag) { return util::equal_ignoring_case(flag.name, name); });
}

std::shared_ptr<net::http_exchange> with_flag_warnings(std::shared_ptr<net::http_exchange> exchange) {
  const auto& request = exchange->head();
  if (!lacks_directory_slash(request) &&
      std::ranges::none_of(lenient_flag_table,
                           [&request](const auto& flag) { return has_unknown_value(request, flag); }))
    return exchange;
  return with_amended_responses(std::move(exchange), add_flag_warnings);
}

} // namespace holdfast::api
