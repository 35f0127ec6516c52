// Formats a value of any type.
#include "format.hpp"

#include <utility>

namespace holdfast::gotemplate {
namespace {

bool accepts_strings(char32_t verb) {
  return std::u32string_view(U"vsqxX").find(verb) != std::u32string_view::npos;
}

void format_element(text_builder& out, value item, const format_spec& spec) {
  if (item.is_nil())
    out.append(spec.go_syntax ? "interface {}(nil)" : "<nil>");
  else
    format_value(out, item, spec);
}

void format_container(text_builder& out, value data, const format_spec& spec) {
  const depth_guard level(out.ctx());
  if (spec.go_syntax) {
    out.append(data.type_name());
    if (data.is_typed_nil())
      return out.append("(nil)");
  }
  out.append(spec.go_syntax ? "{" : data.is_list() ? "[" : "map[");
  const std::string_view between = spec.go_syntax ? ", " : " ";
  std::string_view separator;
  if (data.is_list()) {
    for (const value item : data.as_list()) {
      out.append(std::exchange(separator, between));
      format_element(out, item, spec);
    }
  } else {
    for (const auto& [key, item] : traversal(out.ctx(), data)) {
      out.append(std::exchange(separator, between));
      format_value(out, value::of_string(key), spec);
      out.append(':');
      format_element(out, item, spec);
    }
  }
  out.append(spec.go_syntax ? '}' : ']');
}

bool format_complex(text_builder& out, std::span<const double, 2> parts, format_spec spec) {
  text_builder real(out.ctx());
  if (!format_float(real, parts[0], spec))
    return false;
  out.append('(');
  out.append(real.view());
  spec.plus = true;
  const bool done = format_float(out, parts[1], spec);
  out.append("i)");
  return done;
}

bool format_object(text_builder& out, value data, const format_spec& spec) {
  const depth_guard level(out.ctx());
  if (accepts_strings(spec.verb))
    if (const auto text = data.as_object().text(out.ctx()))
      return format_string(out, text->as_string(), spec);
  const value contents = unwrap(out.ctx(), data);
  if (!contents.is_object())
    format_value(out, contents, spec);
  else if (accepts_strings(spec.verb))
    throw error("cannot print " + std::string(data.type_name()));
  return !contents.is_object();
}

bool format_if_verb_applies(text_builder& out, value data, const format_spec& spec) {
  if (spec.verb == 'T') {
    write_padded(
        out, data.type_name().substr(0, data.is_nil() ? SIZE_MAX : spec.precision.value_or(SIZE_MAX)), spec);
    return true;
  }
  if (spec.verb == 'p' || spec.verb == 'w')
    return false;
  switch (data.kind()) {
  case type::nil:
    if (spec.verb != 'v')
      return false;
    write_padded(out, "<nil>", spec);
    return true;
  case type::boolean:
    if (spec.verb != 'v' && spec.verb != 't')
      return false;
    write_padded(out, data.as_bool() ? "true" : "false", spec);
    return true;
  case type::float64:
    return format_float(out, data.as_float(), spec);
  case type::complex128:
    return format_complex(out, data.as_complex(), spec);
  case type::string:
    return format_string(out, data.as_string(), spec);
  case type::object:
    return format_object(out, data, spec);
  default:
    if (data.is_int())
      return format_integer(out, data, spec);
    format_container(out, data, spec);
    return true;
  }
}

} // namespace

void format_value(text_builder& out, value data, const format_spec& spec) {
  if (format_if_verb_applies(out, data, spec))
    return;
  out.append("%!");
  out.append_rune(spec.verb);
  out.append('(');
  out.append(data.type_name());
  if (!data.is_nil()) {
    format_spec general = spec;
    general.verb = 'v';
    out.append('=');
    format_value(out, data, general);
  }
  out.append(')');
}

void format_operands(text_builder& out, arguments operands) {
  for (std::size_t at = 0; at < operands.size(); ++at) {
    if (at > 0 && !operands[at].is_string() && !operands[at - 1].is_string())
      out.append(' ');
    format_value(out, operands[at]);
  }
}

} // namespace holdfast::gotemplate
