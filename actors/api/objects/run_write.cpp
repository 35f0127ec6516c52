#include "actors/api/objects/run_write.hpp"

#include "actors/api/objects/conditions/conditional_write.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/inspection/waits.hpp"
#include "crypto/digest.hpp"
#include "objects/proposed/proposed_writes.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace holdfast::api {
namespace {

constexpr int most_write_attempts = 16;
/// After so many lost attempts a request is planned over no write of its objects that may still fail.
constexpr int losses_before_caution = 3;
/// After so many, the writers of its objects meet at the first loop, where each is planned over the one before.
constexpr int losses_before_contest = 2;
/// How long a request waits for the turns of others in all. One that is quickly planned wins without a turn, so costly
/// requests cannot keep it from an object for long.
constexpr auto light_patience = std::chrono::seconds(2);
constexpr auto costly_patience = std::chrono::seconds(30);

using attempt = std::variant<write_plan, error_body>;

/// A client that asked for `Name:bob` finds that in the refusal, not the object's key. The texts of a
/// ValidationError name the key, so it keeps it. Requirement: API-27.
error_body with_key_as_asked(const request_context& ctx, error_body refusal) {
  const auto asked = ctx.param("key");
  const auto prefix =
      ctx.param("prefix").empty() ? ctx.path.substr(0, ctx.path.find('/')) : ctx.param("prefix");
  if (asked.find(':') != std::string_view::npos && refusal.model == prefix &&
      refusal.type != "ValidationError")
    refusal.key = asked;
  return refusal;
}

attempt try_plan(const request_context& ctx, const planner& plan, const msg::view_ptr& view) {
  try {
    auto made = plan(view);
    enforce_preconditions(ctx, *view, made.tx);
    return made;
  } catch (const api_error& refused) {
    return with_key_as_asked(ctx, refused.body());
  }
}

/// A refusal as a transaction that changes nothing, so that it too is remembered under the key.
write_plan remembered_refusal(const error_body& refused) {
  write_plan plan;
  plan.status = refused.code;
  plan.body = to_json(refused);
  return plan;
}

net::http_response response_of(write_plan& plan) {
  constexpr std::size_t most_warnings = 8; // proxies limit the size of headers
  auto response = json_response(std::move(plan.body), plan.status);
  for (std::size_t at = 0; at < std::min(plan.warnings.size(), most_warnings); ++at)
    add_warning(response, plan.warnings[at]);
  return response;
}

/// A log entry has room for a response of this size beyond most_written.
constexpr std::size_t always_stored_bytes = std::size_t{16} << 10;
/// Responses are compact JSON, so no value that a client chose can begin with this.
constexpr char abridged_start = ' ';

std::string metered_sha256(std::string_view text) {
  msg::work_meter::spend(text.size() / 4);
  return net::sha256_hex(text);
}

/// Stored under the idempotency key when the change and its response do not fit into one log entry together.
std::string abridged_response(const write_plan& plan) {
  const auto& changes = plan.tx.mutations;
  const auto same = std::ranges::find_if(changes, [&plan](const auto& one) { return one.json == plan.body; });
  return abridged_start +
         msg::json_object()
             .flag("Partial", true)
             .text("Sha256", metered_sha256(plan.body))
             .text("Model", same == changes.end() ? "" : same->prefix)
             .text("Key", same == changes.end() ? "" : same->key)
             .raw("Messages", R"(["The first response to this request was too large to keep"])")
             .take();
}

/// The first response, if it was an object that has not changed since.
std::string restored_response(const std::string& abridged, const msg::object_view& view) {
  const auto doc = json::parse(abridged);
  const auto stored = doc ? view.get(json::text_at(*doc, "Model"), json::text_at(*doc, "Key")) : nullptr;
  return stored && metered_sha256(stored->json) == json::text_at(*doc, "Sha256") ? std::string(stored->json)
                                                                                 : abridged;
}

/// Takes a write out of the table when its request goes on, however it does.
struct write_under_way {
  write_under_way(proposed_writes& from, proposed_write_ptr added) : table(from), write(std::move(added)) {}
  ~write_under_way() { table.end(write, applied_at); }
  write_under_way(const write_under_way&) = delete;
  write_under_way& operator=(const write_under_way&) = delete;

  proposed_writes& table;
  proposed_write_ptr write;
  std::uint64_t applied_at = 0;
};

/// The attempts of one request.
class write_run {
public:
  write_run(request_context& ctx, const planner& plan)
      : ctx_(ctx), plan_(plan), proposed_(ctx.shared.proposed), idempotency_(ctx.scoped_idempotency_key()) {}

  /// Nothing: it is to be called again.
  boost::asio::awaitable<std::optional<net::http_response>> try_once();
  /// The attempt has seen something that is not committed, and has proposed nothing.
  [[nodiscard]] bool rests_on_proposals() const { return basis_.view && !basis_.view->shown().empty(); }
  /// Waits until the writes that the attempt saw are decided. The next one is made over what is committed.
  boost::asio::awaitable<void> doubt();

private:
  using time_point = std::chrono::steady_clock::time_point;

  [[nodiscard]] bool needs_no_entry(const attempt& tried) const;
  boost::asio::awaitable<std::optional<net::http_response>> submit(write_plan& made);
  [[nodiscard]] bool fits_this_loop(const msg::transaction& tx) const;
  [[nodiscard]] bool must_yield(const msg::transaction& tx) const;
  void note_loss(const msg::transaction& tx);
  boost::asio::awaitable<void> take_turn();
  boost::asio::awaitable<void> wait(completion_ptr what, time_point until = time_point::max());
  boost::asio::awaitable<void> wait_for_all(const std::vector<proposed_write_ptr>& writes);

  request_context& ctx_;
  const planner& plan_;
  const std::shared_ptr<proposed_writes> proposed_;
  const std::string idempotency_;
  plan_basis basis_;
  bool proven_ = false; ///< the attempt is made over what is committed, in a view proven current
  bool costly_ = false;
  int losses_ = 0;
  std::vector<std::string> lost_on_; ///< what the last attempt would have changed, when it lost
  std::optional<object_turns::turn> turn_;
  time_point patient_until_ = time_point::max();
};

bool write_run::needs_no_entry(const attempt& tried) const {
  const auto* made = std::get_if<write_plan>(&tried);
  return made != nullptr && made->tx.mutations.empty() && idempotency_.empty();
}

boost::asio::awaitable<std::optional<net::http_response>> write_run::try_once() {
  if (!lost_on_.empty())
    co_await take_turn();
  const auto how = proven_ ? msg::consistency::linear : msg::consistency::local;
  auto committed = ctx_.view_at_once(how);
  if (!committed)
    committed = co_await ctx_.view(how);
  basis_ = proven_ ? proposed_writes::committed_alone(std::move(committed))
                   : proposed_->over(std::move(committed));
  attempt tried;
  const auto work = [this, &tried] { tried = try_plan(ctx_, plan_, basis_.view); };
  if (!ctx_.done_here(work)) {
    costly_ = true;
    std::function<void()> again = work;
    co_await ctx_.do_elsewhere(std::move(again));
  }
  const auto* refused = std::get_if<error_body>(&tried);
  if (!proven_ && (refused != nullptr || needs_no_entry(tried))) {
    co_await doubt();
    co_return std::nullopt;
  }
  if (refused != nullptr && idempotency_.empty())
    throw api_error(*refused);
  if (refused != nullptr)
    tried = remembered_refusal(*refused);
  auto& made = std::get<write_plan>(tried);
  if (needs_no_entry(tried))
    co_return response_of(made);
  if (!idempotency_.empty()) {
    made.tx.idempotency_key = idempotency_;
    made.tx.answer = {static_cast<std::uint16_t>(made.status), made.body};
    if (made.body.size() > always_stored_bytes && written_bytes(made.tx) + made.body.size() > most_written) {
      auto abridge = [&made] { return abridged_response(made); };
      made.tx.answer.body = co_await ctx_.made(std::move(abridge));
    }
  }
  if (!fits_this_loop(made.tx))
    throw needs_first_loop();
  if (ctx_.who && !ctx_.who->superuser())
    co_await ctx_.refuse_overreach(made.tx, *basis_.view);
  ctx_.stamp(made.tx);
  co_return co_await submit(made);
}

boost::asio::awaitable<void> write_run::doubt() {
  const auto seen = std::exchange(basis_, {}).writes_seen();
  co_await wait_for_all(seen);
  proven_ = true;
}

boost::asio::awaitable<void> write_run::wait_for_all(const std::vector<proposed_write_ptr>& writes) {
  for (const auto& write : writes) {
    auto decided = end_of(write);
    co_await wait(std::move(decided));
  }
}

// Nothing waits between the last verdict and the proposal, so writes enter the table in the order of the log.
boost::asio::awaitable<std::optional<net::http_response>> write_run::submit(write_plan& made) {
  for (;;) {
    msg::view_ptr newest;
    if (!proposed_->current(basis_))
      newest = co_await ctx_.view(msg::consistency::local);
    auto verdict = proposed_->judge(made.tx, basis_, newest.get());
    if (verdict.outdated || must_yield(made.tx)) {
      note_loss(made.tx);
      co_return std::nullopt;
    }
    if (!verdict.wait_for)
      break;
    co_await wait(std::move(verdict.wait_for));
  }
  std::vector<proposed_write_ptr> seen;
  msg::write_result result;
  {
    // A view that is held makes each change dearer, of the store and of the table.
    seen = basis_.writes_seen();
    write_under_way mine(*proposed_, proposed_->add(std::move(made.tx), std::exchange(basis_, {})));
    if (mine.write->tx->proposal != 0)
      turn_.reset();
    result = co_await ctx_.propose(mine.write->tx);
    ctx_.take_result(result);
    if (result.status == msg::write_status::applied)
      mine.applied_at = result.index;
    if (result.status == msg::write_status::conflict)
      note_loss(*mine.write->tx);
  }
  if (result.status == msg::write_status::repeated && result.answer.body.starts_with(abridged_start)) {
    const auto view = co_await ctx_.view(msg::consistency::local);
    auto restore = [&] { return restored_response(result.answer.body, *view); };
    result.answer.body = co_await ctx_.made(std::move(restore));
  }
  if (result.status == msg::write_status::repeated)
    co_return json_response(std::move(result.answer.body), result.answer.status);
  if (result.status == msg::write_status::applied)
    co_return response_of(made);
  co_await wait_for_all(seen); // those of an earlier term may still be undecided
  co_return std::nullopt;
}

bool write_run::fits_this_loop(const msg::transaction& tx) const {
  return ctx_.shared.may_propose(tx, *basis_.view, losses_ >= losses_before_contest || basis_.view->searched());
}

bool write_run::must_yield(const msg::transaction& tx) const {
  const auto& turns = proposed_->turns;
  return !turns.empty() && runtime::clock::now() < patient_until_ &&
         turns.taken(object_turns::places_of(tx), turn_ ? &*turn_ : nullptr) != nullptr;
}

void write_run::note_loss(const msg::transaction& tx) {
  if (++losses_ >= losses_before_contest)
    ctx_.shared.note_contention(tx, costly_);
  basis_ = {};
  lost_on_ = object_turns::places_of(tx);
  proven_ = false;
}

// Nobody waits for a turn while he has one, so no two wait for each other.
boost::asio::awaitable<void> write_run::take_turn() {
  const auto places = std::exchange(lost_on_, {});
  const auto now = [] { return runtime::clock::now(); };
  if (patient_until_ == time_point::max())
    patient_until_ = now() + (costly_ ? costly_patience : light_patience);
  auto& turns = proposed_->turns;
  turn_.reset();
  while (auto other = turns.taken(places)) {
    if (now() >= patient_until_)
      co_return;
    co_await wait(std::move(other), patient_until_);
  }
  turn_.emplace(turns, places);
  while (losses_ >= losses_before_caution && now() < patient_until_) {
    auto before = proposed_->under_way(places);
    if (!before)
      break;
    co_await wait(std::move(before), patient_until_);
  }
}

// A write ends when the store answers or its time is up, so no wait is endless.
boost::asio::awaitable<void> write_run::wait(completion_ptr what, time_point until) {
  if (what->done())
    co_return;
  const auto bell = std::make_shared<runtime::timer>(ctx_.exchange->executor(), until);
  what->then([weak = std::weak_ptr(bell)] {
    if (const auto alive = weak.lock())
      alive->cancel();
  });
  boost::system::error_code woken;
  auto token = boost::asio::redirect_error(boost::asio::use_awaitable, woken);
  const runtime::waiting_for waiting("an earlier write of the same object", "replay");
  co_await bell->async_wait(token);
}

} // namespace

boost::asio::awaitable<net::http_response> run_write(request_context& ctx, planner plan) {
  write_run run(ctx, plan);
  for (int n = 0; n < most_write_attempts; ++n) {
    try {
      if (auto answer = co_await run.try_once())
        co_return std::move(*answer);
    } catch (const api_error&) { // too large, too costly, or beyond the asker's rights
      if (!run.rests_on_proposals())
        throw;
    }
    if (run.rests_on_proposals())
      co_await run.doubt();
  }
  throw api_error(
      {"", "", ctx.head().method_name, {"Too many concurrent changes, try again"}, http_status::conflict});
}

} // namespace holdfast::api
