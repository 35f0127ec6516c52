#include "actors/etcd/services/ranges.hpp"

#include "etcd/import.hpp"
#include "etcd/range_encoder.hpp"

namespace holdfast::etcd {

namespace {

/// The response keeps its values in memory, even if they are compacted meanwhile.
runtime::task await_reader(rpc& call) {
  const auto deadline = runtime::clock::now() + std::chrono::seconds(60);
  const runtime::waiting_for waiting("its client to read the response");
  while (call.is_congested() && !call.is_over()) {
    if (runtime::clock::now() >= deadline)
      throw status(code::deadline_exceeded, "the client has not read the response for 60 s");
    co_await call.changed(call.version(), deadline);
  }
}

} // namespace

runtime::task send_range(context& shared, rpc& call, state_ptr state, const pb::RangeRequest& request) {
  require_read(*shared.accounts.identify(*state, call.credentials), range_of(request));
  require_no_import(state->keys.head);
  pb::ResponseHeader header;
  set_header(state->keys.head, shared.role.member_id(), header);
  const range_encoder::options wanted{call.headers.how, call.what->handler == service::range_stream,
                                      request.keys_only()};
  std::optional<range_encoder> encoder;
  range_encoder::piece piece;
  const std::function<std::size_t()> build = [&] {
    range_encoder made(select_range(state->keys, request, &shared.loops->counts), header, wanted);
    piece = made.piece_at(0);
    if (!piece.next)
      return piece.bytes.size();
    // The values count in part, so that a user can read several large pages at once.
    const auto memory = made.memory() + std::min(made.bytes(), msg::budgets().etcd_buffers.each / 32);
    encoder.emplace(std::move(made));
    return piece.bytes.size() + memory;
  };
  const std::function<void()> discard = [&] {
    encoder.reset();
    std::string().swap(piece.bytes);
  };
  auto memory = co_await shared.compute_response(call, build, discard, call_patience);
  if (!memory)
    throw status(errors::overloaded);
  state.reset();
  const std::function<void()> encode_next = [&] { piece = encoder.value().piece_at(piece.next.value()); };
  while (piece.next && !call.is_over()) {
    call.send(std::exchange(piece.bytes, {}));
    co_await await_reader(call);
    co_await shared.compute(call.user(), encode_next, &call);
  }
  call.send(std::move(piece.bytes), std::move(*memory));
}

} // namespace holdfast::etcd
