#include "etcd/keyspace.hpp"

#include "etcd/limits.hpp"
#include "etcd/status.hpp"
#include "util/work_meter.hpp"

#include <cassert>

namespace holdfast::etcd {

namespace {

constexpr std::size_t mutation_overhead = 24; ///< prefix and lengths
constexpr std::uint64_t lookup_units = 30;

std::string_view prefix_of(table which) {
  return table_prefixes.at(static_cast<std::size_t>(which));
}

msg::revision head_revision_in(const msg::object_view& view) {
  const auto stored = view.get(prefix_of(table::state), head_key);
  return stored ? stored->rev : msg::revision{};
}

} // namespace

head_record read_head(const msg::object_view& view) {
  const auto stored = view.get(prefix_of(table::state), head_key);
  return stored ? decode_head(stored->json) : head_record{};
}

keyspace::keyspace(msg::view_ptr view)
    : head(read_head(*view)), view_(std::move(view)), stored_head_(head),
      head_revision_(head_revision_in(*view_)) {}

void keyspace::continue_after(std::shared_ptr<const keyspace> batch, msg::proposal_id proposal) {
  assert(!has_changes());
  head = stored_head_ = batch->head;
  head_revision_ = msg::provisional_revision(proposal);
  proposed_.push_back(std::move(batch));
}

std::shared_ptr<const keyspace> keyspace::into_proposed() && {
  view_.reset();
  proposed_.clear();
  undo_.clear();
  return std::make_shared<const keyspace>(std::move(*this));
}

msg::object_ref keyspace::get(table which, std::string_view key) const {
  msg::work_meter::spend(lookup_units);
  for (auto layer = proposed_.size() + 1; layer-- > 0;) {
    const auto& changed = (layer == proposed_.size() ? *this : *proposed_[layer]).changes(which);
    if (const auto found = changed.find(key); found != changed.end())
      return found->second;
  }
  return view_->get(prefix_of(which), key);
}

void keyspace::scan(table which, std::string_view from, const visitor& visit) const {
  scan_layers(proposed_.size() + 1, which, from, visit);
}

void keyspace::scan_layers(std::size_t layers, table which, std::string_view from,
                           const visitor& visit) const {
  if (layers-- == 0) {
    return view_->scan(prefix_of(which), from, [&visit](std::string_view key, const msg::object_ref& record) {
      msg::work_meter::spend(4);
      return visit(key, record);
    });
  }
  const auto& changed = (layers == proposed_.size() ? *this : *proposed_[layers]).changes(which);
  auto next = changed.lower_bound(from);
  if (next == changed.end())
    return scan_layers(layers, which, from, visit);
  bool more = true;
  const auto visit_changed = [&] {
    more = !next->second || visit(next->first, next->second);
    ++next;
  };
  scan_layers(layers, which, from, [&](std::string_view key, const msg::object_ref& record) {
    while (more && next != changed.end() && next->first < key)
      visit_changed();
    if (more && next != changed.end() && next->first == key)
      visit_changed();
    else if (more)
      more = visit(key, record);
    return more;
  });
  while (more && next != changed.end())
    visit_changed();
}

void keyspace::put(table which, std::string_view key, std::string_view record) {
  put(which, key, msg::object_ref(record, msg::revision{}));
}

void keyspace::put(table which, std::string_view key, msg::object_ref record) {
  msg::work_meter::spend(record->json.size() / 16);
  change(which, key, std::move(record));
}

void keyspace::erase(table which, std::string_view key) {
  change(which, key, nullptr);
}

void keyspace::change(table which, std::string_view key, msg::object_ref record) {
  msg::work_meter::spend(lookup_units);
  auto& changed = changes_.at(static_cast<std::size_t>(which));
  bytes_ += key.size() + (record ? record->json.size() : 0) + mutation_overhead;
  if (bytes_ > limits::entry_bytes || undo_.size() >= limits::entry_mutations)
    throw status(code::invalid_argument, std::string("the request changes too many keys for one revision") +
                                             (allows_large ? "" : until_upgraded) +
                                             ": split it into smaller ones");
  // The undo step comes first, so that a failed allocation can be rolled back.
  const auto at = changed.lower_bound(key);
  const bool known = at != changed.end() && at->first == key;
  undo_.push_back({which, std::string(key), known ? std::optional(at->second) : std::nullopt});
  changed.insert_or_assign(at, undo_.back().key, std::move(record));
}

void keyspace::roll_back(const savepoint& to) {
  head = to.head;
  bytes_ = to.bytes;
  deferred.resize(to.deferred);
  for (; undo_.size() > to.steps; undo_.pop_back()) {
    auto& step = undo_.back();
    auto& changed = changes_.at(static_cast<std::size_t>(step.which));
    if (step.before)
      changed[step.key] = std::move(*step.before);
    else
      changed.erase(step.key);
  }
}

bool keyspace::batch_is_full() const {
  return bytes_ >= limits::mib || undo_.size() >= 2048 || !deferred.empty();
}

bool keyspace::is_current_in(const msg::object_view& later) const {
  return head_revision_in(later) == head_revision_;
}

msg::transaction keyspace::to_transaction() const {
  msg::transaction out;
  const std::string state(prefix_of(table::state));
  out.preconditions.push_back(
      {state, std::string(head_key),
       head_revision_.value == 0 ? msg::expectation::absent : msg::expectation::revision, head_revision_});
  out.mutations.reserve(undo_.size() + 1);
  const auto records = std::make_shared<std::vector<msg::object_ref>>(); // owns the values of the mutations
  records->reserve(undo_.size());
  for (std::size_t which = 0; which < changes_.size(); ++which) {
    for (const auto& [key, record] : changes_.at(which)) {
      out.mutations.push_back({std::string(table_prefixes.at(which)), key, std::nullopt});
      if (record)
        out.mutations.back().json.emplace(records->emplace_back(record)->json, records);
    }
  }
  if (deletions_only) // deleting a key only adds records, and the store would not take that for a deletion
    out.mutations.push_back({state, std::string(head_key), std::nullopt});
  out.mutations.push_back({state, std::string(head_key), encode_head(head)});
  return out;
}

} // namespace holdfast::etcd
