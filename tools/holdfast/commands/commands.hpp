// The command tree: every verb of the grammar (contract §9) is one CLI11 subcommand whose callback does the
// work. Argument errors print usage; anything that goes wrong later throws failure.
#pragma once

#include "tools/client/session.hpp"

#include <CLI/CLI.hpp>

#include <atomic>
#include <functional>
#include <iosfwd>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

namespace holdfast::cli {

/// What the callbacks share. `remote` is made by the first command that needs a server.
struct context {
  settings config;
  std::function<std::shared_ptr<transport>()> make_transport;
  std::ostream* out = nullptr; ///< for messages; see command_output.hpp
  std::unique_ptr<session> remote;
  environment env;
  int exit_code = 0; ///< of a command that has not failed
  /// The last member was reached only through the named server, so session_with() tries that route first.
  std::shared_ptr<std::atomic<bool>> prefers_relay = std::make_shared<std::atomic<bool>>(false);
  std::ostream* err = nullptr;
  std::string command{};            ///< such as "ha peers", also for "system ha peers"
  std::ostream* json_out = nullptr; ///< standard output, while `out` points to `messages`
  std::ostringstream messages{};
  bool has_result = false;
  bool format_settled = false; ///< the command has followed -F, or has warned that it does not
  std::map<std::string, std::string> names{}; ///< by UUID; empty: unknown

  session& server() {
    if (!remote)
      remote = std::make_unique<session>(config, make_transport());
    return *remote;
  }
  void print(const value& v);
  /// For a command that prints text unless it is given -F json.
  void print_result(const std::string& as_json, std::string_view as_text);
  /// Prints a value or document as it is, and with -F json as a string.
  void print_text(const std::string& content, std::string_view ending = {});
  /// Standard output, for a command that takes care of output_options::wants_json() itself.
  std::ostream& result_stream();
  /// For what must be read before the command ends.
  [[nodiscard]] std::ostream& prompts() const { return json_out != nullptr ? *err : *out; }
  /// Prints warnings on standard error.
  [[nodiscard]] warning_sink warnings() const;
  /// read_input(), whose warnings may show the values of params that the server does not hold to be secure.
  [[nodiscard]] input_text input_with_params(const std::string& argument);
  /// parse_object_input() of an argument.
  [[nodiscard]] document read_object(std::string_view kind, const std::string& argument) const;
};

/// The ConsensusID of the member of that name among `peers` (session::members); empty: there is none. Throws failure when
/// several have the name.
[[nodiscard]] std::string id_of_name(const value& peers, const std::string& name);
/// The same for a word that is a ConsensusID or a name. A word that is neither comes back, and the server refuses it.
[[nodiscard]] std::string member_id(context& c, const std::string& word);

/// `a/b` with one slash between the parts.
[[nodiscard]] std::string join(std::string_view a, std::string_view b);

/// Filter words `Name=fred` as query pairs. Throws failure for a word without '='.
[[nodiscard]] query filters(const std::vector<std::string>& words);

/// A duration word (contract §1.2) in milliseconds; a bare number is seconds. Throws failure.
[[nodiscard]] long long duration_ms(const std::string& word);

} // namespace holdfast::cli
