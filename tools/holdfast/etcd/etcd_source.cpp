#include "tools/holdfast/etcd/etcd_source.hpp"

#include <boost/url/parse.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <thread>

namespace holdfast::cli {

namespace {

namespace pb = etcd::pb;

constexpr std::uint16_t etcd_client_port = 2379;
constexpr std::int64_t first_page_keys = 16;
/// Long enough for an election or a restart of the source.
constexpr std::chrono::seconds source_retry_time{15};
constexpr std::chrono::milliseconds source_retry_pause{200};

std::string explain_source_failure(const etcd_source_options& source, const grpc_failure& error) {
  switch (error.kind) {
  case grpc_failure::cause::untrusted_server:
    return fmt::format(
        "the certificate of {} is not trusted ({}): give its CA with --source-ca, and use a name "
        "or address that the certificate lists",
        source.url, error.what());
  case grpc_failure::cause::client_certificate:
    return fmt::format("{} {} ({}): give one that it trusts with --source-cert and --source-key", source.url,
                       source.tls.cert.empty() ? "requires a client certificate"
                                               : "refused the client certificate",
                       error.what());
  case grpc_failure::cause::other_protocol:
    return fmt::format(
        "{} does not respond as etcd v3 ({}): check that this is etcd's client port, and whether "
        "it uses http:// or https://",
        source.url, error.what());
  case grpc_failure::cause::unreachable:
    break;
  }
  return fmt::format("cannot reach {} ({}): check the URL, and that etcd is running", source.url,
                     error.what());
}

std::string explain_source_refusal(const etcd_source_options& source, const grpc_reply& reply) {
  const auto says = [&reply](const char* words) { return reply.error.find(words) != std::string::npos; };
  const char* advice = "repeat the command when the source is healthy";
  if (reply.code == grpc_code::out_of_range && says("compacted"))
    advice =
        "it was compacted during the import. Stop its clients, pause its compaction, and repeat the command";
  else if (says("authentication failed"))
    advice = "check --source-user and the password";
  else if (says("user name is empty") || says("user name not found") ||
           reply.code == grpc_code::unauthenticated)
    advice = "log in with --source-user";
  else if (reply.code == grpc_code::permission_denied)
    advice = "give --source-user a user that may read all keys, such as root";
  else if (reply.code == grpc_code::unimplemented)
    advice = "it does not serve etcd v3. Give the client URL of etcd 3.4 or later";
  return fmt::format("{} refused the request ({}): {}", source.url, reply.error, advice);
}

pb::RangeRequest range_of_all_keys() {
  pb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_range_end(std::string(1, '\0'));
  return request;
}

/// 0 if it is invalid. Boost 1.81's port_number() wraps around.
std::uint16_t port_of_etcd_url(const boost::urls::url_view& url) {
  const auto digits = url.port();
  std::uint16_t port = url.has_port() ? 0 : etcd_client_port;
  std::from_chars(digits.data(), digits.data() + digits.size(), port);
  return port;
}

grpc_address checked_source_address(const etcd_source_options& source) {
  auto address = parse_etcd_url(source.url);
  if (!address.tls && !(source.tls.ca.empty() && source.tls.cert.empty()))
    throw failure{"--source-ca and --source-cert need an https:// URL"};
  return address;
}

} // namespace

grpc_address parse_etcd_url(const std::string& url) {
  using boost::urls::scheme;
  const auto parsed = boost::urls::parse_uri(url);
  if (parsed && parsed->has_userinfo())
    throw failure{"the URL of the source must not hold credentials: use --source-user"};
  const auto port = parsed ? port_of_etcd_url(*parsed) : std::uint16_t{0};
  if (port == 0 || (parsed->scheme_id() != scheme::http && parsed->scheme_id() != scheme::https) ||
      parsed->encoded_host().empty() || url.find(',') != std::string::npos ||
      parsed->encoded_path().size() > 1 || parsed->has_query() || parsed->has_fragment())
    throw failure{"the source must be the client URL of one etcd member, such as https://10.0.0.5:2379"};
  return {parsed->scheme_id() == scheme::https, parsed->host_address(), port};
}

std::int64_t next_etcd_page_limit(std::int64_t keys, std::size_t bytes) {
  constexpr std::int64_t wanted_bytes = grpc_channel::largest_response / 4;
  constexpr std::int64_t most_keys = 10'000;
  constexpr std::int64_t growth = 4;
  const auto fitting = keys * wanted_bytes / std::max<std::int64_t>(static_cast<std::int64_t>(bytes), 1);
  return std::clamp<std::int64_t>(std::min(fitting, keys * growth), 1, most_keys);
}

etcd_source::etcd_source(etcd_source_options options, const std::function<void()>& on_wait)
    : options_{std::move(options)}, channel_{checked_source_address(options_), options_.tls, on_wait} {}

template <class Response>
Response etcd_source::decode(const grpc_reply& reply) const {
  if (reply.code != grpc_code::ok)
    throw failure{explain_source_refusal(options_, reply)};
  Response response;
  if (!response.ParseFromString(reply.message))
    throw failure{
        explain_source_failure(options_, {grpc_failure::cause::other_protocol, "a malformed message"})};
  return response;
}

grpc_reply etcd_source::call_once(const char* method, const google::protobuf::MessageLite& request) {
  if (!token_ && !options_.user.empty()) {
    pb::AuthenticateRequest login;
    login.set_name(options_.user);
    login.set_password(options_.password);
    auto reply = channel_.call("/etcdserverpb.Auth/Authenticate", login.SerializeAsString(), "");
    if (reply.error.ends_with("authentication is not enabled"))
      token_.emplace();
    else if (reply.code == grpc_code::ok)
      token_ = decode<pb::AuthenticateResponse>(reply).token();
    else
      return reply;
  }
  return channel_.call(std::string("/etcdserverpb.") + method, request.SerializeAsString(),
                       token_.value_or(""));
}

grpc_reply etcd_source::call(const char* method, const google::protobuf::MessageLite& request) {
  const auto deadline = std::chrono::steady_clock::now() + source_retry_time;
  const auto is_late = [deadline] { return std::chrono::steady_clock::now() > deadline; };
  for (bool logged_in_again = false;; std::this_thread::sleep_for(source_retry_pause)) {
    try {
      auto reply = call_once(method, request);
      has_responded_ = true;
      if (reply.code == grpc_code::unauthenticated && token_ && !std::exchange(logged_in_again, true))
        token_.reset();
      else if (reply.code != grpc_code::unavailable || is_late())
        return reply;
    } catch (const grpc_failure& error) {
      if (!has_responded_ || is_late())
        throw failure{explain_source_failure(options_, error)};
    }
  }
}

etcd_head etcd_source::head() {
  auto request = range_of_all_keys();
  request.set_count_only(true);
  const auto response = decode<pb::RangeResponse>(call("KV/Range", request));
  if (response.header().revision() < 1)
    throw failure{
        explain_source_failure(options_, {grpc_failure::cause::other_protocol, "it has no revision"})};
  return {response.header().revision(), response.count(), response.header().member_id()};
}

void etcd_source::for_each_key(std::int64_t revision, const std::function<void(pb::KeyValue&)>& each) {
  constexpr std::int64_t shrinkage = 8;
  auto request = range_of_all_keys();
  request.set_revision(revision);
  request.set_limit(first_page_keys);
  for (bool more = true; more;) {
    const auto reply = call("KV/Range", request);
    if (reply.code == grpc_code::resource_exhausted && request.limit() > 1) {
      request.set_limit(std::max<std::int64_t>(request.limit() / shrinkage, 1));
      continue;
    }
    if (reply.code == grpc_code::resource_exhausted)
      throw failure{fmt::format("a key of {} cannot be read ({}): delete values of several MiB there", url(),
                                reply.error)};
    auto page = decode<pb::RangeResponse>(reply);
    more = page.more() && page.kvs_size() > 0;
    request.set_limit(next_etcd_page_limit(page.kvs_size(), reply.message.size()));
    for (auto& pair : *page.mutable_kvs()) {
      if (pair.key() < request.key())
        throw failure{url() + " returned keys out of order: give the URL of an etcd member, not of a proxy"};
      request.set_key(pair.key() + '\0');
      each(pair);
    }
  }
}

std::optional<std::int64_t> etcd_source::granted_ttl(std::int64_t lease) {
  pb::LeaseTimeToLiveRequest request;
  request.set_id(lease);
  const auto reply = call("Lease/LeaseTimeToLive", request);
  if (reply.code == grpc_code::not_found)
    return std::nullopt;
  const auto response = decode<pb::LeaseTimeToLiveResponse>(reply);
  return response.ttl() < 0 ? std::nullopt : std::optional(response.grantedttl());
}

std::optional<std::vector<std::int64_t>> etcd_source::leases() {
  const auto reply = call("Lease/LeaseLeases", pb::EmptyRequest{});
  if (reply.code == grpc_code::permission_denied || reply.code == grpc_code::unimplemented ||
      reply.code == grpc_code::resource_exhausted)
    return std::nullopt;
  const auto response = decode<pb::LeaseLeasesResponse>(reply);
  std::vector<std::int64_t> out;
  out.reserve(static_cast<std::size_t>(response.leases_size()));
  for (const auto& lease : response.leases())
    out.push_back(lease.id());
  return out;
}

std::vector<std::string> etcd_source::names(const char* method, const std::string& user) {
  pb::AuthName request;
  request.set_name(user);
  const auto reply = call(method, request);
  if (reply.code == grpc_code::permission_denied)
    throw failure{"this login may not list accounts: run holdfast etcd import with --accounts-only and "
                  "--source-user root"};
  if (reply.code == grpc_code::unimplemented)
    throw failure{"the source does not list accounts: if it is Holdfast, see holdfast users list there"};
  const auto response = decode<pb::AuthNames>(reply);
  return {response.names().begin(), response.names().end()};
}

pb::AuthRoleGetResponse etcd_source::role(const std::string& name) {
  pb::AuthName request;
  request.set_name(name);
  return decode<pb::AuthRoleGetResponse>(call("Auth/RoleGet", request));
}

} // namespace holdfast::cli
