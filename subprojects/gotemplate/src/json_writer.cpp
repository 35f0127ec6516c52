#include "json_writer.hpp"

#include "format.hpp"
#include "unicode.hpp"

#include <cmath>
#include <utility>

namespace holdfast::gotemplate {
namespace {

void write_json_string(text_builder& out, std::string_view text, bool escape_html) {
  out.append('"');
  for_each_rune(text, [&](decoded_rune next, std::string_view bytes) {
    const char32_t rune = next.rune;
    if (const auto at = std::string_view("\"\\\b\f\n\r\t").find(bytes[0]); at != bytes.npos) {
      out.append('\\');
      out.append("\"\\bfnrt"[at]);
    } else if (rune < ' ' || next.invalid() || rune == 0x2028 || rune == 0x2029 ||
               (escape_html && (rune == '<' || rune == '>' || rune == '&'))) {
      out.append("\\u" + to_digits(rune, 16, 4));
    } else {
      out.append(bytes);
    }
  });
  out.append('"');
}

bool write_json_float(text_builder& out, double number) {
  if (!std::isfinite(number))
    return false;
  const double magnitude = std::abs(number);
  const bool scientific = magnitude != 0 && (magnitude < 1e-6 || magnitude >= 1e21);
  std::string text = shortest_float(magnitude, scientific);
  if (const auto at = text.find("e-0"); at != text.npos)
    text.erase(at + 2, 1);
  out.append(std::signbit(number) ? '-' + text : text);
  return true;
}

bool write_json_container(text_builder& out, value data, bool escape_html) {
  const depth_guard level(out.ctx());
  std::string_view separator;
  out.append(data.is_list() ? '[' : '{');
  if (data.is_list()) {
    for (const value item : data.as_list()) {
      out.append(std::exchange(separator, ","));
      if (!write_json(out, item, escape_html))
        return false;
    }
  } else {
    for (const auto& [key, item] : traversal(out.ctx(), data)) {
      out.append(std::exchange(separator, ","));
      write_json_string(out, key, escape_html);
      out.append(':');
      if (!write_json(out, item, escape_html))
        return false;
    }
  }
  out.append(data.is_list() ? ']' : '}');
  return true;
}

bool write_json_object(text_builder& out, value data, bool escape_html) {
  const depth_guard level(out.ctx());
  if (const auto encoded = data.as_object().json(out.ctx())) {
    out.append(encoded->as_string());
    return true;
  }
  const value contents = unwrap(out.ctx(), data);
  return !contents.is_object() && write_json(out, contents, escape_html);
}

/// The length of the string token at the start of `json`.
std::size_t json_string_size(std::string_view json) {
  std::size_t at = 1;
  while (at < json.size() && json[at] != '"')
    at += json[at] == '\\' ? 2U : 1U;
  return std::min(at + 1, json.size());
}

} // namespace

bool write_json(text_builder& out, value data, bool escape_html) {
  if (data.is_nil() || data.is_typed_nil())
    out.append("null");
  else if (data.is_string())
    write_json_string(out, data.as_string(), escape_html);
  else if (data.is_int() || data.kind() == type::boolean)
    format_value(out, data);
  else if (data.is_list() || data.is_dict())
    return write_json_container(out, data, escape_html);
  else if (data.is_object())
    return write_json_object(out, data, escape_html);
  else
    return data.kind() == type::float64 && write_json_float(out, data.as_float());
  return true;
}

void indent_json(text_builder& out, std::string_view json) {
  std::size_t level = 0;
  bool just_opened = false;
  const auto new_line = [&] {
    out.append('\n');
    out.fill(2 * level, ' ');
  };
  for (std::size_t size = 0; !json.empty(); json.remove_prefix(size)) {
    const char next = json[0];
    size = next == '"' ? json_string_size(json) : 1;
    if (next == ' ' || next == '\n' || next == '\r' || next == '\t')
      continue;
    const bool closes = level > 0 && (next == ']' || next == '}');
    if (closes)
      --level;
    if (closes != just_opened) // an empty container stays on one line
      new_line();
    out.append(json.substr(0, size));
    just_opened = next == '[' || next == '{';
    if (just_opened)
      ++level;
    else if (next == ',')
      new_line();
    else if (next == ':')
      out.append(' ');
  }
}

} // namespace holdfast::gotemplate
