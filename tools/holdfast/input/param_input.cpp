#include "tools/holdfast/input/param_input.hpp"

#include "tools/holdfast/input/yaml_scalar.hpp"
#include "util/ip_text.hpp"
#include "util/json_reader.hpp"
#include "util/utf8.hpp"
#include "util/values.hpp"

#include <cmath>

namespace holdfast::cli {

namespace {

document string_document(std::string_view text) {
  document out;
  string_value(text, out.GetAllocator()).Swap(out);
  return out;
}

/// One line that is not JSON. Passwords and templates often start with a character that YAML reserves.
document read_single_line(const input_text& input) {
  const auto& text = input.text;
  auto out = string_document(text);
  if (auto typed = resolve_plain_scalar(text)) {
    if (!typed->IsNull() && !(typed->IsDouble() && !std::isfinite(typed->GetDouble())))
      typed->Swap(out);
    return out;
  }
  const bool bracketed = text.starts_with('[') || text.starts_with('{');
  if (bracketed ? net::is_ip(text.substr(1, text.find_first_of("%]") - 1))
                : !text.starts_with("- ") && text.find(": ") == std::string::npos)
    return out;
  try {
    auto parsed = parse_input(input, {});
    if (parsed.IsArray() || (parsed.IsObject() && text.find(':') != std::string::npos))
      return parsed;
  } catch (const failure&) {
    if (looks_like_json(text))
      throw;
  }
  return out;
}

} // namespace

document read_param_value(const std::string& argument, bool wants_string, const warning_sink& warn) {
  constexpr unsigned deepest_value = 64;
  auto input = read_input(argument);
  auto& text = input.text;
  if (!msg::valid_utf8(text))
    throw failure{input.source + " is not UTF-8 text"};
  if (!input.is_literal && util::trim(text).empty())
    throw failure{input.source + " is empty; to store an empty string, give '' as the value"};
  if (input.is_literal && names_document(argument))
    warn("no file has this name, so the name itself is stored");
  if (input.source == argument && !input.is_literal && !names_document(argument) &&
      !argument.starts_with("/dev/"))
    warn("the content of the file " + argument + " is stored; to store its name, write '\"" + argument +
         "\"'");
  const bool raw_text = wants_string && !input.is_literal;
  if (document json; !msg::read_json(text, deepest_value, json) && (!raw_text || json.IsString()))
    return json;
  if (const auto end = text.find('\n');
      !input.is_literal && end != std::string::npos && util::trim(text.substr(end)).empty())
    text.resize(end);
  if (wants_string)
    return string_document(text);
  if (!input.is_literal && names_document(argument))
    return parse_input(input, warn);
  if (text.find('\n') == std::string::npos)
    return read_single_line(input);
  try {
    if (auto parsed = parse_input(input, warn);
        parsed.IsObject() || parsed.IsArray() || text.find_first_of("|>") == 0)
      return parsed;
  } catch (const failure& error) {
    if (!input.is_literal || looks_like_json(text))
      throw failure{std::string(error.what()) + ". To store plain text, give the param the type string"};
  }
  return string_document(text);
}

} // namespace holdfast::cli
