// The tokens of machines, of their jobs and for their profiles. A machine is the holder of all three, so they are
// revoked with its secret. They differ in their grants:
//
//   reservations     adds the permissions to create and update the reservation of the machine's address
//   jobs/UUID        adds the job's ExtraClaims; the token is valid only while the job is created or running
//   profiles/NAME    replaces the machine's permissions by those to read and update the profile
//   serial/N         ties that to one assignment of the profile
//   via/jobs/UUID    ends any token that was obtained with the job's extra claims when these end
//
// Pure; any thread.
#pragma once

#include "objects/access/identity.hpp"

#include <chrono>

namespace holdfast::api {

/// What Digital Rebar calls an infinite token.
inline constexpr std::chrono::seconds long_token_lifetime = std::chrono::weeks(3 * 52);

/// Stands for the key of a machine in the discovery token, which can only create and read machines.
inline constexpr std::string_view unknown_machine = "unknown";

/// The identity with which boot files are rendered: that of the machine's token. An unknown machine, whose key is
/// empty, reads content like any other, although its token cannot.
[[nodiscard]] user_identity boot_identity(std::string_view uuid);

/// What the agent on a machine needs: itself, its jobs, and what they refer to.
[[nodiscard]] std::vector<claim> machine_claims(std::string_view uuid);
[[nodiscard]] std::vector<claim> profile_claims(std::string_view profile);

// The functions of agent_model.
[[nodiscard]] msg::result<std::vector<claim>> granted_machine_claims(const msg::object_view& view,
                                                                     std::string_view uuid,
                                                                     std::span<const std::string> grants);
[[nodiscard]] std::vector<std::string> default_machine_grants(const identity& issuer);
[[nodiscard]] std::vector<std::string> changed_machine_grants(const msg::change& change);
[[nodiscard]] std::vector<std::string> token_conditions(const identity& issuer, std::string_view holder);
[[nodiscard]] bool token_conditions_hold(const msg::object_view& view, std::span<const std::string> grants);

[[nodiscard]] bool is_machine(const identity& who);
/// Whether `who` has all these claims, in every tenant.
[[nodiscard]] bool holds_claims(const msg::object_view& view, const identity& who,
                                const std::vector<claim>& claims);
/// Whether `who` has the machine's unrestricted token, or could obtain it.
[[nodiscard]] bool can_act_as_machine(const msg::object_view& view, const identity& who,
                                      std::string_view uuid);

/// Signs tokens of one machine. The caller checks that `issuer` may have them. The arguments outlive this.
class machine_token_signer {
public:
  /// Throws api_error 404 if the machine does not exist.
  machine_token_signer(const msg::object_view& view, const identity& issuer, std::string_view uuid,
                       msg::log_time now);

  [[nodiscard]] std::string for_machine(std::chrono::seconds lifetime) const;
  [[nodiscard]] std::string for_job(std::string_view job) const;
  [[nodiscard]] std::string for_profile(std::string_view profile, std::chrono::seconds lifetime) const;

private:
  const msg::object_view& view_;
  const identity& issuer_;
  user_record holder_;
  msg::log_time now_;
};

} // namespace holdfast::api
