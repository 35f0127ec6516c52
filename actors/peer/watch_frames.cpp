#include "actors/peer/watch_frames.hpp"

#include "util/wire.hpp"

#include <algorithm>

namespace holdfast::peer {

namespace {

constexpr std::size_t longest_actor_name = 64;
constexpr std::size_t longest_end_reason = 256;

bool unprintable(char c) {
  return c < ' ' || c > '~';
}

std::string read_printable(msg::wire_reader& in, std::size_t longest) {
  const auto text = in.text(longest);
  if (std::any_of(text.begin(), text.end(), unprintable))
    in.refuse();
  return std::string(text);
}

void write_life(msg::wire_writer& out, const msg::actor_life& life) {
  out.u64(life.run);
  out.u64(life.number);
}

msg::actor_life read_life(msg::wire_reader& in) {
  msg::actor_life life;
  life.run = in.u64();
  life.number = in.u64();
  return life;
}

} // namespace

std::string encode_watch(const watch_question& question) {
  msg::byte_buffer bytes;
  msg::wire_writer out(bytes);
  out.u64(question.id);
  out.text(question.watcher);
  out.text(question.actor);
  write_life(out, question.life);
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::string encode_watch(const watch_answer& answer) {
  msg::byte_buffer bytes;
  msg::wire_writer out(bytes);
  out.u64(answer.id);
  write_life(out, answer.life);
  write_life(out, answer.next);
  out.u8(answer.how ? static_cast<std::uint8_t>(*answer.how) : 0);
  auto reason = answer.reason.substr(0, longest_end_reason);
  std::replace_if(reason.begin(), reason.end(), unprintable, '?');
  out.text(reason);
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::optional<watch_question> decode_watch_question(std::string_view body) {
  msg::wire_reader in(msg::as_bytes(body));
  watch_question question;
  question.id = in.u64();
  question.watcher = read_printable(in, longest_actor_name);
  question.actor = read_printable(in, longest_actor_name);
  question.life = read_life(in);
  if (!in.ok() || question.watcher.empty() || question.actor.empty())
    return std::nullopt;
  return question;
}

std::optional<watch_answer> decode_watch_answer(std::string_view body) {
  msg::wire_reader in(msg::as_bytes(body));
  watch_answer answer;
  answer.id = in.u64();
  answer.life = read_life(in);
  answer.next = read_life(in);
  const auto how = in.u8();
  if (how != 0)
    answer.how = static_cast<msg::down_how>(how);
  answer.reason = read_printable(in, longest_end_reason);
  if (!in.ok() || how > static_cast<std::uint8_t>(msg::down_how::no_such_actor))
    return std::nullopt;
  return answer;
}

} // namespace holdfast::peer
