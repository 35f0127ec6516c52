// The API calls of each administrative command, and the look at its effect. Loop thread only.
#pragma once

#include "tools/chaos/cluster/cluster.hpp"

#include <optional>
#include <random>
#include <string>

namespace holdfast::chaos {

/// `peers` is the response of system/consensus/peers.
[[nodiscard]] bool is_listed(const std::string& peers, const std::string& id);
/// Whether `peers` lists that member at this IP address.
[[nodiscard]] bool is_listed_at(const std::string& peers, const std::string& id, const std::string& address);

struct command_outcome {
  api_answer response;
  std::string contradiction{}; ///< see admin_operation
  bool unfenced = false;       ///< a promotion without the consent of the other node may have happened

  /// A set-up report whose stage is "waiting" promises nothing yet.
  [[nodiscard]] bool succeeded() const;
};

class admin_commands_client {
public:
  admin_commands_client(cluster& over, std::mt19937_64& dice) : cluster_(over), dice_(dice) {}

  /// For `replace`, the subject has been started on an empty disk.
  asio::awaitable<command_outcome> run(admin_command command, member& subject);
  /// The members according to the active one, not older than this call. Nothing if none is active.
  asio::awaitable<std::optional<std::string>> read_peers();
  /// Whether the active member counts as many voters as `peers` lists.
  asio::awaitable<bool> all_vote(std::string peers);
  /// Whether a node that was started on an empty disk has finished a join. Then it gets its new id.
  asio::awaitable<bool> has_joined(member& subject);

private:
  /// The body of a GET at the active member, after a linearizable read there.
  asio::awaitable<std::optional<std::string>> read_fresh(std::string path);
  asio::awaitable<api_answer> post(member& at, std::string path, std::string body = "{}");
  member& any_member();

  asio::awaitable<command_outcome> join(member& subject, bool replaces);
  asio::awaitable<command_outcome> remove(member& subject, bool leaves);
  asio::awaitable<command_outcome> transfer(member& subject);
  asio::awaitable<command_outcome> drain(member& subject);
  asio::awaitable<command_outcome> set_priority(member& subject);
  asio::awaitable<command_outcome> rotate(member& subject);
  asio::awaitable<command_outcome> renumber(member& subject);
  asio::awaitable<command_outcome> change_role(member& subject, bool promotes);
  asio::awaitable<command_outcome> kill_actor(member& subject);

  cluster& cluster_;
  std::mt19937_64& dice_;
};

} // namespace holdfast::chaos
