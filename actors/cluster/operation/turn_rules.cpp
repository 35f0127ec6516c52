#include "actors/cluster/operation/turn_rules.hpp"

#include "util/json_text.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

constexpr std::uint64_t longest_restart_ms = 120'000;
constexpr std::uint64_t backup_day_ms = 86'400'000;

std::uint64_t ms_apart(std::uint64_t one, std::uint64_t other) {
  return std::max(one, other) - std::min(one, other);
}

} // namespace

std::string to_json(const restart_record& record) {
  return msg::json_object()
      .text("Member", record.member)
      .number("Starts", record.starts)
      .text("Version", record.version)
      .number("AtMs", record.at_ms)
      .take();
}

restart_record read_restart_record(const msg::object_view& view) {
  const auto stored = view.get(msg::cluster_prefix, restart_key);
  rapidjson::Document doc;
  if (!stored || !msg::parse_object(stored->json, doc))
    return {};
  return {msg::text_at(doc, "Member"), msg::number_at(doc, "Starts"), msg::text_at(doc, "Version"),
          msg::number_at(doc, "AtMs")};
}

bool still_restarts(const restart_record& last, const msg::cluster_facts& cluster, std::uint64_t now_ms) {
  const auto found = cluster.members.find(last.member);
  // Release 0.1.0 counts no starts: a member that went back to it shows by its version.
  return found != cluster.members.end() && found->second.starts <= last.starts &&
         found->second.version == last.version && ms_apart(now_ms, last.at_ms) < longest_restart_ms;
}

bool gets_backup_turn(const msg::backup_record& last, const backup_ground& ground, std::uint64_t now_ms) {
  if (last.member == ground.asker)
    return true;
  if (ground.asker_is_active && ground.others)
    return false;
  const auto idle_ms = ms_apart(now_ms, std::max(last.named_ms, last.made_ms));
  return !ground.named_is_member || idle_ms > (ground.named_answers ? 3 : 1) * backup_day_ms;
}

} // namespace holdfast::cluster
