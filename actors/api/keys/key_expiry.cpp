#include "actors/api/keys/key_expiry.hpp"

#include "objects/keys/key_list.hpp"
#include "objects/keys/key_writes.hpp"

namespace holdfast::api {

namespace {

constexpr std::size_t expiry_batch = 256;                        ///< keys in one turn of the event loop
constexpr auto expiry_interval = std::chrono::milliseconds(500); ///< less than the shortest lifetime
constexpr auto tombstone_age = std::chrono::seconds(10);

bool has_revision(const msg::object_view& view, std::string_view prefix, std::string_view key,
                  std::uint64_t revision) {
  const auto stored = view.get(prefix, key);
  return stored && stored->rev.value == revision;
}

/// Visits one batch. Returns the key at which the next begins, or nothing.
std::optional<std::string> scan_batch(const msg::object_view& view, std::string_view prefix,
                                      const std::string& from, const auto& visit) {
  std::optional<std::string> next;
  std::size_t count = 0;
  view.scan(prefix, from, [&](std::string_view key, const msg::object_ref& record) {
    if (++count > expiry_batch)
      next = key;
    else
      visit(key, *record);
    return !next;
  });
  return next;
}

} // namespace

std::shared_ptr<key_expiry> key_expiry::start(const std::shared_ptr<active_term>& term) {
  auto self = std::make_shared<key_expiry>(term);
  runtime::spawn(term->executor, "key expiry", [self] { return self->run(); });
  return self;
}

void key_expiry::track(std::string_view key, const msg::object_record& lifetime) {
  const auto value = parse_key_value(lifetime.json);
  deadlines_.start({std::string(key), lifetime.rev.value}, std::chrono::milliseconds(value.ttl_ms),
                   value.revoked, runtime::clock::now());
}

void key_expiry::observe(const std::vector<msg::change>& changes) {
  for (const auto& change : changes) {
    if (change.prefix != msg::key_lifetimes_prefix)
      continue;
    if (claim_.get() == 0)
      claim_.wake();
    else if (change.what == msg::change::action::remove)
      deadlines_.forget({change.key, change.object->rev.value});
    else
      track(change.key, *change.object);
  }
}

runtime::task key_expiry::run() {
  const auto subscription = term_->shared.changes.subscribe(
      [this](const msg::changes_ptr& batch) { observe(*batch); }, [this] { claim_.set(0); });
  auto next_compaction = runtime::clock::now();
  while (!term_->ended.get()) {
    auto read = co_await term_->shared.store.read(msg::consistency::local);
    if (read.view && !has_revision(*read.view, msg::key_state_prefix, msg::expiry_owner_key, claim_.get()))
      claim_.set(0);
    if (read.view && claim_.get() != 0)
      co_await expire(read.view);
    else if (read.view && read.view->count(msg::key_lifetimes_prefix) > 0)
      co_await claim();
    if (read.view && runtime::clock::now() >= next_compaction) {
      next_compaction = runtime::clock::now() + tombstone_age;
      co_await compact(read.view);
    }
    read.view.reset();
    const auto now = runtime::clock::now();
    const auto until = std::clamp(claim_.get() == 0 ? now + expiry_interval : deadlines_.next(),
                                  now + std::chrono::milliseconds(10), now + expiry_interval);
    co_await claim_.changed(claim_.version(), until);
  }
}

runtime::task key_expiry::claim() {
  auto tx = std::make_shared<msg::transaction>();
  tx->principal = "system";
  tx->time = term_->shared.now();
  tx->mutations.push_back({std::string(msg::key_state_prefix), std::string(msg::expiry_owner_key), "true"});
  const msg::transaction_ptr proposal = std::move(tx);
  const auto written = co_await term_->shared.store.write(proposal);
  if (written.status != msg::write_status::applied)
    co_return;
  deadlines_ = {};
  claim_.set(written.index);
  const auto read = co_await term_->shared.store.read(msg::consistency::local);
  if (!read.view)
    claim_.set(0);
  for (std::optional<std::string> from = ""; from && read.view;) {
    from =
        scan_batch(*read.view, msg::key_lifetimes_prefix, *from, std::bind_front(&key_expiry::track, this));
    co_await term_->rest(std::chrono::milliseconds(1));
  }
}

runtime::task key_expiry::expire(msg::view_ptr view) {
  transaction_draft draft(view);
  for (const auto& one : deadlines_.due(horizon_.advance(runtime::clock::now()), expiry_batch)) {
    if (has_revision(*view, msg::keys_prefix, one.key, one.revision))
      remove_key(draft, one.key);
    else if (one.revision <= view->applied_index())
      deadlines_.forget(one);
  }
  if (draft.changes() == 0)
    co_return;
  draft.expect_unchanged(msg::key_state_prefix, msg::expiry_owner_key);
  auto tx = draft.take();
  co_await write_as_system(term_->shared, std::move(tx));
}

runtime::task key_expiry::compact(msg::view_ptr view) {
  const auto horizon = std::exchange(compactable_, view->applied_index());
  if (horizon == 0 || view->count(msg::key_tombstones_prefix) <= most_tombstones)
    co_return;
  transaction_draft mark(view);
  mark.put(msg::key_state_prefix, msg::compacted_key, std::to_string(horizon));
  auto tx = mark.take();
  const bool marked = co_await write_as_system(term_->shared, std::move(tx));
  for (std::optional<std::string> from = ""; from && marked && !term_->ended.get();) {
    transaction_draft draft(view);
    from = scan_batch(*view, msg::key_tombstones_prefix, *from,
                      [&](std::string_view key, const msg::object_record& record) {
                        if (record.rev.value <= horizon)
                          draft.remove(msg::key_tombstones_prefix, key);
                      });
    tx = draft.take();
    if (tx.mutations.empty())
      co_await term_->rest(std::chrono::milliseconds(1));
    else
      co_await write_as_system(term_->shared, std::move(tx));
  }
}

boost::asio::awaitable<std::optional<bool>> key_expiry::renew(key_deadlines::version which) {
  const auto until = runtime::clock::now() + 2 * expiry_interval;
  while (claim_.get() == 0 && runtime::clock::now() < until && !term_->ended.get())
    co_await claim_.changed(claim_.version(), until);
  const auto claimed = claim_.get();
  const bool extended = claimed == 0 || deadlines_.renew(which, runtime::clock::now());
  const auto read = co_await term_->shared.store.read(msg::consistency::linear);
  if (!read.view)
    co_return std::nullopt;
  const auto lifetime = read.view->get(msg::key_lifetimes_prefix, which.key);
  if (!lifetime || lifetime->rev.value != which.revision || parse_key_value(lifetime->json).revoked)
    co_return false;
  if (!has_revision(*read.view, msg::key_state_prefix, msg::expiry_owner_key, claimed))
    co_return std::nullopt;
  co_return extended;
}

} // namespace holdfast::api
