#include "store/space/admission.hpp"

#include "store/cluster_records.hpp"
#include "store/key_records.hpp"
#include "store/space/footprint.hpp"

#include <fmt/format.h>

namespace holdfast::space {

namespace {

constexpr std::uint64_t small_write = 4096;
/// A counter or time stamp may gain digits.
constexpr std::uint64_t renewal_slack = 16;

struct write_effect {
  std::uint64_t memory = 0; ///< growth, or 0
  std::uint64_t text = 0;   ///< the same of keys and values alone
  bool creates = false;     ///< an object, key or file; not only rows of indexes
  bool deletes = false;     ///< likewise
};

bool is_user_table(std::string_view prefix) {
  return !prefix.starts_with('_') || prefix == msg::keys_prefix || prefix == "_files" || prefix == "_isos" ||
         prefix == "_contents";
}

write_effect effect_of(const msg::transaction& tx, const replay::store_state& state) {
  write_effect out;
  std::uint64_t old_memory = 0;
  std::uint64_t old_text = 0;
  for (const auto& one : tx.mutations) {
    const auto* before = state.find(one.prefix, one.key);
    if (before != nullptr) {
      old_memory += record_memory(one.key.size(), (*before)->json.size());
      old_text += one.key.size() + (*before)->json.size();
    }
    out.text += one.json ? one.key.size() + one.json->size() : 0;
    if (is_user_table(one.prefix)) {
      out.creates = out.creates || (one.json && before == nullptr);
      out.deletes = out.deletes || (!one.json && before != nullptr);
    }
  }
  out.memory = saturating_sub(gross_size(tx), old_memory);
  out.text = saturating_sub(out.text, old_text);
  return out;
}

bool touches(const msg::transaction& tx, std::initializer_list<std::string_view> prefixes) {
  return std::ranges::any_of(tx.mutations, [prefixes](const msg::mutation& one) {
    return std::ranges::count(prefixes, std::string_view(one.prefix)) > 0;
  });
}

/// These work however far the data exceeds the limit.
bool is_exempt(const msg::transaction& tx, const write_effect& effect) {
  if (effect.memory == 0 || (!effect.creates && effect.text <= renewal_slack))
    return true;
  // An etcd batch holds the requests of many clients, and its sequencer has admitted each.
  if (touches(tx, {msg::cluster_prefix, msg::cluster_secrets_prefix, "_etcd_state"}))
    return true;
  if (effect.deletes && !effect.creates && !tx.by_agent)
    return effect.memory <= 64 * small_write; // dependants get an error message
  return effect.memory <= small_write && !tx.by_agent &&
         touches(tx, {"users", "_passwords", "roles", "preferences"});
}

std::string size_text(std::uint64_t bytes) {
  return fmt::format("{:.1f} MiB", static_cast<double>(bytes) / static_cast<double>(mib));
}

} // namespace

std::uint64_t gross_size(const msg::transaction& tx) {
  std::uint64_t out = 0;
  for (const auto& one : tx.mutations)
    out += one.json ? record_memory(one.key.size(), one.json->size()) : 0;
  return out;
}

std::uint64_t net_growth(const msg::transaction& tx, const replay::store_state& state) {
  return effect_of(tx, state).memory;
}

std::string refusal_of(const msg::transaction& tx, const replay::store_state& state, std::uint64_t data,
                       const cluster_limit& binding) {
  const auto effect = effect_of(tx, state);
  if (is_exempt(tx, effect))
    return {};
  // Services need a new lock after a failover, even if an upgrade or a lower budget has left the data far over the limit.
  constexpr std::size_t guaranteed_locks = 1000;
  const auto* locks = state.find_prefix(msg::key_lifetimes_prefix);
  if (effect.memory <= small_write && effect.creates && touches(tx, {msg::key_lifetimes_prefix}) &&
      (locks == nullptr || locks->objects.size() < guaranteed_locks))
    return {};
  const auto limit = data_limit(binding.room);
  const bool keeps_alive =
      effect.memory <= small_write && (!effect.creates || touches(tx, {msg::key_lifetimes_prefix}));
  const auto after = data + effect.memory;
  const auto* machines = state.find_prefix("machines");
  // A job that runs may finish, with its log.
  const bool continues_job = !effect.creates && !touches(tx, {"machines"});
  const bool exceeds_share = tx.by_agent && !keeps_alive && !continues_job &&
                             (after > limit / 10 * 9 || (machines != nullptr && !touches(tx, {"jobs"}) &&
                                                         machines->memory + effect.memory > limit / 2));
  const bool exceeds_limit =
      after > (keeps_alive ? (tx.by_agent ? limit + limit / 40 : with_reserve(limit)) : limit);
  if (!exceeds_share && !exceeds_limit)
    return {};
  return fmt::format(
      "no space for {} more bytes: stored data takes {} of the {} that {} allows{}{}. Deleting still works; "
      "`holdfast status` shows what uses the space",
      effect.memory, size_text(data), size_text(limit),
      limit == binding.room.memory ? "--memory-budget" : "the disk of the log",
      binding.set_by.empty() ? "" : " on " + binding.set_by,
      exceeds_limit ? ""
                    : ", and machine and discovery tokens may fill only 90 % of that, or 50 % with machines");
}

} // namespace holdfast::space
