#include "tools/client/documents/value_review.hpp"

#include "util/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

namespace holdfast::cli {

namespace {

/// As Go's templates print it: 2.0 as 2, and 1234567.5 as 1.2345675e+06.
std::string printed_form(const value& scalar) {
  if (!scalar.IsDouble())
    return to_compact(scalar);
  const auto number = scalar.GetDouble();
  const bool has_exponent = number != 0 && (std::abs(number) < 1e-4 || std::abs(number) >= 1e6);
  std::array<char, 32> text{};
  const auto form = has_exponent ? std::chars_format::scientific : std::chars_format::fixed;
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), number, form).ptr};
}

/// Wider than the names that tables hide, because a warning does without the value and often ends up in a log.
bool may_be_secret(std::string_view path) {
  const auto name = util::to_lower(path);
  return std::ranges::any_of(std::array{"pass", "pwd", "secret", "token", "key", "credential"},
                             [&name](const char* word) { return name.find(word) != std::string::npos; });
}

/// These keywords of a schema take only numbers.
bool is_schema_bound(const value_place& place) {
  const auto name = util::to_lower(place.key + place.inner);
  return name.find("schema.") != std::string::npos &&
         (name.ends_with("minimum") || name.ends_with("maximum") || name.ends_with("multipleof"));
}

/// `shown`: the param is no secret, though a key in its value may name one.
/// `is_argument`: the value is a whole word of the command line, whose own quotes the shell removes.
std::string doubt_text(const value_doubt& doubt, bool shown, bool is_argument, null_effect nulls) {
  const auto& place = doubt.place;
  const auto key = shown                 ? place.key + place.inner
                   : place.inner.empty() ? place.key
                                         : "a part of " + place.key;
  const auto* type = doubt.is_boolean() ? "boolean" : "number";
  switch (doubt.why) {
  case value_doubt::cause::no_value:
    return fmt::format(
        "{} has no value, so it is {}. Write null to confirm, or quote text that starts with # or &", key,
        nulls == null_effect::removes ? "removed" : "read as null");
  case value_doubt::cause::unused_anchor:
    return key + " begins with a YAML anchor, which is not stored; quote text that starts with &";
  case value_doubt::cause::ends_at_hash:
    return key + " ends before a # that begins a comment; quote the value, or put a space after the #";
  case value_doubt::cause::changed_text:
    break;
  }
  const auto change =
      shown && !may_be_secret(place.inner)
          ? fmt::format("`{}: {}` is stored as the {} {}", key, doubt.written, type, doubt.stored)
          : fmt::format("{} is stored as a {}, which does not print as it was written", key, type);
  return change + (is_argument ? "; give it in double quotes inside single quotes" : "; quote it") +
         " to keep the text, or give --as-yaml to confirm";
}

} // namespace

bool value_doubt::is_only_spelling() const {
  constexpr std::size_t exact_digits = 15; // of a double
  return why == cause::changed_text &&
         (is_boolean() || (written.size() <= exact_digits && word_to_json(written).IsNumber()));
}

void value_review::read(value& typed, const value& shape, const value_place& place) {
  auto below = place;
  below.is_field = false;
  if (typed.IsObject()) {
    auto written = shape.MemberBegin();
    for (auto& member : typed.GetObject()) {
      below.inner = place.inner + '.' + string_of(member.name);
      read(member.value, (written++)->value, below);
    }
  } else if (typed.IsArray()) {
    for (rapidjson::SizeType at = 0; at < typed.Size(); ++at) {
      below.inner = fmt::format("{}[{}]", place.inner, at);
      read(typed[at], shape[at], below);
    }
  } else if (const auto* written = written_.scalar(shape)) {
    read_scalar(typed, *written, place);
  }
}

void value_review::read_map(value& typed, const value& shape, const std::string& name, bool has_params) {
  if (!typed.IsObject())
    return read(typed, shape, {.key = name.empty() ? "the list" : name, .is_field = typed.IsNull()});
  auto written = shape.MemberBegin();
  for (auto& member : typed.GetObject()) {
    const auto key = string_of(member.name);
    read(member.value, (written++)->value,
         {.key = name.empty() ? key : fmt::format("{}.{}", name, key), .param = has_params ? key : ""});
  }
}

void value_review::read_scalar(value& typed, const written_scalar& written, const value_place& place) {
  using cause = value_doubt::cause;
  if (written.is_omitted())
    return doubts_.push_back({cause::no_value, place, written.line});
  if (written.has_unused_anchor)
    doubts_.push_back({cause::unused_anchor, place, written.line});
  if (types_ == value_types::json && written.is_plain && !typed.IsNull() && !place.is_field)
    typed.CopyFrom(word_to_json(written.text), alloc_);
  if (written.ends_at_hash && !place.param.empty())
    doubts_.push_back({cause::ends_at_hash, place, written.line});
  if (types_ != value_types::unset || !(typed.IsNumber() || (typed.IsBool() && written_.is_yaml)))
    return;
  // Programs write JSON, and `show` writes 2.0 where a template prints 2.
  const bool is_canonical_json =
      !written_.is_yaml && !written_.shape.IsUint() && to_compact(typed) == written.text;
  value_doubt doubt{cause::changed_text, place, written.line, written.text, printed_form(typed)};
  if (doubt.stored != doubt.written && !is_canonical_json &&
      !((place.is_field || is_schema_bound(place)) && doubt.is_only_spelling()))
    doubts_.push_back(std::move(doubt));
}

void report_doubts(std::span<const value_doubt> doubts, const input_text& input, null_effect nulls,
                   const warning_sink& warn) {
  constexpr std::size_t most_reported = 8;
  if (!warn)
    return;
  const auto is_shown = [&input](const value_place& place) {
    return !place.param.empty() && !may_be_secret(place.param) && input.shows_param &&
           input.shows_param(place.param);
  };
  const bool has_lines = !input.is_literal || input.text.find('\n') != std::string::npos;
  std::size_t count = 0;
  for (const auto& one : doubts) {
    if (one.why == value_doubt::cause::ends_at_hash && !may_be_secret(one.place.param + one.place.inner) &&
        (!input.shows_param || is_shown(one.place)))
      continue;
    if (++count <= most_reported)
      warn((has_lines ? fmt::format("{}, line {}: ", input.source, one.line) : "") +
           doubt_text(one, is_shown(one.place), input.is_literal && input.text == one.written, nulls));
  }
  if (count > most_reported)
    warn(fmt::format("{}: {} more values are not stored as they were written", input.source,
                     count - most_reported));
}

std::string repetition_in(const written_document& written, const std::string& source) {
  return written.repeated ? fmt::format("{}, line {}: the key '{}' appears twice in one map", source,
                                        written.repeated->line, written.repeated->name)
                          : "";
}

void report_repetition(const written_document& written, const std::string& source, const warning_sink& warn) {
  if (written.repeated && warn)
    warn(repetition_in(written, source) + "; the last value is used");
}

} // namespace holdfast::cli
