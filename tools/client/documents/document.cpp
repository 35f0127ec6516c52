#include "tools/client/documents/document.hpp"

#include "tools/client/documents/source_file.hpp"
#include "tools/client/documents/value_review.hpp"
#include "tools/client/documents/yaml_reader.hpp"
#include "util/json_reader.hpp"
#include "util/text_input.hpp"
#include "util/utf8.hpp"
#include "util/utf8_repair.hpp"
#include "util/values.hpp"

#include <rapidjson/stringbuffer.h>
#include <rapidjson/writer.h>

#include <algorithm>
#include <iostream>
#include <iterator>
#include <sys/stat.h>
#include <vector>

namespace holdfast::cli {

namespace {

constexpr unsigned deepest_json = 512;
constexpr std::size_t largest_input = std::size_t{1} << 30;

document require_collection(document parsed, const std::string& source) {
  if (!parsed.IsObject() && !parsed.IsArray())
    throw failure{source +
                  (parsed.IsNull() ? " is empty" : " is neither JSON nor YAML with a map or a list")};
  return parsed;
}

std::string escape_pointer(std::string_view key) {
  std::string out;
  for (const char c : key) {
    if (c == '~')
      out += "~0";
    else if (c == '/')
      out += "~1";
    else
      out += c;
  }
  return out;
}

/// Adds one operation. All four keys are always there, as in the existing client.
void push_op(document& patch, const char* op, const std::string& path, const value* operand) {
  auto& alloc = patch.GetAllocator();
  value entry{rapidjson::kObjectType};
  entry.AddMember("op", rapidjson::StringRef(op), alloc);
  entry.AddMember("path", string_value(path, alloc), alloc);
  entry.AddMember("from", "", alloc);
  entry.AddMember("value", operand ? value{*operand, alloc} : value{}, alloc);
  patch.PushBack(entry, alloc);
}

struct patch_maker {
  document patch;
  bool with_tests = true;

  void test(const std::string& path, const value& old) {
    if (with_tests)
      push_op(patch, "test", path, &old);
  }

  void difference(const std::string& path, const value& before, const value& after) {
    if (before == after)
      return;
    if (!before.IsObject() || !after.IsObject()) {
      test(path, before);
      push_op(patch, "replace", path, &after);
      return;
    }
    for (const auto& member : before.GetObject()) {
      const std::string below = path + "/" + escape_pointer(string_of(member.name));
      const auto found = after.FindMember(member.name);
      if (found == after.MemberEnd()) {
        test(below, member.value);
        push_op(patch, "remove", below, nullptr);
      } else {
        difference(below, member.value, found->value);
      }
    }
    for (const auto& member : after.GetObject()) {
      if (before.FindMember(member.name) == before.MemberEnd())
        push_op(patch, "add", path + "/" + escape_pointer(string_of(member.name)), &member.value);
    }
  }
};

} // namespace

std::string string_of(const value& string) {
  return {string.GetString(), string.GetStringLength()};
}

document parse_json(std::string_view text, std::string_view where) {
  if (!msg::valid_utf8(text)) // earlier releases cut log lines inside a character
    return parse_json(msg::as_utf8(text), where);
  document parsed;
  if (const auto error = msg::read_json(text, deepest_json, parsed))
    throw failure{std::string{where} + " is " +
                  (error->too_deep
                       ? error->cause
                       : "not JSON: " + error->cause + " (at byte " + std::to_string(error->offset) + ")")};
  return parsed;
}

bool looks_like_json(std::string_view text) {
  const auto first = text.find_first_not_of("{[ \t\r\n");
  return first != std::string_view::npos && text[first] == '"' && text.find_first_of("{[") < first;
}

bool names_document(std::string_view argument) {
  const auto name = util::to_lower(argument);
  return name.find(": ") == std::string::npos &&
         (name.ends_with(".json") || name.ends_with(".yaml") || name.ends_with(".yml"));
}

document parse_input(const input_text& input, const warning_sink& warn, written_document* written,
                     std::vector<std::size_t>* lines) {
  if (input.is_literal && names_document(input.text))
    throw failure{"cannot read " + input.text + ": there is no such file"};
  document parsed;
  const auto error = msg::read_json(input.text, deepest_json, parsed);
  if (!error && written != nullptr)
    *written = written_json(input.text);
  if (!error)
    return parsed;
  // YAML also reads JSON with a trailing comma, but it must not turn a comment or a typing error into a string.
  const bool meant_as_json =
      looks_like_json(input.text) && !input.source.ends_with(".yaml") && !input.source.ends_with(".yml");
  try {
    parsed = read_yaml(input.text, input.source, meant_as_json ? yaml_scalars::json : yaml_scalars::typed, warn,
                       lines, written);
  } catch (const failure&) {
    if (!meant_as_json)
      throw;
    throw failure{util::locate_offset(input.source, input.text, error->offset) +
                  ": invalid JSON: " + error->cause};
  }
  return parsed;
}

document parse_document(const std::string& text, const std::string& where, const warning_sink& warn) {
  return require_collection(parse_input({util::decode_text(text, where), where}, warn), where);
}

std::string read_bytes(const std::string& path) {
  if (path == "-")
    return read_source_file(path, largest_input);
  try {
    return util::read_file(path, largest_input);
  } catch (const util::input_error& error) {
    throw failure{error.what()};
  }
}

input_text read_input(const std::string& argument, value_types types) {
  struct stat info {};
  const bool is_stdin = argument == "-" || argument == "/dev/stdin";
  if (!is_stdin &&
      (::stat(argument.c_str(), &info) != 0 || !(S_ISREG(info.st_mode) || S_ISFIFO(info.st_mode))))
    return {argument, "the argument", true, types};
  const auto source = is_stdin ? "standard input" : argument;
  const auto bytes = read_source_file(is_stdin ? "-" : argument, largest_input);
  return {util::decode_text(bytes, source), source, false, types};
}

document read_argument(const std::string& argument, const warning_sink& warn, value_types types) {
  return parse_argument(read_input(argument, types), warn, warn);
}

document parse_argument(const input_text& input, const warning_sink& warn, const warning_sink& doubtful_yaml) {
  written_document written;
  auto parsed = require_collection(parse_input(input, doubtful_yaml, &written), input.source);
  value_review review(written, input.types, parsed.GetAllocator());
  review.read_map(parsed, written.shape, "", input.shows_param != nullptr);
  report_repetition(written, input.source, warn);
  report_doubts(review.take_doubts(), input, null_effect::stored, warn);
  return parsed;
}

document word_to_json(const std::string& word) {
  document parsed;
  if (msg::read_json(word, deepest_json, parsed))
    string_value(word, parsed.GetAllocator()).Swap(parsed);
  return parsed;
}

namespace {

value sorted_value(const value& v, document::AllocatorType& alloc) {
  if (v.IsArray()) {
    value list{rapidjson::kArrayType};
    for (const auto& item : v.GetArray())
      list.PushBack(sorted_value(item, alloc), alloc);
    return list;
  }
  if (!v.IsObject())
    return value{v, alloc};
  std::vector<value::ConstMemberIterator> members;
  for (auto it = v.MemberBegin(); it != v.MemberEnd(); ++it)
    members.push_back(it);
  std::sort(members.begin(), members.end(), [](const auto& a, const auto& b) {
    return std::string_view{a->name.GetString()} < std::string_view{b->name.GetString()};
  });
  value map{rapidjson::kObjectType};
  for (const auto& member : members)
    map.AddMember(value{member->name, alloc}, sorted_value(member->value, alloc), alloc);
  return map;
}

} // namespace

document sorted(const value& v) {
  document out;
  static_cast<value&>(out) = sorted_value(v, out.GetAllocator());
  return out;
}

void merge(value& target, const value& change, document::AllocatorType& alloc) {
  if (!change.IsObject()) {
    target = value{change, alloc};
    return;
  }
  if (!target.IsObject())
    target.SetObject();
  for (const auto& member : change.GetObject()) {
    auto found = target.FindMember(member.name);
    if (member.value.IsNull()) {
      if (found != target.MemberEnd())
        target.EraseMember(found);
    } else if (found != target.MemberEnd()) {
      merge(found->value, member.value, alloc);
    } else {
      value fresh;
      merge(fresh, member.value, alloc);
      target.AddMember(value{member.name, alloc}, fresh, alloc);
    }
  }
}

document make_patch(const value& before, const value& after) {
  patch_maker maker;
  maker.patch.SetArray();
  maker.difference("", before, after);
  return std::move(maker.patch);
}

document make_patch_against(const value& reference, const value& before, const value& after) {
  patch_maker maker;
  maker.patch.SetArray();
  push_op(maker.patch, "test", "", &reference);
  maker.with_tests = false;
  maker.difference("", before, after);
  return std::move(maker.patch);
}

} // namespace holdfast::cli
