#include "actors/standby/streams/stream_list.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/standby/streams/log_stream.hpp"
#include "net/http/stream_socket.hpp"
#include "store/cluster_records.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace holdfast::standby {

using boost::asio::awaitable;

namespace {

using stream_clock = runtime::clock;

/// How often the store is asked who is registered and what was applied.
constexpr auto streams_look_interval = std::chrono::milliseconds(200);

constexpr auto silence_look = std::chrono::milliseconds(100);

/// Content that standbys are to hold before it gets a name.
struct wanted_stream_content {
  msg::blob_id what;
  std::set<std::string> missing; ///< nodes that were asked, and may still answer
  std::set<std::string> holders;
};

} // namespace

struct stream_list::state {
  std::vector<std::shared_ptr<log_stream>> all;
  std::optional<msg::stream::bye> refused;
  std::uint64_t streams_begun = 0;
  std::vector<std::shared_ptr<wanted_stream_content>> wanted;
  runtime::watched_value<std::uint64_t> holders; ///< changes when a standby holds more, or a stream ends
  bool looking = false;
  stream_clock::time_point looked{};
};

stream_list::stream_list(const standby_tools& with) : standby_part(with), state_(std::make_shared<state>()) {}

stream_list::~stream_list() = default;

void stream_list::take(msg::stream_offer_ptr offer) {
  if (facts_.closed) {
    offer->socket->close("this node is restarting its streams: reconnect");
    return offer->ended();
  }
  log_stream::calls told;
  told.name = "stream-" + std::to_string(++state_->streams_begun);
  told.on_known = [to = state_](const log_stream& which) {
    for (const auto& one : std::vector(to->all)) {
      if (one.get() != &which && one->node() == which.node())
        one->give_way();
    }
    for (const auto& one : to->wanted) // it was asked on its last stream
      one->missing.erase(which.node());
  };
  told.on_end = [this, to = state_](const log_stream& which) {
    if (const auto row = facts_.streams.find(which.node()); row != facts_.streams.end())
      row->second.ended_ms = msg::wall_ms();
    std::erase_if(to->all, [&](const auto& one) { return one.get() == &which; });
    to->holders.set(to->holders.get() + 1);
  };
  told.on_held = [to = state_](const log_stream& which, const msg::blob_id& what) {
    for (const auto& one : to->wanted) {
      if (one->what == what && one->missing.erase(which.node()) != 0)
        one->holders.insert(which.node());
    }
    to->holders.set(to->holders.get() + 1);
  };
  told.on_take = [this](const log_stream& which, bool force) {
    if (on_take)
      on_take(which.node(), force);
  };
  const standby_tools with{config_, facts_, poke_, life_};
  const auto made = std::make_shared<log_stream>(with, std::move(offer), std::move(told));
  state_->all.push_back(made);
  if (state_->refused)
    made->end(state_->refused->code, state_->refused->text);
  begin("stream", [made] { return made->run(); });
}

void stream_list::offer(const msg::log_piece& added) {
  for (const auto& one : state_->all)
    one->offer(added);
}

void stream_list::wake() {
  for (const auto& one : std::vector(state_->all))
    one->wake();
  const bool needed = !state_->all.empty() || !facts_.streams.empty();
  if (!needed || state_->looking || stream_clock::now() - state_->looked < streams_look_interval)
    return;
  state_->looking = true;
  begin("check the streams", [this] { return look(); });
}

/// Renews what the store says: how far this node has applied its log, and who is registered.
awaitable<void> stream_list::look() {
  const auto room = life_.lock();
  const auto to = state_;
  const auto read = co_await config_.ask->ask(config_.replay, std::chrono::seconds(2), msg::read_atom::value,
                                              msg::consistency::local);
  to->looking = false;
  to->looked = stream_clock::now();
  if (!read || !read.value->view || facts_.closed)
    co_return;
  const auto& view = *read.value->view;
  facts_.committed = view.applied_index();
  const auto removed = [&view](const msg::stream_row& row) {
    return row.purpose != msg::stream_purpose::backup &&
           !view.get(msg::cluster_prefix, std::string(msg::standby_keys) + row.node);
  };
  for (const auto& one : std::vector(to->all)) {
    const auto row = facts_.streams.find(one->node());
    if (row != facts_.streams.end() && removed(row->second))
      one->end(msg::bye_code::removed, "this node was removed from the standbys");
  }
  std::erase_if(facts_.streams, [&](const auto& row) {
    return row.second.state == msg::sync_state::connecting && removed(row.second);
  });
}

void stream_list::send_to_standbys(const msg::stream_frame& frame) {
  for (const auto& one : std::vector(state_->all)) {
    if (!one->node().empty() && one->purpose() == msg::stream_purpose::standby)
      one->push(frame);
  }
}

void stream_list::refuse_all(msg::bye_code code, const std::string& why) {
  state_->refused = msg::stream::bye{code, why};
  for (const auto& one : std::vector(state_->all))
    one->end(code, why);
}

void stream_list::admit() {
  state_->refused.reset();
}

awaitable<std::set<std::string>> stream_list::fetch(msg::blob what, std::set<std::string> nodes,
                                                    std::chrono::milliseconds limit) {
  const auto room = life_.lock();
  const auto to = state_;
  const auto wanted = std::make_shared<wanted_stream_content>();
  wanted->what = what.id;
  for (const auto& one : std::vector(to->all)) {
    if (!one->in_sync() || !nodes.contains(one->node()))
      continue;
    wanted->missing.insert(one->node());
    one->push(msg::stream::fetch{what});
  }
  to->wanted.push_back(wanted);
  const std::shared_ptr<void> leave(nullptr, [to, wanted](void*) { std::erase(to->wanted, wanted); });
  const auto until = stream_clock::now() + limit;
  while (!facts_.closed) {
    std::erase_if(wanted->missing, [&](const std::string& node) {
      return std::none_of(to->all.begin(), to->all.end(),
                          [&](const auto& one) { return one->node() == node && one->in_sync(); });
    });
    if (wanted->missing.empty() || stream_clock::now() >= until)
      break;
    // A silent standby tells nothing, so that is looked at from time to time.
    co_await to->holders.changed(to->holders.version(), std::min(until, stream_clock::now() + silence_look));
  }
  co_return wanted->holders;
}

} // namespace holdfast::standby
