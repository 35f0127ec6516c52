// Maps the rendered paths of bootenvs to machines. It follows the store by comparing views, and renders a machine's
// paths again only if an object that they were made from has changed. Pure; one thread.
#pragma once

#include "rebar/render/render.hpp"

#include <map>
#include <set>

namespace holdfast::api {

/// A template of a machine's bootenv, or of the unknownBootEnv if `machine` is empty.
struct boot_template {
  std::string machine;
  std::string boot_env;
  rendering::boot_entry entry;
  std::string path;
};

struct path_failure {
  std::string machine;
  std::string reason;
};
using path_failures = std::map<std::string, path_failure>; ///< one for each bootenv

class path_index {
public:
  /// Marks what differs in `view`, a msg::comparable_view, as outdated. O(changes), and O(machines) if a bootenv
  /// or another shared object is among them.
  void advance(msg::view_ptr view);
  /// Renders outdated paths while `go_on` returns true. True once none is left.
  bool refresh(const std::function<bool()>& go_on);

  [[nodiscard]] std::optional<boot_template> of_unknown_machines(const std::string& path);
  /// One for each machine that has the path and that `accept` takes, up to `most`. refresh() has returned true.
  [[nodiscard]] std::vector<boot_template>
  of_machines(const std::string& path, std::size_t most,
              const std::function<bool(std::string_view machine, rendering::boot_entry)>& accept) const;
  /// The paths that could not be rendered since the last call.
  [[nodiscard]] path_failures take_failures() { return std::exchange(failures_, {}); }

private:
  using input_counts = std::map<std::pair<std::string, std::string>, std::size_t>; ///< by prefix and key
  /// Only hashes are kept, so whoever renders the template compares the path again.
  struct path_row {
    std::size_t hash = 0;
    std::string_view machine{}; ///< a key of owners_
    rendering::boot_entry entry{};
    auto operator<=>(const path_row&) const = default;
  };
  struct owner {
    std::string boot_env;
    std::vector<std::set<path_row>::iterator> rows;
    std::vector<input_counts::iterator> inputs; ///< other than the machine
    bool only_identity = false;
  };

  void forget(const std::string& machine);
  void render(const std::string& machine);

  msg::view_ptr view_;
  std::map<std::string, owner, std::less<>> owners_; ///< by machine; the empty key is for unknown ones
  std::set<path_row> rows_;
  input_counts inputs_;
  path_failures failures_;
  std::set<std::string> input_prefixes_;
  std::set<std::string> outdated_{""};
};

} // namespace holdfast::api
