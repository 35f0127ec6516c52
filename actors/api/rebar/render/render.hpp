// Renders Digital Rebar's templates for a machine. Nothing rendered is stored, so any member gives the same result
// for the same view. Pure; any thread; metered.
#pragma once

#include "actors/api/rebar/params/param_sources.hpp"

#include <cstdint>
#include <span>

namespace holdfast::api {

class identity;

namespace rendering {

struct server_facts {
  std::string id;
  std::string ha_id;
  std::string version;
  std::string hostname;                 ///< empty: none is configured
  std::string reached_at;               ///< the IP address at which the request arrived
  std::vector<std::string> virtual_ips; ///< with their prefixes, or the address of the load balancer
  std::uint16_t api_port = 0;
};

/// The view and the caller outlive it.
struct request {
  const msg::object_view& view;
  const identity& caller;
  server_facts server;
  msg::log_time now;
  std::string machine; ///< its key
  std::string os;      ///< keeps the templates whose Meta.OS names it or `any`, or names none; empty: all
  bool reveal = false; ///< false: tokens and secure values are placeholders
  object_name subject; ///< what the client asked for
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

} // namespace rendering
} // namespace holdfast::api
