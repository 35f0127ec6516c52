#include "store/delta/transaction_delta.hpp"

#include "store/cluster_records.hpp"
#include "store/delta/text_delta.hpp"
#include "store/file_records.hpp"

#include <algorithm>

namespace holdfast::replay {

namespace {

/// With more, the search for matches could hold the event loop for long.
constexpr std::size_t most_deltas = 16;

/// Backups read the records under hidden prefixes from the log, without a store.
bool may_become_delta(const msg::mutation& one) {
  return one.json && one.json->size() >= min_delta_object_bytes && !one.prefix.starts_with('_');
}

/// A backup program of an earlier release copies entries that it cannot decode, and would miss the file content they name.
bool names_content(const msg::mutation& one) {
  return one.json && std::ranges::count(msg::naming_prefixes, one.prefix) != 0 &&
         msg::may_name_blobs(one.prefix, one.key);
}

std::string delta_for(const msg::mutation& put, const msg::transaction& tx, const store_state& state) {
  const auto* stored = state.find(put.prefix, put.key);
  const auto requires_stored = [&](const msg::precondition& one) {
    return one.expect == msg::expectation::revision && one.rev == (*stored)->rev && one.key == put.key &&
           one.prefix == put.prefix;
  };
  if (stored == nullptr || !put.json || std::ranges::none_of(tx.preconditions, requires_stored))
    return {};
  auto delta = msg::make_delta((*stored)->json, put.json->substr());
  if (delta.size() > put.json->size() / 2)
    delta.clear();
  return delta;
}

} // namespace

bool allows_deltas(const store_state& state) {
  const auto* stored = state.find(msg::cluster_prefix, msg::global_key);
  msg::global_record global;
  return state.format >= msg::delta_format && stored != nullptr &&
         msg::parse_record((*stored)->json, global) && global.consensus_enabled &&
         global.format >= msg::delta_format;
}

msg::transaction_ptr with_deltas(const msg::transaction_ptr& tx, const store_state& state) {
  const auto& puts = tx->mutations;
  const auto large = static_cast<std::size_t>(std::ranges::count_if(puts, may_become_delta));
  if (large == 0 || large > most_deltas || std::ranges::any_of(puts, names_content) || !allows_deltas(state))
    return tx;
  std::vector<std::string> deltas;
  deltas.reserve(puts.size());
  for (const auto& one : puts)
    deltas.push_back(may_become_delta(one) ? delta_for(one, *tx, state) : std::string());
  if (std::ranges::all_of(deltas, &std::string::empty))
    return tx;
  auto out = std::make_shared<msg::transaction>(msg::transaction{
      tx->idempotency_key, tx->principal, tx->time, tx->preconditions, {}, tx->answer, tx->proposal});
  out->mutations.reserve(puts.size());
  for (std::size_t i = 0; i < puts.size(); ++i) {
    if (deltas[i].empty())
      out->mutations.push_back(puts[i]);
    else
      out->mutations.push_back({puts[i].prefix, puts[i].key, "", std::move(deltas[i])});
  }
  return out;
}

std::size_t delta_result_bytes(const msg::transaction& tx) {
  std::size_t bytes = 0;
  for (const auto& one : tx.mutations)
    bytes += one.delta.empty() ? 0 : msg::delta_result_size(one.delta).value_or(0);
  return bytes;
}

bool expand_deltas(msg::transaction& tx, const store_state& state) {
  for (auto& one : tx.mutations) {
    if (one.delta.empty())
      continue;
    const auto* stored = state.find(one.prefix, one.key);
    one.json = stored == nullptr ? std::nullopt : msg::apply_delta((*stored)->json, one.delta);
    if (!one.json)
      return false;
    one.delta.clear();
  }
  return true;
}

} // namespace holdfast::replay
