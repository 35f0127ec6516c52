#include <gotemplate/error.hpp>
#include <gotemplate/object.hpp>

#include <cassert>

namespace holdfast::gotemplate {
namespace {

std::uint32_t checked_length(std::size_t size) {
  if (size > UINT32_MAX)
    throw error("value is too large", error_kind::limit);
  return static_cast<std::uint32_t>(size);
}

} // namespace

static_assert(sizeof(value) == 16 && std::is_trivially_copyable_v<value>);

value value::of_string(std::string_view text) {
  // Never null, so that the data can be passed to memmem and RE2.
  return {type::string, text.empty() ? "" : text.data(), checked_length(text.size())};
}

value value::of_list(std::span<const value> items, type as) {
  const value result{as, items.data(), checked_length(items.size())};
  assert(result.is_list());
  return result;
}

std::string_view value::type_name() const {
  static constexpr std::string_view names[] = {"<nil>",
                                               "bool",
                                               "int",
                                               "int64",
                                               "uint8",
                                               "float64",
                                               "complex128",
                                               "string",
                                               "[]interface {}",
                                               "[]string",
                                               "[]int",
                                               "map[string]interface {}",
                                               "map[string]string"};
  static_assert(std::size(names) == static_cast<std::size_t>(type::object));
  return is_object() ? as_object().type_name() : names[static_cast<std::size_t>(type_)];
}

void value::throw_wrong_type(std::string_view expected) const {
  throw error("wrong type: expected " + std::string(expected) + ", got " + std::string(type_name()));
}

void expect_arguments(arguments given, std::size_t count) {
  if (given.size() != count)
    throw error("wrong number of arguments: expected " + std::to_string(count) + ", got " +
                std::to_string(given.size()));
}

} // namespace holdfast::gotemplate
