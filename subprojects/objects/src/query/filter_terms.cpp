#include "objects/query/filter_terms.hpp"

#include "util/values.hpp"

#include <fmt/format.h>

namespace holdfast::api {

namespace {

enum class term_type : char {
  text = 's',
  flag = 'b',
  number = 'n',
  time = 't',
  json_text = 'j',  ///< an array, an object or null, which no stored string equals
  list_field = 'l', ///< compared element by element, so these objects are always candidates
};

/// The type, the length up to one beyond the limit, the bytes, and the separator that index_range needs.
std::string typed_term(term_type type, std::string_view bytes) {
  std::string term{static_cast<char>(type),
                   static_cast<char>(std::min(bytes.size(), max_term_value_bytes + 1))};
  return term.append(bytes.substr(0, max_term_value_bytes)).append(1, '\0');
}

std::string value_term(const filter_value& compared, term_type of_text) {
  if (const auto* flag = std::get_if<bool>(&compared))
    return typed_term(term_type::flag, *flag ? "1" : "0");
  if (const auto* number = std::get_if<long double>(&compared))
    return typed_term(term_type::number, *number == 0 ? "0" : fmt::format("{:a}", *number)); // -0 equals 0
  if (const auto* time = std::get_if<instant>(&compared)) {
    const auto& [seconds, nanoseconds] = *time;
    return typed_term(term_type::time, fmt::format("{}.{}", seconds, nanoseconds));
  }
  return typed_term(of_text, std::get<std::string>(compared));
}

} // namespace

bool is_equality(const filter& wanted) {
  return (wanted.op == filter_op::eq || wanted.op == filter_op::in) &&
         (!wanted.index || (wanted.index->type != "list" && wanted.index->range_end.empty()));
}

std::string object_term(const filter& wanted, const json::value& object) {
  if (wanted.index)
    return value_term(index_value(*wanted.index, object), term_type::text);
  bool is_field = false;
  const auto* found = param_or_field(wanted, object, is_field);
  if (found == nullptr)
    return {};
  if (is_field && found->IsArray())
    return typed_term(term_type::list_field, "");
  return value_term(param_value(*found), found->IsString() ? term_type::text : term_type::json_text);
}

std::set<std::string> argument_terms(const filter& wanted) {
  std::set<std::string> terms;
  for (std::size_t at = 0; at < wanted.args.size(); ++at) {
    const auto& argument = wanted.args[at];
    if (wanted.index) {
      terms.insert(value_term(argument, term_type::text));
      continue;
    }
    // The argument of a param is read as each type that a stored value can have.
    const auto flag = util::parse_bool(wanted.texts[at]);
    terms.insert(typed_term(term_type::text, wanted.texts[at]));
    if (flag)
      terms.insert(value_term(*flag, term_type::text));
    if (!flag || !std::holds_alternative<bool>(argument))
      terms.insert(value_term(argument, term_type::json_text));
  }
  if (!wanted.field.empty())
    terms.insert(typed_term(term_type::list_field, ""));
  return terms;
}

bool is_exact_term(std::string_view term) {
  return term[0] != static_cast<char>(term_type::list_field) &&
         static_cast<unsigned char>(term[1]) <= max_term_value_bytes;
}

} // namespace holdfast::api
