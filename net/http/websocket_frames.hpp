// The frames of a websocket (RFC 6455), made and read by wslay: bytes in, messages out, and the other way
// round. Moves no bytes itself. Answers pings and close frames; ends a peer that breaks the protocol, or sends
// binary messages where nobody accepts them. One thread.
#pragma once

#include "net/http/http_exchange.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct wslay_event_context;
struct wslay_frame_context;

namespace holdfast::net {

class websocket_frames {
public:
  enum class role : std::uint8_t { server, client };
  /// What one take() may be given: so many small frames are answered before more is read.
  static constexpr std::size_t most_taken = 4096;
  /// Messages come in parts of at most this size.
  static constexpr std::size_t part_bytes = 64 * 1024;

  struct part {
    std::string text;
    bool last = true; ///< of its message
    bool binary = false;
  };

  /// `longest`: bytes of a message; a longer one ends the peer. Throws std::bad_alloc.
  websocket_frames(role side, std::size_t longest);
  ~websocket_frames();
  websocket_frames(const websocket_frames&) = delete;
  websocket_frames& operator=(const websocket_frames&) = delete;

  /// Binary messages are taken too from now on, and any message may have up to `longest` bytes.
  void accept_binary(std::size_t longest);

  /// Takes bytes that came, at most `most_taken`.
  void take(std::string_view bytes);
  /// Bytes that surely follow in the frame of an accepted binary message, at most `part_bytes`. They cost a copy and no
  /// answer, so they may be read at once.
  [[nodiscard]] std::size_t awaited() const { return awaited_; }
  [[nodiscard]] std::optional<part> next_part();
  /// No further part comes: the other side has said goodbye, or it was ended.
  [[nodiscard]] bool ended() const;
  [[nodiscard]] const websocket_goodbye& goodbye() const { return goodbye_; }

  /// Sends a message, or, with `last` false, its next part. Refers to `text` until sending() is false.
  /// `binary` counts for the first part of a message.
  void send(std::string_view text, bool last, bool binary = false);
  [[nodiscard]] bool sending() const { return sending_; }
  void ping();
  /// Nothing is sent after this. `why`: at most 123 bytes (RFC 6455 §5.5).
  void close(std::uint16_t code, std::string_view why);
  /// Bytes to be written next, at most about 16 KiB, or `part_bytes` of a binary message; empty: none.
  void fill(std::string& out);
  /// The close frame has left through fill().
  [[nodiscard]] bool closed() const;
  /// Pongs and the like that fill() has not given out yet.
  [[nodiscard]] bool answers_wait() const;

private:
  struct callbacks;
  struct context_free {
    void operator()(wslay_event_context* context) const;
    void operator()(wslay_frame_context* context) const;
  };

  void fail(std::uint16_t code, std::string_view why);
  [[nodiscard]] bool refuses_message() const { return binary_ && !takes_binary_; }
  [[nodiscard]] std::size_t output_room() const;
  void send_frame();

  std::unique_ptr<wslay_event_context, context_free> context_; ///< all but the messages that are sent
  std::unique_ptr<wslay_frame_context, context_free> sender_;
  role side_;
  std::size_t longest_;

  std::string_view in_;      ///< of take()
  std::deque<part> parts_;   ///< whole ones
  std::string open_;         ///< the part that comes in
  std::size_t received_ = 0; ///< bytes of the message that comes in
  bool control_ = false;     ///< the frame that comes in is no part of a message
  bool final_ = false;       ///< and is the last of its message
  bool binary_ = false;      ///< the message that comes in
  bool takes_binary_ = false;
  std::uint32_t awaited_ = 0;
  websocket_goodbye goodbye_;
  std::optional<std::string> close_payload_; ///< set once a close frame begins; at most 125 bytes

  std::string* out_ = nullptr; ///< of fill()
  std::string_view text_;      ///< of send(), what is left of it
  bool last_ = true;
  bool binary_out_ = false; ///< the message of send()
  bool sending_ = false;
  bool begun_ = false;                    ///< a frame of this message was sent
  std::optional<std::size_t> frame_left_; ///< bytes of the present frame; empty: between frames
  std::size_t frame_size_ = 0;
};

/// The answer to a client's `Sec-WebSocket-Key` (RFC 6455 §4.2.2).
[[nodiscard]] std::string websocket_accept(std::string_view key);

} // namespace holdfast::net
