// Calls of etcd over HTTP/2 by nghttp2. A message of gRPC is a byte 0, its length in 4 bytes (big-endian) and its
// protobuf. PutRequest and RangeRequest have the key as field 1, PutRequest the value as field 2. Answers are not
// decoded, as those of Holdfast are not: the trailer grpc-status tells how the call ended. A WatchRequest has
// a WatchCreateRequest as field 1, and that has the key as field 1. A TxnRequest has its operations as
// field 2, and each of them a PutRequest as field 2.
#include "protocol.hpp"

#include <nghttp2/nghttp2.h>

#include <array>
#include <cstdint>
#include <map>
#include <utility>

namespace holdfast::bench {
namespace {

void append_bytes_field(std::string& out, unsigned number, std::string_view bytes) {
  out += static_cast<char>(number << 3U | 2U);
  auto size = bytes.size();
  for (; size >= 0x80; size >>= 7U)
    out += static_cast<char>(size | 0x80U);
  out += static_cast<char>(size);
  out += bytes;
}

/// Returns the path of the method.
std::string_view append_request(std::string& out, const request& one, std::size_t batch) {
  if (one.what == operation::create && batch > 1) {
    for (std::size_t number = 0; number < batch; ++number) {
      std::string put, step;
      append_bytes_field(put, 1, std::string(one.key) + "-" + std::to_string(number));
      append_bytes_field(put, 2, one.value);
      append_bytes_field(step, 2, put);
      append_bytes_field(out, 2, step);
    }
    return "/etcdserverpb.KV/Txn";
  }
  if (one.what == operation::watch) {
    std::string create;
    append_bytes_field(create, 1, one.key);
    append_bytes_field(out, 1, create);
    return "/etcdserverpb.Watch/Watch";
  }
  append_bytes_field(out, 1, one.key);
  if (one.what == operation::get)
    return "/etcdserverpb.KV/Range";
  append_bytes_field(out, 2, one.value);
  return "/etcdserverpb.KV/Put";
}

/// Both texts must outlive the session: nghttp2 keeps the pointers.
nghttp2_nv header(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(),
          NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE};
}

ssize_t checked(ssize_t result) {
  if (result < 0)
    throw std::runtime_error(std::string("HTTP/2: ") + nghttp2_strerror(static_cast<int>(result)));
  return result;
}

class grpc final : public protocol {
public:
  grpc(std::string token, std::size_t batch) : token_(std::move(token)), batch_(batch) {
    nghttp2_session_callbacks* callbacks = nullptr;
    checked(nghttp2_session_callbacks_new(&callbacks));
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session* session = nullptr;
    const int made = nghttp2_session_client_new(&session, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    checked(made);
    session_.reset(session);
    checked(nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, nullptr, 0));
    checked(nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, 1 << 30));
  }

  void ask(const request& one, std::string& out) override {
    auto& made = calls_[one.client];
    made.watches = one.what == operation::watch;
    made.result = {one.client, 500};
    made.unsent.assign(5, '\0');
    const auto path = append_request(made.unsent, one, batch_);
    for (std::size_t at = 4, size = made.unsent.size() - 5; at > 0; --at, size >>= 8U)
      made.unsent[at] = static_cast<char>(size);
    const std::array headers{header(":method", "POST"),
                             header(":scheme", "https"),
                             header(":path", path),
                             header(":authority", "bench"),
                             header("content-type", "application/grpc"),
                             header("te", "trailers"),
                             header("token", token_)};
    const auto count = headers.size() - (token_.empty() ? 1 : 0);
    const nghttp2_data_provider body{{.ptr = &made}, on_read};
    checked(nghttp2_submit_request(session_.get(), nullptr, headers.data(), count, &body, &made));
    send(out);
  }

  void take(std::string& in, std::vector<answer>& answers, std::string& out) override {
    answers_ = &answers;
    checked(nghttp2_session_mem_recv(session_.get(), reinterpret_cast<const std::uint8_t*>(in.data()),
                                     in.size()));
    in.clear();
    send(out);
  }

private:
  struct call {
    answer result{};
    std::string unsent, received;
    bool watches = false;
  };

  void send(std::string& out) {
    const std::uint8_t* bytes = nullptr;
    while (const auto size = checked(nghttp2_session_mem_send(session_.get(), &bytes)))
      out.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
  }

  static call* call_of(nghttp2_session* session, std::int32_t stream) {
    return static_cast<call*>(nghttp2_session_get_stream_user_data(session, stream));
  }

  static ssize_t on_read(nghttp2_session*, std::int32_t, std::uint8_t* into, std::size_t room,
                         std::uint32_t* flags, nghttp2_data_source* source, void*) {
    auto* made = static_cast<call*>(source->ptr);
    auto& unsent = made->unsent;
    if (made->watches && unsent.empty())
      return NGHTTP2_ERR_DEFERRED; // the request stays open, as with etcd's own client
    const auto size = unsent.copy(reinterpret_cast<char*>(into), room);
    if (unsent.erase(0, size).empty() && !made->watches)
      *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size);
  }

  static int on_header(nghttp2_session* session, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size, std::uint8_t,
                       void*) {
    if (std::string_view(reinterpret_cast<const char*>(name), name_size) == "grpc-status" &&
        value_size == 1 && *value == '0')
      if (auto* made = call_of(session, frame->hd.stream_id))
        made->result.status = 200;
    return 0;
  }

  static int on_data(nghttp2_session* session, std::uint8_t, std::int32_t stream, const std::uint8_t* data,
                     std::size_t data_size, void* self) {
    auto* made = call_of(session, stream);
    if (made == nullptr || !made->watches)
      return 0;
    auto& received = made->received;
    received.append(reinterpret_cast<const char*>(data), data_size);
    while (received.size() >= 5) {
      std::size_t size = 0;
      for (std::size_t at = 1; at < 5; ++at)
        size = size << 8U | static_cast<unsigned char>(received[at]);
      if (received.size() < 5 + size)
        break;
      static_cast<grpc*>(self)->answers_->push_back({made->result.client, 200, received.substr(5, size)});
      received.erase(0, 5 + size);
    }
    return 0;
  }

  static int on_close(nghttp2_session* session, std::int32_t stream, std::uint32_t, void* self) {
    auto* answers = static_cast<grpc*>(self)->answers_;
    if (const auto* made = call_of(session, stream); made != nullptr && answers != nullptr)
      answers->push_back(made->result);
    return 0;
  }

  std::string token_;
  std::size_t batch_;
  std::map<std::size_t, call> calls_; ///< by client
  std::vector<answer>* answers_ = nullptr;
  std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)> session_{nullptr, nghttp2_session_del};
};

} // namespace

std::unique_ptr<protocol> make_grpc(std::string token, std::size_t batch) {
  return std::make_unique<grpc>(std::move(token), batch);
}

} // namespace holdfast::bench
