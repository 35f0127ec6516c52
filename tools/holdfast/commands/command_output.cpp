#include "tools/holdfast/commands/command_output.hpp"

#include "util/base64.hpp"
#include "util/json_text.hpp"
#include "util/utf8.hpp"
#include "util/utf8_repair.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::cli {

std::ostream& context::result_stream() {
  has_result = true;
  return json_out != nullptr ? *json_out : *out;
}

void context::print_result(const std::string& as_json, std::string_view as_text) {
  if (config.output.wants_json())
    print(parse_json(msg::as_utf8(as_json), "the result"));
  else
    *out << as_text;
}

void context::print_text(const std::string& content, std::string_view ending) {
  // Scripts of earlier releases may parse content that is JSON already.
  if (!config.output.wants_json() || json::parse(content))
    result_stream() << content << ending;
  else if (msg::valid_utf8(content))
    print_result(json::quoted(content), "");
  else
    print_result(msg::json_object().text("Base64", net::to_base64(content)).take(), "");
}

void begin_output(context& c, const CLI::App& root) {
  for (const auto* level = &root; !level->get_subcommands().empty();) {
    level = level->get_subcommands().front();
    const auto& word = level->get_name();
    c.command = c.command.empty() || word == "ha" ? word : c.command + " " + word;
  }
  if (c.config.output.wants_json())
    c.json_out = std::exchange(c.out, &c.messages);
  static constexpr std::pair<std::string_view, std::string_view> ways_to_follow[] = {
      {"journal", "--follow"},
      {"logs get", "holdfast logs watch"},
      {"status", "holdfast console"},
      {"jobs log", ""}};
  for (const auto& [command, instead] : ways_to_follow) {
    if (c.config.force && c.command == command)
      c.warnings()("-f means --force, which has no effect here" +
                   (instead.empty() ? "" : ". To keep printing, use " + std::string(instead)));
  }
}

void warn_of_ignored_format(context& c, std::initializer_list<std::string_view> followed) {
  auto& format = c.config.output.format;
  if (std::exchange(c.format_settled, true) || !c.config.output.format_flag || format == "json" ||
      format == "summary" || std::ranges::count(followed, format) > 0)
    return;
  const bool exists = format == "yaml" || format == "text" || format == "table";
  c.warnings()("-F " + format + " is ignored, because " +
               (exists ? c.command + " does not print that format" : "there is no such format") +
               ". For scripts, give -F json");
  if (!exists) // a session would refuse it
    format = "text";
}

void end_output(context& c, const std::string& error) {
  if (c.json_out == nullptr)
    return;
  if (c.has_result) { // a second document would break the reader
    *c.err << c.messages.str();
    return;
  }
  auto lines = split_words(c.messages.str(), "\n");
  if (lines.empty() && !error.empty())
    return;
  for (auto& line : lines)
    line = json::quoted(line);
  msg::json_object result;
  result.flag("Ok", error.empty() && c.exit_code == 0).raw("Messages", msg::json_list(lines));
  if (!error.empty())
    result.text("Error", error);
  c.print_result(result.take(), "");
}

std::string error_for_command(const std::string& command, std::string error) {
  // The server's words stay, because they are how a script tells this conflict from an outage.
  if (command == "kv put" && error.find("If-None-Match failed") != std::string::npos)
    return error + "\nThe key exists already. To replace it, omit --if-absent or --if-rev 0";
  if (command != "ha init" && command != "ha address")
    return error;
  static constexpr std::pair<std::string_view, std::string_view> terms[] = {
      {"POST: system/init", "cannot create the cluster"},
      {"POST: system/address", "cannot change the address"},
      {"when LoadBalanced is true", "behind a load balancer"},
      {"when LoadBalanced is false", "unless it is a load balancer's"},
      {"LoadBalanced is true", "--load-balancer is given"},
      {"LoadBalanced true", "--load-balancer"},
      {" VirtAddr,", " the virtual IP,"},
      {" VirtInterface:", " interface:"},
      {" VirtAddr ", " the virtual IP "},
      {" VirtAddr:", " the virtual IP:"},
      {" VirtInterface ", " the interface "},
      {" VirtInterfaceScript ", " the interface script "}};
  for (const auto& [field, term] : terms) {
    for (auto at = error.find(field); at != std::string::npos; at = error.find(field, at))
      error.replace(at, field.size(), term);
  }
  return error;
}

int json_message_lines::sync() {
  for (const auto& line : split_words(str(), "\n"))
    out_ << msg::json_object().text("Message", msg::as_utf8(line)).take() << '\n';
  str("");
  return out_.flush() ? 0 : -1;
}

} // namespace holdfast::cli
