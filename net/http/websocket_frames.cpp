#include "net/http/websocket_frames.hpp"

#include "crypto/random.hpp"
#include "util/base64.hpp"

#include <openssl/evp.h>
#include <wslay/wslay.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <new>
#include <stdexcept>

namespace holdfast::net {

namespace {

constexpr std::size_t output_bytes = 16 * 1024; ///< a TLS record holds as much

const std::uint8_t* octets(std::string_view text) {
  return reinterpret_cast<const std::uint8_t*>(text.data());
}

} // namespace

// What wslay calls, with the object as `user`. No exception can pass through C: without memory the process ends.
struct websocket_frames::callbacks {
  static websocket_frames& of(void* user) { return *static_cast<websocket_frames*>(user); }

  static ssize_t would_block(wslay_event_context* context) {
    wslay_event_set_error(context, WSLAY_ERR_WOULDBLOCK);
    return -1;
  }

  static ssize_t read(wslay_event_context* context, std::uint8_t* into, std::size_t room, int /*flags*/,
                      void* user) {
    auto& in = of(user).in_;
    if (in.empty())
      return would_block(context);
    const auto count = std::min(room, in.size());
    std::memcpy(into, in.data(), count);
    in.remove_prefix(count);
    return static_cast<ssize_t>(count);
  }

  static ssize_t write(wslay_event_context* context, const std::uint8_t* bytes, std::size_t count, int flags,
                       void* user) {
    const auto written = write_frame(bytes, count, flags, user);
    return written < 0 ? would_block(context) : written;
  }

  static ssize_t write_frame(const std::uint8_t* bytes, std::size_t count, int /*flags*/, void* user) {
    auto& out = *of(user).out_;
    const auto room = of(user).output_room();
    if (out.size() >= room)
      return -1;
    count = std::min(count, room);
    out.append(reinterpret_cast<const char*>(bytes), count);
    return static_cast<ssize_t>(count);
  }

  static int mask(wslay_event_context* /*context*/, std::uint8_t* into, std::size_t count, void* user) {
    return mask_frame(into, count, user);
  }

  static int mask_frame(std::uint8_t* into, std::size_t count, void* /*user*/) {
    try {
      std::memcpy(into, random_bytes(count).data(), count);
      return 0;
    } catch (const std::exception&) {
      return -1;
    }
  }

  static void frame_begins(wslay_event_context* /*context*/, const wslay_event_on_frame_recv_start_arg* frame,
                           void* user) {
    auto& me = of(user);
    me.control_ = wslay_is_ctrl_frame(frame->opcode) != 0;
    if (frame->opcode == WSLAY_CONNECTION_CLOSE)
      me.close_payload_.emplace();
    if (me.control_ || me.ended())
      return;
    me.final_ = frame->fin != 0;
    if (frame->opcode != WSLAY_CONTINUATION_FRAME) {
      me.binary_ = frame->opcode != WSLAY_TEXT_FRAME;
      me.received_ = 0;
    }
    if (frame->payload_length > me.longest_ - me.received_)
      return me.fail(WSLAY_CODE_MESSAGE_TOO_BIG, "message too long");
    me.received_ += frame->payload_length;
    if (me.binary_ && me.takes_binary_)
      me.awaited_ = static_cast<std::uint32_t>(std::min<std::uint64_t>(frame->payload_length, part_bytes));
  }

  static void bytes_came(wslay_event_context* /*context*/, const wslay_event_on_frame_recv_chunk_arg* some,
                         void* user) {
    auto& me = of(user);
    if (me.close_payload_)
      me.close_payload_->append(reinterpret_cast<const char*>(some->data), some->data_length);
    if (me.control_ || me.refuses_message() || me.ended())
      return;
    me.open_.reserve(std::min(me.open_.size() + me.awaited_, part_bytes));
    me.awaited_ -= static_cast<std::uint32_t>(std::min<std::size_t>(me.awaited_, some->data_length));
    me.open_.append(reinterpret_cast<const char*>(some->data), some->data_length);
    if (me.open_.size() >= part_bytes - most_taken)
      me.parts_.push_back({std::exchange(me.open_, {}), false, me.binary_});
  }

  /// wslay predates the close codes 1012 to 1014. The reply is queued here, before wslay can queue a protocol error.
  static void accept_newer_close_code(websocket_frames& me, std::string_view payload) {
    const auto code =
        static_cast<std::uint16_t>(payload.size() < 2 ? 0 : octets(payload)[0] << 8 | octets(payload)[1]);
    if (code < 1012 || code > 1014)
      return;
    me.goodbye_ = {code, std::string(payload.substr(2))};
    me.close(code, me.goodbye_.reason);
  }

  static void frame_ends(wslay_event_context* /*context*/, void* user) {
    auto& me = of(user);
    if (me.close_payload_)
      accept_newer_close_code(me, *me.close_payload_);
    if (me.control_ || me.ended())
      return;
    if (me.refuses_message())
      me.fail(WSLAY_CODE_UNSUPPORTED_DATA, "text frames only");
    else if (me.final_)
      me.parts_.push_back({std::exchange(me.open_, {}), true, me.binary_});
  }

  static void message_came(wslay_event_context* /*context*/, const wslay_event_on_msg_recv_arg* message,
                           void* user) {
    if (message->opcode != WSLAY_CONNECTION_CLOSE)
      return;
    constexpr std::size_t code_bytes = 2;
    auto& said = of(user).goodbye_;
    said.code = message->status_code == 0 ? std::uint16_t{WSLAY_CODE_NO_STATUS_RCVD} : message->status_code;
    if (message->msg_length > code_bytes)
      said.reason.assign(reinterpret_cast<const char*>(message->msg) + code_bytes,
                         message->msg_length - code_bytes);
  }
};

void websocket_frames::context_free::operator()(wslay_event_context* context) const {
  wslay_event_context_free(context);
}
void websocket_frames::context_free::operator()(wslay_frame_context* context) const {
  wslay_frame_context_free(context);
}

websocket_frames::websocket_frames(role side, std::size_t longest) : side_(side), longest_(longest) {
  const wslay_event_callbacks calls{callbacks::read,         callbacks::write,      callbacks::mask,
                                    callbacks::frame_begins, callbacks::bytes_came, callbacks::frame_ends,
                                    callbacks::message_came};
  wslay_event_context* made = nullptr;
  const int failed = side == role::server ? wslay_event_context_server_init(&made, &calls, this)
                                          : wslay_event_context_client_init(&made, &calls, this);
  if (failed != 0)
    throw std::bad_alloc();
  context_.reset(made);
  const wslay_frame_callbacks writes{callbacks::write_frame, nullptr, callbacks::mask_frame};
  wslay_frame_context* sender = nullptr;
  if (wslay_frame_context_init(&sender, &writes, this) != 0)
    throw std::bad_alloc();
  sender_.reset(sender);
  wslay_event_config_set_no_buffering(made, 1); // parts are passed on as they come
}

websocket_frames::~websocket_frames() = default;

void websocket_frames::accept_binary(std::size_t longest) {
  takes_binary_ = true;
  longest_ = longest;
}

void websocket_frames::take(std::string_view bytes) {
  in_ = bytes;
  if (wslay_event_recv(context_.get()) != 0)
    fail(WSLAY_CODE_INTERNAL_SERVER_ERROR, "out of memory");
  in_ = {};
}

std::optional<websocket_frames::part> websocket_frames::next_part() {
  if (parts_.empty())
    return std::nullopt;
  auto next = std::move(parts_.front());
  parts_.pop_front();
  return next;
}

bool websocket_frames::ended() const {
  return wslay_event_get_read_enabled(context_.get()) == 0;
}

void websocket_frames::fail(std::uint16_t code, std::string_view why) {
  close(code, why);
  wslay_event_shutdown_read(context_.get());
}

void websocket_frames::send(std::string_view text, bool last, bool binary) {
  text_ = text;
  last_ = last;
  binary_out_ = binary;
  sending_ = !closed();
}

void websocket_frames::ping() {
  const wslay_event_msg message{WSLAY_PING, nullptr, 0};
  wslay_event_queue_msg(context_.get(), &message); // fails only when the socket is being closed
}

void websocket_frames::close(std::uint16_t code, std::string_view why) {
  wslay_event_queue_close(context_.get(), code, octets(why), why.size()); // the first one counts
}

/// Binary messages are bulk. Records that are written together leave as one segment, and wake their reader once.
std::size_t websocket_frames::output_room() const {
  return sending_ && binary_out_ ? part_bytes : output_bytes;
}

void websocket_frames::fill(std::string& out) {
  out.reserve(std::min(text_.size(), output_room()) + 64);
  out_ = &out;
  while (out.size() < output_room() && !closed()) {
    if (!frame_left_) { // pongs and close frames go between two frames of a message
      if (wslay_event_send(context_.get()) != 0)
        wslay_event_shutdown_write(context_.get());
      if (!sending_ || closed())
        break;
      frame_left_ = frame_size_ = std::min(text_.size(), part_bytes);
    }
    send_frame();
  }
  sending_ = sending_ && !closed();
  out_ = nullptr;
}

/// Sends the present frame, or a piece of it. The library's own queue would copy the text.
void websocket_frames::send_frame() {
  wslay_frame_iocb frame{};
  frame.fin = last_ && *frame_left_ == text_.size() ? 1 : 0;
  frame.opcode = begun_ ? WSLAY_CONTINUATION_FRAME : binary_out_ ? WSLAY_BINARY_FRAME : WSLAY_TEXT_FRAME;
  frame.mask = side_ == role::client ? 1 : 0;
  frame.payload_length = frame_size_;
  frame.data = octets(text_);
  frame.data_length = *frame_left_;
  const auto sent = wslay_frame_send(sender_.get(), &frame);
  if (sent < 0) {
    if (out_->size() < output_room()) // not for want of room: there is no mask
      wslay_event_shutdown_write(context_.get());
    return;
  }
  text_.remove_prefix(static_cast<std::size_t>(sent));
  *frame_left_ -= static_cast<std::size_t>(sent);
  if (*frame_left_ > 0)
    return;
  frame_left_.reset();
  begun_ = frame.fin == 0;
  sending_ = !text_.empty();
}

bool websocket_frames::closed() const {
  return wslay_event_get_write_enabled(context_.get()) == 0;
}

bool websocket_frames::answers_wait() const {
  return wslay_event_get_queued_msg_count(context_.get()) > 0;
}

std::string websocket_accept(std::string_view key) {
  constexpr std::string_view salt = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"; // RFC 6455 §1.3
  const std::string text = std::string(key) + std::string(salt);
  std::array<unsigned char, 20> digest{};
  if (EVP_Digest(text.data(), text.size(), digest.data(), nullptr, EVP_sha1(), nullptr) != 1)
    throw std::runtime_error("SHA-1 failed");
  return to_base64({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

} // namespace holdfast::net
