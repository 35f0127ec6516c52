#include "actors/serving/replay_client.hpp"

#include "actors/serving/serving_role.hpp"

namespace holdfast::api {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

/// Only requests to the API use the store from outside an actor.
constexpr runtime::label fast_path_sender = "api";
constexpr auto read_limit = 5s;
constexpr auto write_limit = 30s; ///< a write may wait for six syncs, of 4 s each on a slow disk

} // namespace

msg::view_ptr replay_client::at_once(msg::consistency how) {
  return how == msg::consistency::local ? newest_->read() : newest_->read_current();
}

awaitable<msg::read_result> replay_client::read(msg::consistency how) {
  if (const auto view = at_once(how))
    co_return msg::read_result{view, {}};
  auto asked = co_await ask_.ask_as(fast_path_sender, replay_, read_limit, msg::read_atom::value, how);
  if (asked.value && asked.value->replaying)
    co_return msg::read_result{nullptr, std::string(serving::starting_reason)};
  if (asked)
    co_return std::move(*asked.value);
  co_return msg::read_result{nullptr, "the store does not respond: " + asked.error};
}

awaitable<msg::write_result> replay_client::write(msg::transaction_ptr tx) {
  auto asked =
      co_await ask_.ask_as(fast_path_sender, replay_, write_limit, msg::write_atom::value, std::move(tx));
  if (asked)
    co_return std::move(*asked.value);
  msg::write_result out;
  // A dead actor never saw the transaction; one that failed or was too slow may have proposed it.
  out.status =
      asked.status == runtime::ask_status::dead ? msg::write_status::not_done : msg::write_status::unknown;
  out.reason = "the store does not respond: " + asked.error;
  co_return out;
}

} // namespace holdfast::api
