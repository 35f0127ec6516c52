#include "actors/etcd/services/locks.hpp"

#include "etcd/import.hpp"
#include "etcd/leases.hpp"
#include "etcd/validate.hpp"

#include <fmt/format.h>

namespace holdfast::etcd {

/// The candidates for one lock at one revision. A burst of waiters shares it.
struct lock_queue {
  std::tuple<history_id, std::int64_t, std::string> source;
  std::vector<std::pair<std::int64_t, position>> by_age{}; ///< with their create revisions
};

namespace {

using boost::asio::awaitable;

/// A transaction with one operation, which runs if the key has that create or mod revision.
pb::RequestOp& guarded_by(pb::Request& request, const std::string& key, pb::Compare::CompareTarget target,
                          std::int64_t revision) {
  auto& compare = *request.mutable_txn()->add_compare();
  compare.set_key(key);
  compare.set_target(target);
  if (target == pb::Compare::CREATE)
    compare.set_create_revision(revision);
  else
    compare.set_mod_revision(revision);
  return *request.mutable_txn()->add_success();
}

void set_put(pb::PutRequest& put, const pb::LeaderKey& leader, const std::string& value) {
  put.set_key(leader.key());
  put.set_lease(leader.lease());
  put.set_value(value);
}

class lock_call {
public:
  lock_call(context& shared, watch_service& watches, rpc_ptr call)
      : shared_(shared), watches_(watches), call_(std::move(call)) {}

  runtime::task campaign() {
    const auto wanted = co_await parse_name();
    pb::CampaignResponse response;
    auto& own = *response.mutable_leader();
    own.set_name(wanted.name());
    own.set_lease(wanted.lease());
    pb::Request request;
    if (own.lease() == 0) {
      request.mutable_lease_grant()->set_ttl(60); // as etcd does
      const auto granted = co_await run<pb::LeaseResponse>(request);
      own.set_lease(granted.id());
    }
    own.set_key(fmt::format("{}{:x}", prefix_, own.lease()));
    // A repeated call keeps its place but writes the key again, so that the first call can no longer withdraw it.
    set_put(*request.mutable_put(), own, wanted.value());
    request.mutable_put()->set_prev_kv(true);
    std::int64_t revision = 0;
    std::exception_ptr failure;
    try {
      for (bool acquired = false; !acquired;) {
        const auto written = co_await put_patiently(request);
        may_have_key_ = true;
        held_before_ = written.has_prev_kv();
        revision = written.header().revision();
        acquired = co_await await_turn(response, revision);
      }
    } catch (const status&) {
      failure = std::current_exception();
    }
    if ((failure || call_->is_over()) && revision != 0 && !held_before_)
      co_await withdraw(own.key(), revision);
    if (failure)
      std::rethrow_exception(failure);
    if (call_->what->handler == service::campaign)
      co_return send(response);
    pb::LockResponse locked;
    *locked.mutable_header() = response.header();
    locked.set_key(own.key());
    send(locked);
  }

  runtime::task unlock() {
    const auto wanted = co_await parse<pb::UnlockRequest>();
    pb::Request request;
    request.mutable_delete_range()->set_key(wanted.key());
    const auto done = co_await run<pb::DeleteRangeResponse>(request);
    send_header(done.header());
  }

  runtime::task proclaim_or_resign() {
    const auto wanted = co_await parse<pb::ProclaimRequest>();
    if (!wanted.has_leader())
      throw status(errors::missing_leader_key);
    const bool proclaims = call_->what->handler == service::proclaim;
    pb::Request request;
    auto& change = guarded_by(request, wanted.leader().key(), pb::Compare::CREATE, wanted.leader().rev());
    if (proclaims) {
      set_put(*change.mutable_request_put(), wanted.leader(), wanted.value());
      change.mutable_request_put()->set_ignore_lease(wanted.leader().lease() ==
                                                     0); // the key must still expire
    } else {
      change.mutable_request_delete_range()->set_key(wanted.leader().key());
    }
    const auto done = co_await run<pb::TxnResponse>(request);
    if (proclaims && !done.succeeded())
      throw status(errors::not_elected);
    send_header(done.header());
  }

  runtime::task report_leader() {
    co_await parse_name();
    const bool observes = call_->what->handler == service::observe;
    auto state = co_await shared_.read_current(call_, candidates());
    std::vector<key_range> watched(1);
    position reported;
    for (auto revision = state->keys.head.revision;;) {
      const auto leader = co_await find_candidate(*state, revision, 0);
      if (!leader && !observes)
        throw status(errors::nobody_elected);
      const std::function<std::string()> read = [&, member = shared_.role.member_id()] {
        pb::LeaderResponse response;
        set_header(state->keys.head, member, *response.mutable_header());
        response.mutable_header()->set_revision(revision);
        response_writer().copy(leader.value(), *response.mutable_kv());
        return encode(response, call_->headers.how, observes);
      };
      if (leader && std::exchange(reported, leader->at) != leader->at) {
        const bool sent = co_await shared_.send_read(*call_, read, call_patience);
        if (!sent)
          throw status(errors::overloaded);
      }
      if (!observes)
        co_return;
      watched.front() = leader ? key_range{leader->name, {}} : candidates();
      const auto cluster_id = std::exchange(state, nullptr)->keys.head.cluster_id;
      revision = co_await watches_.await_change(*call_, watched, cluster_id, revision);
      state = co_await shared_.source.read(msg::consistency::local);
      revision = std::min(std::max(revision, state->keys.head.retained), state->keys.head.revision);
    }
  }

private:
  [[nodiscard]] key_range candidates() const { return {prefix_, end_}; }
  void send(const google::protobuf::Message& response) {
    call_->send(encode(response, call_->headers.how, false));
  }
  void send_header(const pb::ResponseHeader& header) {
    pb::EmptyResponse response;
    *response.mutable_header() = header;
    send(response);
  }

  template <class Request>
  awaitable<Request> parse() {
    const auto bytes = co_await call_->sole_message();
    Request request;
    const std::function<void()> work = [&] { decode(bytes.substr(), call_->headers.how, request); };
    co_await shared_.compute(call_->user(), work);
    co_return request;
  }

  /// Checks the permission to wait before anything is written.
  awaitable<pb::CampaignRequest> parse_name() {
    auto wanted = co_await parse<pb::CampaignRequest>();
    prefix_ = wanted.name() + '/';
    end_ = prefix_end(prefix_);
    validate_key_name(prefix_);
    const auto state = co_await shared_.source.read(msg::consistency::local);
    require_read(*shared_.accounts.identify(*state, call_->credentials), candidates());
    co_return wanted;
  }

  template <class Response>
  awaitable<Response> run(const pb::Request& request, bool needs_client = true) {
    validate(request);
    const auto queued = shared_.make_call(call_, encoding::grpc);
    *queued->call.mutable_request() = request;
    if (!needs_client)
      queued->call.set_client(std::exchange(queued->client, nullptr)->origin->peer);
    co_await shared_.submit(queued);
    const std::string_view bytes = queued->result.response();
    Response response;
    decode(bytes.substr(find_message(bytes, true, encoding::grpc, bytes.size()).value().begin),
           encoding::grpc, response);
    co_return response;
  }

  /// The youngest candidate that was created before `before`, or with 0 the oldest of all.
  awaitable<std::optional<key_version>> find_candidate(const store_state& state, std::int64_t revision,
                                                       std::int64_t before) {
    require_read(*shared_.accounts.identify(state, call_->credentials), candidates());
    require_no_import(state.keys.head);
    std::optional<key_version> found;
    const std::function<void()> work = [&] {
      lock_queue made{{state.keys.history(), revision, prefix_}};
      auto queue = shared_.last_lock_queue.get();
      if (!queue || queue->source != made.source) {
        std::vector<key_version> all;
        collect_range(state.keys, candidates(), revision, SIZE_MAX, all);
        for (const auto& one : all)
          made.by_age.emplace_back(one.create_revision, one.at);
        std::ranges::sort(made.by_age);
        shared_.last_lock_queue.set(queue = std::make_shared<const lock_queue>(std::move(made)));
      }
      const auto& all = queue->by_age;
      const auto at = std::ranges::lower_bound(all, std::pair(before, position()));
      if (at != (before != 0 ? all.begin() : all.end()))
        found = version_at(state.keys, (before != 0 ? std::prev(at) : at)->second, revision).value();
    };
    co_await shared_.compute(call_->user(), work, call_.get());
    co_return found;
  }

  /// A waiter keeps its place while other members fail.
  [[nodiscard]] bool waits_through(const status& error) const {
    return error.number == code::unavailable && !call_->is_over() && !call_->headers.requires_leader &&
           shared_.parts.node.decide(serving::need::local_data) != serving::decision::refuse;
  }

  /// The put is idempotent. Once it may have taken effect, an error would leave a key for which nobody waits.
  awaitable<pb::PutResponse> put_patiently(const pb::Request& request) {
    for (;;) {
      try {
        co_return co_await run<pb::PutResponse>(request);
      } catch (const status& error) {
        may_have_key_ = may_have_key_ || error.message == errors::timed_out.text;
        const bool waits_for_turn = error.message == errors::overloaded.text && !call_->is_over();
        if (!waits_for_turn && !(may_have_key_ && waits_through(error)))
          throw;
      }
      co_await runtime::sleep_for(std::chrono::milliseconds(250));
    }
  }

  awaitable<state_ptr> read_patiently() {
    for (;;) {
      try {
        co_return co_await shared_.read_current(call_, candidates());
      } catch (const status& error) {
        if (!waits_through(error))
          throw;
      }
      co_await runtime::sleep_for(std::chrono::milliseconds(250));
    }
  }

  /// Completes `response` from a current keyspace in which its key is the oldest. False if the key must be
  /// written again, because another call with the same lease has withdrawn it or still could.
  awaitable<bool> await_turn(pb::CampaignResponse& response, std::int64_t written) {
    const key_range own_key{response.leader().key(), {}};
    std::vector<key_range> watched(2, own_key);
    for (;;) {
      auto state = co_await read_patiently();
      const auto head = state->keys.head;
      std::vector<key_version> own;
      if (!find_lease(state->keys, response.leader().lease()))
        throw status(errors::session_expired);
      if (collect_range(state->keys, own_key, head.revision, 1, own) == 0)
        co_return false;
      const auto created = own.front().create_revision;
      const auto before = co_await find_candidate(*state, head.revision, created);
      held_before_ = held_before_ && !before;
      if (!before) {
        const bool written_as_oldest = response.leader().rev() == created;
        response.mutable_leader()->set_rev(created);
        set_header(head, shared_.role.member_id(), *response.mutable_header());
        co_return written_as_oldest || own.front().mod_revision == written;
      }
      state.reset();
      watched.back().key = before->name;
      co_await watches_.await_change(*call_, watched, head.cluster_id, head.revision);
    }
  }

  /// The key would otherwise get the lock in its turn, and keep it for as long as its lease is renewed.
  runtime::task withdraw(const std::string& key, std::int64_t written) {
    pb::Request request;
    guarded_by(request, key, pb::Compare::MOD, written).mutable_request_delete_range()->set_key(key);
    for (int attempts = 15; attempts > 0; --attempts) {
      try {
        co_await run<pb::TxnResponse>(request, false);
        co_return;
      } catch (const status& error) {
        if (error.number != code::unavailable || !call_->is_over())
          co_return;
      }
    }
  }

  context& shared_;
  watch_service& watches_;
  rpc_ptr call_;
  std::string prefix_;
  std::string end_;
  bool may_have_key_ = false;
  /// Its lease may have had the lock before this call, which then must not release it.
  bool held_before_ = false;
};

} // namespace

runtime::task serve_lock_call(context& shared, watch_service& watches, rpc_ptr call) {
  const auto handler = call->what->handler;
  lock_call served(shared, watches, std::move(call));
  if (handler == service::lock || handler == service::campaign)
    co_await served.campaign();
  else if (handler == service::unlock)
    co_await served.unlock();
  else if (handler == service::leader || handler == service::observe)
    co_await served.report_leader();
  else
    co_await served.proclaim_or_resign();
}

} // namespace holdfast::etcd
