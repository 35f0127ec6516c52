#include "actors/standby/standby.hpp"

#include "actors/runtime/clock.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/post.hpp>

#include <array>
#include <chrono>
#include <ctime>
#include <utility>

namespace holdfast::standby {

namespace {

using boost::asio::awaitable;

/// As the folders of an enrolment's backups are called.
std::string backup_stamp() {
  const auto now = std::time(nullptr);
  std::tm parts{};
  gmtime_r(&now, &parts);
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y%m%dT%H%M%SZ", &parts)};
}

} // namespace

standby::parts::parts(const standby_tools& with)
    : streams(with), gate(with), roles(with, gate, streams), forks(with, roles), contacts(with) {}

standby::standby(standby_config config) : config_(std::move(config)) {}

standby::parts& standby::work() {
  if (!parts_) {
    const auto again = [room = weak_from_this()] {
      if (const auto alive = room.lock())
        alive->poke();
    };
    parts_.emplace(standby_tools{config_, facts_, again, weak_from_this()});
    parts_->roles.open();
  }
  return *parts_;
}

void standby::on_changes(const msg::changes_ptr&) {
  poke();
}

void standby::on_synced(std::uint64_t index, const msg::log_piece_ptr& added) {
  facts_.synced = index;
  if (added)
    work().streams.offer(*added);
  work().streams.wake();
  work().gate.look();
}

void standby::on_sink(const msg::sink_news_ptr& news) {
  facts_.sink = *news;
  if (news->foreign && !facts_.role.complete)
    put_own_data_away();
  else
    own_data_goes_ = false;
  poke();
}

void standby::put_own_data_away() {
  if (std::exchange(own_data_goes_, true))
    return;
  msg::standby_life next;
  next.follows = true;
  next.cut_after = 0;
  next.aside = config_.base_root + "/backup/" + backup_stamp() + "/wal";
  next.file_root = config_.file_root;
  msg::log_line("own_data_backed_up").with("path", next.aside).warn();
  config_.begin_life(std::move(next));
}

void standby::on_stream(msg::stream_offer_ptr offer) {
  work().streams.take(std::move(offer));
}

awaitable<msg::standby_answer_ptr> standby::call(msg::standby_call_ptr what) {
  msg::standby_answer answer;
  if (const auto* wish = std::get_if<msg::change_standby_role>(what.get())) {
    answer = co_await work().roles.change(*wish);
  } else if (const auto* question = std::get_if<msg::ask_epoch>(what.get())) {
    answer = co_await work().roles.answer_epoch(*question);
  } else if (const auto* newcomer = std::get_if<msg::meet_standby>(what.get())) {
    answer = co_await work().contacts.answer(*newcomer);
  } else {
    answer = co_await work().roles.confirm_position();
  }
  co_return std::make_shared<const msg::standby_answer>(std::move(answer));
}

awaitable<msg::standby_status_ptr> standby::status() {
  auto out = std::make_shared<msg::standby_status>();
  out->paired = facts_.paired;
  out->role = facts_.role.role;
  out->fence = facts_.fence;
  out->seen = facts_.role.seen;
  out->state = facts_.sink.state;
  out->first_copy_bytes = facts_.sink.base_bytes;
  out->first_copy_of = facts_.sink.base_of;
  out->diverged_files = facts_.diverged_files;
  out->trouble = facts_.trouble.empty() ? facts_.sink.trouble : facts_.trouble;
  if (!facts_.conflict.empty())
    out->trouble = facts_.conflict;
  if (const auto place = config_.place->get()) {
    out->active_id = place->active_id;
    out->active_url = place->active_url;
  }
  for (auto [node, row] : facts_.streams) {
    if (row.state == msg::sync_state::connecting && row.ended_ms != 0)
      row.silent_ms = msg::wall_ms() - row.ended_ms;
    out->streams.push_back(std::move(row));
  }
  work().roles.show(*out);
  work().gate.show(*out);
  co_return out;
}

awaitable<msg::content_copies> standby::spread(msg::blob what) {
  auto counted = work().gate.counted();
  const auto holders = co_await work().streams.fetch(what, std::move(counted), msg::content_limit(what.size));
  co_return facts_.closed ? msg::content_copies::refused : work().gate.count_holders(holders);
}

void standby::poke() {
  if (facts_.closed || std::exchange(look_pending_, true))
    return;
  boost::asio::post(config_.executor, [room = shared_from_this()] {
    room->look_pending_ = false;
    if (room->facts_.closed)
      return;
    auto& with = room->work();
    with.roles.look();
    with.forks.look();
    with.gate.look();
    with.streams.wake();
    if (room->facts_.paired)
      with.certificate.renew(*room->config_.ha_state(), room->config_.member_key, *room->config_.cluster_tls);
    const auto place = room->config_.place ? room->config_.place->get() : nullptr;
    const auto now = runtime::clock::now();
    if (place && place->paired && place->serves && room->config_.files && now >= with.next_holder) {
      with.next_holder = now + std::chrono::seconds(1); // repeated, because transfer may have restarted
      caf::anon_send(room->config_.files, msg::holder_atom::value,
                     with.certificate.holder_among(place->others));
    }
  });
}

void standby::close() {
  facts_.closed = true;
  if (parts_)
    parts_->streams.refuse_all(msg::bye_code::stopping, "this node is restarting its streams: reconnect");
}

} // namespace holdfast::standby
