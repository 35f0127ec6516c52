// The agent's requests. Each is repeated until the cluster gives a definite response, and changes carry an idempotency key.
#pragma once

#include "tools/agent/connection.hpp"
#include "util/json_value.hpp"

#include <vector>

namespace holdfast::agent {

struct server_options {
  std::vector<std::string> endpoints{};
  std::string token{};
  server_trust trust{};
};

/// No request can succeed until an operator intervenes, or the time of give_up_after() is over.
struct cluster_lost : std::runtime_error {
  using runtime_error::runtime_error;
};
struct token_refused : cluster_lost {
  using cluster_lost::cluster_lost;
};

/// One operation of a JSON patch.
struct patch_step {
  std::string_view operation;
  std::string_view path;
  std::string value; ///< JSON
};

/// The messages of an error response.
[[nodiscard]] std::string error_of(const response& refusal);
/// The JSON body. Throws std::runtime_error for an error response.
[[nodiscard]] json::document document_of(const response& reply);

class api_client {
public:
  explicit api_client(server_options options);

  /// Throws cluster_lost or stopped.
  response send(request what);
  response patch(const std::string& path, const std::vector<patch_step>& steps);
  [[nodiscard]] json::document get(const std::string& path) { return document_of(send({"GET", path})); }

  void give_up_after(std::chrono::seconds span) { deadline_ = steady_clock::now() + span; }
  void use_token(std::string token) { options_.token = std::move(token); }
  [[nodiscard]] const server_options& options() const { return options_; }
  /// The one that responded last.
  [[nodiscard]] const std::string& endpoint() const { return options_.endpoints[current_]; }

private:
  server_options options_;
  std::vector<connection> connections_; ///< one for each endpoint
  std::size_t current_ = 0;
  bool accepted_ = false; ///< certificate and token have worked once
  steady_clock::time_point deadline_ = steady_clock::time_point::max();
};

} // namespace holdfast::agent
