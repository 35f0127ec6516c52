// Where the CLI talks to and as whom. Precedence, as the existing client has it (contract §9): flags, then
// ~/.drpclirc, then the environment, then the defaults; RS_ENDPOINT beats RS_ENDPOINTS, RS_TOKEN beats
// RS_KEY.
#pragma once

#include "tools/client/documents/document.hpp"
#include "tools/client/output.hpp"
#include "tools/client/terminal.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace holdfast::cli {

inline constexpr std::chrono::seconds looking_limit{2};

/// What `null` for a field means in `update` and `patch`. `unset` clears it with a warning.
enum class null_meaning { unset, clear, keep };

struct settings {
  std::vector<std::string> endpoints; ///< tried in turn; the first that authenticates wins
  std::string username = "rocketskates";
  std::string password = "r0cketsk8ts";
  bool password_given = false;
  std::string token;  ///< given by the user: no log-in, no cache, first endpoint only
  std::string memory; ///< folder of what is known of servers (node_memory.hpp), tokens included
  std::set<std::string> fingerprints; ///< the server must show one of these; empty: the one remembered
  bool two_servers =
      false;           ///< `fingerprints` may be those of another server: one that was met before needs none
  std::string ca_file; ///< one of these authorities must vouch for the server; empty: none is needed
  bool insecure = false;                   ///< any server is believed, and nothing is remembered
  bool read_locally = false;               ///< reads are answered by the server named, from what it has
  std::chrono::milliseconds time_limit{0}; ///< one try a request, no longer than this; 0: as long as it takes
  /// The command only looks: each member has `looking_limit` for a request, and one that was silent is not asked again.
  bool looks = false;
  std::string url_proxy;
  std::string reference; ///< --ref
  std::string trace;
  std::string trace_token;
  bool no_token = false; ///< Basic on every request
  bool force = false;
  bool debug = false;
  bool object_errors_fatal = false;
  output_options output;
  cli::person person;
  std::string base_root{}; ///< of the member on this host (local_member.hpp); empty: its token is not used
  bool needs_user = false; ///< the command cannot use that token; the member's certificate is still trusted
  value_types types = value_types::unset;
  bool strict_templates = false;
  null_meaning nulls = null_meaning::unset;
  bool allow_open_files = false;
  std::vector<std::string> warnings{}; ///< about variables that load_settings() could not read
};

/// Looks a variable up; an unset one is an empty string.
using environment = std::function<std::string(const char*)>;

/// KEY=VALUE lines; blanks, `#` comments and `export ` are allowed. Throws failure naming the line.
[[nodiscard]] std::map<std::string, std::string> parse_rc(const std::string& text, const std::string& name);

/// Settings before flags: defaults, environment, rc file.
[[nodiscard]] settings load_settings(const environment& env);

/// Splits `user:password`. Throws failure when there is no colon.
void set_key(settings& s, const std::string& key);

/// Comma-separated SHA-256 fingerprints. Throws failure for anything else.
void set_fingerprints(settings& s, const std::string& list);

/// Blank- or comma-separated words.
[[nodiscard]] std::vector<std::string> split_words(const std::string& text, const char* separators);

/// "clear" or "keep". Throws failure, naming the setting.
[[nodiscard]] null_meaning read_null_meaning(const std::string& name, const std::string& text);

/// util::parse_bool. Throws failure, naming the setting.
[[nodiscard]] bool read_bool(const std::string& name, const std::string& text);

} // namespace holdfast::cli
