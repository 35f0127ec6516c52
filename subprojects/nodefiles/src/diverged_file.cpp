#include "nodefiles/diverged_file.hpp"

#include "store/file_path.hpp"
#include "store/file_records.hpp"
#include "store/key_records.hpp"
#include "util/json_depth.hpp"
#include "util/json_fields.hpp"

#include <algorithm>
#include <set>

namespace holdfast::standby {

namespace {

/// Store prefixes that begin so are the server's own.
constexpr char hidden_mark = '_';
constexpr std::uint64_t file_line_format = 2;
constexpr std::uint64_t record_line_format = 3;

/// The revision that the writer of `tx` saw there.
std::optional<std::uint64_t> revision_before(const msg::transaction& tx, const msg::mutation& change) {
  for (const auto& seen : tx.preconditions) {
    if (seen.prefix != change.prefix || seen.key != change.key)
      continue;
    if (seen.expect == msg::expectation::absent)
      return 0;
    if (seen.expect == msg::expectation::revision)
      return seen.rev.value;
  }
  return std::nullopt;
}

/// Its records are described in etcd/records.hpp. Only compaction removes one; a deleted key has a last byte of 1.
constexpr std::string_view etcd_keys_prefix = "_etcd_keys";

std::string escaped_etcd_key(std::string_view key) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string out;
  for (const char one : key) {
    const unsigned byte = static_cast<unsigned char>(one);
    if (byte >= ' ' && byte <= '~' && byte != '\\')
      out += one;
    else
      out += {'\\', 'x', digits[byte >> 4U], digits[byte & 0xfU]};
  }
  return out;
}

/// The prefix under which a user's write to one of the server's own prefixes is listed; empty for any other change.
/// `with_lifetime` has the keys that belong to their holders, which notice the loss themselves.
std::string_view listed_prefix(const msg::mutation& change, const std::set<std::string_view>& with_lifetime) {
  if (change.prefix == "_passwords")
    return change.json ? diverged_passwords_prefix : ""; // otherwise the user's deletion is listed
  if (change.prefix == "_contents")
    return change.key == "BasicStore" ? "" : diverged_packs_prefix; // every node has that one
  const bool is_users_key = change.prefix == msg::keys_prefix && !change.key.starts_with(".holdfast/");
  return is_users_key && !with_lifetime.contains(change.key) ? diverged_keys_prefix : "";
}

/// Those that get a lifetime, or had one and are deleted.
std::set<std::string_view> keys_with_lifetime(const msg::transaction& tx) {
  std::set<std::string_view> stored;
  for (const auto& one : tx.mutations)
    if (one.prefix == msg::keys_prefix && one.json)
      stored.insert(one.key);
  std::set<std::string_view> out;
  for (const auto& one : tx.mutations)
    if (one.prefix == msg::key_lifetimes_prefix && (one.json || !stored.contains(one.key)))
      out.insert(one.key);
  return out;
}

/// An object may be as deep as the store takes it; its line is one level more.
bool read_line(std::string_view line, rapidjson::Document& out) {
  if (msg::nested_deeper(line, msg::own_text_depth + 1))
    return false;
  out.Parse<rapidjson::kParseIterativeFlag | rapidjson::kParseValidateEncodingFlag>(line.data(), line.size());
  return !out.HasParseError() && out.IsObject();
}

auto head_json(auto& head) {
  return json::object([&head](auto& map) {
    map("Epoch", head.epoch.number, "Node", head.epoch.node, "From", head.from, "To", head.to);
    map("Active", head.active);
  });
}

/// `format` is 0 for an object's line, which has none.
auto change_json(auto& change, std::uint64_t& format) {
  return json::object([&](auto& map) {
    map("Index", change.index, "Time", change.time_ms, "Principal", change.principal);
    map("Prefix", change.prefix, "Key", change.key, "Format", json::if_set(format));
    map("Replaced", change.replaced, "Object", json::required(json::verbatim(change.object)));
  });
}

std::optional<diverged_change> change_in(const rapidjson::Value& from) {
  diverged_change out;
  std::uint64_t format = 0;
  auto line = change_json(out, format);
  if (!json::read_value(from, line) || out.index == 0 || out.prefix.empty() || out.key.empty())
    return std::nullopt;
  out.is_file = format == file_line_format;
  return out;
}

} // namespace

std::string to_line(const diverged_head& head) {
  return json::encode(head_json(head)) + '\n';
}

std::string to_lines(std::uint64_t index, const msg::transaction& change, std::uint64_t& hidden) {
  std::string out;
  const auto with_lifetime = keys_with_lifetime(change);
  for (const auto& one : change.mutations) {
    const bool is_users_file = !one.key.ends_with('/') && !msg::is_unpacked_name(one.prefix, one.key);
    const auto file_kind = is_users_file ? msg::public_name(one.prefix) : std::string_view();
    const bool is_etcd_key = one.prefix == etcd_keys_prefix && one.json;
    const auto listed = change.principal == "system" ? "" : listed_prefix(one, with_lifetime);
    if (!is_etcd_key && file_kind.empty() && listed.empty() &&
        (one.prefix.empty() || one.prefix.front() == hidden_mark)) {
      ++hidden;
      continue;
    }
    const auto time_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(0, change.time.ms));
    diverged_change line{index, time_ms, change.principal, one.prefix, one.key, std::nullopt};
    std::uint64_t format = 0;
    if (is_etcd_key) {
      line.prefix = diverged_etcd_prefix;
      line.key = escaped_etcd_key(one.key);
      line.object = one.json->ends_with('\1') ? "null" : "{}";
    } else {
      if (!listed.empty() || !file_kind.empty()) {
        line.prefix = listed.empty() ? file_kind : listed;
        format = listed.empty() ? file_line_format : record_line_format;
      }
      line.replaced = revision_before(change, one);
      const bool only_named = one.json && !listed.empty() && listed != diverged_keys_prefix;
      line.object = only_named ? "{}" : one.json.value_or("null");
    }
    out += json::encode(change_json(line, format)) + '\n';
  }
  return out;
}

std::string last_line(std::uint64_t hidden) {
  return json::encode_object("Hidden", hidden) + '\n';
}

std::optional<diverged_text> parse_diverged(std::string_view text) {
  diverged_text out;
  bool begun = false;
  while (!text.empty()) {
    const auto end = text.find('\n');
    rapidjson::Document line;
    if (end == std::string_view::npos || !read_line(text.substr(0, end), line))
      return std::nullopt;
    text.remove_prefix(end + 1);
    if (!begun) {
      auto head = head_json(out.head);
      begun = true;
      if (!json::read_value(line, head) || out.head.epoch.number == 0 || out.head.from == 0)
        return std::nullopt;
    } else if (line.HasMember("Hidden")) {
      out.hidden = msg::number_at(line, "Hidden");
      return text.empty() ? std::optional(std::move(out)) : std::nullopt;
    } else {
      auto change = change_in(line);
      if (!change)
        return std::nullopt;
      out.changes.push_back(std::move(*change));
    }
  }
  return std::nullopt;
}

} // namespace holdfast::standby
