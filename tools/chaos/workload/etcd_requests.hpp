// Draws the key-value requests of the etcd workload. Pure.
#pragma once

#include "tools/chaos/checks/etcd_model.hpp"

#include <random>

namespace holdfast::chaos {

inline constexpr const char* etcd_root = "/chaos/";
inline constexpr const char* etcd_registers = "/chaos/keys/"; ///< which all clients share
inline constexpr const char* etcd_leased = "/chaos/leases/";

class etcd_requests {
public:
  etcd_requests(unsigned keys, std::uint64_t seed);

  [[nodiscard]] etcd_operation draw();
  /// A put of a value that no other put has.
  [[nodiscard]] etcd_request put(std::string key, std::int64_t lease = 0);
  /// Compares use what was seen last, so that they often hold.
  void learn(const etcd_operation& done);

private:
  [[nodiscard]] std::uint64_t below(std::uint64_t limit) { return dice_() % limit; }
  [[nodiscard]] const std::string& any_key() { return names_[below(names_.size())]; }
  [[nodiscard]] etcd_request get();
  [[nodiscard]] etcd_request write(std::string key, bool removes);
  [[nodiscard]] etcd_compare compare(const std::string& key);
  [[nodiscard]] etcd_request transaction(const std::vector<std::string>& writable, unsigned depth);
  [[nodiscard]] std::vector<etcd_request> branch(std::vector<std::string> writable, unsigned depth);

  std::mt19937_64 dice_;
  std::vector<std::string> names_;
  etcd_state seen_;
  std::int64_t newest_revision_ = 0;
  std::uint64_t next_value_ = 1;
};

} // namespace holdfast::chaos
