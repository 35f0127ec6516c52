#include "actors/etcd/watch_service.hpp"

#include "actors/etcd/plantable.hpp"

namespace holdfast::etcd {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr std::size_t indexed_events_per_turn = 1024;
constexpr auto stream_turn = 500us;
constexpr auto check_interval =
    500ms; ///< of the leader, the token's lifetime and the memory for a large response
constexpr auto progress_interval = 5s;
/// How long a watch waits for the memory of one response above the usual limit, before it is cancelled.
constexpr auto memory_patience = 30s;

} // namespace

class watch_service::stream {
public:
  stream(watch_service& service, rpc& call, account_ptr who)
      : service_(service), shared_(service.shared_), call_(call), who_(std::move(who)),
        watches_(service.index_, shared_.role.member_id(), [&call] { call.wake(); }),
        watch_share_(shared_.loops->budgets.watches, who_->name()),
        entry_(service.streams_.insert(service.streams_.end(), &call)) {}
  ~stream() {
    release_state();
    service_.streams_.erase(entry_);
  }
  stream(const stream&) = delete;
  stream& operator=(const stream&) = delete;

  runtime::task run() {
    co_await service_.refresh();
    auto turn_began = runtime::clock::now();
    while (!call_.is_over()) {
      const auto seen = call_.version();
      check_conditions();
      bool worked = false;
      if (!call_.is_congested()) {
        if (!watches_.is_between_fragments())
          worked = co_await take_request();
        const bool sent = co_await send_events();
        worked = worked || sent;
      }
      const auto now = runtime::clock::now();
      if (!call_.is_congested() && !watches_.is_between_fragments())
        send_progress(now);
      if (worked && now - turn_began < stream_turn)
        continue;
      runtime::note_wait(worked ? "its next turn" : "a change of its keys");
      if (worked)
        co_await yield();
      else
        co_await call_.changed(seen, now + check_interval);
      turn_began = runtime::clock::now();
    }
  }

  awaitable<std::int64_t> await_change(const std::vector<key_range>& ranges, std::uint64_t cluster_id,
                                       std::int64_t revision) {
    co_await service_.refresh();
    const auto accounts = service_.state_->accounts;
    for (const auto range : ranges) {
      pb::WatchCreateRequest request;
      request.set_key(std::string(range.key));
      request.set_range_end(std::string(range.end));
      request.set_start_revision(revision + 1);
      require_read(*who_, range);
      static_cast<void>(watches_.create(service_.state_->keys, request, *who_));
    }
    while (service_.state_->accounts == accounts && service_.state_->keys.head.cluster_id == cluster_id) {
      if (call_.is_over())
        throw status(errors::stopped);
      check_conditions();
      const auto* next = call_.is_congested() ? nullptr : watches_.next_behind();
      if (next == nullptr) {
        runtime::note_wait("a change of the lock");
        co_await call_.changed(call_.version(), runtime::clock::now() + check_interval);
        continue;
      }
      event_batch batch;
      const std::function<void()> read = [&, state = service_.state_, limit = service_.index_.revision()] {
        batch = read_events(state->keys, *next, limit, 0, &shared_.loops->history);
      };
      co_await shared_.compute(call_.user(), read, &call_);
      if (batch.cancelled)
        co_return service_.state_->keys.head.revision;
      if (!batch.responses.empty())
        co_return batch.responses.front().events(0).kv().mod_revision();
      watches_.advance(batch);
    }
    co_return revision;
  }

  void release_state() {
    if (const auto kept = std::exchange(kept_, {}); kept.state)
      service_.kept_.erase(kept.entry);
  }

private:
  void send(const pb::WatchResponse& response) { call_.send(encode(response, call_.headers.how, true)); }
  void count_watches() { static_cast<void>(watch_share_.resize(watches_.weight())); }

  void log_denial(const pb::WatchCreateRequest& request) {
    try {
      require_read(*who_, range_of(request));
    } catch (const denial& error) {
      shared_.log_if_denied(who_->name(), error);
    }
  }

  void check_conditions() const {
    if (shared_.parts.node.decide(serving::need::local_data) == serving::decision::refuse ||
        (call_.headers.requires_leader && shared_.role.has_lost_leader()))
      throw status(errors::no_leader);
    if (who_->has_expired()) // with this code, clients log in again and resume
      throw status(code::unavailable, "the token of this stream has expired");
  }

  /// The state that events are read from. The permissions are those of the same state.
  state_ptr authorized_state() {
    auto state = service_.state_;
    if (std::exchange(authorized_for_, state->accounts) != state->accounts) {
      try {
        who_ = shared_.accounts.identify(*state, call_.credentials);
      } catch (const status&) { // a client whose password still works logs in again and resumes
        throw status(code::unavailable, "the credentials of this stream have been revoked");
      }
      const bool is_incomplete = watches_.is_between_fragments();
      for (const auto& response : watches_.reauthorize(state->keys, *who_)) {
        if (is_incomplete) // the client would drop the earlier fragments of another watch
          throw status(code::unavailable, "the permissions of this stream have changed");
        send(response);
      }
      count_watches();
    }
    return state;
  }

  awaitable<bool> take_request() {
    const auto message = call_.take_message();
    if (!message)
      co_return false;
    if (message->size() > limits::watch_request)
      throw status(code::invalid_argument, "a watch request may have at most 96 KiB");
    pb::WatchRequest request;
    decode(*message, call_.headers.how, request);
    co_await service_
        .refresh(); // a watch "from now" begins after everything that this member has acknowledged
    const auto state = authorized_state();
    if (request.has_create_request()) {
      auto& wanted = *request.mutable_create_request();
      wanted.set_start_revision(watch_start(wanted.start_revision(), state->keys.head));
      log_denial(wanted);
      const bool fits = watch_share_.resize_within_limits(watches_.weight() + watch_weight(range_of(wanted)));
      send(watches_.create(state->keys, wanted, *who_,
                           fits ? "" : std::string(errors::too_many_requests.text)));
    } else if (request.has_cancel_request()) {
      if (const auto response = watches_.cancel(state->keys, request.cancel_request().watch_id()))
        send(*response);
    } else if (request.has_progress_request()) {
      progress_wanted_at_ = state->keys.head.revision;
    }
    count_watches();
    co_return true;
  }

  /// A large deletion is compacted at once, while its watchers still read it or wait for memory. So they keep their state
  /// meanwhile, unless release_states() takes it.
  awaitable<bool> send_events() {
    auto newest = authorized_state();
    const auto* next = watches_.next_behind();
    if (next == nullptr || kept_.limit < next->next)
      release_state();
    if (next == nullptr)
      co_return false;
    if (!kept_.state)
      kept_ = {newest, service_.index_.revision(),
               service_.kept_.emplace(newest->keys.view().bytes_added(), this)};
    newest.reset();
    event_batch batch;
    std::size_t size = 0;
    const auto member_id = shared_.role.member_id();
    const bool is_overdue = waiting_since_ && runtime::clock::now() - *waiting_since_ > memory_patience;
    const std::function<std::string()> read = [&, from = kept_] {
      try {
        batch = read_events(from.state->keys, *next, from.limit, member_id, &shared_.loops->history);
      } catch (const status& error) {
        if (error.kind != error_kind::memory_taken || !is_overdue)
          throw;
        batch = skip_revision(from.state->keys, *next, next->next, member_id);
      }
      std::string bytes;
      if (!batch.responses.empty()) // advance() needs only their number
        bytes = encode(std::exchange(batch.responses.front(), {}), call_.headers.how, true);
      size = bytes.size();
      return bytes;
    };
    const bool sent = co_await shared_.send_read(call_, read, check_interval);
    const bool is_large = next->ordinal != 0 || batch.ordinal != 0 || size > limits::request;
    waiting_since_ = sent ? std::nullopt : std::optional(waiting_since_.value_or(runtime::clock::now()));
    if (sent)
      watches_.advance(batch);
    if (sent && batch.cancelled)
      count_watches();
    // The stream's other watches may be about to read the same large revision.
    if (watches_.next_behind() == nullptr || (sent && !is_large))
      release_state();
    co_return true;
  }

  void send_progress(runtime::clock::time_point now) {
    const auto& keys = service_.state_->keys;
    if (progress_wanted_at_ &&
        service_.index_.revision() >= std::min(*progress_wanted_at_, keys.head.revision)) {
      if (const auto response = watches_.progress(keys)) {
        send(*response);
        progress_wanted_at_.reset();
      }
    }
    if (now < next_notices_)
      return;
    next_notices_ = now + progress_interval;
    for (const auto& response : watches_.progress_notices(keys))
      send(response);
  }

  struct kept_state {
    state_ptr state;
    std::int64_t limit = 0;
    std::multimap<std::uint64_t, stream*>::iterator entry;
  };
  kept_state kept_;
  std::optional<runtime::clock::time_point> waiting_since_; ///< for the memory of a response
  watch_service& service_;
  context& shared_;
  rpc& call_;
  account_ptr who_;
  watch_set watches_;
  share watch_share_;
  std::list<rpc*>::iterator entry_;
  std::array<msg::revision, 4> authorized_for_{};
  std::optional<std::int64_t> progress_wanted_at_; ///< the revision when the client asked
  runtime::clock::time_point next_notices_ = runtime::clock::now() + progress_interval;
};

awaitable<bool> watch_service::refresh() {
  auto state = co_await shared_.source.read(msg::consistency::local);
  // Of two concurrent reads, the older may return last.
  const auto age = [](const store_state& one) {
    return std::pair(one.keys.head.revision, one.keys.view().applied_index());
  };
  if (state_ && state_->keys.head.cluster_id == state->keys.head.cluster_id && age(*state) < age(*state_))
    state = state_;
  if (state_ && state_->accounts != state->accounts)
    std::ranges::for_each(streams_, &rpc::wake);
  while (!kept_.empty() && state_->keys.history() != state->keys.history())
    kept_.begin()->second->release_state();
  state_ = std::move(state);
  release_states();
  co_return index_.advance(state_->keys, indexed_events_per_turn);
}

// Together, the states that stay keep no more memory than was added since the oldest.
void watch_service::release_states() {
  const auto added = state_->keys.view().bytes_added();
  while (!kept_.empty() && added > kept_.begin()->first + msg::budgets().etcd_buffers.all)
    kept_.begin()->second->release_state();
}

runtime::task watch_service::follow_store() {
  for (;;) {
    const auto seen = shared_.source.changes.version();
    bool arrived = true;
    if (streams_.empty()) {
      state_.reset();
    } else {
      try {
        arrived = co_await refresh();
      } catch (const status&) {
        arrived = false; // the streams wait until the keyspace can be read again
      }
    }
    if (arrived)
      co_await shared_.source.changes.changed(seen, runtime::clock::now() + 1s);
    else
      co_await runtime::sleep_for(1ms);
  }
}

runtime::task watch_service::serve(rpc_ptr call, account_ptr who) {
  stream served(*this, *call, std::move(who));
  co_await served.run();
}

awaitable<std::int64_t> watch_service::await_change(rpc& call, const std::vector<key_range>& ranges,
                                                    std::uint64_t cluster_id, std::int64_t revision) {
  co_await yield(); // its callers loop
  auto state = co_await shared_.source.read(msg::consistency::local);
  stream waiting(*this, call, shared_.accounts.identify(*std::exchange(state, nullptr), call.credentials));
  co_return co_await waiting.await_change(ranges, cluster_id, revision);
}

} // namespace holdfast::etcd
