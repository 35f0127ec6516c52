// The part of the forwarder that finds out whether the active member's API can be reached from here (rule R11,
// docs/operating.md). A call that is not answered may be a long poll, so the forwarder then asks something that is answered at once.
// It asks nothing while it has nothing to pass on, or gets answers.
#include "actors/api/forward/request_forwarder.hpp"

namespace holdfast::api {

boost::asio::awaitable<void>
request_forwarder::watch_reach([[maybe_unused]] std::shared_ptr<request_forwarder> self) {
  constexpr auto look_every = std::chrono::milliseconds(100);
  constexpr auto doubt_after = std::chrono::milliseconds(300);
  const auto target = view()->active_raft;
  const auto still_asked = [&] {
    return !closed_ && unanswered_since_ && view()->active_raft == target && !view()->active_silent;
  };
  bool told = false;
  for (int failures = 0; still_asked();) {
    co_await config_.routing->changed(config_.routing->version(), clock::now() + look_every);
    if (!still_asked())
      break;
    if (clock::now() - *unanswered_since_ < doubt_after) {
      failures = 0;
      continue;
    }
    const auto where = prepare(*view(), "/health/active");
    if (!where)
      break;
    net::client_request request;
    request.target = where->target;
    request.headers.emplace_back("connection", "close"); // it is no reason to keep one
    request.cancel = std::make_shared<net::client_cancel>();
    const auto flying = take_off(view()->active_id, request.cancel);
    const auto url = *where;
    const auto limit = config_.patience * 2 / 5;
    const auto answer = co_await client_->send(url, request, limit, 4096);
    if (!answer.failure)
      break;
    if (++failures >= 2 && still_asked() && clock::now() - *unanswered_since_ >= config_.patience) {
      config_.on_unreached(target);
      told = true;
    }
  }
  unanswered_since_.reset();
  watches_reach_ = false;
  if (told && !closed_)
    config_.on_unreached({});
}

} // namespace holdfast::api
