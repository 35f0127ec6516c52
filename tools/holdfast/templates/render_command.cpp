#include "tools/holdfast/templates/render_command.hpp"

#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/client/documents/source_file.hpp"
#include "tools/holdfast/commands/names.hpp"
#include "util/http_status.hpp"
#include "util/limit_values.hpp"
#include "util/unicode.hpp"
#include "util/utf8.hpp"

#include <ostream>
#include <utility>

namespace holdfast::cli {

namespace {

struct render_arguments {
  std::string machine;
  std::string kind;
  std::string name;
  std::string os;
  bool decode = false;

  [[nodiscard]] bool is_file() const { return kind == "file"; }
  [[nodiscard]] std::string file_label() const { return name == "-" ? "standard input" : printable(name); }
};

/// The server decodes %2F before it chooses a route, so a slash cannot be escaped. No valid name contains one.
const std::string& checked_segment(const std::string& name, const std::string& kind, const char* advice) {
  if (name.empty() || name == "." || name == ".." || name.find('/') != std::string::npos)
    throw failure{"'" + printable(name) + "' is not the name of a " + kind + "; " + advice};
  return name;
}

std::string machine_segment(const std::string& word) {
  checked_segment(word, "machine",
                  "give its name or UUID, as `holdfast machines list -F summary` shows them");
  return machine_key(word);
}

/// The bytes stay as they are, as in `contents bundle`, so the result equals that of the uploaded template.
std::string read_template_file(const render_arguments& given, const context& c) {
  auto source = read_source_file(given.name, msg::limit_of::template_source, c.warnings());
  if (!msg::valid_utf8(source))
    throw failure{given.file_label() + " is not UTF-8 text; save it as UTF-8"};
  return source;
}

request render_request(const render_arguments& given, const context& c) {
  if (!given.os.empty() && given.kind != "task")
    throw failure{"--os selects among the templates of a task; omit it for a " + given.kind};
  const auto machine = machine_segment(given.machine);
  request what;
  if (given.is_file()) {
    what.method = "POST";
    what.path = "machines/" + machine + "/render";
    what.content_type = "text/plain; charset=utf-8";
    what.body = read_template_file(given, c);
  } else {
    const auto& name = checked_segment(given.name, given.kind, "for a local template, use `file PATH`");
    what.path = given.kind + "s/" + name + "/render/" + machine;
  }
  if (!given.os.empty())
    what.parameters.emplace_back("os", given.os);
  if (given.decode)
    what.parameters.emplace_back("decode", "true");
  return what;
}

/// Where 0.3.0 has no route, it takes the rest of the path for the key of an object.
bool lacks_rendering(const reply& response) {
  return response.status == http_status::not_implemented ||
         (response.status == http_status::not_found &&
          error_text(response).find("/render/") != std::string::npos);
}

/// The server calls a template in a request body `request`. The word is not replaced everywhere, because
/// messages quote the user's text.
std::string with_file_label(reply response, const std::string& label) {
  constexpr std::string_view generic = "request:";
  document body;
  body.Parse(response.body.data(), response.body.size());
  auto* messages = body.HasParseError() ? nullptr : json::member(body, "Messages");
  if (messages == nullptr || !messages->IsArray())
    return error_text(response);
  for (auto& message : messages->GetArray()) {
    const auto cause = json::text(message);
    if (cause.starts_with(generic))
      message = string_value(label + ":" + std::string(cause.substr(generic.size())), body.GetAllocator());
    else if (cause == "Cannot render template request")
      message = string_value("Cannot render " + label, body.GetAllocator());
  }
  response.body = to_compact(body);
  return error_text(response);
}

void print_sections(const value& entries, std::ostream& out) {
  const char* separator = "";
  for (const auto& entry : entries.GetArray()) {
    out << std::exchange(separator, "\n") << "==> " << printable(text(entry, "Name"));
    if (const auto path = text(entry, "Path"); !path.empty())
      out << " (path: " << printable(path) << ")";
    if (const auto link = text(entry, "Link"); !link.empty())
      out << " (link: " << printable(link) << ")";
    const auto content = util::escape_controls(text(entry, "Content"), "\t\r\n");
    out << " <==\n" << content << (content.empty() || content.ends_with('\n') ? "" : "\n");
  }
}

void run_render(const render_arguments& given, context& c) {
  const auto& output = c.config.output;
  check_format(output.format);
  auto what = render_request(given, c);
  const reply response = c.server().call_any(std::move(what));
  if (lacks_rendering(response))
    throw failure{c.server().endpoint() + " does not render templates; that needs Holdfast 0.4.0 or later"};
  if (http_status::is_error(response.status))
    throw failure{given.is_file() ? with_file_label(response, given.file_label()) : error_text(response)};
  const document result = parse_json(response.body, "the response");
  if ((output.format_given && output.format != "text" && output.format != "summary") ||
      !(result.IsString() || result.IsArray()))
    c.print(result);
  else if (result.IsString())
    *c.out << string_of(result);
  else if (result.Empty())
    c.warnings()(given.kind + " " + given.name + " has no templates" +
                 (given.os.empty() ? "" : " for the OS " + given.os));
  else
    print_sections(result, *c.out);
}

} // namespace

void add_render_command(CLI::App& machines, context& c) {
  auto given = std::make_shared<render_arguments>();
  auto* verb = machines.add_subcommand(
      "render", "render a task, template, bootenv, stage or local file for a machine; creates no job");
  verb->add_option("machine", given->machine, "its name or UUID")->required();
  verb->add_option("kind", given->kind, "what to render")
      ->required()
      ->check(CLI::IsMember({"task", "template", "bootenv", "stage", "file"}));
  verb->add_option("name", given->name, "the object's name; for file, a path or - for standard input")
      ->required();
  verb->add_option("--os", given->os, "only a task's templates for this OS, such as linux");
  verb->add_flag("--decode", given->decode, "show real tokens and secure values instead of placeholders");
  verb->callback([given, &c] { run_render(*given, c); });
}

} // namespace holdfast::cli
