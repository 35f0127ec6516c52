#include "store/object_store.hpp"

#include "store/derived/term_index.hpp"
#include "store/state_hash.hpp"

#include <algorithm>
#include <atomic>
#include <new>
#include <stdexcept>
#include <utility>

namespace holdfast::replay {
namespace {

/// The least that a write frees (free_as_added): about the nodes that one write replaces while readers take
/// every version.
constexpr std::size_t least_nodes_freed = 32;

const prefix_table* visible_table(const store_state& state, std::string_view prefix) {
  return prefix == term_index_prefix ? &state.terms : state.find_prefix(prefix);
}

std::size_t nodes_to_free(std::size_t live_before) {
  const auto now = pmap::live_nodes();
  return std::max(least_nodes_freed, now - std::min(now, live_before));
}

std::uint64_t new_lineage() {
  static std::atomic<std::uint64_t> last{0};
  return ++last;
}

} // namespace

state_snapshot::state_snapshot(store_state state, std::shared_ptr<deferred_free> freed)
    : state_(std::move(state)), freed_(std::move(freed)) {}

state_snapshot::~state_snapshot() {
  try {
    freed_->free_later(std::move(state_));
  } catch (const std::bad_alloc&) {
    // Then the members free everything themselves, in one go.
  }
}

msg::object_ref state_snapshot::get(std::string_view prefix, std::string_view key) const {
  const msg::object_ref* found = state_.find(prefix, key);
  return found == nullptr ? nullptr : *found;
}

void state_snapshot::scan(
    std::string_view prefix, std::string_view from,
    const std::function<bool(std::string_view key, const msg::object_ref&)>& visit) const {
  const prefix_table* table = visible_table(state_, prefix);
  if (table == nullptr)
    return;
  table->objects.visit_from(from, [&visit](const pmap::shared_string& key, const msg::object_ref& object) {
    return visit(key.view(), object);
  });
}

void state_snapshot::scan_newer(
    std::string_view prefix, std::string_view from, msg::revision since,
    const std::function<bool(std::string_view key, const msg::object_ref&)>& visit) const {
  const auto each = [&visit](const pmap::shared_string& key, const msg::object_ref& object) {
    return visit(key.view(), object);
  };
  if (const prefix_table* table = state_.find_prefix(prefix))
    table->objects.visit_newer(from, since.value, each);
}

std::vector<std::string> state_snapshot::prefixes() const {
  std::vector<std::string> out;
  state_.prefixes.visit_all([&out](const pmap::shared_string& name, const prefix_table&) {
    out.emplace_back(name.view());
    return true;
  });
  return out;
}

void state_snapshot::scan_changes(const msg::object_view* before, std::string_view prefix,
                                  const change_visitor& visit) const {
  const auto objects_of = [prefix](const state_snapshot& view) {
    const prefix_table* table = view.state_.find_prefix(prefix);
    return table == nullptr ? object_map{} : table->objects;
  };
  const auto earlier =
      before == nullptr ? object_map{} : objects_of(dynamic_cast<const state_snapshot&>(*before));
  const auto tell = [&visit](const pmap::shared_string& key, const msg::object_ref* from,
                             const msg::object_ref* to) {
    if (from == nullptr || to == nullptr || (*from)->rev != (*to)->rev)
      visit(key.view(), from == nullptr ? nullptr : from->get(), to == nullptr ? nullptr : to->get());
  };
  objects_of(*this).visit_changes(earlier, tell);
}

std::size_t state_snapshot::count(std::string_view prefix) const {
  const prefix_table* table = visible_table(state_, prefix);
  return table == nullptr ? 0 : table->objects.size();
}

std::string state_snapshot::key_at(std::string_view prefix, std::size_t position) const {
  const prefix_table* table = visible_table(state_, prefix);
  const pmap::shared_string* key = table == nullptr ? nullptr : table->objects.key_at(position);
  return key == nullptr ? std::string() : std::string(key->view());
}

std::uint64_t state_snapshot::sum(std::string_view prefix) const {
  const prefix_table* table = visible_table(state_, prefix);
  return table == nullptr ? 0 : table->sum;
}

msg::revision state_snapshot::last_change(std::string_view prefix) const {
  const prefix_table* table = visible_table(state_, prefix);
  return table == nullptr ? msg::revision{} : table->last_change;
}

std::uint64_t state_snapshot::applied_index() const {
  return state_.applied_index;
}

msg::store_usage state_snapshot::usage() const {
  return {pmap::live_nodes(), freed_->waiting(), state_.answers.by_index.size(), state_.answers.bytes};
}

object_store::object_store(store_limits limits, std::function<void()> began_to_wait)
    : limits_(limits), history_(std::make_unique<digest_history>()),
      freed_(std::make_shared<deferred_free>(std::move(began_to_wait))) {
  state_.lineage = new_lineage();
}

void object_store::advance(std::uint64_t index) {
  if (index <= state_.applied_index)
    throw std::logic_error("an entry was applied out of log order");
  state_.applied_index = index;
}

/// Frees as many waiting nodes as were added since the last write. Otherwise writes that come faster than the
/// host calls reclaim() would fill the memory.
void object_store::free_as_added() {
  freed_->step(nodes_to_free(nodes_before_));
  nodes_before_ = pmap::live_nodes();
}

apply_result object_store::apply(std::uint64_t index, msg::transaction tx) {
  advance(index);
  free_as_added();
  auto result = apply_transaction(state_, limits_, index, std::move(tx));
  history_->record(index, state_.digest);
  return result;
}

void store_copy::apply(std::uint64_t index, msg::transaction tx) {
  const auto before = pmap::live_nodes();
  result_ = apply_transaction(state_, limits_, index, std::move(tx));
  state_.applied_index = index;
  freed_->step(nodes_to_free(before));
}

store_copy object_store::copy() const {
  return {state_, limits_, freed_};
}

void object_store::adopt(store_copy&& changed) {
  if (changed.made_at_ != state_.applied_index)
    throw std::logic_error("the store changed while an entry was applied to its copy");
  advance(changed.state_.applied_index);
  freed_->free_later(std::exchange(state_, std::move(changed.state_)));
  history_->record(state_.applied_index, state_.digest);
  nodes_before_ = pmap::live_nodes();
}

bool object_store::apply(std::uint64_t index, const msg::activation& act) {
  advance(index);
  auto& hash = state_.digest.commands;
  hash = chain(absorb(hash, absorbed::activation, index), act.epoch);
  const bool current = act.epoch >= state_.active.epoch;
  if (current)
    state_.active = act;
  for (const std::uint8_t byte : state_.active.node.bytes)
    hash = chain(hash, std::uint64_t{byte});
  history_->record(index, state_.digest);
  return current;
}

bool object_store::apply(std::uint64_t index, const msg::version_gate& gate) {
  advance(index);
  state_.format = std::max(state_.format, gate.format);
  state_.digest.commands = chain(absorb(state_.digest.commands, absorbed::gate, index), state_.format);
  history_->record(index, state_.digest);
  return gate.format <= msg::newest_format;
}

void object_store::apply(std::uint64_t index, const msg::compact_mark& mark) {
  advance(index);
  state_.generation = mark.generation;
  state_.digest.commands = chain(absorb(state_.digest.commands, absorbed::compact, index), mark.generation);
  history_->record(index, state_.digest);
}

hash_verdict object_store::apply(std::uint64_t index, const msg::state_hash_mark& mark) {
  const auto own = history_->at(mark.index);
  advance(index);
  auto& hash = state_.digest.commands;
  hash = absorb(hash, absorbed::hash_mark, index);
  history_->record(index, state_.digest);
  if (!own)
    return hash_verdict::unknown;
  return *own == mark.digest ? hash_verdict::equal : hash_verdict::differs;
}

void object_store::skip(std::uint64_t index) {
  advance(index);
  history_->record(index, state_.digest);
}

snapshot_ptr object_store::snapshot() {
  if (auto held = last_.lock(); held && held->applied_index() == state_.applied_index)
    return held;
  auto taken = std::make_shared<const state_snapshot>(state_, freed_);
  last_ = taken;
  return taken;
}

msg::view_ptr object_store::view() {
  const auto* stored = shown_ ? state_.find_prefix(shown_prefix_) : nullptr;
  if (stored == nullptr || stored->last_change != shown_->last_change)
    return snapshot();
  if (auto held = last_view_.lock(); held && held->applied_index() == state_.applied_index)
    return held;
  auto seen = state_;
  *seen.prefixes.find_for_update(shown_prefix_) = *shown_;
  auto taken = std::make_shared<const state_snapshot>(std::move(seen), freed_);
  last_view_ = taken;
  return taken;
}

void object_store::show(std::string_view prefix, std::optional<prefix_table> instead) {
  shown_prefix_ = prefix;
  shown_ = std::move(instead);
  last_view_.reset();
}

void object_store::load(store_state state) {
  last_.reset();
  show({}, std::nullopt); // it was of what was there before
  std::swap(state_, state);
  state_.lineage = new_lineage();
  history_->clear();
  history_->record(state_.applied_index, state_.digest);
  freed_->free_later(std::move(state));
  nodes_before_ = pmap::live_nodes();
}

bool object_store::reclaim(std::size_t nodes) {
  return freed_->step(nodes);
}

} // namespace holdfast::replay
