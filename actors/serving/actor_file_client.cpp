#include "actors/serving/actor_file_client.hpp"

namespace holdfast::api {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto file_answer_limit = 5s;
/// For what may wait for a copy from another member.
constexpr auto file_copy_limit = 35s;
constexpr std::chrono::milliseconds file_unpack_limit = std::chrono::minutes(30);
constexpr std::chrono::milliseconds file_look_limit = 4s;
/// The longest that clients wait for any answer.
constexpr std::chrono::milliseconds file_order_limit = std::chrono::minutes(10);

/// What control() answers when the work takes longer than anybody waits for it.
constexpr std::string_view still_at_work =
    "The operation is taking longer than 10 minutes and continues in the background; see holdfast ha doctor "
    "for the result";

msg::file_refusal no_room_of_files(const std::string& error) {
  return {msg::outcome::unavailable, "the file service of this node is unavailable: " + error};
}

template <class T>
T value_or_refusal(runtime::asked<T> answer) {
  if (answer)
    return std::move(*answer.value);
  T out{};
  out.why = no_room_of_files(answer.error);
  return out;
}

} // namespace

awaitable<msg::landing_result> actor_file_client::receive(msg::upload_wish wish) {
  const msg::upload_wish_ptr sent = std::make_shared<const msg::upload_wish>(std::move(wish));
  co_return value_or_refusal(co_await ask_.ask(files_, file_copy_limit, msg::receive_atom::value, sent));
}

awaitable<msg::upload_state> actor_file_client::upload(std::string id) {
  co_return value_or_refusal(co_await ask_.ask(files_, file_answer_limit, msg::upload_atom::value, id));
}

awaitable<msg::source_result> actor_file_client::open_upload(std::string id) {
  co_return value_or_refusal(co_await ask_.ask(files_, file_answer_limit, msg::open_atom::value, id));
}

awaitable<msg::file_refusal> actor_file_client::abandon(std::string id) {
  auto answer = co_await ask_.ask(files_, file_answer_limit, msg::abandon_atom::value, id);
  co_return answer ? std::move(*answer.value) : no_room_of_files(answer.error);
}

awaitable<msg::source_result> actor_file_client::open(msg::blob what, bool here) {
  co_return value_or_refusal(co_await ask_.ask(files_, file_copy_limit, msg::open_atom::value, what, here));
}

awaitable<std::uint64_t> actor_file_client::may_send(std::string member, std::uint64_t wanted) {
  const auto answer = co_await ask_.ask(files_, file_answer_limit, msg::window_atom::value, member, wanted);
  co_return answer ? *answer.value : wanted;
}

awaitable<msg::unpacked_ptr> actor_file_client::unpack(msg::unpack_wish wish) {
  const msg::unpack_wish_ptr sent = std::make_shared<const msg::unpack_wish>(std::move(wish));
  auto answer = co_await ask_.ask(files_, file_unpack_limit, msg::unpack_atom::value, sent);
  if (answer)
    co_return *answer.value;
  auto none = std::make_shared<msg::unpacked>();
  none->why = no_room_of_files(answer.error);
  co_return none;
}

awaitable<bool> actor_file_client::drawn(std::uint64_t index) {
  const auto answer = co_await ask_.ask(files_, 2s, msg::drawn_atom::value, index);
  co_return answer&&* answer.value;
}

awaitable<msg::files_status_ptr> actor_file_client::status() {
  const auto answer = co_await ask_.ask(files_, 1s, msg::status_atom::value);
  co_return answer ? *answer.value : nullptr;
}

awaitable<msg::file_refusal> actor_file_client::control(msg::file_operation verb, std::string path) {
  // Somebody waits for a list meanwhile. What is found later is in the next one.
  const std::chrono::milliseconds limit =
      verb == msg::file_operation::look ? file_look_limit : file_order_limit;
  const auto answer = co_await ask_.ask(files_, limit, msg::control_atom::value, verb, path);
  if (verb != msg::file_operation::look && answer.status == runtime::ask_status::timed_out)
    co_return msg::file_refusal{msg::outcome::pending, std::string(still_at_work)};
  auto why = answer.value.value_or(answer.error);
  co_return msg::file_refusal{why.empty() ? msg::outcome::done : msg::outcome::conflict, std::move(why)};
}

} // namespace holdfast::api
