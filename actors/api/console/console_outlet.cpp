#include "actors/api/console/console_outlet.hpp"

#include "util/json_text.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::api {

namespace {

constexpr std::size_t congested_above = std::size_t{8} << 10;
constexpr std::string_view start_of_line = R"({"Kind":")";

} // namespace

std::string_view kind_of_line(std::string_view line) {
  if (!line.starts_with(start_of_line))
    return {};
  line.remove_prefix(start_of_line.size());
  return line.substr(0, line.find('"'));
}

bool belongs_to_sample(std::string_view kind) {
  return kind == "node" || kind == "actor" || kind == "link" || kind == "vip" || kind == "file" ||
         kind == "sampled";
}

void console_outlet::send_of(const line_subject& member, std::string_view kind, const std::string& json,
                             std::optional<std::int64_t> time_ms) {
  auto line = msg::json_object()
                  .text("Kind", kind)
                  .text("Node", member.id)
                  .text("Name", member.name)
                  .raw("TimeMs", std::to_string(time_ms.value_or(msg::wall_ms())))
                  .number("Seq", ++seq_)
                  .take();
  if (json.size() > 2) {
    line.back() = ',';
    line.append(json, 1);
  }
  pass(std::move(line));
}

void console_outlet::pass(std::string line) {
  constexpr std::uint16_t try_again_later = 1013;
  if (!socket_->send(std::move(line)))
    socket_->close_with(try_again_later,
                        "the client fell too far behind on findings and journal entries: reconnect");
}

bool console_outlet::congested() const {
  return socket_->unsent() > congested_above;
}

bool console_outlet::takes_sample() {
  if (congested()) {
    ++dropped_;
    return false;
  }
  if (dropped_ > 0)
    send("gap", msg::json_object().number("Dropped", std::exchange(dropped_, 0)).take());
  return true;
}

bool console_outlet::takes_own_sample(std::size_t bytes, std::chrono::steady_clock::time_point now) {
  // The first sample of a narrow watch must not be lost to the debt of a wide one before it.
  const std::chrono::seconds credit(bytes < bytes_a_second / 8 ? 2 : 1);
  if (paid_until_ > now + credit) {
    ++dropped_;
    return false;
  }
  if (!takes_sample())
    return false;
  paid_until_ = std::max(paid_until_, now) + std::chrono::milliseconds(bytes * 1000 / bytes_a_second);
  return true;
}

} // namespace holdfast::api
