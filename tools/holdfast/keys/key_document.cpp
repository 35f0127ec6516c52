#include "tools/holdfast/keys/key_document.hpp"

#include "store/key_records.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "util/base64.hpp"
#include "util/json_fields.hpp"
#include "util/limit_values.hpp"
#include "util/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <ostream>

namespace holdfast::cli {

namespace {

constexpr std::uint64_t key_export_format = 1;

/// The fields are those that `kv list` prints.
struct exported_key {
  std::string key;
  std::optional<std::string> plain;
  std::optional<std::string> base64;
  std::optional<bool> sealed;
  std::optional<std::uint64_t> ttl_ms;
  std::optional<bool> revoked;
  static void fields(auto& self, auto&& map) {
    map("Key", self.key, "Value", self.plain, "Base64", self.base64);
    map("Sealed", self.sealed, "TtlMs", self.ttl_ms, "Revoked", self.revoked);
  }
};

/// Text that editors, terminals and other JSON tools pass on unchanged.
bool is_plain_text(std::string_view bytes) {
  return msg::valid_utf8(bytes) && std::ranges::none_of(bytes, [](unsigned char c) {
           return c == 0x7f || (c < ' ' && c != '\t' && c != '\n' && c != '\r');
         });
}

/// jq writes null for a field that its input lacks.
void remove_null_fields(value& object) {
  for (auto at = object.MemberBegin(); at != object.MemberEnd();)
    at = at->value.IsNull() ? object.EraseMember(at) : at + 1;
}

using export_field = std::pair<std::string_view, bool (value::*)() const>;

/// The shared codec ignores unknown and mistyped fields, but a misspelt `Sealed` must not expose a secret.
void require_export_fields(const value& object, const std::string& where,
                           std::initializer_list<export_field> known) {
  if (!object.IsObject())
    throw failure{where + " is not an object"};
  for (const auto& [name, field] : object.GetObject()) {
    const auto* found = std::ranges::find(known, json::text(name), &export_field::first);
    const char* defect = found == known.end()                               ? "is unknown"
                         : json::member(object, json::text(name)) != &field ? "appears twice"
                         : !field.IsNull() && !(field.*found->second)()     ? "has the wrong type"
                                                                            : nullptr;
    if (defect != nullptr)
      throw failure{
          fmt::format("{}: the field {} {}", where, printable(json::text(name).substr(0, 64)), defect)};
  }
}

key_entry parse_exported_key(const value& row, const std::string& where) {
  using std::chrono::milliseconds;
  const auto has = [&row](const char* name) {
    const auto* found = json::member(row, name);
    return found != nullptr && !found->IsNull();
  };
  const auto refuse = [&where](const std::string& why) { return failure{where + ": " + why}; };
  key_entry out{std::nullopt, flag(row, "Sealed"), number(row, "TtlMs"), flag(row, "Revoked")};
  if (has("Value") == has("Base64"))
    throw refuse(out.sealed && !has("Value") ? "the sealed value is missing: export it with --decode"
                                             : "it needs either Value or Base64");
  out.bytes = has("Value") ? text(row, "Value") : net::from_base64(json::text_at(row, "Base64"));
  if (!out.bytes)
    throw refuse("Base64 is not valid base64");
  if (has("Value") && !msg::valid_utf8(*out.bytes))
    throw refuse("Value is not UTF-8: save the file as UTF-8, or use Base64");
  if (out.bytes->size() > msg::limit_of::key_value)
    throw refuse(fmt::format("a value has at most {} bytes", msg::limit_of::key_value));
  constexpr auto shortest = static_cast<std::uint64_t>(milliseconds(std::chrono::seconds(1)).count());
  constexpr auto longest = static_cast<std::uint64_t>(milliseconds(std::chrono::days(365)).count());
  if ((has("TtlMs") || out.revoked) && (out.ttl_ms < shortest || out.ttl_ms > longest))
    throw refuse(fmt::format("TtlMs must be from {} to {}", shortest, longest));
  return out;
}

const value& exported_rows(const value& exported) {
  if (exported.IsArray())
    return exported;
  if (number(exported, "Format") > key_export_format)
    throw failure{"the export was written by a newer release: import it with that release's CLI"};
  // A response of GET kv also has Keys, but with base64 in Value.
  const auto* rows = json::member(exported, "Keys");
  if (number(exported, "Format") != key_export_format || rows == nullptr || !rows->IsArray())
    throw failure{"the input is not the output of `kv export` or `kv list`: it lacks Format or Keys"};
  require_export_fields(exported, "the export",
                        {{"Format", &value::IsUint64},
                         {"Prefix", &value::IsString},
                         {"Revision", &value::IsUint64},
                         {"Keys", &value::IsArray}});
  return *rows;
}

} // namespace

void write_key_export(std::ostream& out, const key_snapshot& snapshot) {
  out << fmt::format(R"({{"Format":{},"Prefix":{},"Revision":{},"Keys":[)", key_export_format,
                     json::encode(snapshot.prefix), snapshot.revision);
  const char* separator = "\n";
  for (const auto& [key, entry] : snapshot.keys) {
    if (!entry.bytes)
      throw std::logic_error("an exported key lacks its value");
    exported_key row;
    row.key = key;
    if (is_plain_text(*entry.bytes))
      row.plain = entry.bytes;
    else
      row.base64 = net::to_base64(*entry.bytes);
    if (entry.sealed)
      row.sealed = true;
    if (entry.ttl_ms != 0)
      row.ttl_ms = entry.ttl_ms;
    if (entry.revoked)
      row.revoked = true;
    out << std::exchange(separator, ",\n") << json::encode(row);
  }
  out << "\n]}\n";
}

std::map<std::string, key_entry> parse_key_export(const value& exported) {
  std::map<std::string, key_entry> out;
  for (const auto& row : exported_rows(exported).GetArray()) {
    const auto key = text(row, "Key");
    const auto where =
        fmt::format("key {} ('{}')", out.size() + 1, printable(key.substr(0, msg::limit_of::key_name)));
    require_export_fields(row, where,
                          {{"Key", &value::IsString},
                           {"Value", &value::IsString},
                           {"Base64", &value::IsString},
                           {"Sealed", &value::IsBool},
                           {"TtlMs", &value::IsUint64},
                           {"Revoked", &value::IsBool},
                           {"Revision", &value::IsUint64}});
    if (const auto defect = msg::key_name_defect(key); !defect.empty())
      throw failure{fmt::format("{}: {}", where, defect)};
    if (!out.emplace(key, parse_exported_key(row, where)).second)
      throw failure{where + " appears twice"};
  }
  return out;
}

void encode_transaction_values(document& transaction, value_encoding encoding, const warning_sink& warn) {
  auto* changes = transaction.IsObject() ? json::member(transaction, "Changes") : nullptr;
  if (changes == nullptr || !changes->IsArray())
    return; // the server judges the form
  auto& memory = transaction.GetAllocator();
  std::string ambiguous;
  for (auto& change : changes->GetArray()) {
    if (!change.IsObject())
      continue;
    if (encoding == value_encoding::text)
      remove_null_fields(change);
    const auto key = printable(text(change, "Key"));
    auto* given = json::member(change, "Value");
    if (const auto binary = change.FindMember("Base64"); binary != change.MemberEnd()) {
      if (encoding != value_encoding::text || given != nullptr)
        throw failure{key + ": Base64 takes the place of Value, and needs --text; nothing was changed"};
      binary->name = json::make_text("Value", memory);
    } else if (given == nullptr || !given->IsString()) {
      continue;
    } else if (encoding == value_encoding::text) {
      *given = json::make_text(net::to_base64(json::text(*given)), memory);
    } else if (!net::from_base64(json::text(*given))) {
      throw failure{key + ": Value must be base64; nothing was changed. Add --text if it is text, as `kv "
                          "list` prints it"};
    } else if (encoding == value_encoding::unspecified && ambiguous.empty() && given->GetStringLength() > 0) {
      ambiguous = key;
    }
  }
  if (!ambiguous.empty())
    warn(
        fmt::format("each Value is decoded as base64, starting with that of {}. Add --text if the values are "
                    "text, as `kv list` prints them, or --base64 to confirm",
                    ambiguous));
}

} // namespace holdfast::cli
