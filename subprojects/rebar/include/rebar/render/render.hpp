// Renders Digital Rebar's templates for a machine. Nothing rendered is stored, so any member gives the same result
// for the same view. Pure; any thread; metered.
#pragma once

#include "objects/model/server_facts.hpp"
#include "rebar/params/param_sources.hpp"
#include "util/limit_values.hpp"

#include <cstdint>
#include <span>

namespace holdfast::api {

class identity;

namespace rendering {

/// The view and the caller outlive it.
struct request {
  const msg::object_view& view;
  const identity& caller;
  server_facts server;
  msg::log_time now;
  std::string machine; ///< its key; empty: an unknown machine, for which only a bootenv can be rendered
  std::string os;      ///< keeps the templates whose Meta.OS names it or `any`, or names none; empty: all
  bool reveal = false; ///< false: tokens and secure values are placeholders
  object_name subject; ///< what the client asked for
  std::uint64_t max_steps = msg::limit_of::template_steps;
};

struct result {
  std::string json;
  std::vector<std::string> warnings;
};

// These throw api_error: 403 if a template needs a permission that the caller lacks, and otherwise 422.

/// The job's actions: a list of {Name, Path, Content, Meta}. The caller may get the job.
[[nodiscard]] result job_actions(const request& asked, const json::value& job);
/// The same list for the task, stage or bootenv `subject`, which the caller may get.
[[nodiscard]] result object_templates(const request& asked);
/// A JSON string.
[[nodiscard]] result single_template(const request& asked, std::string_view name, std::string_view source);

/// One file of a bootenv for one machine.
struct boot_entry {
  std::uint32_t position = 0;  ///< in Templates
  std::uint32_t mac_index = 0; ///< in HardwareAddrs
  bool by_address = false;     ///< its path has the machine's IP address
  bool computed = false;       ///< its path is a template
  auto operator<=>(const boot_entry&) const = default;
};

struct boot_paths {
  std::vector<std::pair<std::string, boot_entry>> paths; ///< each begins with a slash
  bool only_identity = true; ///< of the machine, they depend on its identity_fields alone
  std::string failure;       ///< of the first Path that could not be rendered
};
/// The fields of a machine that do not change while it runs jobs, or rarely.
inline constexpr std::string_view identity_fields[] = {"Address", "Arch", "BootEnv",  "HardwareAddrs", "Name",
                                                       "OS",      "Uuid", "Profiles", "Stage"};
/// The paths of the bootenv `subject`, without those that cannot be rendered. Throws no api_error.
[[nodiscard]] boot_paths paths_of_boot_env(const request& asked);

struct boot_file {
  std::string path;
  std::string content;
  std::string link; ///< if not empty, the file has the content of this path
};
[[nodiscard]] boot_file render_boot_file(const request& asked, boot_entry which);

} // namespace rendering
} // namespace holdfast::api
