#include "tools/backup/recovery_keys.hpp"

#include "crypto/random.hpp"
#include "crypto/sealed_value.hpp"
#include "messages/backup_position.hpp"
#include "net/tls/signature.hpp"
#include "nodefiles/state_file.hpp"
#include "store/cluster_records.hpp"
#include "store/key_records.hpp"
#include "store/param_secret.hpp"
#include "store/salts.hpp"
#include "util/comment_lines.hpp"
#include "util/json_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <filesystem>

namespace holdfast::cli {

namespace {

constexpr std::string_view recovery_key_label = "holdfast-recovery-key-1:";
constexpr std::string_view recovery_key_name = "recovery";
constexpr std::size_t recovery_seed_bytes = 32;

/// The key is ASCII, so dropping all other bytes accepts it with a byte order mark, line breaks, or 16-bit characters.
std::string read_recovery_seed(const std::string& path) {
  std::string line;
  for (const char byte : util::without_comment_lines(read_bytes(path))) {
    if (byte > ' ' && byte <= '~')
      line += static_cast<char>(std::tolower(byte));
  }
  if (!line.starts_with(recovery_key_label) ||
      line.size() != recovery_key_label.size() + 2 * recovery_seed_bytes ||
      line.find_first_not_of("0123456789abcdef", recovery_key_label.size()) != std::string::npos)
    throw failure{path + " is not a recovery key: name the file that `holdfast backup key` wrote"};
  return line.substr(recovery_key_label.size());
}

net::sealed_value sealed_in(const value& object) {
  return {msg::text_at(object, "Key"), msg::text_at(object, "Nonce"), msg::text_at(object, "Payload")};
}

struct key_record {
  std::string path;
  std::string id; ///< empty: the file is missing or corrupt
  bool has_certificate = false;
  std::string ca_id;
  net::sealed_value sealed;
};

std::string key_file_name(std::uint64_t number) {
  return fmt::format("{:06}.json", number);
}

/// Oldest first.
std::vector<key_record> read_key_files(const std::string& folder, const backup_record& record) {
  constexpr std::size_t longest = std::size_t{4} << 20;
  std::vector<key_record> out;
  for (std::uint64_t number = 1;; ++number) {
    const auto path = folder + "/keys/" + key_file_name(number);
    cluster::io_error error;
    const auto json = cluster::read_state_file(cluster::real_files(), path, longest, error);
    if (!json && number > record.key_files)
      return out;
    auto& one = out.emplace_back();
    one.path = path;
    document doc;
    if (!json || !has_checksum(*json) || !msg::parse_object(*json, doc))
      continue;
    one.id = msg::text_at(doc, "Id");
    one.has_certificate = msg::flag_at(doc, "HasCertificate");
    one.ca_id = msg::text_at(doc, "CA");
    if (doc.HasMember("Sealed") && doc["Sealed"].IsObject())
      one.sealed = sealed_in(doc["Sealed"]);
  }
}

struct secure_value {
  std::string object; ///< prefix/key, from which its key pair is derived
  std::string param;
  net::sealed_value sealed;
};

bool is_secure_param(const msg::object_view& state, std::string_view name) {
  const auto param = state.get("params", name);
  document doc;
  return param && msg::parse_object(param->json, doc, msg::own_text_depth) && msg::flag_at(doc, "Secure");
}

std::vector<secure_value> secure_values_in(const replay::state_snapshot& state) {
  std::vector<secure_value> out;
  state.scan(msg::sealed_keys_prefix, {}, [&](std::string_view key, const msg::object_ref&) {
    const auto record = json::parse(state.get(msg::keys_prefix, key)->json);
    if (record && !record->HasMember("TtlMs"))
      out.push_back({msg::sealing_name(key), "sealed value", sealed_in((*record)["Sealed"])});
    return true;
  });
  for (const auto& prefix : state.prefixes()) {
    if (prefix.starts_with('_'))
      continue;
    state.scan(prefix, {}, [&](std::string_view key, const msg::object_ref& object) {
      document doc;
      if (std::string_view(object->json).find("\"Payload\"") == std::string_view::npos ||
          !msg::parse_object(object->json, doc, msg::own_text_depth) || !doc.HasMember("Params") ||
          !doc["Params"].IsObject())
        return true;
      for (const auto& param : doc["Params"].GetObject()) {
        if (param.value.IsObject() && param.value.HasMember("Payload") &&
            is_secure_param(state, param.name.GetString()))
          out.push_back({prefix + "/" + std::string(key), param.name.GetString(), sealed_in(param.value)});
      }
      return true;
    });
  }
  return out;
}

/// The secret can be replaced, so the right one for a state is the one that opens most of its values. Returns the others.
std::vector<secure_value> choose_param_secret(const replay::state_snapshot& state,
                                              const std::vector<std::string>& candidates,
                                              std::string& chosen) {
  const auto stored = state.get(msg::cluster_secrets_prefix, msg::secure_param_secret);
  if (!stored || stored->json.starts_with("{\"Val\"")) // a standalone node's log has it unencrypted
    return {};
  const auto all = secure_values_in(state);
  auto fewest = all;
  for (const auto& secret : candidates) {
    auto locked = all;
    std::erase_if(locked, [&](const secure_value& one) {
      return net::box_keys(secret, msg::salted(state, msg::key_salts_prefix, one.object, one.object))
          .open(one.sealed)
          .has_value();
    });
    if (locked.size() <= fewest.size()) {
      fewest = std::move(locked);
      chosen = secret;
    }
  }
  return fewest;
}

std::string describe_loss(const std::vector<secure_value>& values, bool certificate) {
  constexpr std::size_t most_shown = 5;
  std::string out;
  for (std::size_t i = 0; i < std::min(values.size(), most_shown); ++i)
    out += fmt::format("{}{} of {}", i == 0 ? "" : ", ", values[i].param, values[i].object);
  if (!values.empty())
    out = fmt::format("{} secure param value(s) ({}{})", values.size(), out,
                      values.size() > most_shown ? ", ..." : "");
  if (certificate)
    out += out.empty() ? "the installed API certificate" : " and the installed API certificate";
  return out;
}

void write_secret_file(const std::filesystem::path& path, const std::string& content) {
  const auto error = cluster::write_atomically(cluster::real_files(), path.parent_path().string(),
                                               path.filename().string(), content);
  if (!error.empty())
    throw folder_failure{error};
}

} // namespace

std::string make_recovery_key(const std::string& path) {
  if (path != "-" && !std::filesystem::exists(path))
    write_secret_file(std::filesystem::absolute(path),
                      std::string(recovery_key_label) + net::random_hex(recovery_seed_bytes) + "\n");
  return net::box_keys(read_recovery_seed(path), recovery_key_name).public_key();
}

std::uint64_t store_secrets(const std::string& folder, const backup_record& record, const std::string& json) {
  const auto files = read_key_files(folder, record);
  document doc;
  if (!msg::parse_object(json, doc) || (!files.empty() && files.back().id == msg::text_at(doc, "Id")))
    return files.size();
  std::filesystem::create_directories(folder + "/keys");
  write_secret_file(folder + "/keys/" + key_file_name(files.size() + 1), with_checksum(json));
  return files.size() + 1;
}

std::vector<std::string> check_key_files(const std::string& folder, const backup_record& record) {
  std::vector<std::string> out;
  for (const auto& file : read_key_files(folder, record)) {
    if (file.id.empty())
      out.push_back(
          file.path +
          " is missing or corrupt: run the backup again, then copy the newest file in keys/ over it");
  }
  return out;
}

recovered_secrets recover_secrets(const std::string& folder, const backup_record& record,
                                  const replay::state_snapshot& state, const std::string& key_file) {
  const net::box_keys keys(key_file.empty() ? "none" : read_recovery_seed(key_file), recovery_key_name);
  recovered_secrets out;
  std::vector<std::string> candidates;
  bool sealed = false;
  bool opened = false;
  bool certificate_lost = false;
  const auto global = msg::read_cluster_facts(state).global;
  const auto stored_ca = msg::read_api_ca(state); // a standalone node's log has it unencrypted
  out.ca = stored_ca.value_or(msg::api_ca_record{});
  std::string newest_ca;
  for (const auto& file : read_key_files(folder, record)) {
    if (!file.ca_id.empty())
      newest_ca = file.ca_id;
    sealed = sealed || !file.sealed.payload.empty();
    out.encrypted = sealed || file.id.empty();
    const auto plain = key_file.empty() ? std::nullopt : keys.open(file.sealed);
    const auto secrets = plain ? json::decode<msg::backup_secrets>(*plain) : std::nullopt;
    if (!secrets) {
      certificate_lost = certificate_lost || file.has_certificate;
      continue;
    }
    opened = true;
    certificate_lost = false;
    if (!secrets->param_secret.empty() && std::ranges::count(candidates, secrets->param_secret) == 0)
      candidates.push_back(secrets->param_secret);
    if (file.has_certificate) { // the newest, because an earlier one may have expired
      out.certificate = secrets->cert;
      out.certificate_key = secrets->key;
      out.of_cluster = global && global->consensus_enabled && !secrets->of_member;
    }
    out.ca = secrets->ca.value_or(out.ca);
  }
  // Only the newest CA will do, whatever point is restored: an earlier one was replaced because its key had leaked.
  if (!out.ca.cert.empty() && !newest_ca.empty() && net::pem_fingerprint(out.ca.cert) != newest_ca)
    out.ca.revoke();
  out.ca.kept.clear();
  out.ca_lost = out.ca.cert.empty() && (!stored_ca || !newest_ca.empty());
  if (!key_file.empty() && sealed && !opened)
    throw failure{key_file + " is not the recovery key of " + folder +
                  ". Name the key that was set when the backup was made"};
  if (!key_file.empty() && !out.encrypted)
    throw failure{key_file + " is not the recovery key of " + folder +
                  ": that backup was made without one, perhaps of another cluster. Name the right backup, or "
                  "omit --recovery-key to restore this one"};
  out.lost = describe_loss(choose_param_secret(state, candidates, out.param_secret), certificate_lost);
  return out;
}

void require_known_ca(const std::string& folder, const backup_record& record, const std::string& trusted) {
  constexpr std::string_view begin = "-----BEGIN CERTIFICATE-----";
  const auto files = read_key_files(folder, record);
  const auto pem = read_bytes(trusted);
  if (pem.find(begin) == std::string::npos)
    throw failure{trusted + " holds no PEM certificate: name the file that clients trust"};
  for (auto at = pem.find(begin); at != std::string::npos; at = pem.find(begin, at + 1)) {
    try {
      if (std::ranges::count(files, net::pem_fingerprint(pem.substr(at)), &key_record::ca_id) > 0)
        return;
    } catch (const net::identity_error& error) {
      throw failure{trusted + " holds an invalid certificate: " + error.what()};
    }
  }
  throw failure{"the API CA of " + folder + " is not in " + trusted +
                ": it is the backup of another cluster, was made before the CA was replaced, or has no "
                "API CA, as is usual for a pair. Name another backup or the trust file of that time, or omit "
                "--expect-ca to restore this one"};
}

bool encrypts_secrets(const replay::state_snapshot& state) {
  return state.get(msg::cluster_secrets_prefix, "seal") != nullptr;
}

std::string clear_key_warning(const std::string& folder) {
  return "warning: this backup has a private key in clear text from when its source was standalone. Run `" +
         backup_command("archive", folder) + "`, back up again, and delete the earlier backup and its copies";
}

std::string recovery_warning(const std::string& folder, const backup_record& record,
                             const replay::state_snapshot& state) {
  const auto files = read_key_files(folder, record);
  if (!files.empty() && !files.back().sealed.payload.empty())
    return {};
  const auto secrets = recover_secrets(folder, record, state, {});
  auto lost = secrets.lost;
  if (secrets.ca_lost)
    lost += lost.empty() ? "the API CA that clients trust" : ", and the API CA that clients trust";
  return lost.empty() ? std::string()
                      : "warning: this backup has no recovery key, so a restore would lose " + lost +
                            ". Run `holdfast backup key FILE`, then back up again";
}

} // namespace holdfast::cli
