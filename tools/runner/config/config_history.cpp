#include "tools/runner/config/config_history.hpp"

#include <algorithm>
#include <functional>
#include <iterator>

namespace holdfast::cli {

namespace {

constexpr std::size_t most_good_versions = 3;
constexpr unsigned starts_before_blame = 2;
/// How long a version is retried if there is other evidence against it.
constexpr std::chrono::milliseconds short_trial{500};

/// Equal files that were pushed twice are one version.
void insert_version(version_list& list, config_version added) {
  if (const auto same = std::ranges::find(list, added.directory, &config_version::directory);
      same != list.end()) {
    auto other = *same;
    list.erase(same);
    if (other.read_at > added.read_at)
      std::swap(other, added);
    added.sealed = added.sealed || (other.sealed && other.revision != 0);
    added.proven = added.proven || other.proven;
    added.proven_here = added.proven_here || other.proven_here;
    added.shared = added.shared || other.shared;
  }
  const auto older =
      std::ranges::find_if(list, [&added](const auto& one) { return one.read_at <= added.read_at; });
  list.insert(older, std::move(added));
}

} // namespace

config_version version_of_unknown_origin(std::string directory) {
  return {.directory = std::move(directory), .id = "0-0", .sealed = true};
}

version_list with_version(version_list list, const config_version& added, bool keeps_own) {
  insert_version(list, added);
  const auto proven = std::ranges::find_if(list, &config_version::proven);
  const auto last = proven == list.end() ? std::prev(list.end()) : proven;
  const auto own = keeps_own ? std::ranges::find_if(list, &config_version::proven_here) : list.end();
  version_list out;
  for (auto at = list.begin(); at != list.end(); ++at) {
    if ((at < last && out.size() + 1 < most_good_versions) || at == last || at == own)
      out.push_back(*at);
  }
  return out;
}

config_history::config_history(stored_history stored, const std::string& linked, bool every_member,
                               time start_timeout)
    : stored_(std::move(stored)), every_member_(every_member), start_timeout_(start_timeout) {
  if (linked.empty())
    return;
  // It was rolled back. The cluster offers it again once the program runs, so that a boot does not depend on it.
  if (stored_.newest && stored_.newest->directory != linked && is_good(linked))
    stored_.newest.reset();
  const auto all = candidates();
  const auto found = std::ranges::find(all, linked, &config_version::directory);
  current_.emplace(found == all.end() ? config_version() : *found).directory = linked;
}

version_list config_history::candidates() const {
  auto out = stored_.good;
  if (stored_.newest)
    insert_version(out, *stored_.newest);
  std::erase_if(out, [this](const auto& one) { return rejected_.contains(one.directory); });
  // A fallback stays in use even if another host has proven a newer version.
  if (current_ && (out.empty() || is_good(current_->directory) || !rejected_.empty()))
    insert_version(out, *current_);
  return out;
}

void config_history::follow_timeline(const std::string& timeline) {
  const auto before = std::exchange(stored_.timeline, timeline);
  if (before.empty() || before == timeline)
    return;
  const auto forget_origin = [](config_version& one) {
    one = version_of_unknown_origin(one.directory);
    one.id.clear();    // so that it is not written into the restored cluster
    one.shared = true; // so that it is dropped unless the restored list has it
  };
  std::ranges::for_each(stored_.good, forget_origin);
  if (current_)
    forget_origin(*current_);
  stored_.newest.reset();
  news_.reset();
  rejected_.clear();
  idle();
}

void config_history::offer(const config_version& newest) {
  // The revisions of another cluster, which this host has left, may be higher.
  for (auto& one : stored_.good)
    one.read_at = std::min(one.read_at, newest.read_at - (one.directory == newest.directory ? 0 : 1));
  if (!stored_.newest || stored_.newest->directory != newest.directory) {
    rejected_.erase(newest.directory);
    failed_.erase(newest.directory);
    unconfirmed_.clear();
    all_have_failed_ = false;
  }
  stored_.newest = newest;
  if (current_ && current_->directory == newest.directory)
    current_ = newest;
  else if (current_)
    current_->read_at = std::min(current_->read_at, newest.read_at - 1);
}

void config_history::learn(const version_list& shared, std::string rejected_id) {
  rejected_elsewhere_ = std::move(rejected_id);
  if (shared.empty())
    return;
  std::erase_if(stored_.good, [&](const config_version& one) {
    return one.shared && !(every_member_ && one.proven_here) &&
           std::ranges::count(shared, one.directory, &config_version::directory) == 0;
  });
  for (auto one : shared) {
    one.shared = true;
    stored_.good = with_version(std::move(stored_.good), one, every_member_);
    if (!every_member_ && one.proven)
      rejected_.erase(one.directory);
  }
}

std::optional<config_version> config_history::wanted() const {
  const auto all = candidates();
  const auto found =
      std::ranges::find_if(all, [this](const auto& one) { return !failed_.contains(one.directory); });
  return found == all.end() ? current_ : *found;
}

void config_history::use(const config_version& version, bool live) {
  current_ = version;
  live_ = live;
  failures_ = 0;
  first_start_.reset();
}

void config_history::started(time now) {
  first_start_ = first_start_.value_or(now);
}

void config_history::add_good(const config_version& version) {
  stored_.good = with_version(std::move(stored_.good), version, every_member_);
  const bool newest_rejected = stored_.newest && rejected_.contains(stored_.newest->directory);
  if (!version.id.empty())
    news_ = {version, rejected_, newest_rejected ? stored_.newest->id : std::string()};
}

void config_history::ran() {
  if (!current_)
    return;
  rejected_.insert(failed_.begin(), failed_.end());
  rejected_.erase(current_->directory);
  unconfirmed_.merge(std::exchange(failed_, {}));
  std::erase_if(stored_.good,
                [this](const auto& one) { return !one.proven && rejected_.contains(one.directory); });
  if (!has_failed_elsewhere()) // it may have run for as long there
    add_good(*current_);
}

bool config_history::has_failed_elsewhere() const {
  return current_ && !current_->id.empty() && current_->id == rejected_elsewhere_;
}

void config_history::stable(bool reloaded) {
  unconfirmed_.clear();
  all_have_failed_ = live_ = false;
  failures_ = 0;
  first_start_.reset();
  if (!current_ || reloaded)
    return;
  current_->proven = current_->proven_here = true;
  add_good(*current_);
}

config_history::verdict config_history::failed(time now) {
  if (!current_)
    return verdict::retry;
  // The fallback fails too, only more slowly, so it says nothing about the newer files.
  for (const auto& directory : std::exchange(unconfirmed_, {})) {
    if (rejected_.erase(directory) > 0)
      failed_.insert(directory);
  }
  const bool suspect = live_ || has_failed_elsewhere();
  // Once all have failed, the cause is probably not in the files. The newest should then be the one that runs when it ends.
  const bool brief = all_have_failed_ && !failed_.empty();
  const auto trial = suspect ? time(short_trial) : start_timeout_;
  if (++failures_ < starts_before_blame || now - first_start_.value_or(now) < trial) {
    if (!brief)
      return verdict::retry;
  }
  failed_.insert(current_->directory);
  if (std::ranges::any_of(candidates(), [this](const auto& one) { return !failed_.contains(one.directory); }))
    return verdict::fall_back;
  idle();
  all_have_failed_ = true;
  return verdict::none_works;
}

void config_history::idle() {
  unconfirmed_.clear();
  failed_.clear();
  all_have_failed_ = live_ = false;
  failures_ = 0;
  first_start_.reset();
}

bool config_history::is_good(const std::string& directory) const {
  return std::ranges::count(stored_.good, directory, &config_version::directory) > 0;
}

bool config_history::can_fall_back() const {
  return current_ && !all_have_failed_ && std::ranges::any_of(candidates(), [this](const auto& one) {
           return one.directory != current_->directory && !failed_.contains(one.directory);
         });
}

std::set<std::string> config_history::directories() const {
  std::set<std::string> out;
  for (const auto& one : stored_.good)
    out.insert(one.directory);
  for (const auto& one : {stored_.newest, current_}) {
    if (one)
      out.insert(one->directory);
  }
  if (news_)
    out.insert(news_->good.directory);
  return out;
}

void config_history::published(const history_news& news) {
  if (news_ == news)
    news_.reset();
}

} // namespace holdfast::cli
