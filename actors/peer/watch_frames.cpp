#include "actors/peer/watch_frames.hpp"

#include "util/wire_fields.hpp"

#include <algorithm>

namespace holdfast::peer {

namespace {

constexpr std::size_t longest_actor_name = 64;
constexpr std::size_t longest_end_reason = 256;

bool unprintable(char c) {
  return c < ' ' || c > '~';
}

bool is_actor_name(const std::string& text) {
  return !text.empty() && std::ranges::none_of(text, unprintable);
}

void layout(auto& field, wire::is<watch_question> auto& m) {
  field.fixed(m.id).text(m.watcher, longest_actor_name).text(m.actor, longest_actor_name);
  field.fixed(m.life.run, m.life.number);
}

/// `how` stands for `m.how`, with 0 for nothing.
void layout(auto& field, wire::is<watch_answer> auto& m, auto& how) {
  field.fixed(m.id, m.life.run, m.life.number, m.next.run, m.next.number);
  field.within(how, msg::down_how{}, msg::down_how::no_such_actor).text(m.reason, longest_end_reason);
}

} // namespace

std::string encode_watch(const watch_question& question) {
  return wire::encode([&](auto& field) { layout(field, question); });
}

std::string encode_watch(const watch_answer& answer) {
  auto sent = answer;
  sent.reason.resize(std::min(sent.reason.size(), longest_end_reason));
  std::ranges::replace_if(sent.reason, unprintable, '?');
  const auto how = answer.how.value_or(msg::down_how{});
  return wire::encode([&](auto& field) { layout(field, sent, how); });
}

std::optional<watch_question> decode_watch_question(std::string_view body) {
  watch_question question;
  const auto fields = [&](auto& field) { layout(field, question); };
  if (!wire::decode(body, fields, wire::trailing_bytes::ignore) || !is_actor_name(question.watcher) ||
      !is_actor_name(question.actor))
    return std::nullopt;
  return question;
}

std::optional<watch_answer> decode_watch_answer(std::string_view body) {
  watch_answer answer;
  msg::down_how how{};
  const auto fields = [&](auto& field) { layout(field, answer, how); };
  if (!wire::decode(body, fields, wire::trailing_bytes::ignore) ||
      std::ranges::any_of(answer.reason, unprintable))
    return std::nullopt;
  if (how != msg::down_how{})
    answer.how = how;
  return answer;
}

} // namespace holdfast::peer
