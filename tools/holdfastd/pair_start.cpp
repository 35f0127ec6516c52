#include "pair_start.hpp"

#include "actors/standby/roles/presence.hpp"
#include "actors/standby/roles/role_file.hpp"
#include "actors/standby/sink/first_contact.hpp"
#include "crypto/random.hpp"
#include "nodefiles/tree_backup.hpp"
#include "objects/access/identity.hpp"
#include "rebar/content/user_data.hpp"
#include "store/enrolment_state.hpp"
#include "store/entry_kinds.hpp"
#include "store/object_store.hpp"
#include "util/ip_text.hpp"
#include "util/log_line.hpp"
#include "util/paths.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <raft/types.hpp>
#include <wal/log.hpp>
#include <wal/meta_pair.hpp>

#include <algorithm>
#include <filesystem>

namespace holdfast::daemon {

namespace {

constexpr std::size_t longest_start_file = std::size_t{2} << 20;

std::optional<msg::fatal_report> as_disk_failure(const std::string& error) {
  if (error.empty())
    return std::nullopt;
  return msg::fatal_report{msg::exit_code::failed, error, "check the disk of the base root"};
}

/// False if the entry cannot be replayed. Only transactions and format changes affect what the store holds.
bool replay_entry(replay::object_store& store, const wal::record& record) {
  if (record.kind < raft::first_application_kind)
    return true;
  auto decoded = msg::decode_entry(record.kind, record.payload);
  if (decoded.error != msg::codec_error::none)
    return false;
  if (auto* transaction = std::get_if<msg::transaction>(&decoded.command))
    store.apply(record.index.value, std::move(*transaction));
  const auto* gate = std::get_if<msg::version_gate>(&decoded.command);
  return gate == nullptr || store.apply(record.index.value, *gate);
}

/// False for a node that was only installed and given its accounts. True when in doubt.
bool has_user_data(const base_layout& layout) {
  const auto meta = wal::read_meta(wal::posix_file_system(), layout.raft);
  if (!meta)
    return !util::is_unused_directory(layout.wal);
  if (!std::filesystem::exists(layout.wal + "/base.0"))
    return true;
  auto opened = wal::log::open(wal::posix_file_system(), layout.wal, {}, meta->hint);
  if (!opened || opened->report.rotten() || opened->instance->first_index().value > 1)
    return true;
  replay::object_store store;
  for (std::uint64_t next = 1; next <= opened->instance->last_index().value;) {
    const auto records = opened->instance->read({next}, longest_start_file);
    if (!records || records->empty())
      return true;
    for (const auto& record : *records) {
      if (!replay_entry(store, record))
        return true;
    }
    next += records->size();
  }
  const auto kinds = api::kinds_with_user_data(*store.snapshot());
  return !kinds.empty() && kinds != api::users_prefix;
}

/// The next start takes its settings from the options, as a first start does.
cluster::io_error delete_settings(const base_layout& layout) {
  for (const auto& path : {layout.root + "/ha-state.json", layout.raft + "/ha-state.copy"}) {
    if (auto error = cluster::remove_state_file(cluster::real_files(), path); !error.empty())
      return error;
  }
  const auto error = cluster::sync_state_directory(cluster::real_files(), layout.root);
  return error.empty() ? cluster::sync_state_directory(cluster::real_files(), layout.raft) : error;
}

class pair_start {
public:
  pair_start(const settings& given, const cluster::ha_state_load& loaded, prepared& out)
      : settings_(given), loaded_(loaded), out_(out), state_(out.state),
        role_(standby::load_role(wal::posix_file_system(), out.layout.raft).record),
        has_log_(!util::is_unused_directory(out.layout.wal)) {}

  std::optional<msg::fatal_report> operator()() {
    if (!state_.roots.empty())
      return check_established();
    return state_.passive || state_.observer ? check_new_standby() : check_founder();
  }

private:
  [[nodiscard]] std::optional<standby::probe_result> probe(const std::string& url) const {
    standby::probe_request request{url,         {}, state_.consensus_id, state_.ha_id, settings_.ha_token,
                                   state_.token};
    if (settings_.ha_join.empty() &&
        url == settings_.active_url()) // a first node waits this out at the unused virtual IP
      request.connect_time = std::chrono::seconds(1);
    boost::asio::io_context loop;
    std::optional<standby::probe_result> found;
    boost::asio::co_spawn(loop, standby::probe_node(loop.get_executor(), std::move(request)),
                          [&](const std::exception_ptr&, std::optional<standby::probe_result> result) {
                            found = std::move(result);
                            loop.stop();
                          });
    loop.run();
    return found;
  }

  [[nodiscard]] bool is_original(const std::optional<standby::probe_result>& found) const {
    return found && found->proven && found->other.node == state_.consensus_id;
  }

  std::optional<msg::fatal_report> check_established() {
    const auto& before = loaded_.previous_api_url;
    cluster::io_error error;
    if (!before.empty() && !net::same_address(before, state_.api_url)) {
      if (is_original(probe(before)))
        return reset("it is a clone of the node at " + before, true);
      error = cluster::write_atomically(cluster::real_files(), out_.layout.raft, "former-url", before);
    }
    // Release 0.2.0 paired a node with its clone.
    if (role_ && state_.passive && role_->own.node == state_.consensus_id &&
        role_->role == msg::standby_role::passive && is_original(probe(settings_.active_url())))
      return reset("it has the ConsensusID of its active node", true);
    if (error.empty())
      out_.former_url = cluster::read_state_file(cluster::real_files(), out_.layout.raft + "/former-url",
                                                 longest_start_file, error)
                            .value_or("");
    return as_disk_failure(error);
  }

  std::optional<msg::fatal_report> check_new_standby() {
    if (!has_log_)
      return std::nullopt;
    if (out_.lock.copied() && !has_user_data(out_.layout))
      return reset("its base root is a copy", true);
    const auto found = probe(settings_.active_url());
    if (is_original(found))
      return reset("it is a clone of its active node", true);
    if (has_founded() && found && found->proven && found->other.active)
      return reset("Passive is set and the pair has an active node", false);
    return std::nullopt;
  }

  std::optional<msg::fatal_report> check_founder() {
    const auto url = settings_.active_url();
    const auto found = probe(url);
    const bool clone = is_original(found) || out_.lock.copied();
    if (found && (found->other.active || found->other.established)) {
      if (found->issued_token || (settings_.ha_passive && found->proven) || !has_user_data(out_.layout))
        return follow("the pair " + state_.ha_id + " already runs at " + url, clone);
      return msg::fatal_report{
          msg::exit_code::usage,
          "the pair " + state_.ha_id + " already runs at " + url + ", and this node has data of its own",
          "to follow that node, set RS_HA_PASSIVE=true and its RS_HA_TOKEN; the data here then moves to "
          "backup/. To serve the data here instead, stop that node first"};
    }
    if (loaded_.passive_edited)
      return std::nullopt;
    if (!has_log_ &&
        !standby::read_contact_token(settings_.ha_token).value_or(standby::contact_token{}).shown.empty())
      return follow("it has no data, and another server issued its RS_HA_TOKEN", false);
    // The flag was corrected. A standby that an edit made active still has the flag, but did not found its log.
    const auto meta = wal::read_meta(wal::posix_file_system(), out_.layout.raft);
    const bool founded_log = meta && !meta->host.empty() && (meta->host.front() & 1) != 0;
    if (settings_.ha_passive && founded_log && (!role_ || !has_user_data(out_.layout)))
      return follow("RS_HA_PASSIVE is true, and it never had a standby", false);
    return std::nullopt;
  }

  [[nodiscard]] bool has_founded() const { return role_ && role_->own.number != 0; }

  std::optional<msg::fatal_report> follow(const std::string& why, bool clone) {
    if (clone || has_founded())
      return reset(why, clone);
    msg::log_line("standby_instead").with("text", "this node starts as a standby: " + why).warn();
    state_.passive = true;
    return as_disk_failure(cluster::ha_state_store(cluster::real_files(), out_.layout.root).save(state_));
  }

  std::optional<msg::fatal_report> reset(const std::string& why, bool new_id) {
    const auto backup = cluster::new_backup_dir(out_.layout.root, out_.layout.wal, std::time(nullptr));
    state_.passive = true;
    state_.roots.clear(); // the old ha-state.json moves with the data
    state_.token.clear();
    if (new_id)
      state_.consensus_id = net::random_uuid();
    msg::log_line("standby_instead")
        .with("text", "this node starts as a new standby: " + why)
        .with("node", state_.consensus_id)
        .with("old_data", out_.layout.root + "/" + backup)
        .warn();
    const auto error = cluster::write_atomically(cluster::real_files(), out_.layout.raft, "reset",
                                                 backup + "\n" + to_json(state_, msg::secrets::keep));
    return error.empty() ? finish_reset(out_.layout) : as_disk_failure(error);
  }

  const settings& settings_;
  const cluster::ha_state_load& loaded_;
  prepared& out_;
  msg::ha_state& state_;
  std::optional<msg::role_record> role_;
  bool has_log_;
};

} // namespace

std::optional<msg::fatal_report> finish_reset(const base_layout& layout) {
  cluster::io_error error;
  const auto intent =
      cluster::read_state_file(cluster::real_files(), layout.raft + "/reset", longest_start_file, error);
  if (!intent)
    return as_disk_failure(error);
  const auto backup = intent->substr(0, intent->find('\n'));
  const auto parsed = msg::parse_ha_state(std::string_view(*intent).substr(backup.size()));
  const auto* next = std::get_if<msg::parsed_ha_state>(&parsed);
  const bool to_fresh = *intent == backup; // `ha reset` gives no settings
  if (backup.empty() || (next == nullptr && !to_fresh))
    return as_disk_failure(layout.raft + "/reset is corrupt");
  error = cluster::move_to_backup(layout.root, layout.wal, backup);
  if (error.empty())
    error = cluster::put_tree_away(layout.tftpboot, layout.root + "/" + backup);
  if (!error.empty())
    return as_disk_failure(error);
  for (const auto* name : {"/standby.json", "/member.key", "/former-url", "/members.json", "/restored",
                           "/drain.json", "/catching-up"}) {
    if (std::filesystem::exists(layout.raft + name))
      std::filesystem::rename(layout.raft + name, layout.root + "/" + backup + "/raft" + name);
  }
  error = to_fresh ? delete_settings(layout)
                   : cluster::ha_state_store(cluster::real_files(), layout.root).save(next->state);
  if (error.empty())
    error = cluster::remove_state_file(cluster::real_files(), layout.raft + "/reset");
  if (error.empty())
    error = cluster::sync_state_directory(cluster::real_files(), layout.raft);
  return as_disk_failure(error.empty() ? create_layout(layout) : error);
}

std::optional<msg::fatal_report> check_pair_start(const settings& settings,
                                                  const cluster::ha_state_load& loaded, prepared& out) {
  if (out.join)
    return std::nullopt;
  // `ha dissolve` drops the roots. A role from before then belongs to a pair that no longer exists.
  if (out.state.roots.empty() && (loaded.begins_pair || !out.state.enabled))
    std::filesystem::remove(out.layout.raft + "/standby.json");
  return msg::synchronous(out.state) ? pair_start(settings, loaded, out)() : std::nullopt;
}

} // namespace holdfast::daemon
