#include "rebar/content/feature_flags.hpp"

#include "objects/text/text_trim.hpp"

#include <algorithm>
#include <array>

namespace holdfast::api {
namespace {

constexpr std::string_view flags_key = "feature-flags";
constexpr std::size_t most_looked_at = 1000; ///< objects a step: below a millisecond
constexpr std::size_t most_seen_bytes = std::size_t{512} << 10;

struct flag_row {
  std::string_view prefix;
  std::string_view wanted;
  std::string_view older; ///< the word that keeps the old behaviour
};
constexpr std::array<flag_row, 2> flag_rows{{{"tasks", "sane-exit-codes", "original-exit-codes"},
                                             {"machines", "change-stage-v2", "original-change-stage"}}};

/// `list` is comma-separated.
bool names(std::string_view list, std::string_view flag) {
  while (!list.empty()) {
    const auto end = std::min(list.find(','), list.size());
    if (trimmed(list.substr(0, end), " ") == flag)
      return true;
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return false;
}

bool lacks_flag(const flag_row& row, const json::value& meta) {
  const auto flags = json::text_at(meta, flags_key);
  return !names(flags, row.wanted) && !names(flags, row.older);
}

void add_flag(const flag_row& row, json::value& object, json::allocator& memory) {
  auto* meta = json::member(object, "Meta");
  if (meta == nullptr || !meta->IsObject()) {
    json::set_member(object, "Meta", json::value(rapidjson::kObjectType), memory);
    meta = json::member(object, "Meta");
  }
  if (!lacks_flag(row, *meta))
    return;
  std::string flags(json::text_at(*meta, flags_key));
  flags += (flags.empty() ? "" : ",") + std::string(row.wanted);
  json::set_member(*meta, flags_key, json::make_text(flags, memory), memory);
}

/// The text of a stored object's Meta, without parsing the rest: Meta stands before every field that may hold
/// maps, and its values are strings. Inside a string the quotes of the name would be escaped.
std::string_view meta_text(std::string_view object) {
  constexpr std::string_view name = "\"Meta\":{";
  const auto at = object.find(name);
  if (at == std::string_view::npos)
    return {};
  const auto text = object.substr(at + name.size() - 1);
  bool quoted = false;
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (quoted && text[i] == '\\')
      ++i;
    else if (text[i] == '"')
      quoted = !quoted;
    else if (!quoted && text[i] == '}')
      return text.substr(0, i + 1);
  }
  return {};
}

bool stored_without(const flag_row& row, std::string_view object) {
  const auto meta = json::parse(meta_text(object));
  return !meta || lacks_flag(row, *meta);
}

} // namespace

void add_feature_flags(std::string_view prefix, json::value& object, json::allocator& memory) {
  for (const auto& row : flag_rows)
    if (row.prefix == prefix)
      add_flag(row, object, memory);
}

bool flag_sweep::done() const {
  return kind >= flag_rows.size();
}

std::optional<msg::transaction> plan_missing_flags(const msg::object_view& view, flag_sweep& sweep) {
  const auto& row = flag_rows.at(sweep.kind);
  msg::transaction tx;
  std::size_t seen = 0;
  std::size_t bytes = 0;
  flag_sweep next{sweep.kind + 1, {}};
  view.scan(row.prefix, sweep.from, [&](std::string_view key, const msg::object_ref& object) {
    if (seen++ == most_looked_at || (bytes != 0 && bytes + object->json.size() > most_seen_bytes)) {
      next = {sweep.kind, std::string(key)};
      return false;
    }
    if (!stored_without(row, object->json))
      return true;
    auto doc = json::parse(object->json);
    if (!doc || !doc->IsObject())
      return true;
    add_flag(row, *doc, doc->GetAllocator());
    tx.preconditions.push_back(
        {std::string(row.prefix), std::string(key), msg::expectation::revision, object->rev});
    tx.mutations.push_back({std::string(row.prefix), std::string(key), json::compact(*doc)});
    bytes += object->json.size();
    return true;
  });
  sweep = std::move(next);
  return tx.mutations.empty() ? std::nullopt : std::optional(std::move(tx));
}

} // namespace holdfast::api
