#include "actors/cluster/format_gate.hpp"

#include "store/enrolment_state.hpp"
#include "store/entry_kinds.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto global_read_limit = 5s;
constexpr auto finish_limit = 30s; ///< what the active may take
/// A member that was just started with an older version is linked a moment before it says so.
constexpr auto second_look = 2s;

msg::cluster_answer say_format() {
  return msg::cluster_answer::of(msg::finished_upgrade{msg::newest_format});
}

msg::cluster_answer not_finished(const msg::write_result& written) {
  const bool unknown = written.status == msg::write_status::unknown;
  return refused(unknown ? outcome::unknown : outcome::unavailable,
                 "The upgrade is not finished yet (" + written.reason + "): repeat the command to resume");
}

} // namespace

std::vector<std::string> format_gate::reasons_against() const {
  const bool active = !known_.role.active.is_nil() && known_.role.active == known_.role.self;
  return refuse_gate(*known_.members(), known_.records, [this, active](const std::string& raft_id) {
    return !active ||
           known_.is_linked(raft_id); // the active has links with all members, the others need none
  });
}

std::shared_ptr<void> format_gate::keep_newcomers_out() {
  if (known_.newcomers_wait || admits_.under_way() || !known_.members() || known_.members()->joint)
    return nullptr;
  known_.newcomers_wait = true;
  return {this, [this](void*) { known_.newcomers_wait = false; }};
}

awaitable<msg::cluster_answer> format_gate::finish(msg::finish_upgrade call) {
  if (msg::synchronous(*known_.state)) // its log stays at one format, so there is nothing to finish
    co_return msg::cluster_answer::of(msg::finished_upgrade{msg::pair_format});
  if (!known_.records.global || !known_.members())
    co_return refused(
        outcome::conflict,
        "This node is not in a cluster: a new cluster starts with the newest format automatically");
  if (known_.records.format() >= msg::newest_format)
    co_return say_format();
  auto reasons = reasons_against();
  if (!reasons.empty())
    co_return refused(outcome::conflict, std::move(reasons));
  const auto raw = co_await node_.status_for_command();
  if (raw.active_id.empty() || raw.active_id != raw.node_id)
    co_return co_await others_.relay(call, finish_limit);
  const auto closed = keep_newcomers_out();
  if (!closed)
    co_return refused(outcome::conflict, std::string(busy_text));
  co_await runtime::sleep_for(second_look);
  if (known_.closed || !known_.members())
    co_return refused(outcome::unavailable, "the node is shutting down");
  reasons = reasons_against();
  if (!reasons.empty())
    co_return refused(outcome::conflict, std::move(reasons));
  const auto opened = co_await node_.open_gate();
  if (opened.status != msg::write_status::applied)
    co_return not_finished(opened);
  const auto move_on = [](msg::global_record& global) {
    global.format = msg::newest_format;
    global.upgraded_ms = 0;
  };
  const auto written = co_await change_global(move_on, std::move(call.principal));
  if (written.status != msg::write_status::applied)
    co_return not_finished(written);
  msg::log_line("upgrade_finished")
      .with("format", msg::newest_format)
      .journal("the upgrade is finished: members can no longer be downgraded")
      .info();
  co_return say_format();
}

awaitable<msg::write_result> format_gate::change_global(std::function<void(msg::global_record&)> change,
                                                        std::string principal) {
  const std::string prefix(msg::cluster_prefix);
  const std::string key(msg::global_key);
  const auto read = co_await config_.ask->ask(config_.replay, global_read_limit, msg::read_atom::value,
                                              msg::consistency::local);
  const auto object = read && read.value->view ? read.value->view->get(prefix, key) : msg::object_ref{};
  msg::global_record global;
  if (!object || !msg::parse_record(object->json, global)) {
    msg::write_result out;
    out.status = msg::write_status::not_done;
    out.reason = "the cluster's record cannot be read";
    co_return out;
  }
  change(global);
  msg::transaction tx;
  tx.principal = std::move(principal);
  tx.preconditions.push_back({prefix, key, msg::expectation::revision, object->rev});
  tx.mutations.push_back({prefix, key, to_json(global)});
  co_return co_await node_.write(std::move(tx));
}

bool format_gate::all_upgraded() const {
  const auto anyway = [](const std::string&) { return true; };
  return known_.records.format() < msg::newest_format &&
         refuse_gate(*known_.members(), known_.records, anyway).empty();
}

bool format_gate::is_due() const {
  const bool active = !known_.role.active.is_nil() && known_.role.active == known_.role.self;
  return active && !noting_ && !known_.closed && known_.members() && known_.records.global &&
         all_upgraded() != (known_.records.global->upgraded_ms != 0);
}

awaitable<void> format_gate::note_upgrade() {
  noting_ = true;
  const std::shared_ptr<void> done(nullptr, [this](void*) { noting_ = false; });
  const auto since = known_.members() && all_upgraded() ? static_cast<std::uint64_t>(msg::wall_ms()) : 0;
  const auto note = [since](msg::global_record& global) { global.upgraded_ms = since; };
  co_await change_global(note, "system");
}

} // namespace holdfast::cluster
