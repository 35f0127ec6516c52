// Files, ISOs and plugin providers as objects of the replicated store. A name is an object; its content is a blob,
// named by its SHA-256, which travels outside the log. Pure; any thread.
//
//   prefix       key              object                                         written by the active's
//   _files       a/b.img          {"Size":n,"Sha256":"<64 hex>","Time":<ms of log time>}   API; transfer (adopted files)
//   _files       a/               {}  a directory                                API; transfer
//   _isos        as _files
//   _providers   name             as _files                                      API
//   _bodies      <64 hex>         "base64" of at most 64 KiB                     API; deleted by transfer
//   _job_logs    <uuid>/parts     {"Parts":[{"Sha256":"<64 hex>","Size":n},…]}, see subprojects/rebar/include/rebar/jobs/job_log.hpp   API
//
// Every name is written with a precondition on its own revision or absence, so the two writers cannot undo one another.
// A small body is in _bodies until a majority has it as a synced file. Requirements: PRE-06, PRE-19, C-28.
#pragma once

#include "store/transaction.hpp"

#include <algorithm>
#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {

inline constexpr std::string_view files_prefix = "_files";
inline constexpr std::string_view isos_prefix = "_isos";
inline constexpr std::string_view providers_prefix = "_providers";
inline constexpr std::string_view bodies_prefix = "_bodies";
inline constexpr std::string_view logged_jobs_prefix = "_job_logs";
/// Prefixes whose objects name blobs.
inline constexpr std::array<std::string_view, 4> naming_prefixes = {files_prefix, isos_prefix,
                                                                    providers_prefix, logged_jobs_prefix};

/// False for what never names a blob: of the objects of a job's log only the list of its parts does.
[[nodiscard]] constexpr bool may_name_blobs(std::string_view prefix, std::string_view key) {
  return prefix != logged_jobs_prefix || key.ends_with("/parts");
}

/// Longest body that rides in the log, in bytes.
inline constexpr std::size_t small_body = std::size_t{64} << 10;

struct blob_id {
  std::array<std::uint8_t, 32> sha256{};
  auto operator<=>(const blob_id&) const = default;
};
/// 64 lower-case digits.
[[nodiscard]] std::string to_string(const blob_id& id);
/// Nothing unless the text is 64 digits, of either case.
[[nodiscard]] std::optional<blob_id> parse_blob_id(std::string_view text);

struct blob {
  blob_id id;
  std::uint64_t size = 0; ///< bytes
  auto operator<=>(const blob&) const = default;
};

/// What the object of a name says.
struct file_record {
  blob content;
  log_time time;
  bool operator==(const file_record&) const = default;
};
/// HTTP dates, rsync and make compare whole seconds, so each version of a file gets a later one, whatever the clock says.
[[nodiscard]] constexpr log_time next_file_time(log_time previous, log_time now) {
  return {std::max(now.ms, (previous.ms / 1000 + 1) * 1000)};
}

[[nodiscard]] std::string to_json(const file_record& record);
/// Nothing for a directory, and for what is no such object.
[[nodiscard]] std::optional<file_record> parse_file_record(std::string_view json);

/// The blobs that an object under one of naming_prefixes names: one for a file, the parts of a job's log, none for a
/// directory.
[[nodiscard]] std::vector<blob> blobs_named_by(std::string_view prefix, std::string_view json);

/// What the API calls these objects, and the type of their events: "files", "isos", "plugin_providers". Empty: they are
/// shown to nobody.
[[nodiscard]] constexpr std::string_view public_name(std::string_view prefix) {
  return prefix == files_prefix       ? "files"
         : prefix == isos_prefix      ? "isos"
         : prefix == providers_prefix ? "plugin_providers"
                                      : "";
}
/// The other way round. Empty: there is none.
[[nodiscard]] constexpr std::string_view store_prefix(std::string_view name) {
  return name == "files"              ? files_prefix
         : name == "isos"             ? isos_prefix
         : name == "plugin_providers" ? providers_prefix
                                      : "";
}

} // namespace holdfast::msg

template <>
struct std::hash<holdfast::msg::blob_id> {
  std::size_t operator()(const holdfast::msg::blob_id& id) const noexcept {
    std::size_t out = 0;
    for (std::size_t i = 0; i < sizeof out; ++i) // a digest is as good as any hash of it
      out = out << 8U | id.sha256[i];
    return out;
  }
};
