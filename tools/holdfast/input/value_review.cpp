#include "tools/holdfast/input/value_review.hpp"

#include "tools/holdfast/client/output.hpp"

#include <fmt/format.h>

namespace holdfast::cli {

namespace {

/// As a template prints it, which omits the fraction of 2.0.
std::string printed_form(const value& scalar) {
  auto out = to_compact(scalar);
  if (out.ends_with(".0"))
    out.resize(out.size() - 2);
  return out;
}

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
  case value_doubt::cause::changed_text:
    break;
  }
  const auto change =
      shown ? fmt::format("`{}: {}` is stored as the {} {}", key, doubt.written, type, doubt.stored)
            : fmt::format("{} is stored as a {}, which does not print as it was written", key, type);
  return change + (is_argument ? "; give it in double quotes inside single quotes" : "; quote it") +
         " to keep the text, or give --as-yaml to confirm";
}

} // namespace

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
  // A field that can only be a boolean loses nothing by its spelling.
  const bool has_spelling = typed.IsNumber() || (typed.IsBool() && written_.is_yaml && !place.is_field);
  if (types_ == value_types::unset && has_spelling && printed_form(typed) != written.text)
    doubts_.push_back({cause::changed_text, place, written.line, written.text, printed_form(typed)});
}

void report_doubts(std::span<const value_doubt> doubts, const input_text& input, null_effect nulls,
                   const warning_sink& warn) {
  constexpr std::size_t most_reported = 8;
  for (std::size_t at = 0; warn && at < std::min(doubts.size(), most_reported); ++at) {
    const auto& place = doubts[at].place;
    const bool shown = !place.param.empty() && !is_secret_name(place.param) && !is_secret_name(place.inner) &&
                       input.shows_param && input.shows_param(place.param);
    const bool has_lines = !input.is_literal || input.text.find('\n') != std::string::npos;
    warn((has_lines ? fmt::format("{}, line {}: ", input.source, doubts[at].line) : "") +
         doubt_text(doubts[at], shown, input.is_literal && input.text == doubts[at].written, nulls));
  }
  if (warn && doubts.size() > most_reported)
    warn(fmt::format("{}: {} more values are not stored as they were written, from line {} on", input.source,
                     doubts.size() - most_reported, doubts[most_reported].line));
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
