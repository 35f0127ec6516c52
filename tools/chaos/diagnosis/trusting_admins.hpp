// Two administrators who believe the product. One stops and wipes members whenever it is permitted, and the other runs the printed
// remedies. Each then checks that the clients have lost nothing. Loop thread only.
#pragma once

#include "tools/chaos/diagnosis/remedies.hpp"
#include "tools/chaos/diagnosis/report_sampler.hpp"
#include "tools/chaos/workload/admin_commands.hpp"

#include <functional>

namespace holdfast::chaos {

class trusting_admins {
public:
  using reporter = std::function<void(const std::string&)>;
  /// Whoever holds one may change the cluster. An answer describes one moment, so no fault may begin while it is put to the test.
  using turn = std::shared_ptr<void>;

  trusting_admins(cluster& over, const trusting_admin_spec& spec, run_record& record, fault_monitor& faults,
                  const report_sampler& reports, reporter report);

  void start(const asio::any_io_executor& executor);
  asio::awaitable<turn> take_turn();
  /// Waits for the end of a test that has begun.
  asio::awaitable<void> stop();
  /// After the faults have ended: waits until the wiped and removed members have joined again. Returns what failed, or nothing.
  asio::awaitable<std::string> finish();

private:
  void spawn(asio::awaitable<void> work);
  asio::awaitable<void> pause(milliseconds longest);
  [[nodiscard]] std::vector<member*> running_members();
  [[nodiscard]] milliseconds service_limit();
  asio::awaitable<void> stop_daemon(member& one, int signal);

  asio::awaitable<void> follow_permissions();
  asio::awaitable<bool> is_permitted(member& subject, bool wipes);
  asio::awaitable<void> use_permission(member& subject, bool wipes);

  asio::awaitable<void> follow_remedies();
  asio::awaitable<void> run_remedy(member& at, remedy_command command);
  asio::awaitable<void> replace_removed_members();

  /// Gives the member an empty disk of the full size, and has it join in the background.
  void rebuild(member& one);
  asio::awaitable<void> rejoin(member& one);

  cluster& cluster_;
  const trusting_admin_spec& spec_;
  run_record& record_;
  fault_monitor& faults_;
  const report_sampler& reports_;
  reporter report_;
  std::mt19937_64 dice_;
  admin_commands_client commands_;
  asio::any_io_executor executor_;
  std::size_t turns_ = 0; ///< taken so far
  bool turn_taken_ = false;
  bool stopping_ = false;
  std::optional<std::int64_t> give_up_at_;
  unsigned running_ = 0;
  std::string failure_;
};

} // namespace holdfast::chaos
