// The result of a call to an actor.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace holdfast::msg {

enum class outcome : std::uint8_t {
  done,
  pending, ///< accepted and still in progress
  malformed,
  unauthenticated,
  forbidden,
  not_found,
  conflict,
  too_large,
  invalid,
  throttled,
  failed,
  unsupported,
  bad_peer,    ///< another node's response was unusable
  unavailable, ///< certainly not done; may be repeated
  unknown,     ///< may or may not have been done
  no_space,
};

struct empty_reply {
  static void fields(auto&, auto&&) {}
};

/// May hold secrets: never logged.
template <class... Bodies>
struct call_result {
  outcome status = outcome::done;
  std::vector<std::string> messages{}; ///< of a failure: what is wrong and what to do
  std::variant<empty_reply, Bodies...> body{};
  bool needs_confirmation = false; ///< the call failed only because the user has not confirmed it

  [[nodiscard]] bool ok() const { return status == outcome::done || status == outcome::pending; }
  /// Null after a failure.
  template <class Body>
  [[nodiscard]] const Body* get() const {
    return std::get_if<Body>(&body);
  }

  [[nodiscard]] static call_result of(auto reply) { return {.body = std::move(reply)}; }
  [[nodiscard]] static call_result refused(outcome why, std::string message) {
    return {why, {std::move(message)}};
  }
};

} // namespace holdfast::msg
