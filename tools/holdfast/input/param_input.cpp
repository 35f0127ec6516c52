#include "tools/holdfast/input/param_input.hpp"

#include "tools/client/documents/value_review.hpp"
#include "tools/client/documents/yaml_scalar.hpp"
#include "util/comment_lines.hpp"
#include "util/ip_text.hpp"
#include "util/json_reader.hpp"
#include "util/json_text.hpp"
#include "util/text_input.hpp"
#include "util/utf8.hpp"
#include "util/values.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <filesystem>
#include <fstream>

namespace holdfast::cli {

namespace {

document string_document(std::string_view text) {
  document out;
  string_value(text, out.GetAllocator()).Swap(out);
  return out;
}

/// An argument may be a template such as {{ "a" | upper }}, so it only gives a warning.
void report_broken_json(const input_text& input, const failure& error, const warning_sink& warn) {
  if (!input.is_literal || input.types == value_types::yaml)
    throw failure{error.what()};
  warn("the value is invalid JSON, so it is stored as a string. Give --as-json to confirm, or --as-yaml to "
       "make this an error");
}

/// One line that is not JSON. Passwords and templates often start with a character that YAML reserves.
document read_single_line(const input_text& input, const warning_sink& warn) {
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
  } catch (const failure& error) {
    if (looks_like_json(text))
      report_broken_json(input, error, warn);
  }
  return out;
}

document read_lines(const input_text& input, const warning_sink& warn) {
  try {
    if (auto parsed = parse_input(input, warn);
        parsed.IsObject() || parsed.IsArray() || input.text.find_first_of("|>") == 0)
      return parsed;
  } catch (const failure& error) {
    if (!input.is_literal || looks_like_json(input.text))
      report_broken_json(
          input, failure{std::string(error.what()) + ". To store plain text, give the param the type string"},
          warn);
  }
  return string_document(input.text);
}

/// `is_document`: the input is a file whose name says that it holds JSON or YAML.
document value_of(input_text input, bool is_document, const param_traits& param, const warning_sink& warn) {
  constexpr unsigned deepest_value = 64;
  using wanted = param_traits::wanted;
  auto& text = input.text;
  const bool as_typed = param.secure && param.type != wanted::other;
  const bool raw_text = as_typed || (param.type == wanted::string && !input.is_literal);
  if (document json; !msg::read_json(text, deepest_value, json) && (!raw_text || json.IsString()))
    return json;
  if (const auto end = text.find('\n');
      !input.is_literal && end != std::string::npos && util::trim(text.substr(end)).empty())
    text.resize(end);
  if (as_typed || param.type == wanted::string || input.types == value_types::json)
    return string_document(text);
  if (is_document)
    return parse_input(input, warn);
  return text.find('\n') == std::string::npos ? read_single_line(input, warn) : read_lines(input, warn);
}

bool names_descriptor(std::string_view path) {
  return path == "/dev/stdin" || path.starts_with("/dev/fd/") || path.starts_with("/proc/self/fd/");
}

/// Programs and images cannot be values, so such a path means itself. Reads only the start of the file.
bool names_binary_file(const std::string& path) {
  std::error_code absent;
  if (names_descriptor(path) || !std::filesystem::is_regular_file(path, absent))
    return false;
  std::array<char, 4096> block{};
  std::ifstream file(path, std::ios::binary);
  file.read(block.data(), block.size());
  const std::string_view start(block.data(), static_cast<std::size_t>(file.gcount()));
  const bool is_utf16 = start.starts_with("\xff\xfe") || start.starts_with("\xfe\xff");
  return !is_utf16 && start.find('\0') != std::string_view::npos;
}

input_text read_value_text(const std::string& argument, bool secure, value_types types) {
  auto input = read_input(argument, types);
  if (secure && input.source == argument && !input.is_literal)
    input.source = "the file";
  if (!msg::valid_utf8(input.text))
    throw failure{input.source + " is not UTF-8 text"};
  if (!input.is_literal && util::trim(input.text).empty())
    throw failure{input.source + " is empty; to store an empty string, give '' as the value"};
  return input;
}

std::string type_name(const value& v) {
  return v.IsObject()   ? "a map"
         : v.IsArray()  ? "a list"
         : v.IsBool()   ? "a boolean"
         : v.IsNumber() ? "a number"
                        : "a string";
}

/// Why `stored` may not be what the user meant, or an empty string.
std::string doubt_about(const input_text& input, const std::string& argument, const value& stored,
                        const param_traits& param) {
  const bool wants_other = param.type == param_traits::wanted::other;
  if (!input.is_literal) {
    // Such a schema would refuse the name. Nobody stores the name of a pipe.
    if (wants_other || names_descriptor(argument))
      return "";
    return "the content of " + input.source +
           " is stored. Give --as-yaml to confirm, or --as-json to store the argument";
  }
  if (param.secure && !wants_other) {
    if (string_of(stored) != argument)
      return "the secure value is a JSON string, so it is stored without its quotes. Give --as-json to "
             "confirm";
    return "";
  }
  if (stored == word_to_json(argument))
    return stored.IsString() && names_document(argument)
               ? "no file has this name, so the name itself is stored"
               : "";
  if (wants_other || !(stored.IsObject() || stored.IsArray())) // review_spelling() covers scalars
    return "";
  return "the value is read as YAML and stored as " + type_name(stored) +
         ". Give --as-yaml to confirm, or --as-json to keep the text";
}

/// Warns of the parts of `stored` that differ from what `input` spells.
void review_spelling(input_text input, const value& stored, const param_traits& param,
                     const warning_sink& warn) {
  if (stored.IsString()) {
    const auto text = string_of(stored);
    if (param.secure && input.text.empty() && input.types == value_types::unset)
      warn("the secure value is an empty string; check that it was filled in, or give --as-json to confirm");
    const auto rest = util::without_comment_lines(text, util::is_comment_line);
    if (param.secure && !input.is_literal && rest != text && util::trim(rest).find('\n') == std::string::npos)
      warn(input.source + " has a comment, which is stored as a part of the secure value; remove it unless "
                          "that is intended");
    return;
  }
  written_document written;
  document typed;
  try {
    typed = parse_input(
        input, [](const std::string&) {}, &written);
  } catch (const failure&) {
    return;
  }
  value_review review(written, input.types, typed.GetAllocator());
  review.read(typed, written.shape,
              {.key = param.name.empty() ? "the value" : param.name,
               .param = param.name,
               .is_field = param.type == param_traits::wanted::other});
  if (param.secure && written.repeated)
    written.repeated->name = "(hidden)";
  input.shows_param = [&param](const std::string&) { return !param.secure; };
  report_repetition(written, input.source, warn);
  report_doubts(review.take_doubts(), input, null_effect::stored, warn);
}

/// How a secure value would be read if it were not secure, as release 0.3.0 did. Errors would quote it.
document read_as_ordinary(const input_text& input, bool is_document, const warning_sink& warn) {
  try {
    return value_of(input, is_document, {}, warn);
  } catch (const failure&) {
    return string_document(input.text);
  }
}

/// Scalars are never converted, because a password such as 012345 must stay as typed.
bool keeps_structure(const value& parsed, const param_traits& param, value_types types) {
  const auto fit = parsed.IsObject() ? param.maps : parsed.IsArray() ? param.lists : schema_fit::refused;
  return fit == schema_fit::described || (fit == schema_fit::allowed && types != value_types::unset);
}

} // namespace

param_traits traits_of(const value& definition) {
  param_traits out;
  out.secure = msg::flag_at(definition, "Secure");
  if (const auto* schema = json::member(definition, "Schema"); schema != nullptr && schema->IsObject()) {
    out.strings = fit_of(*schema, rapidjson::kStringType);
    out.type = msg::text_at(*schema, "type") == "string" ? param_traits::wanted::string
               : out.strings == schema_fit::refused      ? param_traits::wanted::other
                                                         : param_traits::wanted::any;
    out.maps = fit_of(*schema, rapidjson::kObjectType);
    out.lists = fit_of(*schema, rapidjson::kArrayType);
  }
  return out;
}

document read_param_value(const std::string& argument, const param_traits& param, value_types types,
                          const warning_sink& warn) {
  const bool unset = types == value_types::unset;
  if (unset && !param.secure && !names_document(argument) && names_binary_file(argument)) {
    warn(argument + " is not a text file, so its name is stored. Give --as-json to confirm");
    return string_document(argument);
  }
  input_text input{argument, "the argument", true, types};
  try {
    if (types != value_types::json || !msg::valid_utf8(argument))
      input = read_value_text(argument, param.secure, types);
  } catch (const std::runtime_error& error) {
    const bool hides_name = param.secure && argument != "-" &&
                            std::string_view(error.what()).find(argument) != std::string_view::npos;
    throw failure{(hides_name ? "the value names a file that cannot be read as text" : error.what()) +
                  std::string(unset && msg::valid_utf8(argument)
                                  ? ". To store the argument itself, give --as-json"
                                  : "")};
  }
  // The YAML reader's warnings name keys, which are part of a secret.
  const warning_sink without_keys = [&warn](const std::string&) {
    warn("the secure value is doubtful YAML; write it as JSON");
  };
  const bool is_document = !input.is_literal && names_document(argument);
  if (param.secure && param.type == param_traits::wanted::any) {
    const auto ordinary = read_as_ordinary(input, is_document, [](const std::string&) {});
    // A password such as `a: b #c` is valid YAML too, and would lose a part.
    const bool may_be_text = !is_document && word_to_json(input.text).IsString();
    if (keeps_structure(ordinary, param, types) &&
        !(may_be_text && unset && param.strings == schema_fit::described)) {
      if (may_be_text)
        warn("the secure value is read as YAML and stored as " + type_name(ordinary) +
             ". Write it as JSON to confirm, or give the param the type string to keep the text");
      review_spelling(input, ordinary, param, warn);
      return read_as_ordinary(input, is_document, without_keys);
    }
    if (!ordinary.IsString())
      warn(std::string("a secure value is stored as a string unless its schema asks for another type. Give "
                       "the param's Schema a type") +
           (keeps_structure(ordinary, param, value_types::yaml) ? ", or give --as-yaml to store a map or list"
                                                                : ""));
  }
  auto stored = value_of(input, is_document, param,
                         param.secure && param.type == param_traits::wanted::other ? without_keys : warn);
  if (const auto doubt = unset ? doubt_about(input, argument, stored, param) : ""; !doubt.empty())
    warn(doubt);
  review_spelling(input, stored, param, warn);
  return stored;
}

} // namespace holdfast::cli
