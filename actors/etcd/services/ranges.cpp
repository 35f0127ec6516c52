#include "actors/etcd/services/ranges.hpp"

#include "etcd/import.hpp"
#include "etcd/range_encoder.hpp"

namespace holdfast::etcd {

namespace {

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

runtime::task send_range(context& shared, rpc& call, read_source& source, const pb::RangeRequest& request) {
  auto& state = source.state;
  require_read(*shared.accounts.identify(*state, call.credentials), range_of(request));
  // A response keeps this much of its values, so that a user can read several large pages at once.
  const range_encoder::options wanted{call.headers.how, call.what->handler == service::range_stream,
                                      request.keys_only(), msg::budgets().etcd_buffers.each / 32};
  std::optional<range_encoder> encoder;
  range_encoder::piece piece;
  const context::response_steps steps{
      [&] {
        require_no_import(state->keys.head);
        pb::ResponseHeader header;
        set_header(state->keys.head, shared.role.member_id(), header);
        range_encoder made(select_range(state->keys, request, &shared.loops->counts), header, wanted);
        piece = made.piece_at(0, state->keys);
        return piece.next ? piece.bytes.size() + encoder.emplace(std::move(made)).memory()
                          : piece.bytes.size();
      },
      [&] {
        encoder.reset();
        std::string().swap(piece.bytes);
        state.reset();
      },
      [&source] { return source.renew(); }};
  auto memory = co_await shared.compute_response(call, steps, call_patience);
  if (!memory)
    throw status(errors::overloaded);
  const std::function<void()> encode_next = [&] {
    piece = encoder.value().piece_at(piece.next.value(), state->keys);
  };
  while (piece.next && !call.is_over()) {
    state.reset();
    call.send(std::exchange(piece.bytes, {}));
    co_await await_reader(call);
    state = co_await shared.source.applied();
    if (!state)
      throw status(errors::no_leader);
    co_await shared.compute(call.user(), encode_next, &call);
  }
  call.send(std::move(piece.bytes), std::move(*memory));
}

} // namespace holdfast::etcd
