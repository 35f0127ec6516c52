#include "tools/holdfast/etcd/etcd_import.hpp"

#include "crypto/random.hpp"
#include "etcd/import.hpp"
#include "etcd/limits.hpp"
#include "etcd/timeline.hpp"
#include "etcd_internal.pb.h"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/runner/signal_queue.hpp"
#include "util/http_status.hpp"

#include <fmt/format.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <csignal>
#include <map>
#include <unordered_map>

namespace holdfast::cli {

namespace {

namespace pb = etcd::pb;
using import_clock = std::chrono::steady_clock;

constexpr std::size_t longest_etcd_key = etcd::limits::key_name;
constexpr std::size_t largest_etcd_pair = etcd::limits::request;
constexpr int most_batch_items = 2000;
constexpr std::size_t most_batch_bytes = std::size_t{1} << 20;
/// The server discards an import after 30 s without a step.
constexpr std::chrono::seconds longest_step_gap{5};
constexpr std::chrono::seconds step_attempt_limit{8};
/// Covers a failover, and the expiry of an import whose command was killed.
constexpr std::chrono::seconds step_retry_time{60};
constexpr std::chrono::seconds abort_retry_time{5};
constexpr std::chrono::milliseconds step_retry_pause{200};

void stop_on_signal() {
  if (take_signal() != 0)
    throw failure{"the import was interrupted"};
}

std::string quoted_etcd_key(std::string_view key) {
  constexpr std::size_t shown = 60;
  return fmt::format("\"{}{}\"", printable(key.substr(0, shown)), key.size() > shown ? "..." : "");
}

void check_etcd_limits(const pb::KeyValue& pair) {
  if (pair.key().size() > longest_etcd_key)
    throw failure{
        fmt::format("the key {} has {} bytes, and at most {} are allowed: rename or delete it in the source",
                    quoted_etcd_key(pair.key()), pair.key().size(), longest_etcd_key)};
  if (const auto size = pair.key().size() + pair.value().size(); size > largest_etcd_pair)
    throw failure{fmt::format("the key {} has {} bytes with its value, and at most {} are allowed: shrink or "
                              "delete it in the source",
                              quoted_etcd_key(pair.key()), size, largest_etcd_pair)};
}

document etcd_status_in(const reply& response) {
  if (response.status == http_status::not_found)
    throw failure{"the server has no etcd keyspace: upgrade all members to Holdfast 0.4.0 or later"};
  if (http_status::is_error(response.status))
    throw error_answer{response};
  return parse_json(response.body, "the response");
}

class etcd_importer {
public:
  etcd_importer(session& server, etcd_source_options source, const warning_sink& warn)
      : server_{server}, warn_{warn}, source_{std::move(source), [this] { keep_alive(); }} {}

  etcd_import_result run(bool renumber) {
    head_ = source_.head();
    check_target();
    try {
      if (renumber)
        begin_renumbered();
      else
        send_step(step_of(pb::ImportRequest::BEGIN));
      copying_ = true;
      copy();
      copying_ = false;
    } catch (const std::exception& error) {
      throw failure{fmt::format("{}\n{}", error.what(), abort())};
    }
    finish();
    warn_of_changes();
    try {
      if (auto found = report_etcd_accounts(server_, source_); !found.users.empty() || !found.roles.empty())
        result_.accounts = std::move(found);
    } catch (const failure& error) {
      warn_(fmt::format("the keys were imported, but no users or roles: {}", error.what()));
    }
    return result_;
  }

private:
  void check_target() {
    auto target = read_etcd_status(server_);
    if (flag(target, "Importing"))
      server_.config().person.tell("waiting for an earlier import to end");
    for (const auto end = import_clock::now() + step_retry_time; flag(target, "Importing");) {
      if (import_clock::now() > end)
        throw failure{
            "another import is still running: wait until `holdfast etcd status` shows Importing false"};
      stop_on_signal();
      server_.pause(step_retry_pause);
      target = read_etcd_status(server_);
    }
    if (is_source())
      throw failure{source_.url() +
                    " is this cluster's own etcd port: give the URL of the etcd to copy from"};
    if (number(target, "Keys") != 0 || number(target, "Leases") != 0)
      throw failure{
          fmt::format("the etcd keyspace of this cluster is not empty (keys: {}, leases: {}), so nothing was "
                      "imported. If they are not needed, delete the keys and revoke the leases with etcdctl",
                      number(target, "Keys"), number(target, "Leases"))};
  }

  bool is_source() {
    const auto members = server_.members();
    return members.IsArray() && std::ranges::any_of(members.GetArray(), [this](const value& member) {
             return etcd::stable_id(text(member, "ConsensusID")) == head_.member_id;
           });
  }

  /// Revisions up to the keyspace's own stay. The later ones follow it without gaps.
  void begin_renumbered() {
    new_revisions_[head_.revision] = 0;
    source_.for_each_key(head_.revision, [this](const pb::KeyValue& pair) {
      new_revisions_.insert({{pair.create_revision(), 0}, {pair.mod_revision(), 0}});
    });
    auto first = step_of(pb::ImportRequest::BEGIN);
    first.set_revision(etcd::begin_at_lower_revision);
    auto target = send_step(first);
    for (; !flag(target, "Importing"); target = send_step(first))
      server_.pause(step_retry_pause);
    auto last = whole(target, "Revision");
    if (last >= etcd::first_rounded_revision)
      throw failure{
          "the active member cannot lower revisions: upgrade all members to Holdfast 0.5.0 or later"};
    for (auto& [before, after] : new_revisions_)
      after = before <= last ? before : ++last;
  }

  [[nodiscard]] std::int64_t new_revision(std::int64_t revision) const {
    return new_revisions_.empty() ? revision : new_revisions_.at(revision);
  }

  void copy() {
    source_.for_each_key(head_.revision, [this](pb::KeyValue& pair) { add_key(pair); });
    const auto leases = source_.leases();
    if (!leases)
      warn_("leases without keys are left out, because the source does not list them for this login");
    for (const auto lease : leases.value_or(std::vector<std::int64_t>()))
      add_lease(lease);
    const auto stored = whole(flush(), "Keys");
    if (result_.keys + result_.expired_keys != head_.keys)
      throw failure{fmt::format("{} counts {} keys but returned {}: check it with `etcdctl endpoint hashkv`",
                                source_.url(), head_.keys, result_.keys + result_.expired_keys)};
    if (stored != result_.keys)
      throw failure{fmt::format("{} keys were sent, but the cluster holds {}: repeat the command",
                                result_.keys, stored)};
  }

  void add_key(pb::KeyValue& pair) {
    if (pair.lease() != 0 && !add_lease(pair.lease())) {
      ++result_.expired_keys;
      return;
    }
    check_etcd_limits(pair);
    pair.set_create_revision(new_revision(pair.create_revision()));
    pair.set_mod_revision(new_revision(pair.mod_revision()));
    make_room(pair.key().size() + pair.value().size());
    *batch_.add_kvs() = std::move(pair);
    ++result_.keys;
  }

  /// False if the lease has ended. The first result stands, so that a lease keeps all of its keys or none.
  bool add_lease(std::int64_t id) {
    if (const auto known = live_leases_.find(id); known != live_leases_.end())
      return known->second;
    const auto ttl = source_.granted_ttl(id);
    if (ttl) {
      make_room(0);
      auto& lease = *batch_.add_leases();
      lease.set_id(id);
      lease.set_ttl(*ttl);
      ++result_.leases;
    }
    return live_leases_[id] = ttl.has_value();
  }

  void make_room(std::size_t bytes) {
    if (batch_.kvs_size() + batch_.leases_size() >= most_batch_items ||
        (batch_bytes_ > 0 && batch_bytes_ + bytes > most_batch_bytes))
      flush();
    batch_bytes_ += bytes;
  }

  document flush() {
    auto target = send_step(std::exchange(batch_, step_of(pb::ImportRequest::ADD)));
    batch_bytes_ = 0;
    if (const auto& show = server_.config().person.show)
      show(fmt::format("{} of {} keys", result_.keys + result_.expired_keys, head_.keys));
    return target;
  }

  void keep_alive() {
    stop_on_signal();
    if (copying_ && import_clock::now() - last_step_ > longest_step_gap)
      flush();
  }

  void finish() {
    auto last = step_of(pb::ImportRequest::FINISH);
    last.set_revision(new_revision(head_.revision));
    try {
      result_.revision = number(send_step(last), "Revision");
      result_.source_revision = head_.revision;
    } catch (const failure& error) {
      abort();
      throw failure{
          fmt::format("{}\nThe last step was not confirmed. The import is complete if `holdfast etcd "
                      "status` shows {} keys and Importing false; otherwise repeat the command",
                      error.what(), result_.keys)};
    }
    if (const auto& show = server_.config().person.show)
      show("");
  }

  /// Returns the outcome, for the error message.
  std::string abort() {
    copying_ = false;
    if (const auto& show = server_.config().person.show)
      show("");
    try {
      send_step(step_of(pb::ImportRequest::ABORT), abort_retry_time);
    } catch (const error_answer& refusal) {
      if (http_status::is_server_error(refusal.status))
        return not_aborted;
    } catch (const failure&) {
      return not_aborted;
    }
    return "Nothing was imported.";
  }

  void warn_of_changes() {
    try {
      if (const auto now = source_.head().revision; now != head_.revision)
        warn_(fmt::format(
            "the source changed during the import: revision {} was copied, and it is now at {}. If you "
            "need those changes, stop its clients, empty this keyspace and import again",
            head_.revision, now));
    } catch (const failure& error) {
      warn_(
          fmt::format("the import is complete, but the source may have changed meanwhile: {}", error.what()));
    }
  }

  [[nodiscard]] pb::ImportRequest step_of(pb::ImportRequest::Step step) const {
    pb::ImportRequest out;
    out.set_id(id_);
    out.set_step(step);
    return out;
  }

  /// Steps are idempotent, so they are repeated also after an unknown outcome.
  document send_step(const pb::ImportRequest& step, std::chrono::seconds retry_time = step_retry_time) {
    request what;
    what.method = "POST";
    what.path = "etcd/import";
    what.limit = step_attempt_limit;
    google::protobuf::util::JsonPrintOptions format;
    format.preserve_proto_field_names = true;
    if (!google::protobuf::util::MessageToJsonString(step, &what.body.emplace(), format).ok())
      throw std::logic_error("an import step cannot be encoded");
    for (const auto end = import_clock::now() + retry_time;; server_.pause(step_retry_pause)) {
      stop_on_signal();
      const bool last = import_clock::now() > end;
      reply response;
      try {
        response = server_.call_any(what);
      } catch (const failure&) {
        if (last || server_.certificate_refused())
          throw;
        continue;
      }
      if (last || (response.status != http_status::service_unavailable &&
                   response.status != http_status::gateway_timeout)) {
        last_step_ = import_clock::now();
        return etcd_status_in(response);
      }
    }
  }

  static constexpr const char* not_aborted =
      "Nothing was imported. The cluster discards the partial copy 30 s after it has an active member.";

  session& server_;
  const warning_sink& warn_;
  etcd_source source_;
  std::int64_t id_ = 1 + std::stoll(net::random_hex(7), nullptr, 16);
  etcd_head head_;
  etcd_import_result result_;
  std::unordered_map<std::int64_t, bool> live_leases_;
  std::map<std::int64_t, std::int64_t> new_revisions_; ///< by those of the source; empty: they stay
  pb::ImportRequest batch_ = step_of(pb::ImportRequest::ADD);
  std::size_t batch_bytes_ = 0;
  import_clock::time_point last_step_;
  bool copying_ = false;
};

} // namespace

document read_etcd_status(session& server) {
  request what;
  what.path = "etcd";
  return etcd_status_in(server.call_any(std::move(what)));
}

etcd_import_result import_etcd(session& server, etcd_source_options source, bool renumber,
                               const warning_sink& warn) {
  etcd_importer importer{server, std::move(source), warn};
  static_cast<void>(server.endpoint()); // a password prompt must still end with Ctrl-C
  catch_signals({SIGINT, SIGTERM, SIGHUP}, true);
  return importer.run(renumber);
}

} // namespace holdfast::cli
