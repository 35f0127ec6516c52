#include "nodefiles/member_key.hpp"

#include "util/base64.hpp"

#include <cstdint>
#include <filesystem>
#include <system_error>

namespace holdfast::cluster {

namespace {

constexpr const char* member_key_name = "member.key";
constexpr std::size_t longest_key_file = 256;

std::optional<net::private_key> parse_key(std::string text) {
  if (text.ends_with('\n'))
    text.pop_back();
  const auto raw = net::from_base64(text);
  if (!raw)
    return std::nullopt;
  try {
    return net::private_key::from_raw({reinterpret_cast<const std::uint8_t*>(raw->data()), raw->size()});
  } catch (const net::identity_error&) {
    return std::nullopt;
  }
}

std::optional<net::private_key> make_key(const std::string& folder, io_error& error) {
  auto key = net::private_key::generate();
  const auto raw = key.raw();
  const std::string_view bytes(reinterpret_cast<const char*>(raw.view().data()), raw.view().size());
  error = write_atomically(real_files(), folder, member_key_name, net::to_base64(bytes) + "\n");
  return error.empty() ? std::optional(std::move(key)) : std::nullopt;
}

/// Whoever could read the key may have taken it. Empty, or what was found.
std::string close_to_others(const std::string& path, io_error& error) {
  namespace fs = std::filesystem;
  constexpr auto others = fs::perms::group_all | fs::perms::others_all;
  std::error_code failed;
  const auto rights = fs::status(path, failed).permissions();
  if (!failed && (rights & others) == fs::perms::none)
    return {};
  if (!failed)
    fs::permissions(path, fs::perms::owner_read | fs::perms::owner_write, failed);
  if (failed)
    error = path + ": " + failed.message();
  return path + " was readable by other users of this host; its permissions are now fixed. If it may have "
                "been read, remove this node from its cluster (holdfast system ha remove --hostile), delete "
                "the file, and re-enroll the node";
}

} // namespace

std::optional<stored_key> load_member_key(const std::string& root, bool afresh, io_error& error) {
  const auto folder = root + "/raft";
  const auto path = folder + "/" + member_key_name;
  std::string note;
  const auto text = afresh ? std::nullopt : read_state_file(real_files(), path, longest_key_file, error);
  if (!error.empty())
    return std::nullopt;
  auto key = text ? parse_key(*text) : std::nullopt;
  if (key) {
    note = close_to_others(path, error);
  } else {
    if (text) {
      const auto aside = keep_aside(real_files(), folder, member_key_name, error);
      note = path + " was corrupt and is kept as " + aside +
             ": if the other members refuse this node now, re-enroll it (holdfast system ha enroll URL USER "
             "PASSWORD), which keeps its data";
    }
    if (error.empty())
      key = make_key(folder, error);
  }
  if (!error.empty() || !key)
    return std::nullopt;
  return stored_key{std::move(*key), std::move(note)};
}

} // namespace holdfast::cluster
