// The active member unpacks the ISOs of bootenvs, and removes the files of those that none needs. Its progress is
// not stored: a successor starts over, and skips the names that exist.
#include "actors/api/http/first_loop.hpp"
#include "actors/api/rebar/boot/unpack_plans.hpp"
#include "actors/api/rebar/maintenance.hpp"
#include "actors/api/system/node_client.hpp"
#include "actors/serving/file_client.hpp"
#include "rebar/boot/images.hpp"
#include "store/file_path.hpp"
#include "util/error_table.hpp"
#include "util/log_line.hpp"

namespace holdfast::api {
namespace {

/// An installer may miss what was left out, so the log names the first few and their causes.
void log_unpacked(const std::string& name, const msg::blob& iso, const msg::unpacked& content) {
  constexpr std::size_t most_named = 5;
  const auto directory = unpacked_directory_of(to_string(iso.id));
  auto left_out = content.warnings;
  for (const auto& link : content.parent_links)
    std::erase_if(left_out, [start = link.first.substr(0, link.first.size() - 1) +
                                     ' '](const std::string& text) { return text.starts_with(start); });
  for (const auto& file : content.files)
    if (!file.path.ends_with('/') && !msg::path_defect(directory + file.path).empty())
      left_out.push_back(file.path + " was left out: its path is too long or too deep");
  msg::log_line("iso_unpacked").with("iso", name).with("left_out", left_out.size()).info();
  for (std::size_t at = 0; at < std::min(left_out.size(), most_named); ++at)
    msg::log_line("iso_entry_left_out").with("iso", name).with("reason", left_out[at]).warn();
}

class iso_unpacker {
public:
  explicit iso_unpacker(std::shared_ptr<active_term> term) : term_(std::move(term)), shared_(term_->shared) {}

  runtime::task step() {
    auto read = co_await shared_.store.read(msg::consistency::local);
    if (read.view && read.view->count(unpacked_prefix) != 0 && runtime::clock::now() >= next_damage_check_)
      co_await find_damaged();
    if (!read.view || !needs_survey(*read.view))
      co_return;
    auto look = [view = std::move(read.view), damaged = damaged_] { return survey_isos(view, damaged); };
    const auto survey = co_await term_->auth.run_blocking(std::move(look));
    std::erase_if(attempts_, [&survey](const auto& row) { return !survey.incomplete.contains(row.first); });
    for (const auto& digest : survey.unneeded)
      co_await remove(digest);
    for (const auto& [digest, iso] : survey.incomplete)
      if (serves_boot_files() || damaged_.contains(digest))
        co_await attempt(digest, iso);
    const auto failing = [](const auto& row) { return row.second.next != runtime::clock::time_point::max(); };
    if (std::ranges::none_of(attempts_, failing))
      msg::resolve_error("iso_unpack");
  }

  /// The next step surveys the store even if it has not changed.
  void forget_survey() { surveyed_ = {}; }

private:
  struct retry {
    runtime::clock::time_point next{};
    std::chrono::seconds pause{1};
  };

  [[nodiscard]] bool serves_boot_files() const { return shared_.node.server.boot_port != 0; }

  runtime::task find_damaged() {
    const auto folder = "isos/" + std::string(msg::unpacked_directory);
    const auto status = co_await shared_.files.status();
    next_damage_check_ = runtime::clock::now() + std::chrono::seconds(2);
    std::set<std::string> lacking;
    for (const auto& name : status ? status->missing : std::vector<std::string>())
      if (name.starts_with(folder))
        lacking.insert(name.substr(folder.size(), name.find('/', folder.size()) - folder.size()));
    // Another member may have a copy, but it may also be down.
    damaged_.clear();
    std::ranges::set_intersection(lacking, lacking_, std::inserter(damaged_, damaged_.end()));
    lacking_ = std::move(lacking);
    if (!damaged_.empty())
      forget_survey();
  }

  bool needs_survey(const msg::object_view& view) {
    if (!serving::takes_writes(shared_.node.role()) ||
        (!serves_boot_files() && view.count(unpacked_prefix) == 0 &&
         !view.get(msg::isos_prefix, msg::unpacked_directory)))
      return false;
    const std::array now{view.last_change("bootenvs"), view.last_change(msg::isos_prefix),
                         view.last_change(unpacked_prefix)};
    const auto due = [](const auto& row) { return row.second.next <= runtime::clock::now(); };
    return std::exchange(surveyed_, now) != now || std::ranges::any_of(attempts_, due);
  }

  /// False if the plan is empty. Throws std::runtime_error if it could not be applied.
  boost::asio::awaitable<bool> write(std::function<msg::transaction(const msg::view_ptr&)> plan) {
    for (int tries = 0; tries < 8 && !term_->ended.get(); ++tries) {
      auto read = co_await shared_.store.read(msg::consistency::linear);
      if (!read.view)
        throw std::runtime_error(read.reason);
      auto work = [view = std::move(read.view), &plan] { return plan(view); };
      auto tx = co_await term_->auth.run_blocking(std::move(work));
      if (tx.mutations.empty())
        co_return false;
      const bool applied = co_await write_as_system(shared_, std::move(tx));
      if (applied)
        co_return true;
      co_await term_->rest(std::chrono::milliseconds(50));
    }
    throw std::runtime_error("the store takes no writes from this member");
  }

  runtime::task remove(std::string digest) {
    const std::function<msg::transaction(const msg::view_ptr&)> plan = [&digest](const msg::view_ptr& view) {
      return plan_unpacked_removal(view, digest);
    };
    for (bool more = true; more;)
      more = co_await write(plan);
  }

  runtime::task attempt(std::string digest, wanted_iso iso) {
    auto& state = attempts_[digest];
    if (state.next == runtime::clock::time_point::max() && !iso.failed)
      state = {};
    if (runtime::clock::now() < state.next)
      co_return;
    try {
      co_await unpack(iso);
      damaged_.erase(digest);
      lacking_.erase(digest);
      // An ISO that was refused gets one attempt from each active member, which may have more memory or a newer release.
      state.next = runtime::clock::time_point::max();
    } catch (const std::exception& failure) {
      runtime::rethrow_cancellation(failure);
      state.next = runtime::clock::now() + state.pause;
      state.pause = std::min<std::chrono::seconds>(state.pause * 2, std::chrono::minutes(5));
      // The first attempts fail whenever this member is still copying the ISO.
      if (state.pause > std::chrono::seconds(8) && !term_->ended.get())
        msg::log_line("iso_unpack")
            .with("iso", *iso.names.begin())
            .with("reason", failure.what())
            .with("advice",
                  "it is tried again; holdfast files status shows each member's space and missing files")
            .raise();
    }
  }

  /// Reading verifies the digest of a copy that has not been checked lately.
  runtime::task verify(msg::blob content) {
    const auto opened = co_await shared_.files.open(content, true);
    if (opened.why)
      throw std::runtime_error(opened.why.text);
    const auto first = co_await read_piece(*opened.from, 0, 1);
    if (first.why)
      throw std::runtime_error(first.why.text);
  }

  runtime::task unpack(wanted_iso iso) {
    co_await verify(iso.content);
    const auto& name = *iso.names.begin();
    msg::unpack_wish wish{iso.content, name};
    const auto content = co_await shared_.files.unpack(std::move(wish));
    const auto& why = content->why;
    const bool lacks_space = why.status == msg::outcome::no_space;
    if (why && !lacks_space && why.status != msg::outcome::invalid && why.status != msg::outcome::unsupported)
      throw std::runtime_error(why.text);
    std::vector<file_commit> commits;
    if (!why) {
      auto divide = [&iso, &content] { return commits_of_iso(iso.content, *content); };
      commits = co_await term_->auth.run_blocking(std::move(divide));
    }
    for (const auto& commit : commits)
      co_await publish(commit);
    const auto error = lacks_space ? std::string("there is no room for its contents. Raise --files-limit, or "
                                                 "delete files and wait up to 15 minutes")
                                   : why.text.substr(why.text.starts_with(name + ": ") ? name.size() + 2 : 0);
    std::function<msg::transaction(const msg::view_ptr&)> plan = [&](const msg::view_ptr& view) {
      return plan_unpack_outcome(view, iso.content, *content, commits, error);
    };
    co_await write(std::move(plan));
    if (lacks_space)
      throw std::runtime_error(error);
    if (why)
      msg::log_line("iso_refused").with("iso", name).with("reason", error).warn();
    else
      log_unpacked(name, iso.content, *content);
  }

  runtime::task publish(const file_commit& commit) {
    for (const auto& name : commit.names) {
      if (name.path.ends_with('/'))
        continue;
      const auto copies = co_await shared_.spread(name.content);
      if (copies == msg::content_copies::refused)
        throw std::runtime_error("the standby did not receive its files in time");
    }
    const auto known = shared_.routing();
    std::function<msg::transaction(const msg::view_ptr&)> plan =
        [&commit, known, now = shared_.now()](const msg::view_ptr& view) {
          return plan_commit(view, commit, known ? *known : msg::routing_view(), now).tx;
        };
    co_await write(std::move(plan));
  }

  std::shared_ptr<active_term> term_;
  first_loop_services& shared_;
  std::array<msg::revision, 3> surveyed_{};
  std::set<std::string> lacking_; ///< digests of which this member lacked a file at the last check
  std::set<std::string> damaged_; ///< and at the one before
  runtime::clock::time_point next_damage_check_{};
  std::map<std::string, retry> attempts_; ///< by digest; `next` is the latest time once the outcome is stored
};

} // namespace

runtime::task unpack_isos(std::shared_ptr<active_term> term) {
  const auto interval = std::chrono::milliseconds(term->shared.node.server.boot_port != 0 ? 200 : 5000);
  iso_unpacker unpacker(term);
  while (!term->ended.get()) {
    try {
      co_await unpacker.step();
    } catch (const std::exception& failure) { // the store or the worker is busy
      runtime::rethrow_cancellation(failure);
      unpacker.forget_survey();
    }
    co_await term->rest(interval);
  }
  msg::resolve_error("iso_unpack");
}

} // namespace holdfast::api
