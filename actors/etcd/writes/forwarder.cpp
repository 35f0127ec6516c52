#include "actors/etcd/writes/forwarder.hpp"

#include "actors/etcd/call_records.hpp"
#include "actors/etcd/etcd_actor.hpp"
#include "actors/etcd/primary_parts.hpp"
#include "actors/runtime/inspection/waits.hpp"
#include "actors/serving/member_client.hpp"
#include "crypto/digest.hpp"
#include "store/system_secrets.hpp"

namespace holdfast::etcd {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr std::string_view key_header = "x-holdfast-etcd-key";
constexpr int calls_per_post = 512;
constexpr std::size_t longest_post =
    4 * limits::mib; ///< a batch ends at 1 MiB, and then has one more request
constexpr auto post_time = 4 * call_patience;
/// For a member that has handed over its role to report on the calls that it has.
constexpr auto handover_grace = 1s;

/// No user can have this name.
const std::string forwarder_name = "etcd/forwarder";

void parse_batch(const std::string& bytes, std::size_t units, google::protobuf::Message& into) {
  msg::work_meter::spend(units);
  if (!into.ParseFromString(bytes))
    throw status(code::internal, "a forwarded batch cannot be parsed");
}

} // namespace

runtime::task serve_forwarded(std::shared_ptr<loop_set> loops, std::shared_ptr<net::http_exchange> exchange) {
  const auto life = loops->life.lock();
  const auto& head = exchange->head();
  std::optional<std::string> body;
  net::http_response response;
  response.status = http_status::service_unavailable;
  const primary_work receive = [&](primary_parts& on) { return on.forwards.receive(head, body, response); };
  try {
    bool trusted = !head.peer_node.empty();
    if (!trusted && !loops->is_suspended()) { // a node of a pair has no member certificate
      co_await loops->on_primary(receive);
      trusted = response.status != http_status::forbidden && exchange->belongs_to(forwarder_name);
    }
    if (trusted)
      body = co_await exchange->read_body(longest_post);
    if (body && !loops->is_suspended())
      co_await loops->on_primary(receive);
  } catch (const std::exception&) { // the status tells whether a call may have been done
    response.body.clear();
  }
  co_await exchange->respond(std::move(response));
}

const std::string& forwarder::key_in(const store_state& state) {
  if (std::exchange(key_valid_for_, state.accounts) != state.accounts || key_.empty()) {
    const auto secret = msg::read_system_secrets(state.keys.view()).base_token;
    key_ = secret.empty() ? "" : net::hmac_sha256_hex(secret, "etcd forwarding");
  }
  return key_;
}

std::string forwarder::user_of(const store_state& state, const pb::Call& call) {
  try {
    return shared_.accounts.identify(state, call.credentials())->name();
  } catch (const status&) { // the sequencer refuses it
    return {};
  }
}

std::vector<call_ptr> forwarder::take_batch(call_lane lane) {
  std::vector<call_ptr> batch;
  for (std::size_t bytes = 0; bytes < limits::mib && std::ssize(batch) < calls_per_post;) {
    auto call = queue_.pop(lane);
    if (!call)
      break;
    if (call->forwarded) {
      call->set_error(errors::no_leader);
      call->result.set_retry(true);
      call->complete();
      continue;
    }
    bytes += call->call.ByteSizeLong();
    batch.push_back(std::move(call));
  }
  return batch;
}

std::optional<net::http_url> forwarder::prepare() {
  const auto& routing = shared_.role.routing();
  const auto active =
      std::ranges::find(routing.known, shared_.role.active_id(), &msg::routed_member::consensus_id);
  if (!shared_.role.has_leader() || active == routing.known.end())
    return std::nullopt;
  std::string why;
  auto url = net::parse_url(active->api_url, 443, why);
  if (!url || (routing.clustered ? !routing.credentials : active->api_fingerprint.empty()))
    return std::nullopt;
  url->target = api::etcd_forward_path;
  url->node = active->raft_id;
  if (routing.clustered && credentials_ != routing.credentials) {
    api::configure_client(client_, loop_, api::options_for_members(routing));
    credentials_ = routing.credentials;
    fingerprint_.clear();
  } else if (!routing.clustered && fingerprint_ != active->api_fingerprint) {
    net::http_client_options options;
    options.verify = net::verify_mode::fingerprint;
    options.fingerprint = fingerprint_ = active->api_fingerprint;
    options.connect_time = 1s;
    api::configure_client(client_, loop_, std::move(options));
    credentials_.reset();
  }
  return url;
}

runtime::task forwarder::send_batches(call_lane lane) {
  auto& arrivals = queue_.arrivals(lane);
  auto& own = lanes_.at(static_cast<std::size_t>(lane));
  for (;;) {
    const auto seen = arrivals.version();
    if (shared_.role.is_active()) {
      co_await shared_.role.changes.changed(shared_.role.changes.version(),
                                            runtime::clock::time_point::max());
    } else if (queue_.empty(lane)) {
      co_await arrivals.changed(seen, runtime::clock::time_point::max());
    } else if (std::exchange(own.refused, false)) {
      const runtime::waiting_for waiting("a response other than a refusal",
                                         shared_.role.has_leader() ? "etcd" : "consensus",
                                         shared_.role.active_id());
      co_await shared_.role.changes.changed(shared_.role.changes.version(), runtime::clock::now() + 25ms);
    } else if (runtime::clock::now() < own.pacer.ready_at()) {
      co_await own.ends.changed(own.ends.version(), own.pacer.ready_at());
    } else {
      own.pacer.begin(runtime::clock::now());
      shared_.start_task("forwarder", forward(own, take_batch(lane)));
    }
  }
}

runtime::task forwarder::forward(lane_state& lane, std::vector<call_ptr> batch) {
  const auto began = runtime::clock::now();
  const auto role_seen = shared_.role.changes.version();
  bool sent = false;
  try {
    sent = co_await send(batch);
  } catch (const std::bad_alloc&) {
    queue_.fail_unknown(batch);
  }
  lane.refused = lane.refused || (!sent && shared_.role.changes.version() == role_seen);
  lane.pacer.end(runtime::clock::now() - began);
  lane.ends.set(true);
}

awaitable<bool> forwarder::send(const std::vector<call_ptr>& batch) {
  if (batch.empty())
    co_return true;
  auto state = co_await shared_.source.applied();
  const auto url = state && !shared_.role.is_active() ? prepare() : std::nullopt;
  if (!url) {
    queue_.put_back(batch, errors::no_leader);
    co_return false;
  }
  net::client_request request;
  request.method = "POST";
  request.target = url->target;
  request.headers.emplace_back(key_header, key_in(*std::exchange(state, nullptr)));
  pb::Calls calls;
  const auto now_ns = runtime::clock::now().time_since_epoch().count();
  for (const auto& call : batch) {
    if (call->client)
      call->call.set_client(call->client->origin->peer);
    *calls.add_calls() = call->call;
    call->planned_ns = now_ns;
  }
  request.body = calls.SerializeAsString();
  request.cancel = std::make_shared<net::client_cancel>();
  const auto entry = flights_.insert(flights_.end(), {shared_.role.active_id(), request.cancel});
  std::shared_ptr<void> in_flight(nullptr, [this, entry](void*) { flights_.erase(entry); });
  const runtime::waiting_for waiting("the forwarded batch", "etcd", shared_.role.active_id(), {},
                                     "forwarded batch");
  auto posting = client_->send(*url, std::move(request), post_time, 2 * limits::buffered);
  const auto response = co_await std::move(posting);
  in_flight.reset();
  if (!response.failure && response.status == http_status::ok)
    co_return co_await take_results(batch, response.body);
  if (response.failure ? response.failure.sent
                       : response.status == http_status::internal_server_error ||
                             response.status == http_status::gateway_timeout)
    queue_.fail_unknown(batch);
  else if (response.status == http_status::not_found ||
           response.status == http_status::unauthorized) // from the API
    queue_.put_back(batch, errors::not_served);
  else
    queue_.put_back(batch, errors::no_leader);
  co_return false;
}

awaitable<bool> forwarder::take_results(const std::vector<call_ptr>& batch, const std::string& body) {
  pb::Results results;
  const std::function<void()> parse = [&] { parse_batch(body, body.size() / 16, results); };
  try {
    co_await shared_.compute(forwarder_name, parse);
  } catch (const status&) {
    results.Clear();
  }
  if (results.results_size() != std::ssize(batch)) {
    queue_.fail_unknown(batch);
    co_return false;
  }
  std::vector<call_ptr> again;
  auto result = results.mutable_results()->begin();
  for (const auto& call : batch) {
    call->result = std::move(*result++);
    const bool unavailable = static_cast<code>(call->result.code()) == code::unavailable;
    call->kind = unavailable ? error_kind::outcome_unknown : error_kind::other; // kinds are not transmitted
    try {
      call->response_memory =
          shared_.loops->budgets.reserve_response(call->user, call->result.response().size());
    } catch (const status&) { // it has been done, but its response is lost
      call->set_error(errors::timed_out);
    }
    if (call->result.retry()) {
      again.push_back(call);
      continue;
    }
    shared_.traces.note(*call, true);
    call->complete();
  }
  if (!again.empty())
    queue_.put_back(again, errors::no_leader);
  co_return again.empty();
}

runtime::task forwarder::cancel_late_batches() {
  auto& role = shared_.role;
  for (;;) {
    const auto seen = role.changes.version();
    const auto now = runtime::clock::now();
    auto next = runtime::clock::time_point::max();
    for (auto& one : flights_) {
      if (one.target == role.active_id()) {
        one.fell_silent = !role.has_leader();
        one.replaced_at.reset();
        continue;
      }
      const auto end = one.replaced_at.emplace(one.replaced_at.value_or(now)) + handover_grace;
      if (one.fell_silent || now >= end)
        one.cancel->cancel();
      else
        next = std::min(next, end);
    }
    co_await role.changes.changed(seen, next);
  }
}

runtime::task forwarder::receive(const net::http_head& head, const std::optional<std::string>& body,
                                 net::http_response& response) {
  runtime::name_task("forwarded batch");
  const auto& role = shared_.role;
  auto state = co_await shared_.source.applied();
  const bool from_member = state && !key_in(*state).empty() &&
                           net::same_secret(head.header(key_header), key_) &&
                           (!role.routing().clustered || role.routing().members.contains(head.peer_node));
  state.reset();
  if (!from_member)
    response.status = http_status::forbidden;
  if (!from_member || !body || !role.is_active())
    co_return;
  response.status = http_status::gateway_timeout; // if it is interrupted
  pb::Calls calls;
  const std::function<void()> parse = [&] { parse_batch(*body, body->size() / 4, calls); };
  co_await shared_.compute(forwarder_name, parse);
  state = co_await shared_.source.applied();
  std::vector<call_ptr> batch;
  for (auto& one : *calls.mutable_calls()) {
    const auto& call = batch.emplace_back(std::make_shared<queued_call>());
    call->call = std::move(one);
    call->forwarded = true;
    if (state)
      call->user = user_of(*state, call->call);
    queue_.push(call);
  }
  state.reset();
  pb::Results results;
  for (const auto& call : batch) {
    co_await queue_.wait_for(call);
    *results.add_results() = std::move(call->result);
  }
  response.content_type = "application/x-protobuf";
  response.body = results.SerializeAsString();
  response.status = http_status::ok;
}

} // namespace holdfast::etcd
