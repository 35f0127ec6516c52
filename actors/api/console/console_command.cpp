#include "actors/api/console/console_command.hpp"

#include "util/json_text.hpp"

#include <algorithm>

namespace holdfast::api {

namespace {

constexpr std::size_t longest_console_command = 8192;
constexpr std::size_t longest_trace_filter = 200;

class command_reader {
public:
  explicit command_reader(const rapidjson::Value& from) : from_(from) {}

  /// `usual` when the key is missing.
  std::uint64_t number(const char* key, std::uint64_t usual, std::uint64_t least, std::uint64_t most) {
    const auto found = from_.FindMember(key);
    if (found == from_.MemberEnd())
      return usual;
    if (found->value.IsUint64() && found->value.GetUint64() >= least && found->value.GetUint64() <= most)
      return found->value.GetUint64();
    defect = std::string(key) + " must be an integer from " + std::to_string(least) + " to " +
             std::to_string(most);
    return usual;
  }

  std::chrono::milliseconds span(const char* key, std::chrono::milliseconds usual, std::uint64_t least,
                                 std::uint64_t most) {
    return std::chrono::milliseconds(number(key, static_cast<std::uint64_t>(usual.count()), least, most));
  }

  std::vector<std::string> texts(const char* key) {
    std::vector<std::string> out;
    const auto found = from_.FindMember(key);
    if (found == from_.MemberEnd())
      return out;
    const auto is_text = [](const rapidjson::Value& one) { return one.IsString(); };
    if (!found->value.IsArray() || !std::all_of(found->value.Begin(), found->value.End(), is_text)) {
      defect = std::string(key) + " must be a list of strings";
      return out;
    }
    for (const auto& one : found->value.GetArray())
      out.emplace_back(one.GetString(), one.GetStringLength());
    return out;
  }

  std::string defect;

private:
  const rapidjson::Value& from_;
};

/// Empty, or why not.
std::string read_console_verb(const rapidjson::Value& from, console_command& into) {
  using verb = console_command::verb;
  const auto word = msg::text_at(from, "Do");
  const bool slow = msg::flag_at(from, "Slow");
  if (word == "log-in")
    into.what = verb::log_in;
  else if (word == "watch")
    into.what = verb::watch;
  else if (word == "history")
    into.what = verb::history;
  else if (word == "stop")
    into.what = verb::stop;
  else if (word == "inspect")
    into.what = verb::inspect;
  else if (word == "why")
    into.what = verb::why;
  else if (word != "trace")
    return "Do must be watch, stop, history or trace, or else inspect or why";
  else if (int{slow} + int{into.write != 0} + int{!into.actor.empty()} != 1)
    return "trace takes one of Write, Slow and Actor";
  else
    into.what = slow ? verb::trace_slow : into.write != 0 ? verb::trace_write : verb::trace_actor;
  return {};
}

} // namespace

bool console_command::wants(std::string_view kind) const {
  return std::ranges::find(kinds, kind) != kinds.end();
}

bool console_command::means(std::string_view member_id, std::string_view name) const {
  return members.empty() || std::ranges::any_of(members, [&](const std::string& one) {
           return one == "*" || one == member_id || one == name;
         });
}

msg::result<console_command, console_refusal> parse_console_command(std::string_view text) {
  constexpr std::uint64_t any = INT64_MAX;
  constexpr std::uint64_t hour_ms = 3'600'000;
  rapidjson::Document doc;
  if (text.size() > longest_console_command || !msg::parse_object(text, doc))
    return msg::failure(console_refusal{0, "a command is one JSON object of at most 8 KiB"});
  command_reader read(doc);
  console_command out;
  out.id = read.number("Id", 0, 0, any);
  out.token = msg::text_at(doc, "Token");
  out.members = read.texts("Members");
  out.kinds = read.texts("Kinds");
  out.every = read.span("EveryMs", out.every, 250, hour_ms);
  out.top = read.number("Top", 0, 0, any);
  out.sort = msg::text_at(doc, "Sort");
  out.since_ms = static_cast<std::int64_t>(read.number("SinceMs", 0, 0, any));
  out.until_ms = static_cast<std::int64_t>(read.number("UntilMs", any, 0, any));
  out.last = read.number("Last", out.last, 0, 5000);
  out.write = read.number("Write", 0, 1, any);
  out.actor = msg::text_at(doc, "Actor");
  out.filter = msg::text_at(doc, "Filter");
  if (out.filter.size() > longest_trace_filter)
    read.defect = "Filter has at most 200 bytes";
  out.count = read.number("Count", out.count, 1, 5000);
  out.per_second = read.number("PerSecond", out.per_second, 1, 300);
  out.span = read.span("ForMs", out.span, 1, hour_ms / 12);
  out.of = read.number("Of", 0, 0, any);
  if (read.defect.empty())
    read.defect = read_console_verb(doc, out);
  if (!read.defect.empty())
    return msg::failure(console_refusal{out.id, std::move(read.defect)});
  if (out.kinds.empty())
    out.kinds = out.what == console_command::verb::history
                    ? std::vector<std::string>{"node", "journal"}
                    : std::vector<std::string>{"node", "actor", "link", "vip", "file", "finding", "journal"};
  return out;
}

} // namespace holdfast::api
