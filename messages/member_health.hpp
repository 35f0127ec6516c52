// The health of one member: facts only, and no secrets. Other members are named by their ConsensusID.
#pragma once

#include "messages/files.hpp"
#include "messages/installed_program.hpp"
#include "messages/vip.hpp"
#include "util/error_table.hpp"

namespace holdfast::msg {

struct vip_report {
  vip_status status{};
  std::string consensus_id{};
  std::string mode{}; ///< none, load-balanced, address or script
  std::string address{};
  std::string interface {};
  std::string script{};
  std::string holder{};
  std::uint64_t term = 0;
};

struct peer_health {
  std::string consensus_id{};
  std::string name{};
  std::string api_url{};
  bool observer = false;
  bool votes = false;
  std::optional<bool> without_console{};
  std::optional<std::string> version{};
  std::optional<bool> silent{};
  std::optional<std::int64_t> clock_offset_us{};
  std::optional<std::int64_t> clock_error_us{};
  static void fields(auto& self, auto&& map) {
    map("ConsensusID", self.consensus_id, "Name", self.name, "ApiUrl", self.api_url, "Observer",
        self.observer, "Votes", self.votes, "WithoutConsole", self.without_console, "Version", self.version,
        "Silent", self.silent, "ClockOffsetUs", self.clock_offset_us, "ClockErrorUs", self.clock_error_us);
  }
};

/// Times are in seconds.
struct certificate_dates {
  std::uint64_t ends = 0;
  std::uint64_t made = 0;
  std::uint64_t newest_root = 0;
  std::uint64_t newest_root_made = 0;
  std::uint64_t newest_root_ends = 0;
  std::int64_t root_rotation = 0;
  static void fields(auto& self, auto&& map) {
    map("CertificateEnds", self.ends, "CertificateMade", self.made, "NewestRoot", self.newest_root,
        "NewestRootMade", self.newest_root_made, "NewestRootEnds", self.newest_root_ends, "RootRotation",
        self.root_rotation);
  }
};

struct refused_certificate {
  std::string consensus_id{};
  std::string why{};
  std::int64_t ago_ms = 0;
  static void fields(auto& self, auto&& map) {
    map("ConsensusID", self.consensus_id, "Why", self.why, "AgoMs", self.ago_ms);
  }
};

/// The part that the actor `api` knows.
struct api_health {
  bool default_password = false;
  std::int64_t certificate_ends_s = 0;
  std::optional<std::uint64_t> log_bytes{};
  std::optional<std::uint64_t> log_limit_bytes{};
  std::optional<std::string> not_in_backups{};
  static void fields(auto& self, auto&& map) {
    map("DefaultPassword", self.default_password, "ApiCertificateEnds", self.certificate_ends_s,
        "JobLogBytes", self.log_bytes, "JobLogLimitBytes", self.log_limit_bytes, "NotInBackups",
        self.not_in_backups);
  }
};

struct actor_trend {
  std::string name{};
  std::uint64_t mailbox = 0;
  std::uint64_t stuck_s = 0;
  bool growing = false;
  std::uint64_t restarts = 0;
  static void fields(auto& self, auto&& map) {
    map("Name", self.name, "Mailbox", self.mailbox, "StuckS", self.stuck_s, "Growing", self.growing,
        "Restarts", self.restarts);
  }
};

/// The part that the actor `health` knows.
struct health_trends {
  std::uint64_t disk_full_in_s = 0; ///< 0: not in sight
  std::vector<actor_trend> actors{};
  static void fields(auto& self, auto&& map) {
    map("DiskFullInS", self.disk_full_in_s, "Actors", self.actors);
  }
};

/// The actor `cluster` fills all but the last two. The part of an actor that did not respond is empty.
struct member_health {
  std::string consensus_id{};
  std::string name{};
  std::string kernel{};
  std::int64_t time_ms = 0;
  raft::limits limits{};
  consensus_status consensus{};
  std::optional<log_digest> log{};
  std::int64_t log_response_us = 0;
  files_status_ptr files{};
  std::optional<vip_report> vip{};
  std::vector<link_row> links{};
  std::vector<actor_row> actors{};
  std::vector<peer_health> members{};
  std::vector<persistent_error> errors{};
  std::optional<certificate_dates> certificates{};
  std::vector<refused_certificate> refused{};
  installed_program installed{};
  bool supervised = false;
  bool joining = false;
  bool copied = false;
  bool key_unknown = false;
  std::uint64_t format = 0;
  std::uint64_t upgraded_s = 0;
  std::uint64_t state_differs = 0; ///< the log index; 0: it does not
  std::uint64_t backup_bytes = 0;
  std::optional<std::uint64_t> backup_age_s{};
  std::string vote_waits{};
  std::optional<api_health> api{};
  std::optional<health_trends> trends{};
};

using member_health_ptr = std::shared_ptr<const member_health>;

} // namespace holdfast::msg
