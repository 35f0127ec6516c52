#include "tools/client/known_node.hpp"

#include "net/http/http_client.hpp"
#include "tools/client/documents/json_access.hpp"

#include <algorithm>
#include <array>

namespace holdfast::cli {

namespace {

constexpr std::size_t sha256_digits = 64;

value strings(const auto& from, document::AllocatorType& alloc) {
  value out{rapidjson::kArrayType};
  for (const auto& one : from)
    out.PushBack(value{one.c_str(), alloc}, alloc);
  return out;
}

bool is_or_under(const std::string& path, const std::string& what) {
  return path == what || path.rfind(what + "/", 0) == 0;
}

} // namespace

known_node parse_known_node(const std::string& text_of_file) {
  known_node out;
  document from;
  if (from.Parse(text_of_file.data(), text_of_file.size()).HasParseError() || !from.IsObject())
    return out;
  out.own = text(from, "Own");
  for_each_in(from, "Fingerprints", [&](const value& one) {
    if (one.IsString())
      out.fingerprints.insert(one.GetString());
  });
  for_each_in(from, "Members", [&](const value& one) {
    if (one.IsString())
      out.members.emplace_back(one.GetString());
  });
  out.told_s = std::max<std::int64_t>(0, whole(from, "Told"));
  if (const auto* tokens = object_in(from, "Tokens")) {
    for (const auto& member : tokens->GetObject()) {
      if (member.value.IsString())
        out.tokens[member.name.GetString()] = member.value.GetString();
    }
  }
  return out;
}

std::string to_text(const known_node& node) {
  document out{rapidjson::kObjectType};
  auto& alloc = out.GetAllocator();
  out.AddMember("Own", value{node.own.c_str(), alloc}, alloc);
  out.AddMember("Fingerprints", strings(node.fingerprints, alloc), alloc);
  out.AddMember("Members", strings(node.members, alloc), alloc);
  out.AddMember("Told", node.told_s, alloc);
  value tokens{rapidjson::kObjectType};
  for (const auto& [user, token] : node.tokens)
    tokens.AddMember(value{user.c_str(), alloc}, value{token.c_str(), alloc}, alloc);
  out.AddMember("Tokens", tokens, alloc);
  return to_compact(out) + "\n";
}

void learn_members(known_node& node, const std::string& endpoint, const std::string& shown,
                   const value& peers) {
  std::set<std::string> fingerprints;
  std::vector<std::string> members;
  if (peers.IsArray()) {
    for (const auto& peer : peers.GetArray()) {
      const auto print = text(peer, "ApiFingerprint");
      const auto url = text(peer, "ApiUrl");
      if (print.size() != sha256_digits)
        continue;
      fingerprints.insert(print);
      for (const char* name : {"ClusterFingerprint", "CAFingerprint"}) {
        if (const auto shared = text(peer, name); shared.size() == sha256_digits)
          fingerprints.insert(shared);
      }
      if (!url.empty() && place_of(url) != place_of(endpoint))
        members.push_back(url);
    }
  }
  if (fingerprints.empty()) { // a server that does not tell: what was remembered stands
    return;
  }
  if (!shown.empty())
    node.own = shown;
  if (fingerprints.count(node.own) != 0)
    node.own.clear();
  node.fingerprints = std::move(fingerprints);
  node.members = std::move(members);
}

std::string plain_fingerprint(const std::string& given) {
  std::string out;
  const bool named = given.rfind("SHA256:", 0) == 0 || given.rfind("sha256:", 0) == 0;
  for (const char c : given.substr(named ? 7 : 0)) {
    if (c != ':' && c != ' ')
      out.push_back(c >= 'A' && c <= 'F' ? static_cast<char>(c - 'A' + 'a') : c);
  }
  if (out.size() != sha256_digits || out.find_first_not_of("0123456789abcdef") != std::string::npos)
    throw failure{"'" + given +
                  "' is not a SHA-256 fingerprint: expected 64 hexadecimal digits, as `openssl x509 -noout "
                  "-fingerprint -sha256 -in server.crt` prints them on the node"};
  return out;
}

std::string place_of(const std::string& endpoint) {
  std::string why;
  const auto url = net::parse_url(endpoint, default_api_port, why);
  return url ? url->host + " " + std::to_string(url->port) : endpoint;
}

std::string changed_certificate(const std::string& endpoint, const std::string& shown) {
  return "the server at " + endpoint +
         " presented a different certificate than before; no credentials were sent. Another host may be "
         "impersonating it. If the node was reinstalled or has a new certificate, compare on the node: "
         "openssl x509 -noout -fingerprint -sha256 -in server.crt (in its base root); for a cluster "
         "certificate, see ClusterFingerprint in `holdfast system ha peers`. If it matches, repeat the "
         "command once with --fingerprint " +
         shown;
}

bool concerns_one_node(const std::string& path) {
  static constexpr std::array<const char*, 8> of_the_cluster{
      "system/consensus/peers",  "system/consensus/leader",       "system/consensus/active",
      "system/consensus/ticket", "system/consensus/introduction", "system/consensus/transfer",
      "system/consensus/node",   "system/consensus/failOverSafe"};
  if (std::any_of(of_the_cluster.begin(), of_the_cluster.end(),
                  [&path](const char* one) { return is_or_under(path, one); }))
    return false;
  return path == "info" || path == "logs" || is_or_under(path, "system");
}

bool may_be_repeated(const std::string& path) {
  static constexpr std::array<const char*, 3> harmless{"system/consensus/failOverSafe",
                                                       "system/consensus/ticket", "system/consensus/enroll"};
  return !is_or_under(path, "system") || std::find(harmless.begin(), harmless.end(), path) != harmless.end();
}

} // namespace holdfast::cli
