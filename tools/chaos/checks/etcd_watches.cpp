#include "tools/chaos/checks/etcd_checks.hpp"

#include "tools/chaos/checks/instant.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::chaos {

namespace {

/// The changes below the prefix, from revision `first` to `last`.
etcd_keys changes_between(const etcd_revisions& revisions, const std::string& prefix, std::int64_t first,
                          std::int64_t last) {
  etcd_keys out;
  for (auto at = revisions.lower_bound(first); at != revisions.end() && at->first <= last; ++at) {
    std::ranges::copy_if(at->second.changes, std::back_inserter(out),
                         [&prefix](const etcd_key& one) { return one.name.starts_with(prefix); });
  }
  return out;
}

std::string first_difference(const etcd_keys& received, const etcd_keys& expected) {
  const auto [got, wanted] = std::ranges::mismatch(received, expected);
  return fmt::format("received {}, expected {}",
                     got == received.end() ? "nothing more" : describe(etcd_keys{*got}),
                     wanted == expected.end() ? "nothing more" : describe(etcd_keys{*wanted}));
}

class watch_checker {
public:
  watch_checker(const etcd_history& all, const etcd_revisions& revisions)
      : all_(all), revisions_(revisions) {}

  etcd_findings run() {
    for (const auto& stream : all_.streams)
      check_stream(stream);
    std::size_t events = 0;
    std::size_t busy = 0;
    for (const auto& [number, one] : watchers_) {
      const auto owed = changes_between(revisions_, one.prefix, one.next, all_.final_revision);
      if (!owed.empty())
        out_.violation(
            fmt::format("watcher {} never received {}", number, describe(etcd_keys{owed.front()})));
      events += one.events;
      busy += one.events >= least_events ? 1 : 0;
    }
    out_.summary = fmt::format("{} events for {} watchers, {} streams resumed, {} canceled as compacted",
                               events, watchers_.size(), resumed_, compacted_);
    out_.require(busy, 2, fmt::format("watchers with {} events", least_events));
    out_.require(resumed_, 1, "resumed streams");
    out_.require(compacted_, 1, "streams canceled as compacted");
    return std::move(out_);
  }

private:
  static constexpr std::size_t least_events = 10;
  struct watcher {
    std::string prefix;
    std::int64_t next = 0; ///< the first revision that it has not received
    std::size_t events = 0;
  };

  void check_stream(const watch_stream& stream) {
    auto& one = watchers_[stream.watcher];
    const auto events_before = one.events;
    one.prefix = stream.prefix;
    one.next = stream.from;
    for (const auto& response : stream.responses) {
      if (response.canceled) {
        check_cancellation(stream, response, one.next);
        one.next = std::max(one.next, response.compact_revision);
        continue;
      }
      // A response must hold every change up to its last revision, so a split revision fails as a lost event does.
      const auto last = response.events.empty() ? response.progress : response.events.back().modified;
      const auto expected = changes_between(revisions_, stream.prefix, one.next, last);
      if (response.events != expected)
        out_.violation(fmt::format("{}: at {}, up to revision {}, {}", describe(stream),
                                   instant(response.received), last,
                                   first_difference(response.events, expected)));
      one.next = std::max(one.next, last + 1);
      one.events += response.events.size();
    }
    resumed_ += events_before > 0 && one.events > events_before ? 1 : 0;
  }

  void check_cancellation(const watch_stream& stream, const watch_response& response, std::int64_t next) {
    const auto requested = [&response](const etcd_compaction& one) {
      return one.revision == response.compact_revision && one.call.outcome != op_outcome::refused &&
             one.call.called <= response.received;
    };
    if (next < response.compact_revision && std::ranges::any_of(all_.compactions, requested))
      ++compacted_;
    else
      out_.violation(fmt::format(
          "{}: no compaction justifies its cancellation at revision {} (compact_revision {}, '{}')",
          describe(stream), next, response.compact_revision, response.reason));
  }

  const etcd_history& all_;
  const etcd_revisions& revisions_;
  std::map<unsigned, watcher> watchers_;
  std::size_t resumed_ = 0;
  std::size_t compacted_ = 0;
  etcd_findings out_;
};

} // namespace

etcd_findings check_etcd_watches(const etcd_history& all, const etcd_revisions& revisions) {
  return watch_checker(all, revisions).run();
}

} // namespace holdfast::chaos
