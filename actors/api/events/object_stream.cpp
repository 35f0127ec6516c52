#include "actors/api/events/object_stream.hpp"

#include "actors/api/http/first_loop.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "objects/access/identity.hpp"
#include "objects/access/ownership.hpp"
#include "objects/kinds.hpp"
#include "objects/model/model.hpp"
#include "objects/object_sight.hpp"
#include "store/cluster_records.hpp"
#include "util/json_text.hpp"
#include "util/json_value.hpp"
#include "util/memory_budgets.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

constexpr std::uint16_t begin_again = 1012; // "service restart" in the registry of RFC 6455
constexpr auto object_beat_interval = std::chrono::seconds(5);
constexpr std::size_t most_waiting_batches = 10'000;
constexpr std::size_t objects_at_once = 100; ///< looked at in one turn of the loop
constexpr std::size_t longest_text_part = std::size_t{64} << 10;

/// What the hub of changes and the reader of the socket tell the stream.
struct object_feed {
  explicit object_feed(const boost::asio::any_io_executor& loop) : news(loop) {}

  /// False: there is no room for it.
  bool push(const msg::changes_ptr& batch);
  msg::changes_ptr pop();

  /// Frees what a client that has stopped reading would keep in memory.
  void miss();

  /// Until a change after it was taken. `waiting` has all that was replaced since, so its limit bounds this too.
  msg::view_ptr begun_with;
  std::deque<msg::changes_ptr> waiting;
  std::size_t bytes = 0; ///< that `waiting` keeps in memory
  bool missed = false;   ///< some changes: the client must begin again
  bool gone = false;     ///< the client is
  runtime::timer news;
};

std::size_t kept_by(const std::vector<msg::change>& batch) {
  std::size_t out = 0;
  for (const auto& one : batch) {
    for (const auto* object : {&one.object, &one.original})
      out += *object ? (*object)->json.size() : 0;
  }
  return out;
}

bool object_feed::push(const msg::changes_ptr& batch) {
  const auto size = kept_by(*batch);
  const bool room =
      waiting.empty() || (waiting.size() < most_waiting_batches && bytes + size <= msg::budgets().change_backlog);
  if (room) {
    waiting.push_back(batch);
    bytes += size;
  }
  return room;
}

void object_feed::miss() {
  missed = true;
  begun_with = nullptr;
  waiting.clear();
  bytes = 0;
}

msg::changes_ptr object_feed::pop() {
  auto out = std::move(waiting.front());
  waiting.pop_front();
  bytes -= kept_by(*out);
  return out;
}

awaitable<void> hear_client(std::shared_ptr<net::websocket> socket, std::shared_ptr<object_feed> feed) {
  for (bool more = true;
       more;) { // nothing that a client says matters, but pongs and its goodbye must be read
    const auto part = co_await socket->receive_part();
    more = part.has_value();
  }
  feed->gone = true;
  feed->news.cancel();
}

std::string change_text(std::uint64_t index, std::string_view prefix, std::string_view key, std::uint64_t rev,
                        const std::string& object) {
  return msg::json_object()
      .text("Type", "change")
      .number("Index", index)
      .text("Prefix", prefix)
      .text("Key", key)
      .number("Rev", rev)
      .raw("Object", object)
      .take();
}

/// After a promotion, an enrolment or a restore the same index may name another entry.
struct log_history {
  std::string cluster; ///< of a node that stands alone: its ConsensusID
  msg::epoch epoch;
};

log_history line_of(const msg::object_view& view, const std::string& own_id) {
  const auto stored = view.get(msg::cluster_prefix, msg::fence_key);
  const auto fence = (stored ? msg::parse_fence(stored->json) : std::nullopt).value_or(msg::fence_record{});
  const auto global = msg::read_cluster_facts(view).global;
  return {global ? global->cluster_id : own_id, fence.now.which};
}

class object_stream {
public:
  object_stream(request_context& ctx, log_reading& log, std::shared_ptr<net::websocket> socket)
      : ctx_(ctx), log_(log), socket_(std::move(socket)),
        feed_(std::make_shared<object_feed>(ctx.exchange->executor())), asker_(ctx.who) {}

  awaitable<void> run(const std::string& own_id);

private:
  [[nodiscard]] bool may_list(const kind& desc, std::string_view key, std::string_view stored) const;
  [[nodiscard]] bool is_old(const msg::change& change);
  awaitable<bool> may_go_on();
  awaitable<bool> send(std::string text);
  awaitable<bool> begin(const std::string& own_id);
  awaitable<std::optional<missed_keys>> find_missed(std::uint64_t from);
  awaitable<bool> send_missed(const missed_keys& missed, std::uint64_t from);
  awaitable<bool> send_all(const log_history& line);
  awaitable<bool> send_objects(const kind& desc);
  /// `last`: no other change of its transaction is told after it.
  awaitable<bool> send_change(const msg::change& change, bool last);
  awaitable<bool> send_changes();
  awaitable<void> wait();

  request_context& ctx_;
  log_reading& log_;
  std::shared_ptr<net::websocket> socket_;
  std::shared_ptr<object_feed> feed_;
  identity_ptr asker_;
  std::uint64_t begun_at_ = 0;
  std::uint64_t index_ = 0; ///< everything up to here was told
};

/// The same that a list would show.
bool object_stream::may_list(const kind& desc, std::string_view key, std::string_view stored) const {
  if (asker_->superuser())
    return true;
  if (!asker_->may(desc.name, "list", key) || asker_->hidden(desc.name, key))
    return false;
  if (!desc.of_agent)
    return true;
  const auto doc = json::parse(stored);
  return !is_foreign_object(asker_.get(), doc ? json::text_at(*doc, installed_model().agents.owner_field)
                                              : std::string_view());
}

/// Changes reach the API a little later than the store: those that the first view held already come once more.
bool object_stream::is_old(const msg::change& change) {
  if (!change.object || !feed_->begun_with)
    return false;
  if (change.what != msg::change::action::remove) {
    if (change.object->rev.value <= begun_at_)
      return true;
    feed_->begun_with = nullptr;
    return false;
  }
  const auto had = feed_->begun_with->get(change.prefix, change.key);
  return !had || had->rev > change.object->rev; // gone already, or made anew since
}

awaitable<bool> object_stream::send(std::string text) {
  std::string_view left = text;
  do {
    const net::websocket_part part{left.substr(0, longest_text_part), left.size() <= longest_text_part,
                                   false};
    left.remove_prefix(part.text.size());
    const bool went = co_await socket_->send_part(part);
    if (!went)
      co_return false;
  } while (!left.empty());
  co_return !feed_->gone;
}

/// Sends all objects of a kind, some at a time: a long list never holds the event loop.
awaitable<bool> object_stream::send_objects(const kind& desc) {
  std::string from;
  for (bool more = true; more;) {
    if (feed_->missed)
      co_return co_await may_go_on();
    std::vector<std::pair<std::string, msg::object_ref>> some;
    std::size_t bytes = 0;
    more = false;
    feed_->begun_with->scan(desc.name, from, [&](std::string_view key, const msg::object_ref& object) {
      some.emplace_back(key, object);
      bytes += object->json.size();
      more = some.size() == objects_at_once || bytes > longest_text_part;
      return !more;
    });
    for (const auto& [key, object] : some) {
      if (!may_list(desc, key, object->json))
        continue;
      auto text = msg::json_object()
                      .text("Type", "object")
                      .text("Prefix", desc.name)
                      .text("Key", key)
                      .number("Rev", object->rev.value)
                      .raw("Object", shown_to(asker_.get(), desc.name, key, std::string(object->json)))
                      .take();
      const bool went = co_await send(std::move(text));
      if (!went)
        co_return false;
    }
    if (more)
      from = some.back().first + '\0';
    const bool still = co_await may_go_on();
    if (!still)
      co_return false;
  }
  co_return true;
}

awaitable<bool> object_stream::send_all(const log_history& line) {
  auto head = msg::json_object()
                  .text("Type", "begin")
                  .text("Cluster", line.cluster)
                  .number("Epoch", line.epoch.number)
                  .text("Node", line.epoch.node)
                  .number("Index", begun_at_)
                  .take();
  bool went = co_await send(std::move(head));
  for (const auto& one : all_kinds()) {
    if (went)
      went = co_await send_objects(one);
  }
  co_return went;
}

/// Nothing: the reader has to begin anew.
awaitable<std::optional<missed_keys>> object_stream::find_missed(std::uint64_t from) {
  auto last = from;
  for (const auto& one : all_kinds())
    last = std::max(last, feed_->begun_with->last_change(one.name).value);
  missed_keys out(from, std::min(last, begun_at_));
  const bool found = co_await log_.find_missed(ctx_, out);
  // Whose job it was is not known of one that is gone.
  const auto of_unknown_agent = [this](const auto& one) {
    return find_kind(one.first)->of_agent && !feed_->begun_with->get(one.first, one.second);
  };
  if (!found || feed_->missed ||
      (is_foreign_object(asker_.get(), "") && std::ranges::any_of(out.keys(), of_unknown_agent)))
    co_return std::nullopt;
  co_return out;
}

/// Each as it is now. A reader that loses the stream meanwhile still knows everything up to `from` alone.
awaitable<bool> object_stream::send_missed(const missed_keys& missed, std::uint64_t from) {
  std::size_t looked_at = 0;
  for (const auto& [prefix, key] : missed.keys()) {
    bool going = true;
    if (++looked_at % objects_at_once == 0 || feed_->missed)
      going = co_await may_go_on();
    if (!going)
      co_return false;
    const auto object = feed_->begun_with->get(prefix, key);
    const bool is_new = !object || object->rev.value > from;
    if (is_new && may_list(*find_kind(prefix), key, object ? std::string_view(object->json) : "{}")) {
      auto text =
          change_text(from, prefix, key, object ? object->rev.value : 0,
                      object ? shown_to(asker_.get(), prefix, key, std::string(object->json)) : "null");
      going = co_await send(std::move(text));
    }
    if (!going)
      co_return false;
  }
  co_return true;
}

/// Sends everything, or what has changed since `?from=`.
awaitable<bool> object_stream::begin(const std::string& own_id) {
  auto read = co_await ctx_.shared.store.read(msg::consistency::local);
  if (!read.view) {
    socket_->close_with(begin_again, "the store does not respond: reconnect");
    co_return false;
  }
  feed_->begun_with = std::move(read.view);
  begun_at_ = index_ = feed_->begun_with->applied_index();
  const auto wish = ctx_.head().query_value("from").value_or("");
  std::uint64_t from = 0;
  std::from_chars(wish.data(), wish.data() + wish.size(), from);
  const auto line = line_of(*feed_->begun_with, own_id);
  const auto& head = ctx_.head();
  const bool one_line = head.query_value("cluster") == line.cluster &&
                        head.query_value("node").value_or("") == line.epoch.node &&
                        head.query_value("epoch") == std::to_string(line.epoch.number);
  std::optional<missed_keys> missed;
  if (one_line && from != 0 && from <= begun_at_)
    missed = co_await find_missed(from);
  bool went = false;
  if (missed)
    went = co_await send_missed(*missed, from);
  else
    went = co_await send_all(line);
  if (went)
    went = co_await may_go_on();
  if (!went)
    co_return false;
  auto live = msg::json_object().text("Type", "live").number("Index", begun_at_).take();
  co_return co_await send(std::move(live));
}

awaitable<bool> object_stream::send_change(const msg::change& change, bool last) {
  const auto* desc = find_kind(change.prefix);
  if (feed_->missed) // is_old() needs the first view
    co_return co_await may_go_on();
  if (!change.object || is_old(change) || desc == nullptr)
    co_return true;
  const bool removed = change.what == msg::change::action::remove;
  if (!removed) // a removal does not say its own index
    index_ = std::max(index_, change.object->rev.value - (last ? 0 : 1));
  if (!may_list(*desc, change.key, change.object->json))
    co_return true;
  auto text = change_text(
      index_, change.prefix, change.key, change.object->rev.value,
      removed ? "null" : shown_to(asker_.get(), change.prefix, change.key, std::string(change.object->json)));
  co_return co_await send(std::move(text));
}

awaitable<bool> object_stream::send_changes() {
  while (!feed_->waiting.empty()) {
    const bool still = co_await may_go_on(); // first: this batch may be the one that takes a right away
    if (!still)
      co_return false;
    const auto batch = feed_->pop();
    const auto last = std::find_if(batch->rbegin(), batch->rend(),
                                   [](const msg::change& one) { return find_kind(one.prefix) != nullptr; });
    for (const auto& change : *batch) {
      const bool is_last = last != batch->rend() && &change == &*last;
      const bool went = co_await send_change(change, is_last);
      if (!went)
        co_return false;
    }
  }
  co_return true;
}

/// False: the stream has ended, and the client was told to connect again.
awaitable<bool> object_stream::may_go_on() {
  bool same = true;
  try {
    co_await ctx_.still_admitted();
    // Every change of any client's permissions, such as a machine's new address, renews all identities.
    const auto* before = dynamic_cast<const user_identity*>(asker_.get());
    const auto* after = dynamic_cast<const user_identity*>(ctx_.who.get());
    same = ctx_.who == asker_ || (before && after && after->has_same_permissions(*before));
  } catch (const api_error&) {
    same = false;
  }
  if (!same)
    socket_->close_with(begin_again, "permissions may have changed: reconnect, without from");
  else if (feed_->missed)
    socket_->close_with(begin_again, "changes were missed: reconnect");
  else
    asker_ = ctx_.who;
  co_return same && !feed_->missed && !feed_->gone;
}

awaitable<void> object_stream::wait() {
  if (!feed_->waiting.empty() || feed_->missed || feed_->gone)
    co_return;
  feed_->news.expires_after(object_beat_interval);
  boost::system::error_code woken;
  runtime::note_wait("a change of its objects");
  co_await feed_->news.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, woken));
}

awaitable<void> object_stream::run(const std::string& own_id) {
  const auto on_change = [feed = feed_](const msg::changes_ptr& batch) {
    if (!feed->missed && !feed->push(batch))
      feed->miss();
    feed->news.cancel();
  };
  const auto on_end = [feed = feed_] {
    feed->miss();
    feed->news.cancel();
  };
  const auto following = ctx_.first_loop().changes.subscribe(on_change, on_end); // before the view: no gap
  const auto executor = co_await boost::asio::this_coro::executor;
  runtime::spawn(executor, "object_stream.read", hear_client(socket_, feed_));
  bool open = co_await begin(own_id);
  while (open) {
    const bool silent = feed_->waiting.empty();
    open = co_await send_changes();
    if (open && silent) {
      auto beat = msg::json_object().text("Type", "beat").number("Index", index_).take();
      open = co_await send(std::move(beat));
    }
    if (open)
      co_await wait();
    if (open)
      open = co_await may_go_on();
  }
  socket_->close("the stream ended: reconnect");
}

} // namespace

awaitable<void> serve_object_stream(request_context& ctx, log_reading& log, std::string own_id) {
  const auto socket = co_await ctx.exchange->upgrade();
  if (!socket)
    co_return;
  object_stream stream(ctx, log, socket);
  co_await stream.run(own_id);
}

} // namespace holdfast::api
