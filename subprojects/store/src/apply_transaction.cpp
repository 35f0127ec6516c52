#include "store/apply_transaction.hpp"

#include "store/answer_memory.hpp"
#include "store/delta/transaction_delta.hpp"
#include "store/derived/outline.hpp"
#include "store/derived/term_index.hpp"
#include "store/space/footprint.hpp"
#include "store/state_hash.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::replay {
namespace {

/// How many old answers a write without a key forgets. It looks no key up, so it need not forget all that are
/// due.
constexpr std::size_t answers_expired_by_others = 8;

bool holds(const store_state& state, const msg::precondition& p) {
  const msg::object_ref* found = state.find(p.prefix, p.key);
  switch (p.expect) {
  case msg::expectation::absent:
    return found == nullptr;
  case msg::expectation::exists:
    return found != nullptr;
  case msg::expectation::revision:
    return found != nullptr && (*found)->rev == p.rev;
  }
  return false;
}

msg::change make_change(msg::change::action what, msg::mutation& m, const msg::transaction& tx,
                        msg::object_ref object, msg::object_ref original) {
  return {what,    std::move(m.prefix), std::move(m.key),   tx.principal,
          tx.time, std::move(object),   std::move(original)};
}

apply_result evaluate(const store_state& state, msg::transaction& tx) {
  apply_result result;
  if (!tx.idempotency_key.empty()) {
    if (const auto* known = state.answers.by_key.find(tx.idempotency_key); known != nullptr) {
      result.status = apply_status::repeated;
      result.answer = (*known)->answer;
      return result;
    }
  }
  const auto failed = std::ranges::find_if_not(
      tx.preconditions, [&state](const msg::precondition& p) { return holds(state, p); });
  if (failed != tx.preconditions.end() || !expand_deltas(tx, state)) {
    result.status = apply_status::conflict;
    result.failed_precondition = static_cast<std::size_t>(failed - tx.preconditions.begin());
  }
  return result;
}

void put_object(store_state& state, msg::mutation& m, std::uint64_t index, const msg::transaction& tx,
                apply_result& result) {
  prefix_table* table = state.prefixes.find_for_update(m.prefix);
  if (table == nullptr) {
    state.prefixes.insert_new(pmap::shared_string{m.prefix}, prefix_table{});
    table = state.prefixes.find_for_update(m.prefix);
  }
  table->last_change = msg::revision{index};
  msg::object_ref* slot = table->objects.find_for_update(m.key, index);
  auto made = msg::outlined_record(*m.json, msg::revision{index}, slot == nullptr ? nullptr : slot->get());
  table->sum += msg::number_of(*made);
  space::count_record(state, table->memory, m.key, *made);
  auto& digest = state.digest;
  const std::uint64_t added = object_hash(m.prefix, m.key, *made);
  digest.contents += added;
  digest.commands = chain(digest.commands, added);
  if (slot != nullptr) {
    const std::uint64_t removed = object_hash(m.prefix, m.key, **slot);
    digest.contents -= removed;
    digest.commands = chain(digest.commands, removed);
    table->sum -= msg::number_of(**slot);
    space::discount_record(state, table->memory, m.key, **slot);
    msg::object_ref original = std::exchange(*slot, made);
    update_terms(state, m.prefix, m.key, original.get(), made.get());
    result.changes.push_back(
        make_change(msg::change::action::update, m, tx, std::move(made), std::move(original)));
    return;
  }
  table->objects.insert_new(pmap::shared_string{m.key}, made);
  ++state.objects;
  update_terms(state, m.prefix, m.key, nullptr, made.get());
  result.changes.push_back(make_change(msg::change::action::create, m, tx, std::move(made), nullptr));
}

void remove_object(store_state& state, msg::mutation& m, std::uint64_t index, const msg::transaction& tx,
                   apply_result& result) {
  auto& digest = state.digest;
  const msg::object_ref* found = state.find(m.prefix, m.key);
  if (found == nullptr) {
    // Also a delete of nothing is part of the chain: members must agree that there was nothing.
    digest.commands = chain(digest.commands, std::uint64_t{0});
    return;
  }
  msg::object_ref original = *found;
  const std::uint64_t removed = object_hash(m.prefix, m.key, *original);
  digest.contents -= removed;
  digest.commands = chain(digest.commands, removed);
  prefix_table* table = state.prefixes.find_for_update(m.prefix);
  table->objects.erase(m.key);
  table->sum -= msg::number_of(*original);
  space::discount_record(state, table->memory, m.key, *original);
  table->last_change = msg::revision{index};
  --state.objects;
  update_terms(state, m.prefix, m.key, original.get(), nullptr);
  msg::object_ref object = original;
  result.changes.push_back(
      make_change(msg::change::action::remove, m, tx, std::move(object), std::move(original)));
}

} // namespace

apply_result apply_transaction(store_state& state, const store_limits& limits, std::uint64_t index,
                               msg::transaction tx) {
  state.time = std::max(state.time, tx.time);
  expire_answers(state, limits, tx.idempotency_key.empty() ? answers_expired_by_others : all_answers);
  apply_result result = evaluate(state, tx);
  auto& hash = state.digest.commands;
  switch (result.status) {
  case apply_status::repeated:
    hash = absorb(hash, absorbed::repeated, index);
    break;
  case apply_status::conflict:
    hash = chain(absorb(hash, absorbed::conflict, index), result.failed_precondition);
    break;
  case apply_status::applied:
    hash = absorb(hash, absorbed::applied, index);
    result.changes.reserve(tx.mutations.size());
    for (auto& m : tx.mutations) {
      if (m.json)
        put_object(state, m, index, tx, result);
      else
        remove_object(state, m, index, tx, result);
    }
    if (!tx.idempotency_key.empty())
      remember_answer(state, limits, index, std::move(tx.idempotency_key), std::move(tx.answer));
    break;
  }
  return result;
}

} // namespace holdfast::replay
