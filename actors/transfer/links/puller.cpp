#include "actors/transfer/links/puller.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/transfer/member_events.hpp"
#include "actors/transfer/transfer_names.hpp"
#include "util/json_text.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;
using steady = runtime::clock;

namespace {

constexpr std::size_t most_wishes = 1000;
constexpr auto holder_interval = std::chrono::seconds(1);
constexpr auto plan_interval = std::chrono::milliseconds(250);
/// Content that has no name yet is copied for whoever waits for a majority.
constexpr auto uploaded_patience = std::chrono::seconds(30);
/// Content is lost when all members are linked and none of them said for so long that it has it.
constexpr auto lost_after = std::chrono::seconds(15);

} // namespace

void puller::look() {
  const auto now = steady::now();
  if (facts_.closed || (facts_.setup->alone && !facts_.source))
    return;
  pace_.look();
  count_rate(now);
  renew_client();
  tell_complete();
  if (now - planned_ >= plan_interval || plan_anew_)
    plan_all(now);
  begin_due(now);
}

void puller::plan_all(instant now) {
  planned_ = now;
  plan_anew_ = false;
  const auto all = wishes(now);
  if (all.empty())
    facts_.status.trouble.clear();
  std::erase_if(source_lacks_,
                [this](const msg::blob_id& id) { return table_.is_held(id) || !table_.is_named(id); });
  stop_unwanted(all);
  plan_.want(all);
  for (const auto& member : facts_.setup->members) {
    if (!member.linked || links_.has_failed_root(member.raft_id))
      plan_.forget_member(member.raft_id);
  }
  for (const auto& id : plan_.without_holder(most_wishes)) {
    for (const auto& member : links_.holders_of(id))
      plan_.note_holder(id, member);
    if (facts_.source && !plan_.is_lost(id))
      plan_.note_holder(id, facts_.source->node);
  }
  ask_for_holders(now);
}

void puller::begin_due(instant now) {
  if (facts_.status.own.full || facts_.closed)
    return; // it looks again by itself once there is room
  for (const auto& order : plan_.next(facts_.setup->active_raft, now, pace_.copies_at_once()))
    begin_copy(order);
}

std::vector<pull_wish> puller::wishes(instant now) {
  std::vector<pull_wish> out;
  std::erase_if(awaited_,
                [&](const auto& one) { return one.second.until < now || table_.is_held(one.first); });
  for (const auto& [id, one] : awaited_)
    out.push_back({one.what, {}, true});
  const auto is_followed = [this](const msg::blob_id& id) {
    return std::ranges::any_of(
        follows_, [&](const auto& one) { return one.second->ends_as && one.second->ends_as->id == id; });
  };
  for (const auto& [what, first] : table_.missing(most_wishes)) {
    if (!awaited_.contains(what.id) && !is_followed(what.id))
      out.push_back({what, first, false});
  }
  return out;
}

void puller::stop_unwanted(const std::vector<pull_wish>& all) {
  for (const auto& [id, one] : copies_) {
    const bool wanted = table_.is_named(id) || awaited_.contains(id) ||
                        std::ranges::any_of(all, [&](const pull_wish& wish) { return wish.what.id == id; });
    if (wanted || one->unwanted)
      continue;
    one->unwanted = true;
    one->cancel->cancel();
  }
}

void puller::ask_for_holders(instant now) {
  if (now - asked_ < holder_interval)
    return;
  asked_ = now;
  auto ids = plan_.without_holder(most_frame_blobs);
  std::unordered_map<msg::blob_id, instant> since;
  for (const auto& id : ids) {
    // The others claim small content only once they have synced it, and until then the log has it.
    if (!facts_.view || !facts_.view->get(msg::bodies_prefix, to_string(id)))
      since[id] = without_holder_.contains(id) ? without_holder_[id] : now;
  }
  without_holder_ = std::move(since);
  if (!facts_.setup->alone)
    count_lost();
  if (facts_.source) { // also what it had wrong: it may have mended that
    for (const auto& id : ids)
      plan_.note_holder(id, facts_.source->node);
  }
  if (!ids.empty())
    links_.send(frames::who{std::move(ids)});
}

void puller::count_lost() {
  const bool lists = !facts_.setup->has_no_peers(); // the only member need not wait for answers: see transfer::find_lost
  if (lists)
    facts_.status.lost.clear();
  const auto can_respond = [](const msg::member_files& one) { return one.heard && !one.state.root_failed; };
  if (!std::ranges::all_of(links_.others(), can_respond))
    all_heard_since_ = asked_;
  table_.keep_lost([this](const msg::blob_id& id) { return without_holder_.contains(id); });
  if (!std::ranges::all_of(facts_.setup->members, &msg::file_member::linked))
    return; // a member that is away may have it
  if (asked_ - all_heard_since_ < 3 * holder_interval)
    return; // so may one that cannot look, or has not been asked since it can
  const bool all_asked = !facts_.source && asked_ - all_heard_since_ >= lost_after;
  for (const auto& [id, since] : without_holder_) {
    if ((asked_ - since < lost_after && !plan_.is_lost(id)) || facts_.unreadable.contains(id))
      continue;
    if (lists)
      add_shown_names(table_, id, facts_.status.lost);
    if (all_asked)
      table_.note_lost(id);
  }
}

void puller::count_rate(instant now) {
  const auto passed = std::chrono::duration<double>(now - counted_at_);
  if (passed < std::chrono::seconds(1))
    return;
  facts_.status.pull_rate =
      static_cast<std::uint64_t>(static_cast<double>(facts_.status.pulled - counted_) / passed.count());
  counted_ = facts_.status.pulled;
  counted_at_ = now;
}

/// Watchers hear when this member has everything again.
void puller::tell_complete() {
  const bool lacks = facts_.status.own.missing > 0;
  if (std::exchange(lacked_, lacks) && !lacks)
    holdfast::transfer::tell_complete(config_.watchers, own_name(*facts_.setup), facts_.status.own);
}

void puller::begin_copy(const pull_order& order) {
  if (copies_.contains(order.what.id))
    return; // its end frees the place in the plan
  auto one = std::make_shared<copy>();
  one->part = to_string(order.what.id);
  one->from = order.from;
  one->what = order.what;
  one->wish.id = one->part;
  one->wish.length = order.what.size;
  one->wish.expected = order.what.id;
  one->wish.resumable = true;
  if (const auto known = arrivals_.find(order.what.id); known != arrivals_.end()) {
    if (auto read = known->second.lock())
      one->to = std::move(read);
  }
  arrivals_[order.what.id] = one->to;
  copies_[order.what.id] = one;
  auto work = [this, one, id = order.what.id]() -> awaitable<void> {
    const auto how = co_await run(one);
    copies_.erase(id);
    if (how == pull_end::whole || one->to.use_count() == 1)
      arrivals_.erase(id);
    plan_.ended(id, how, steady::now());
    news_.set(true);
    begin_due(steady::now());
  };
  begin("copy a file", std::move(work));
}

void puller::take(const std::string& member, const files_frame& frame) {
  if (const auto* held = std::get_if<frames::held>(&frame)) {
    for (const auto& id : held->ids)
      plan_.note_holder(id, member);
    // A member that catches up says so of each file; that is no news to whoever lacks nothing.
    if (!awaited_.empty() || !table_.missing(1).empty())
      poke_();
  } else if (const auto* end = std::get_if<frames::whole>(&frame)) {
    on_whole(member, *end);
  } else if (const auto* answer = std::get_if<frames::echo>(&frame)) {
    pace_.take(member, *answer);
  } else if (const auto* over = std::get_if<frames::drop>(&frame)) {
    offers_.erase(over->upload);
  }
}

/// An upload ended at that member. Whoever waits there for a majority repeats it every second.
void puller::on_whole(const std::string& member, const frames::whole& end) {
  if (table_.is_held(end.what.id))
    return links_.promise(member, end.what.id);
  if (const auto under_way = follows_.find(end.upload); under_way != follows_.end()) {
    under_way->second->ends_as = end.what;
    return;
  }
  if (const auto known = offers_.find(end.upload); known != offers_.end()) {
    const auto offer = known->second;
    offers_.erase(known); // once: what cannot be had from the upload comes by its digest
    follow(member, offer);
    offers_.erase(end.upload);
    return;
  }
  if (awaited_.size() >= most_wishes && !awaited_.contains(end.what.id))
    return; // it is told again
  awaited_[end.what.id] = {end.what, steady::now() + uploaded_patience};
  links_.take(member, frames::held{{end.what.id}});
  plan_anew_ = true;
  poke_();
}

void puller::close() {
  for (const auto& [id, one] : copies_)
    one->cancel->cancel();
  for (const auto& [id, one] : follows_)
    one->cancel->cancel();
  news_.wake();
}

} // namespace holdfast::transfer
