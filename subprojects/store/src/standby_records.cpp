#include "store/standby_records.hpp"

#include "util/json_text.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

namespace holdfast::msg {

namespace {

constexpr std::array purpose_words{std::pair{stream_purpose::standby, std::string_view("standby")},
                                   std::pair{stream_purpose::observer, std::string_view("observer")},
                                   std::pair{stream_purpose::backup, std::string_view("backup")}};
constexpr std::array role_words{std::pair{standby_role::waiting, std::string_view("waiting")},
                                std::pair{standby_role::passive, std::string_view("passive")},
                                std::pair{standby_role::promoting, std::string_view("promoting")},
                                std::pair{standby_role::active, std::string_view("active")},
                                std::pair{standby_role::yielded, std::string_view("yielded")},
                                std::pair{standby_role::diverged, std::string_view("diverged")}};

template <class Words, class Value>
std::string_view word_of(const Words& words, Value value) {
  const auto found =
      std::find_if(words.begin(), words.end(), [&](const auto& one) { return one.first == value; });
  return found == words.end() ? std::string_view() : found->second;
}

template <class Words>
auto value_of(const Words& words, std::string_view word) -> std::optional<decltype(words.front().first)> {
  const auto found =
      std::find_if(words.begin(), words.end(), [&](const auto& one) { return one.second == word; });
  if (found == words.end())
    return std::nullopt;
  return found->first;
}

void write_begun(object_writer& out, const begun_epoch& what) {
  out.number("Epoch", what.which.number);
  out.text("Node", what.which.node);
  out.number("Index", what.index);
}

std::optional<begun_epoch> begun_in(const rapidjson::Value& from) {
  if (!from.IsObject())
    return std::nullopt;
  begun_epoch out{{number_at(from, "Epoch"), text_at(from, "Node")}, number_at(from, "Index")};
  if (out.which.number == 0 || out.which.node.empty())
    return std::nullopt;
  return out;
}

/// Every epoch with the index of its last entry; the present one has no end.
std::vector<begun_epoch> ends_of(const fence_record& record) {
  std::vector<begun_epoch> out = record.before;
  out.push_back(record.now);
  for (std::size_t i = 0; i + 1 < out.size(); ++i)
    out[i].index = out[i + 1].index == 0 ? 0 : out[i + 1].index - 1;
  out.back().index = std::numeric_limits<std::uint64_t>::max();
  return out;
}

} // namespace

std::string_view to_string(stream_purpose purpose) {
  return word_of(purpose_words, purpose);
}

std::string_view to_string(standby_role role) {
  return word_of(role_words, role);
}

std::string to_json(const fence_record& record) {
  object_writer out;
  out.raw().StartObject();
  write_begun(out, record.now);
  out.number("Time", record.time_ms);
  out.flag("Forced", record.forced);
  out.key("Before");
  out.raw().StartArray();
  for (const auto& one : record.before) {
    out.raw().StartObject();
    write_begun(out, one);
    out.raw().EndObject();
  }
  out.raw().EndArray();
  out.raw().EndObject();
  return out.take();
}

std::optional<fence_record> parse_fence(std::string_view json) {
  rapidjson::Document doc;
  if (!parse_object(json, doc, own_text_depth))
    return std::nullopt;
  const auto now = begun_in(doc);
  const auto before = doc.FindMember("Before");
  if (!now || before == doc.MemberEnd() || !before->value.IsArray() ||
      before->value.Size() > fence_record::most_before)
    return std::nullopt;
  fence_record out{*now, number_at(doc, "Time"), flag_at(doc, "Forced"), {}};
  for (const auto& one : before->value.GetArray()) {
    const auto begun = begun_in(one);
    if (!begun)
      return std::nullopt;
    out.before.push_back(*begun);
  }
  return out;
}

fence_record next_fence(const fence_record& last, begun_epoch now, std::uint64_t time_ms, bool forced) {
  fence_record out{std::move(now), time_ms, forced, last.before};
  if (last.now.which.number != 0)
    out.before.push_back(last.now);
  if (out.before.size() > fence_record::most_before)
    out.before.erase(out.before.begin(), out.before.end() - fence_record::most_before);
  return out;
}

std::optional<std::uint64_t> last_common_index(const fence_record& one, const fence_record& other) {
  const auto here = ends_of(one);
  const auto there = ends_of(other);
  for (auto mine = here.rbegin(); mine != here.rend(); ++mine) {
    const auto same = std::find_if(there.rbegin(), there.rend(),
                                   [&](const begun_epoch& theirs) { return theirs.which == mine->which; });
    if (same != there.rend())
      return std::min(mine->index, same->index);
  }
  return std::nullopt;
}

bool of_one_pair(const epoch& own, const fence_record& history, const fence_record& theirs) {
  if (own.number == 0)
    return true;
  if (theirs.now.which.number == 0)
    return false;
  const bool forgotten =
      theirs.before.size() == fence_record::most_before && own.number < theirs.before.front().which.number;
  return forgotten || last_common_index(next_fence(history, {own, 0}, 0, false), theirs).has_value();
}

std::string to_json(const standby_record& record) {
  return json_object()
      .text("Name", record.name)
      .text("ApiUrl", record.api_url)
      .text("PublicKey", record.public_key)
      .text("Purpose", to_string(record.purpose))
      .take();
}

std::optional<standby_record> parse_standby(std::string_view json) {
  rapidjson::Document doc;
  if (!parse_object(json, doc, own_text_depth))
    return std::nullopt;
  const auto purpose = value_of(purpose_words, text_at(doc, "Purpose"));
  if (!purpose)
    return std::nullopt;
  return standby_record{text_at(doc, "Name"), text_at(doc, "ApiUrl"), text_at(doc, "PublicKey"), *purpose};
}

std::string to_json(const role_record& record) {
  return json_object()
      .text("Role", to_string(record.role))
      .number("Epoch", record.own.number)
      .text("Node", record.own.node)
      .flag("Complete", record.complete)
      .number("SeenEpoch", record.seen.number)
      .text("SeenNode", record.seen.node)
      .flag("Forced", record.forced)
      .number("Index", record.begun)
      .take();
}

std::optional<role_record> parse_role(std::string_view json) {
  rapidjson::Document doc;
  if (!parse_object(json, doc, own_text_depth))
    return std::nullopt;
  const auto role = value_of(role_words, text_at(doc, "Role"));
  if (!role)
    return std::nullopt;
  return role_record{*role,
                     {number_at(doc, "Epoch"), text_at(doc, "Node")},
                     flag_at(doc, "Complete"),
                     {number_at(doc, "SeenEpoch"), text_at(doc, "SeenNode")},
                     flag_at(doc, "Forced"),
                     number_at(doc, "Index")};
}

} // namespace holdfast::msg
