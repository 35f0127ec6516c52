#include "actors/serving/file_client.hpp"

#include "actors/runtime/inspection/waits.hpp"

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <memory>
#include <utility>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

/// Completes with a refusal if `transfer` exits before it starts the work.
template <class Answer, class Handler>
class pending_file_call {
public:
  explicit pending_file_call(Handler handler) : handler_(std::move(handler)) {}
  ~pending_file_call() {
    if (!handler_)
      return;
    Answer answer;
    const msg::file_refusal why{msg::outcome::unavailable,
                                "The file service of this node is restarting; try again"};
    if constexpr (std::is_same_v<Answer, msg::file_refusal>)
      answer = why;
    else
      answer.why = why;
    complete(std::move(answer));
  }

  void complete(Answer answer) {
    const auto executor = boost::asio::get_associated_executor(*handler_);
    boost::asio::post(executor, [resume = std::move(*handler_), answer = std::move(answer)]() mutable {
      resume(std::move(answer));
    });
    handler_.reset();
  }

private:
  std::optional<Handler> handler_;
};

/// Waits for the one answer of a call that takes a callback.
template <class Answer, class Begin>
awaitable<Answer> answer_of(Begin begin) {
  runtime::note_wait("a response", true, "transfer");
  co_return co_await boost::asio::async_initiate<const boost::asio::use_awaitable_t<>, void(Answer)>(
      [](auto handler, Begin call) {
        const auto pending =
            std::make_shared<pending_file_call<Answer, decltype(handler)>>(std::move(handler));
        call([pending](Answer answer) { pending->complete(std::move(answer)); });
      },
      boost::asio::use_awaitable, std::move(begin));
}

} // namespace

awaitable<msg::file_refusal> write_piece(msg::landing& to, std::string piece) {
  auto begin = [&to, piece = std::move(piece)](msg::landing::refusal_handler done) mutable {
    to.write(std::move(piece), std::move(done));
  };
  co_return co_await answer_of<msg::file_refusal>(std::move(begin));
}

awaitable<msg::file_refusal> pause_upload(msg::landing& to) {
  auto begin = [&to](msg::landing::refusal_handler done) { to.pause(std::move(done)); };
  co_return co_await answer_of<msg::file_refusal>(begin);
}

awaitable<msg::landed> finish_upload(msg::landing& to) {
  auto begin = [&to](std::function<void(msg::landed)> done) { to.finish(std::move(done)); };
  co_return co_await answer_of<msg::landed>(begin);
}

awaitable<msg::file_piece> read_piece(msg::source& from, std::uint64_t at, std::size_t most) {
  auto begin = [&from, at, most](std::function<void(msg::file_piece)> done) {
    from.read(at, most, std::move(done));
  };
  co_return co_await answer_of<msg::file_piece>(begin);
}

} // namespace holdfast::api
