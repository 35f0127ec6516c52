#include "objects/sent_fields.hpp"

#include "objects/kind_rules.hpp"
#include "util/override_warning.hpp"
#include "util/values.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::api {
namespace {

bool is_unset_value(const json::value& v) {
  return v.IsNull() || v.IsFalse() || v == "" || (v.IsNumber() && v.GetDouble() == 0) ||
         (v.IsArray() && v.Empty()) || (v.IsObject() && v.ObjectEmpty());
}

/// A missing field is one that is omitted when empty.
bool is_stored_as(const json::value& sent, const json::value* stored) {
  return stored != nullptr ? json::equal(sent, *stored) : is_unset_value(sent);
}

std::string override_warning(std::string_view name, const json::value& sent, const json::value* stored) {
  if (stored != nullptr && (stored->IsBool() || stored->IsNumber()))
    return fmt::format("{}{} as {} instead of {}", msg::override_warning_start, name, json::compact(*stored),
                       json::compact(sent));
  return fmt::format("{}{} with another value than was sent", msg::override_warning_start, name);
}

} // namespace

sent_fields::sent_fields(const kind& desc, const json::value* before, const json::value& sent,
                         std::span<const std::string> named, bool is_whole, json::allocator& memory)
    : desc_(desc) {
  if (desc.rules->fill == nullptr && desc.rules->written == nullptr && desc.rules->complete == nullptr)
    return;
  for (const auto& one : desc.fields) {
    const auto* content = json::member(sent, one.name);
    // The rules only encrypt params, and an empty secret stands for the stored one.
    if (content == nullptr || one.name == "Params" || one.name == "Secret")
      continue;
    const bool is_named = std::ranges::any_of(
        named, [&one](const std::string& name) { return util::equal_ignoring_case(name, one.name); });
    const bool differs = before == nullptr || !is_stored_as(*content, json::member(*before, one.name));
    const bool is_written = differs ? is_named || !is_unset_value(*content) : is_named && !is_whole;
    if (is_written || (is_whole && before != nullptr && (content->IsBool() || content->IsNumber())))
      fields_.push_back({one.name, json::value(*content, memory), is_written});
  }
  constexpr rapidjson::SizeType most_meta_keys = 64; // each look-up is linear
  const auto* meta = json::object_at(sent, "Meta");
  const auto* old_meta = before != nullptr ? json::object_at(*before, "Meta") : nullptr;
  if (meta == nullptr || meta->MemberCount() > most_meta_keys)
    return;
  for (const auto& [key, content] : meta->GetObject())
    if (!is_stored_as(content, old_meta != nullptr ? json::member(*old_meta, json::text(key)) : nullptr))
      meta_.AddMember(json::value(key, memory), json::value(content, memory), memory);
}

std::vector<std::string> sent_fields::warnings(const json::value& stored) const {
  std::vector<std::string> out;
  for (const auto& [name, content, is_written] : fields_) {
    const auto* now = json::member(stored, name);
    if (is_stored_as(content, now))
      continue;
    const auto explain = desc_.rules->override_advice;
    const auto advice = explain != nullptr ? explain(name, content, stored) : std::optional(std::string());
    if (advice && (is_written || !advice->empty()))
      out.push_back(override_warning(name, content, now) + (advice->empty() ? "" : ". " + *advice));
  }
  const auto* meta = json::object_at(stored, "Meta");
  for (const auto& [key, content] : meta_.GetObject()) {
    const auto* now = meta != nullptr ? json::member(*meta, json::text(key)) : nullptr;
    // The server adds its own flags to this list.
    if (!is_stored_as(content, now) && key != "feature-flags")
      out.push_back(override_warning(fmt::format("Meta.{}", json::text(key)), content, now));
  }
  return out;
}

} // namespace holdfast::api
