#include "net/http/stream_socket.hpp"

#include <utility>

namespace holdfast::net {

namespace {

using boost::asio::awaitable;

/// What websocket::send_part() takes at once.
constexpr std::size_t longest_part = std::size_t{64} << 10;
/// A piece of a base or of an old log, with the entry that goes beyond its size.
constexpr std::size_t usual_long_message = msg::stream_piece_bytes + longest_part;

class websocket_stream final : public stream_socket {
public:
  websocket_stream(std::shared_ptr<websocket> over, std::string ends)
      : over_(std::move(over)), ends_(std::move(ends)) {
    over_->accept_binary(msg::most_stream_message);
  }

  awaitable<std::optional<msg::stream_frame>> receive() override {
    std::string message;
    for (;;) {
      const auto part = co_await over_->receive_part();
      if (!part) {
        const auto heard = over_->goodbye();
        if (trouble_.empty())
          trouble_ = heard.code == 0 ? "read tcp " + ends_ + ": i/o timeout" : heard.reason;
        co_return std::nullopt;
      }
      if (message.size() + part->text.size() > msg::most_stream_message) {
        close("a message is too long");
        co_return std::nullopt;
      }
      if (message.empty() && !part->last)
        message.reserve(usual_long_message);
      message += part->text;
      if (part->last)
        break;
    }
    auto frame = msg::decode_stream(message);
    if (!frame)
      close("invalid log stream frame");
    co_return frame;
  }

  awaitable<bool> send(msg::stream_frame frame) override {
    const auto message = msg::encode_stream(frame);
    std::string_view left = message;
    do {
      websocket_part part{left.substr(0, longest_part), left.size() <= longest_part, true};
      left.remove_prefix(part.text.size());
      if (!co_await over_->send_part(part))
        co_return false;
    } while (!left.empty());
    co_return true;
  }

  void close(std::string_view why) override {
    if (trouble_.empty())
      trouble_ = why;
    over_->close(why);
  }

  std::string trouble() const override { return trouble_; }

private:
  std::shared_ptr<websocket> over_;
  std::string ends_;
  std::string trouble_;
};

} // namespace

std::shared_ptr<stream_socket> make_stream_socket(std::shared_ptr<websocket> over, std::string ends) {
  return std::make_shared<websocket_stream>(std::move(over), std::move(ends));
}

} // namespace holdfast::net
