#include "tools/holdfast/keys/key_transfer.hpp"

#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/runner/member_client.hpp"
#include "util/base64.hpp"
#include "util/http_status.hpp"
#include "util/json_fields.hpp"
#include "util/limit_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>

namespace holdfast::cli {

namespace {

constexpr int most_snapshot_rounds = 20;
/// As base64, this fits one log entry.
constexpr std::size_t import_batch_bytes = std::size_t{4} << 20;
/// A name is repeated in the records and preconditions of each index, and a sealed value has a header.
constexpr std::size_t copies_of_key_name = 12;
constexpr std::size_t key_record_overhead = 512;

void apply_key_page(const value& page, key_snapshot& into) {
  for (const auto& name : json::array_at(page, "Deleted"))
    into.keys.erase(std::string(json::text(name)));
  for (const auto& row : json::array_at(page, "Keys")) {
    into.keys[text(row, "Key")] = {
        json::member(row, "Value") != nullptr ? net::from_base64(json::text_at(row, "Value")) : std::nullopt,
        flag(row, "Sealed"), number(row, "TtlMs"), flag(row, "Revoked")};
  }
}

struct import_change {
  std::string key;
  std::string base64;
  bool sealed = false;
  std::optional<std::string> ttl;
  static void fields(auto& self, auto&& map) {
    map("Key", self.key, "Value", self.base64, "Sealed", self.sealed, "Ttl", self.ttl);
  }
};

struct import_transaction {
  std::vector<import_change> changes;
  static void fields(auto& self, auto&& map) { map("Changes", self.changes); }
};

/// One key to import. The pointers are into the input.
struct import_step {
  const std::string* key;
  const std::string* bytes; ///< null: the value is there, and only its revocation is missing
  const key_entry* entry;
};

std::string common_key_prefix(const std::map<std::string, key_entry>& keys) {
  const auto& first = keys.begin()->first;
  std::string out(first.begin(), std::ranges::mismatch(first, keys.rbegin()->first).in1);
  out.erase(out.find_last_of('/') + 1); // npos + 1 is 0
  return out;
}

std::vector<import_step> plan_key_import(session& server, const std::map<std::string, key_entry>& keys,
                                         const warning_sink& warn) {
  auto present = read_key_snapshot(server, common_key_prefix(keys), false).keys;
  std::vector<import_step> out;
  for (const auto& [key, wanted] : keys) {
    if (!wanted.bytes)
      throw std::logic_error("an imported key lacks its value");
    auto& stored = present[key];
    const bool has_lifetime = stored.ttl_ms != 0;
    if (has_lifetime && !stored.bytes)
      stored.bytes = server.call(make_request("GET", "kv/" + key)).body;
    if (stored.sealed && !stored.bytes) { // without the permission to read it, it counts as different
      if (auto response = server.call_any(make_request("GET", "kv/" + key));
          response.status == http_status::ok)
        stored.bytes = std::move(response.body);
    }
    if (stored.sealed && !wanted.sealed)
      warn(printable(key) + " stays sealed; delete it first to store it in plain text");
    const bool same = stored.bytes == wanted.bytes && stored.ttl_ms == wanted.ttl_ms &&
                      (stored.sealed || !wanted.sealed) && (wanted.revoked || !stored.revoked);
    // Its holder may be running a command under it, so it must not change before it expires.
    if (has_lifetime && !same)
      throw failure{printable(key) +
                    " exists with a lifetime and differs; nothing was imported. Revoke it and wait until it "
                    "expires, or leave it out; --skip-ttl leaves out the keys that have a lifetime"};
    if (!same || stored.revoked != wanted.revoked)
      out.push_back({&key, same ? nullptr : &*wanted.bytes, &wanted});
  }
  return out;
}

std::span<const import_step> next_import_batch(std::span<const import_step> steps) {
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < std::min<std::size_t>(steps.size(), msg::limit_of::key_changes);
       ++count) {
    const auto& step = steps[count];
    bytes +=
        step.key->size() * copies_of_key_name + key_record_overhead + (step.bytes ? step.bytes->size() : 0);
    if (count > 0 && bytes > import_batch_bytes)
      break;
  }
  return steps.first(count);
}

/// Throws error_answer for a refusal.
void write_import_batch(session& server, std::span<const import_step> batch) {
  import_transaction transaction;
  for (const auto& [key, bytes, entry] : batch) {
    if (bytes != nullptr)
      transaction.changes.push_back(
          {*key, net::to_base64(*bytes), entry->sealed,
           entry->ttl_ms == 0 ? std::nullopt : std::optional(fmt::format("{}ms", entry->ttl_ms))});
  }
  if (transaction.changes.empty())
    return;
  auto what = make_request("POST", "kv");
  what.body = json::encode(transaction);
  if (const auto response = server.call_any(std::move(what)); http_status::is_error(response.status))
    throw error_answer{response};
}

void revoke_imported(session& server, std::span<const import_step> batch) {
  for (const auto& step : batch) {
    if (!step.entry->revoked)
      continue;
    const auto response = server.call_any(make_request("POST", "kv/" + *step.key, {{"revoke", "true"}}));
    if (http_status::is_error(response.status) && response.status != http_status::not_found) // it has expired
      throw failure{printable(*step.key) + " was stored, but not revoked: " + error_text(response)};
  }
}

bool is_definite_refusal(const failure& error) {
  const auto* refusal = dynamic_cast<const error_answer*>(&error);
  return refusal != nullptr &&
         (!http_status::is_server_error(refusal->status) || refusal->status == http_status::not_implemented ||
          refusal->status == http_status::insufficient_storage);
}

/// `done` steps are certain, and the `unknown` ones after them may have been applied.
std::string import_outcome(std::span<const import_step> steps, std::size_t done, std::size_t unknown) {
  const auto name = [&steps](std::size_t at) { return printable(*steps[at].key); };
  auto out = fmt::format("{} of {} new or changed keys were imported", done, steps.size());
  if (done > 0)
    out += fmt::format(", from {} to {} in the order of their names", name(0), name(done - 1));
  if (unknown > 0)
    out += fmt::format(". The outcome for {} keys, from {} to {}, is unknown", unknown, name(done),
                       name(done + unknown - 1));
  return out + ". Repeat the command to continue";
}

} // namespace

// The pages of a listing come from different revisions. The changes since its first page correct all of them, and once those
// changes fit one page, the result is the state at that page's revision.
key_snapshot read_key_snapshot(session& server, const std::string& prefix, bool decode) {
  key_snapshot out{prefix, 0, {}};
  const auto page_of = [&](const std::string& after, const std::string& from) {
    return server.get(
        "kv", {{"prefix", prefix}, {"decode", decode ? "true" : "false"}, {"after", after}, {"from", from}});
  };
  std::string cursor;
  for (int round = 0; round < most_snapshot_rounds; ++round) {
    const auto first = page_of(cursor, "");
    if (text(first, "Cursor").empty())
      throw failure{"the server does not support keys"};
    if (flag(first, "Reset")) {
      out.keys.clear();
      cursor.clear();
    }
    apply_key_page(first, out);
    out.revision = number(first, "Revision");
    auto next = text(first, "Next");
    if (next.empty())
      return out;
    while (!next.empty()) {
      const auto page = page_of(cursor, next);
      apply_key_page(page, out);
      next = text(page, "Next");
    }
    cursor = text(first, "Cursor");
  }
  throw failure{
      "the keys change too fast to be read at one revision: pause their writers, or use a longer prefix"};
}

key_import_result import_keys(session& server, const std::map<std::string, key_entry>& keys,
                              const warning_sink& warn) {
  if (keys.empty())
    return {};
  const auto steps = plan_key_import(server, keys, warn);
  for (std::size_t done = 0; done < steps.size();) {
    const auto batch = next_import_batch(std::span(steps).subspan(done));
    bool written = false;
    try {
      write_import_batch(server, batch);
      written = true;
      done += batch.size();
      revoke_imported(server, batch);
    } catch (const failure& error) {
      throw failure{
          fmt::format("{}\n{}", error.what(),
                      import_outcome(steps, done, written || is_definite_refusal(error) ? 0 : batch.size()))};
    }
    if (done < steps.size()) // all that remains of the outcome if this process is killed
      server.config().person.tell(
          fmt::format("imported {} of {} keys, up to {}", done, steps.size(), printable(*batch.back().key)));
  }
  return {steps.size(), keys.size() - steps.size()};
}

} // namespace holdfast::cli
