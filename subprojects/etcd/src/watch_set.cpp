#include "etcd/watch_set.hpp"

#include "etcd/limits.hpp"
#include "etcd/status.hpp"
#include "etcd/versions.hpp"
#include "util/work_meter.hpp"

#include <cassert>

namespace holdfast::etcd {

namespace {

/// A response ends at the first revision after these, so a client that does not read holds little memory.
constexpr std::size_t usual_response_bytes = 16 * limits::kib;
constexpr std::size_t usual_scanned_events = 2048;

constexpr std::int64_t no_watch = -1;
/// etcd sends the text of its gRPC error.
constexpr const char* denied_reason =
    "rpc error: code = PermissionDenied desc = etcdserver: permission denied";

std::optional<key_version> previous_for(const keyspace& keys, const watch& of, const key_version& version) {
  const bool creates = version.create_revision == version.mod_revision;
  if (!of.prev_kv || creates || version.at.revision <= of.compacted)
    return std::nullopt;
  auto before = version_at(keys, version.previous, version.at.revision - 1);
  if (!before && version.at.revision <= keys.head.retained) // the client could not tell that it is missing
    throw status(errors::compacted);
  return before;
}

/// Visits the events of the watch's range as history_index::scan() does. The index pays only if most events are others'.
void scan_events(const keyspace& keys, const watch& of, history_index* shared,
                 const history_index::visitor& visit) {
  constexpr std::size_t skipped_directly = 64;
  std::size_t skipped = 0;
  std::optional<position> rest;
  keys.scan(table::history, encode_position({of.next, of.ordinal}),
            [&](std::string_view key, const msg::object_ref& record) {
              const auto at = decode_position(key);
              if (of.range().contains(decode_version(at, record).name))
                return visit(at, record);
              if (shared != nullptr && ++skipped > skipped_directly)
                rest = at;
              return !rest && visit(at, nullptr);
            });
  if (shared != nullptr && rest)
    shared->scan(keys, of.range(), *rest, visit);
}

/// Leaves in `out` where to continue, also if it throws.
void collect_events(const keyspace& keys, const watch& of, std::int64_t limit, history_index* shared,
                    event_batch& out) {
  response_writer output;
  std::size_t scanned = 0;
  position next{std::max(of.next, limit + 1), 0};
  out.next = of.next; // this revision is read to its end
  scan_events(keys, of, shared, [&](position at, const msg::object_ref& record) {
    const bool enough = output.bytes() >= usual_response_bytes || ++scanned > usual_scanned_events;
    if (at.revision > limit || (enough && at.revision > out.next)) {
      next.revision = std::min(next.revision, at.revision);
      return false;
    }
    if (!record)
      return true;
    const auto version = decode_version(at, record);
    const bool is_sent = version.is_deletion() ? of.deletions : of.puts;
    const auto before = is_sent ? previous_for(keys, of, version) : std::nullopt;
    if (is_sent && of.fragment && output.bytes() > 0 &&
        output.bytes() + version.cost() + (before ? before->cost() : 0) > limits::request) {
      next = {at.revision, at.revision == out.next ? at.ordinal : 0};
      return false;
    }
    out.next = at.revision;
    if (!is_sent)
      return true;
    auto& event = *(out.responses.empty() ? out.responses.emplace_back() : out.responses.back()).add_events();
    event.set_type(version.is_deletion() ? pb::Event::DELETE : pb::Event::PUT);
    output.copy_later(version, *event.mutable_kv());
    if (before)
      output.copy_later(*before, *event.mutable_prev_kv());
    return true;
  });
  output.finish();
  out.next = next.revision;
  out.ordinal = next.ordinal;
}

void address(event_batch& batch, const head_record& head, const watch& of, std::uint64_t member_id) {
  for (auto& response : batch.responses) {
    set_header(head, member_id, *response.mutable_header());
    if (!batch.cancelled) // some clients resume after it
      response.mutable_header()->set_revision(batch.ordinal != 0 ? batch.next : batch.next - 1);
    response.set_watch_id(of.id);
    response.set_canceled(batch.cancelled);
    response.set_fragment(batch.ordinal != 0);
  }
}

std::string defect_of(const watch& wanted, const pb::WatchCreateRequest& request, const permissions& who) {
  if (!may_read(who, wanted.range()))
    return denied_reason;
  if (request.start_revision() < 0)
    return std::string(errors::compacted.text);
  if (!wanted.range().is_single() && !wanted.range().is_unbounded() && wanted.key >= wanted.range_end)
    return "mvcc: watcher range is empty";
  if (std::max(wanted.key.size(), wanted.range_end.size()) > limits::key_name + 1)
    return "holdfast: a key may have at most 32,768 bytes";
  if (request.watch_id() < 0)
    return "holdfast: a watch ID must not be negative";
  return {};
}

} // namespace

event_batch read_events(const keyspace& keys, const watch& of, std::int64_t limit, std::uint64_t member_id,
                        history_index* shared) {
  const auto& head = keys.head;
  assert(limit <= head.revision);
  event_batch out;
  out.cancelled = of.cluster_id != head.cluster_id || of.next < std::max(of.compacted, head.retained);
  if (out.cancelled) {
    out.responses.emplace_back().set_compact_revision(
        std::max<std::int64_t>({head.compacted, of.cluster_id == head.cluster_id ? of.compacted : 0, 1}));
  } else {
    try {
      collect_events(keys, of, limit, shared, out);
    } catch (const status& error) {
      if (error.kind == error_kind::too_large)
        return skip_revision(keys, of, out.next, member_id);
      if (error.number != errors::compacted.what)
        throw;
      out = {.cancelled = true};
      out.responses.emplace_back().set_compact_revision(head.compacted);
    }
  }
  address(out, head, of, member_id);
  return out;
}

// A client that resumes at the compacted revision must get past the large one.
event_batch skip_revision(const keyspace& keys, const watch& of, std::int64_t skipped,
                          std::uint64_t member_id) {
  event_batch out{.cancelled = true};
  auto& response = out.responses.emplace_back();
  response.set_compact_revision(skipped + 1);
  response.set_cancel_reason("holdfast: revision " + std::to_string(skipped) +
                             " is too large for one response: list the keys again, or watch with fragment");
  address(out, keys.head, of, member_id);
  return out;
}

std::size_t watch_weight(key_range range) {
  return 1 + (range.key.size() + range.end.size()) / limits::watch_names;
}

watch_set::watch_set(watch_index& index, std::uint64_t member_id, std::function<void()> wake)
    : index_(index), member_id_(member_id), wake_(std::move(wake)) {}

watch_set::~watch_set() {
  for (auto& [id, one] : watches_)
    index_.remove(one);
}

pb::WatchResponse watch_set::response_for(const keyspace& keys, std::int64_t id) const {
  pb::WatchResponse out;
  set_header(keys.head, member_id_, *out.mutable_header());
  out.set_watch_id(id);
  return out;
}

pb::WatchResponse watch_set::create(const keyspace& keys, const pb::WatchCreateRequest& request,
                                    const permissions& who, std::string refusal) {
  watch wanted;
  wanted.key = request.key().empty() ? std::string(1, '\0') : request.key();
  wanted.range_end = request.range_end();
  if (refusal.empty())
    refusal = defect_of(wanted, request, who);
  if (refusal.empty() && request.watch_id() != 0 && watches_.contains(request.watch_id()))
    refusal = "mvcc: duplicate watch ID provided on the WatchStream";
  auto response = response_for(keys, no_watch);
  response.set_created(true);
  if (!refusal.empty()) {
    response.set_canceled(true);
    response.set_cancel_reason(std::move(refusal));
    return response;
  }
  wanted.id = request.watch_id();
  while (request.watch_id() == 0 && watches_.contains(wanted.id = next_id_++)) {
  }
  wanted.next = request.start_revision() != 0 ? request.start_revision() : keys.head.revision + 1;
  wanted.cluster_id = keys.head.cluster_id;
  wanted.compacted = keys.head.compacted;
  wanted.puts =
      std::count(request.filters().begin(), request.filters().end(), pb::WatchCreateRequest::NOPUT) == 0;
  wanted.deletions =
      std::count(request.filters().begin(), request.filters().end(), pb::WatchCreateRequest::NODELETE) == 0;
  wanted.prev_kv = request.prev_kv();
  wanted.fragment = request.fragment();
  wanted.progress_notify = request.progress_notify();
  const auto id = wanted.id;
  wanted.fell_behind = [this, id] {
    behind_.push_back(id);
    wake_();
  };
  weight_ += watch_weight(wanted.range());
  watches_.emplace(id, std::move(wanted));
  behind_.push_back(id);
  response.set_watch_id(id);
  return response;
}

void watch_set::erase(std::int64_t id) {
  auto& one = watches_.at(id);
  if (!one.place)
    std::erase(behind_, id);
  index_.remove(one);
  weight_ -= watch_weight(one.range());
  watches_.erase(id);
}

std::optional<pb::WatchResponse> watch_set::cancel(const keyspace& keys, std::int64_t id) {
  if (!watches_.contains(id))
    return std::nullopt;
  erase(id);
  auto response = response_for(keys, id);
  response.set_canceled(true);
  return response;
}

std::vector<pb::WatchResponse> watch_set::reauthorize(const keyspace& keys, const permissions& who) {
  std::vector<pb::WatchResponse> out;
  for (auto at = watches_.begin(); at != watches_.end();) {
    const auto& one = (at++)->second;
    if (may_read(who, one.range()))
      continue;
    out.push_back(cancel(keys, one.id).value());
    out.back().set_cancel_reason(denied_reason);
  }
  return out;
}

const watch* watch_set::next_behind() {
  return behind_.empty() ? nullptr : &watches_.at(behind_.front());
}

void watch_set::advance(const event_batch& sent) {
  const auto id = behind_.front();
  if (sent.cancelled)
    return erase(id);
  auto& one = watches_.at(id);
  one.next = sent.next;
  one.ordinal = sent.ordinal;
  one.idle = one.idle && sent.responses.empty();
  if (one.ordinal != 0)
    return;
  behind_.pop_front();
  if (one.next > index_.revision() && one.cluster_id == index_.cluster_id())
    index_.add(one);
  else
    behind_.push_back(id);
}

// A client resumes after the revision of a notice. For a watch that starts later, it would get events twice.
bool watch_set::is_current(const watch& one) const {
  return one.place && one.next <= index_.revision() + 1;
}

std::optional<pb::WatchResponse> watch_set::progress(const keyspace& keys) const {
  if (!behind_.empty() ||
      !std::ranges::all_of(watches_, [this](const auto& row) { return is_current(row.second); }))
    return std::nullopt;
  auto response = response_for(keys, no_watch);
  response.mutable_header()->set_revision(index_.revision());
  return response;
}

std::vector<pb::WatchResponse> watch_set::progress_notices(const keyspace& keys) {
  std::vector<pb::WatchResponse> out;
  for (auto& [id, one] : watches_) {
    if (std::exchange(one.idle, true) && one.progress_notify && is_current(one))
      out.emplace_back(response_for(keys, id)).mutable_header()->set_revision(index_.revision());
  }
  return out;
}

} // namespace holdfast::etcd
