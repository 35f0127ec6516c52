#include "actors/cluster/own_files.hpp"

#include "actors/runtime/tasks.hpp"
#include "util/log_line.hpp"

#include <boost/asio/use_awaitable.hpp>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;

constexpr std::size_t largest_own_state = std::size_t{1} << 20;

} // namespace

own_files::own_files(const cluster_config& config, known_facts& known)
    : known_(known), store_(real_files(), config.base_root), shown_(config.shown_state),
      thread_(*config.disk), unsaved_(config.loaded->restarted) {
  shown_->set(known_.state);
}

awaitable<io_error> own_files::run(std::function<io_error()> work) {
  return runtime::offload(thread_.get_executor(), std::move(work));
}

awaitable<std::string> own_files::keep_state(msg::ha_state next) {
  next.valid = true;
  const auto made = std::make_shared<const msg::ha_state>(std::move(next));
  known_.state = made;
  shown_->set(made);
  auto work = [store = &store_, made] { return store->save(*made); };
  const auto error = co_await run(std::move(work));
  if (made == known_.state)
    unsaved_ = !error.empty();
  co_return error;
}

awaitable<void> own_files::put_passive_back() {
  if (unsaved_)
    co_return;
  auto look = [path = store_.path(), kept = known_.state]() -> io_error {
    io_error error;
    const auto text = read_state_file(real_files(), path, largest_own_state, error);
    const auto parsed =
        text ? msg::parse_ha_state(*text) : std::variant<msg::parsed_ha_state, std::string>("");
    const auto* there = std::get_if<msg::parsed_ha_state>(&parsed);
    return there != nullptr && there->state.passive != kept->passive ? "changed" : "";
  };
  const auto changed = co_await run(std::move(look));
  if (changed.empty())
    co_return;
  unsaved_ = true;
  msg::log_line("ha_state_edited")
      .with("field", "Passive")
      .with("advice", "the edit was reverted: change roles with holdfast system active and holdfast system "
                      "passive, or edit the file while all nodes of the pair are stopped")
      .warn();
}

} // namespace holdfast::cluster
