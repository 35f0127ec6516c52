#include "tools/agent/api_client.hpp"

#include "tools/agent/host.hpp"
#include "util/http_status.hpp"

#include <algorithm>
#include <random>

namespace holdfast::agent {
namespace {

using namespace std::chrono_literals;

constexpr auto attempt_time = 120s; // the server may hold a log write for 100 s
/// A member that lags or has a wrong clock can refuse a valid token, and that must not end a running task.
constexpr auto token_patience = 60s;

bool refuses_token(const response& reply) {
  return reply.status == http_status::unauthorized || reply.cause == "invalid-token";
}

bool is_temporary(const response& reply) {
  return (http_status::is_server_error(reply.status) && reply.status != http_status::not_implemented) ||
         reply.status == http_status::too_many_requests || reply.status == http_status::request_timeout;
}

/// Random, so that a fleet that lost the cluster at one moment does not return at one moment.
std::chrono::milliseconds pause_after(unsigned failures) {
  const auto longest_ms = 100U << std::min(failures, 6U);
  return std::chrono::milliseconds(std::random_device()() % longest_ms);
}

} // namespace

std::string error_of(const response& refusal) {
  std::string out;
  if (const auto body = json::parse(refusal.body))
    for (const auto& message : json::array_at(*body, "Messages"))
      out.append(out.empty() ? "" : "; ").append(json::text(message));
  return out.empty() ? "HTTP status " + std::to_string(refusal.status) : out;
}

json::document document_of(const response& reply) {
  if (!reply.ok())
    throw std::runtime_error(error_of(reply));
  auto body = json::parse(reply.body, {.bytes = reply.body.size() + 1, .depth = 128});
  if (!body)
    throw std::runtime_error("the server's response is not JSON: " + body.error());
  return std::move(*body);
}

api_client::api_client(server_options options) : options_(std::move(options)) {
  if (options_.endpoints.empty())
    throw std::runtime_error("the agent needs the cluster's URL as --endpoint or RS_ENDPOINT");
  if (options_.token.empty())
    throw std::runtime_error("the agent needs a token as RS_TOKEN or in --token-file: get one with "
                             "`holdfast machines token NAME ttl 3y -F summary`");
  if (std::ranges::any_of(options_.token, [](char c) { return c <= ' ' || c > '~'; }))
    throw std::runtime_error(
        "the token has a space, a line break or text that is not ASCII: give it on one line, "
        "and save a --token-file as UTF-8");
  options_.trust.check();
  for (const auto& url : options_.endpoints)
    connections_.emplace_back(url, options_.trust);
}

response api_client::send(request what) {
  what.headers["Authorization"] = "Bearer " + options_.token;
  if (what.method != "GET")
    what.headers["Idempotency-Key"] = random_id();
  auto refusals_end = steady_clock::time_point::max();
  std::string reported;
  for (unsigned failures = 0;; ++failures) {
    std::string trouble;
    try {
      auto reply =
          connections_[current_].exchange(what, std::min(deadline_, steady_clock::now() + attempt_time));
      if (!refuses_token(reply) && !is_temporary(reply)) {
        accepted_ = true;
        if (!reported.empty())
          report("the cluster responds again");
        return reply;
      }
      trouble = endpoint() + ": " + error_of(reply);
      if (refuses_token(reply)) {
        refusals_end = std::min(refusals_end, steady_clock::now() + token_patience);
        if (!accepted_ || steady_clock::now() >= refusals_end)
          throw token_refused(trouble +
                              ". Get a new token with `holdfast machines token NAME ttl 3y -F summary`");
      }
      // Nothing was written, and the key would only repeat this refusal.
      if (reply.status == http_status::insufficient_storage)
        what.headers["Idempotency-Key"] = random_id();
    } catch (const untrusted_server& refusal) {
      if (!accepted_ && failures + 1 >= connections_.size())
        throw cluster_lost(refusal.what());
      trouble = refusal.what();
    } catch (const no_response& failure) {
      trouble = failure.what();
    }
    if (steady_clock::now() >= deadline_)
      throw cluster_lost(trouble);
    // The first failure is often only an idle connection that the server has closed.
    if (failures > 0 && (reported.empty() || failures % 20 == 0))
      report((reported = trouble) + "; trying again");
    what.headers.erase("Prefer"); // a long poll would hide that the trouble is over
    current_ = (current_ + 1) % connections_.size();
    sleep_unless_stopped(pause_after(failures));
  }
}

response api_client::patch(const std::string& path, const std::vector<patch_step>& steps) {
  std::string body;
  for (const auto& one : steps)
    body += (body.empty() ? R"([{"op":)" : R"(,{"op":)") + json::quoted(one.operation) + R"(,"path":)" +
            json::quoted(one.path) + R"(,"value":)" + one.value + '}';
  return send({"PATCH", path, body + ']'});
}

} // namespace holdfast::agent
