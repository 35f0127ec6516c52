// HTTP/2 on nghttp2. It sends only while the socket takes data, and a stream's window opens only when the actor has
// used up its input, so neither side of a call can fill the memory.
#include "actors/etcd/transport.hpp"

#include "net/tls/tls_stream.hpp"

#include <nghttp2/nghttp2.h>

#include <map>

namespace holdfast::etcd {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t socket_buffer_bytes = 32 * limits::kib;
constexpr std::int32_t connection_window = 16 * limits::mib;
constexpr std::int32_t large_request_window = 512 * limits::kib;
constexpr std::size_t most_queued_frames = std::size_t{8} * limits::streams_per_connection;
/// A client may answer each frame of ours with a window update and a ping.
constexpr double credit_per_sent_frame = 4;
constexpr auto tick_interval = 20s;
constexpr unsigned ticks_until_ping = 3;

nghttp2_nv header_field(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

std::string_view text_at(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

class grpc_session;

class http2_call final : public rpc {
public:
  http2_call(std::shared_ptr<const call_origin> from, grpc_session& owner, std::int32_t stream)
      : rpc(std::move(from)), session(&owner), id(stream) {}

  grpc_session* session; ///< null once the stream has closed
  const std::int32_t id;
  std::size_t header_bytes = 0;
  std::size_t unacknowledged = 0; ///< received bytes for which the window has not been opened again
  bool head_sent = false;

private:
  void request_input() override;
  void flush() override;
  void belongs_to(const std::string& user) override;
};

class grpc_session final : public net::http2_session, public std::enable_shared_from_this<grpc_session> {
public:
  grpc_session(port_ptr port, io_loop& loop, net::http2_connection connection)
      : port_(std::move(port)), loop_(loop), stream_(connection.stream),
        belongs_to_(std::move(connection.belongs_to)), set_busy_(std::move(connection.set_busy)),
        origin_(port_->origin_of(connection.origin)), timer_(stream_.get_executor()),
        idle_timer_(stream_.get_executor()) {
    nghttp2_session* made = nullptr;
    if (nghttp2_session_server_new2(&made, callbacks(), this, options()) != 0)
      throw std::bad_alloc();
    session_.reset(made);
  }

  runtime::task run(std::string received) override {
    const auto self = shared_from_this();
    const std::array settings{
        nghttp2_settings_entry{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, limits::streams_per_connection},
        nghttp2_settings_entry{NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, limits::header_bytes}};
    nghttp2_submit_settings(raw(), NGHTTP2_FLAG_NONE, settings.data(), settings.size());
    nghttp2_session_set_local_window_size(raw(), NGHTTP2_FLAG_NONE, 0, connection_window);
    const auto registration = loop_.on_stop([this] { drain(); });
    schedule_tick();
    receive(received);
    received.resize(socket_buffer_bytes);
    for (boost::system::error_code failed; !ended_ && !failed;) {
      const auto buffer = boost::asio::buffer(received);
      const auto size = co_await stream_.read_some(buffer, failed);
      if (!failed && !ended_)
        receive(std::string_view(received).substr(0, size));
    }
    ended_ = true;
    timer_.cancel();
    idle_timer_.cancel();
    while (!calls_.empty())
      close_call(calls_.begin()->first);
    for (const auto until = runtime::clock::now() + 1s; writing_;) { // it may be the GOAWAY
      co_await runtime::sleep_for(5ms);
      if (runtime::clock::now() >= until)
        close_socket();
    }
  }

  void drain() override {
    if (ended_ || std::exchange(draining_, true))
      return;
    nghttp2_submit_goaway(raw(), NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(raw()),
                          NGHTTP2_NO_ERROR, nullptr, 0);
    for (const auto& [id, call] : calls_)
      call->drain();
    schedule_write();
  }

  void open_window(http2_call& call) {
    if (call.unacknowledged == 0)
      return;
    if (call.unacknowledged >= socket_buffer_bytes / 2 && !call.what->streams())
      nghttp2_session_set_local_window_size(raw(), NGHTTP2_FLAG_NONE, call.id, large_request_window);
    nghttp2_session_consume_stream(raw(), call.id, std::exchange(call.unacknowledged, 0));
    schedule_write();
  }

  void respond(http2_call& call) {
    if (std::exchange(call.head_sent, true))
      nghttp2_session_resume_data(raw(), call.id);
    else
      send_head(call);
    schedule_write();
  }

  void abort(bool reset) override {
    if (boost::system::error_code ignored; reset && !ended_)
      stream_.next_layer().set_option(boost::asio::socket_base::linger(true, 0), ignored);
    close_socket();
  }

  void belongs_to(const std::string& user) {
    if (user_.empty()) {
      const nghttp2_settings_entry more{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, limits::streams_after_login};
      nghttp2_submit_settings(raw(), NGHTTP2_FLAG_NONE, &more, 1);
      schedule_write();
    }
    frame_credit_ += credit_per_sent_frame; // also a call that waits has window updates, and may be cancelled
    if (user_ != user)
      belongs_to_(user_ = user);
  }

private:
  [[nodiscard]] nghttp2_session* raw() const { return session_.get(); }
  static grpc_session& of(void* user_data) { return *static_cast<grpc_session*>(user_data); }

  static const nghttp2_option* options() {
    static const nghttp2_option* const made = [] {
      nghttp2_option* out = nullptr;
      if (nghttp2_option_new(&out) != 0)
        throw std::bad_alloc();
      // etcdctl and CoreDNS send an :authority that is not valid, such as "#initially=[URL]".
      nghttp2_option_set_no_http_messaging(out, 1);
      nghttp2_option_set_no_auto_window_update(out, 1);
      nghttp2_option_set_no_closed_streams(out, 1);
      // The default of 33 a second is too low for clients that cancel watches.
      nghttp2_option_set_stream_reset_rate_limit(out, limits::streams_after_login,
                                                 limits::control_frames_per_s);
      return out;
    }();
    return made;
  }

  static const nghttp2_session_callbacks* callbacks() {
    static const nghttp2_session_callbacks* const made = [] {
      nghttp2_session_callbacks* out = nullptr;
      if (nghttp2_session_callbacks_new(&out) != 0)
        throw std::bad_alloc();
      nghttp2_session_callbacks_set_on_begin_frame_callback(out, on_frame_begins);
      nghttp2_session_callbacks_set_on_begin_headers_callback(out, on_headers_begin);
      nghttp2_session_callbacks_set_on_header_callback(out, on_header);
      nghttp2_session_callbacks_set_on_data_chunk_recv_callback(out, on_data);
      nghttp2_session_callbacks_set_on_frame_recv_callback(out, on_frame_received);
      nghttp2_session_callbacks_set_on_frame_send_callback(out, on_frame_sent);
      nghttp2_session_callbacks_set_on_stream_close_callback(out, on_stream_closed);
      return out;
    }();
    return made;
  }

  [[nodiscard]] std::shared_ptr<http2_call> find_call(std::int32_t id) const {
    const auto found = calls_.find(id);
    return found == calls_.end() ? nullptr : found->second;
  }

  static bool opens_call(const nghttp2_frame& frame) {
    return frame.hd.type == NGHTTP2_HEADERS && frame.headers.cat == NGHTTP2_HCAT_REQUEST;
  }

  static int on_frame_begins(nghttp2_session* /*session*/, const nghttp2_frame_hd* frame, void* me) {
    const bool carries_request =
        frame->type == NGHTTP2_HEADERS || (frame->type == NGHTTP2_DATA && frame->length > 0);
    return carries_request || --of(me).frame_credit_ >= 0 ? 0 : NGHTTP2_ERR_CALLBACK_FAILURE;
  }

  static int on_headers_begin(nghttp2_session* /*session*/, const nghttp2_frame* frame, void* me) {
    const auto id = frame->hd.stream_id;
    if (!opens_call(*frame))
      return 0;
    if (!std::exchange(of(me).busy_, true))
      of(me).set_busy_(true);
    of(me).calls_.emplace(id, std::make_shared<http2_call>(of(me).origin_, of(me), id));
    return 0;
  }

  static int on_header(nghttp2_session* /*session*/, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                       std::uint8_t /*flags*/, void* me) {
    constexpr std::size_t field_overhead = 32; // RFC 9113 §6.5.2
    const auto call = of(me).find_call(frame->hd.stream_id);
    if (!call || !opens_call(*frame))
      return 0;
    call->header_bytes += name_size + value_size + field_overhead;
    if (call->header_bytes <= limits::header_bytes)
      call->headers.take(text_at(name, name_size), text_at(value, value_size));
    return 0;
  }

  static int on_data(nghttp2_session* session, std::uint8_t /*flags*/, std::int32_t id,
                     const std::uint8_t* data, std::size_t size, void* me) {
    nghttp2_session_consume_connection(session, size);
    if (const auto call = of(me).find_call(id)) {
      call->unacknowledged += size;
      call->add_input(text_at(data, size));
    }
    return 0;
  }

  static int on_frame_received(nghttp2_session* /*session*/, const nghttp2_frame* frame, void* me) {
    const auto call = of(me).find_call(frame->hd.stream_id);
    if (!call || (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA))
      return 0;
    if (opens_call(*frame) && call->header_bytes > limits::header_bytes)
      call->finish({code::resource_exhausted, "the request's headers exceed 16 KiB"});
    else if (opens_call(*frame) && of(me).draining_)
      call->finish(errors::stopped);
    else if (opens_call(*frame) && call->route())
      of(me).opened_.push_back(call);
    if ((frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0)
      call->end_input();
    return 0;
  }

  static int on_frame_sent(nghttp2_session* session, const nghttp2_frame* frame, void* me) {
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA)
      return 0;
    of(me).frame_credit_ += credit_per_sent_frame;
    const auto id = frame->hd.stream_id;
    // The response is complete, so the rest of the request is not needed (RFC 9113 §8.1).
    if ((frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0 &&
        nghttp2_session_get_stream_remote_close(session, id) == 0)
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, id, NGHTTP2_NO_ERROR);
    return 0;
  }

  static int on_stream_closed(nghttp2_session* /*session*/, std::int32_t id, std::uint32_t /*error*/,
                              void* me) {
    of(me).close_call(id);
    return 0;
  }

  static ssize_t read_output(nghttp2_session* session, std::int32_t id, std::uint8_t* into, std::size_t room,
                             std::uint32_t* flags, nghttp2_data_source* /*source*/, void* me) {
    const auto call = of(me).find_call(id);
    if (!call)
      return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    const auto size = call->unsent().copy(reinterpret_cast<char*>(into), room);
    call->mark_sent(size);
    if (!call->unsent().empty() || !call->result())
      return size > 0 ? static_cast<ssize_t>(size) : ssize_t{NGHTTP2_ERR_DEFERRED};
    *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (call->headers.how == encoding::grpc) {
      *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
      const auto number = std::to_string(static_cast<int>(call->result()->number));
      const auto message = grpc_message_of(*call->result());
      const std::array trailers{header_field("grpc-status", number), header_field("grpc-message", message)};
      nghttp2_submit_trailer(session, id, trailers.data(), trailers.size());
    }
    return static_cast<ssize_t>(size);
  }

  void send_head(const http2_call& call) {
    const bool grpc = call.headers.how == encoding::grpc;
    const auto result = call.has_responded() ? status() : call.result().value();
    const auto http_status = std::to_string(grpc ? 200 : http_status_of(result.number));
    const auto number = std::to_string(static_cast<int>(result.number));
    const auto message = grpc_message_of(result);
    const std::array fields{header_field(":status", http_status),
                            header_field("content-type", call.content_type()),
                            header_field("grpc-status", number), header_field("grpc-message", message)};
    const nghttp2_data_provider body{{}, read_output};
    const bool trailers_only = grpc && !call.has_responded();
    nghttp2_submit_response(raw(), call.id, fields.data(), trailers_only ? fields.size() : 2,
                            trailers_only ? nullptr : &body);
  }

  void close_call(std::int32_t id) {
    if (const auto found = calls_.extract(id)) {
      found.mapped()->session = nullptr;
      found.mapped()->close();
    }
    if (!calls_.empty() || ended_ || std::exchange(checks_idle_, true))
      return;
    idle_timer_.expires_after(250ms); // or each call of a lone client would wake the server's thread twice
    idle_timer_.async_wait([self = shared_from_this()](boost::system::error_code) {
      self->checks_idle_ = false;
      if (!self->ended_ && self->calls_.empty() && std::exchange(self->busy_, false))
        self->set_busy_(false);
    });
  }

  void receive(std::string_view bytes) {
    silent_ticks_ = 0;
    const auto now = runtime::clock::now();
    const std::chrono::duration<double> elapsed = now - std::exchange(credited_at_, now);
    frame_credit_ = std::min<double>(frame_credit_ + elapsed.count() * limits::control_frames_per_s,
                                     limits::control_frame_burst +
                                         credit_per_sent_frame * static_cast<double>(calls_.size()));
    const auto taken =
        nghttp2_session_mem_recv(raw(), reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
    for (const auto& call : std::exchange(opened_, {}))
      port_->loops->start(loop_, call);
    if (taken >= 0 &&
        nghttp2_session_get_outbound_queue_size(raw()) <= most_queued_frames + 2 * calls_.size())
      return schedule_write();
    const bool floods = taken >= 0 || frame_credit_ < 0 || taken == NGHTTP2_ERR_FLOODED;
    nghttp2_session_terminate_session(raw(), floods ? NGHTTP2_ENHANCE_YOUR_CALM : NGHTTP2_PROTOCOL_ERROR);
    write();
    ended_ = true;
  }

  /// Later in this turn of the loop, so that the responses of one turn share a write.
  void schedule_write() {
    if (std::exchange(write_scheduled_, true))
      return;
    boost::asio::post(timer_.get_executor(), [self = shared_from_this()] {
      self->write_scheduled_ = false;
      self->write();
    });
  }

  void write() {
    if (ended_ || writing_)
      return;
    // TLS needs a write that was cut short to continue with the same bytes.
    for (const bool refill = output_.empty(); refill && output_.size() < 2 * socket_buffer_bytes;) {
      const std::uint8_t* frame = nullptr;
      const auto size = nghttp2_session_mem_send(raw(), &frame);
      if (size < 0)
        return close_socket();
      if (size == 0)
        break;
      output_.append(text_at(frame, static_cast<std::size_t>(size)));
    }
    if (output_.empty()) {
      ended_ = nghttp2_session_want_read(raw()) == 0 && nghttp2_session_want_write(raw()) == 0;
      if (boost::system::error_code ignored; ended_)
        stream_.next_layer().cancel(ignored);
      return;
    }
    writing_ = true;
    stream_.async_write_some(boost::asio::buffer(output_),
                             [self = shared_from_this()](boost::system::error_code failed, std::size_t size) {
                               self->writing_ = false;
                               self->output_.erase(0, size);
                               if (failed)
                                 self->close_socket();
                               else
                                 self->write();
                             });
  }

  void close_socket() {
    if (boost::system::error_code ignored; !ended_ || writing_)
      stream_.next_layer().close(ignored);
  }

  /// Ends connections whose client has vanished, or has not logged in for a minute.
  void schedule_tick() {
    timer_.expires_after(tick_interval);
    timer_.async_wait([self = shared_from_this()](boost::system::error_code cancelled) {
      if (cancelled || self->ended_)
        return;
      ++self->age_ticks_;
      if (++self->silent_ticks_ > ticks_until_ping ||
          (self->user_.empty() && self->age_ticks_ > ticks_until_ping))
        return self->close_socket();
      if (self->user_.empty() && self->age_ticks_ == ticks_until_ping)
        self->drain();
      else if (self->silent_ticks_ == ticks_until_ping)
        nghttp2_submit_ping(self->raw(), NGHTTP2_FLAG_NONE, nullptr);
      self->schedule_write();
      self->schedule_tick();
    });
  }

  port_ptr port_;
  io_loop& loop_;
  net::tls_stream& stream_; ///< of the connection, which lives until run() returns
  std::function<bool(const std::string&)> belongs_to_;
  std::function<void(bool)> set_busy_;
  std::shared_ptr<const call_origin> origin_;
  std::map<std::int32_t, std::shared_ptr<http2_call>> calls_;
  /// They start when the received bytes are used up, so that most need not wait for their message.
  std::vector<rpc_ptr> opened_;
  std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)> session_{nullptr, nghttp2_session_del};
  runtime::timer timer_;
  runtime::timer idle_timer_;
  std::string output_;
  double frame_credit_ = limits::control_frame_burst;
  runtime::clock::time_point credited_at_ = runtime::clock::now();
  unsigned age_ticks_ = 0;
  unsigned silent_ticks_ = 0;
  std::string user_;  ///< of its last call with a login
  bool busy_ = false; ///< as the server knows it
  bool checks_idle_ = false;
  bool write_scheduled_ = false;
  bool writing_ = false;
  bool draining_ = false;
  bool ended_ = false;
};

void http2_call::request_input() {
  session->open_window(*this);
}

void http2_call::flush() {
  session->respond(*this);
}

void http2_call::belongs_to(const std::string& user) {
  session->belongs_to(user);
}

} // namespace

std::shared_ptr<net::http2_session> make_http2_session(port_ptr port, io_loop& loop,
                                                       net::http2_connection connection) {
  return std::make_shared<grpc_session>(std::move(port), loop, std::move(connection));
}

} // namespace holdfast::etcd
