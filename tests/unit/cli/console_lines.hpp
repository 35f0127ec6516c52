// Lines of the console's stream, of a cluster whose members are called a, b and c.
#pragma once

#include "tools/console/recording.hpp"

#include <fmt/format.h>

namespace holdfast::cli::console::test {

inline std::string told(const std::string& kind, const std::string& node, const std::string& keys = "",
                        std::int64_t time_ms = 1000) {
  return fmt::format(R"({{"Kind":"{}","Node":"{}","Name":"{}","TimeMs":{},"Seq":1{}{}}})", kind, node, node,
                     time_ms, keys.empty() ? "" : ",", keys);
}

inline std::string hello_of(const std::string& node, bool may_control = true,
                            const std::string& name_of_c = "c") {
  return told(
      "hello", node,
      fmt::format(R"("MayControl":{},"Members":[{{"ConsensusID":"a","Name":"a","ApiUrl":"https://a:1"}},)"
                  R"({{"ConsensusID":"b","Name":"b","ApiUrl":"https://b:1"}},)"
                  R"({{"ConsensusID":"c","Name":"{}","ApiUrl":"https://c:1"}}])",
                  may_control, name_of_c));
}

/// a is the active one.
inline std::vector<std::string> sample_of(const std::string& node, std::int64_t time_ms = 1000,
                                          int applied = 7) {
  return {
      told("node", node,
           fmt::format(R"("Role":"{}","Active":{},"Voters":3,"Term":2,"Commit":7,"Applied":{},"Writes":{})",
                       node == "a" ? "leader" : "follower", node == "a", applied, time_ms % 97),
           time_ms),
      told("actor", node, R"("Actor":"node","State":"idle")", time_ms),
      told("actor", node,
           fmt::format(R"("Actor":"vip","Parent":"node","State":"idle","Mailbox":{})",
                       node == "b" ? applied : 5),
           time_ms),
      told("sampled", node, "", time_ms)};
}

inline void feed_lines(model& into, const std::vector<std::string>& lines) {
  for (const auto& one : lines)
    into.apply(line::parse(one));
}

inline model well_cluster(bool may_control = true, const std::string& name_of_c = "c") {
  model out;
  feed_lines(out, {hello_of("a", may_control, name_of_c)});
  for (const char* node : {"a", "b", "c"})
    feed_lines(out, sample_of(node));
  feed_lines(out, {told("done", "a", R"("Id":1)")});
  return out;
}

inline std::vector<std::string> gone(const std::string& node) {
  return {told("away", node, R"("Away":true)"), told("direct", node, R"("Direct":false,"Why":"refused")")};
}

} // namespace holdfast::cli::console::test
