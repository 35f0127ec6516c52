// The global flags of the existing client (contract §9). They may stand before or after the verb.
#include "tools/client/documents/source_file.hpp"
#include "tools/holdfast/usage/usage.hpp"
#include "util/paths.hpp"
#include "util/values.hpp"

#include <algorithm>
#include <array>

namespace holdfast::cli {

namespace {

constexpr std::array everyday_options{"--help",  "--version", "--endpoint", "--username",     "--password", "--token",
                                      "--ca",    "--fingerprint", "--format", "--print-fields", "--force",    "--debug"};

void add_input_flags(CLI::App& app, settings& s) {
  auto* as_yaml = app.add_flag_callback(
      "--as-yaml", [&s] { s.types = value_types::yaml; },
      "values such as no and 0755 have YAML's types, and a param value may name a file; no warning");
  app.add_flag_callback(
         "--as-json", [&s] { s.types = value_types::json; },
         "values that are not JSON are strings, and a param value never names a file")
      ->excludes(as_yaml);
  app.add_flag("--strict-templates", s.strict_templates, "refuse to store a template that does not parse");
  app.add_option_function<std::string>(
      "--null", [&s](const std::string& word) { s.nulls = read_null_meaning("--null", word); },
      "clear or keep a field that is null in update and patch; default: clear, with a warning");
  allow_open_files(s.allow_open_files);
  app.add_flag_function(
      "--allow-open-files", [](std::int64_t count) { allow_open_files(count > 0); },
      "store a file that another process has open for writing, if it does not change");
}

/// Every command that takes a directory names its option in one of these ways.
void refuse_remote_directories(CLI::App& command) {
  for (const auto* name : {"dir", "directory", "--base-root", "--wal-root", "--file-root"}) {
    if (auto* option = command.get_option_no_throw(name))
      option->each([](const std::string& path) {
        if (const auto error = util::remote_path_error(path); !error.empty())
          throw failure{error};
      });
  }
  for (auto* below : command.get_subcommands([](CLI::App*) { return true; })) {
    if (below->get_name() != "backup" && below->get_name() != "restore") // they check, and report a timer's failure
      refuse_remote_directories(*below);
  }
}

} // namespace

void add_global_flags(CLI::App& app, context& c) {
  app.preparse_callback([&app](std::size_t) { refuse_remote_directories(app); }); // all commands exist by then
  auto& s = c.config;
  for (const auto& text : s.warnings)
    c.warnings()(text);
  app.fallthrough();
  app.add_option_function<std::string>(
      "-E,--endpoint", [&s](const std::string& url) { s.endpoints = {url}; }, "the server's URL");
  app.add_option("-U,--username", s.username, "user name");
  app.add_option_function<std::string>(
      "-P,--password",
      [&s](const std::string& word) {
        s.password = password_from(word, s.person, "Password: ");
        s.password_given = true;
      },
      "password; - reads it from standard input, hidden from other users");
  app.add_option("-T,--token", s.token, "authenticate with this token instead of a password");
  app.add_flag("-x,--no-token", s.no_token, "send user and password with every request");
  app.add_option_function<std::string>(
      "--fingerprint", [&s](const std::string& list) { set_fingerprints(s, list); },
      "expected SHA-256 of the server's certificate; pinned from then on");
  app.add_option("--ca", s.ca_file, "verify the server against the CA certificates in this PEM file");
  app.add_flag("--insecure", s.insecure, "skip TLS certificate verification and pinning");
  app.add_option_function<std::string>(
         "--consistency", [&s](const std::string& word) { s.read_locally = word == "local"; },
         "local: read from the connected node, even without quorum; may be stale")
      ->check(CLI::IsMember({"linear", "local"}));
  app.add_option("-F,--format", s.output.format, "summary (for people), json, yaml, text or table")
      ->type_name("FORMAT")
      ->transform(util::to_lower)
      ->each([&s](const std::string&) { s.output.format_given = s.output.format_flag = true; })
      ->capture_default_str();
  app.add_option_function<std::string>(
      "-J,--print-fields",
      [&s](const std::string& names) { s.output.print_fields = split_words(names, ","); },
      "columns for summary, text and table");
  app.add_flag("-H,--no-header", s.output.no_header, "no header line in summary, text and table");
  app.add_option("-j,--truncate-length", s.output.truncate_length, "maximum cell width in summary, text and table")
      ->capture_default_str();
  app.add_flag("-N,--no-color", s.output.no_color, "disable colors");
  app.add_option_function<std::string>(
      "-C,--colors", [](const std::string&) {}, "ignored; for drpcli compatibility");
  app.add_flag("-d,--debug", s.debug, "print the requests that are sent");
  app.add_flag("-f,--force", s.force, "add ?force=true to changes");
  app.add_option("-r,--ref", s.reference,
                 "change the object only if it still matches this JSON, YAML or file");
  add_input_flags(app, s);
  app.add_option("-t,--trace", s.trace, "server log level for this request");
  app.add_option("-Z,--trace-token", s.trace_token, "marker for this request's lines in the server log");
  app.add_option("-u,--url-proxy", s.url_proxy, "path of a managed endpoint");
  app.add_option_function<std::string>(
      "-c,--catalog", [](const std::string&) {}, "ignored; for drpcli compatibility");
  app.add_option_function<std::string>(
      "-D,--download-proxy", [](const std::string&) {}, "ignored; for drpcli compatibility");
  app.add_flag("-X,--exit-early", s.object_errors_fatal, "fail when a returned object has errors");
  for (auto* option : app.get_options()) {
    if (std::ranges::count(everyday_options, option->get_name()) == 0)
      option->group(rare_options);
  }
}

} // namespace holdfast::cli
