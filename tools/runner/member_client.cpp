#include "tools/runner/member_client.hpp"

#include "tools/client/documents/json_access.hpp"
#include "util/http_status.hpp"

#include <fmt/format.h>

namespace holdfast::cli {

namespace {

constexpr std::chrono::seconds login_limit{10};
constexpr std::chrono::seconds member_refresh{30};
constexpr std::chrono::seconds pause_after_refused_password{30};

} // namespace

void member_client::check_login_allowed() const {
  if (std::chrono::steady_clock::now() < options_.next_login->load())
    throw failure{"the password of " + options_.config.username +
                  " was refused: correct RS_KEY, or remove it where the node's own credential is available"};
}

void member_client::note_login(const session& attempt) {
  refused_ = attempt.password_refused() || attempt.certificate_refused();
  if (attempt.password_refused())
    options_.next_login->store(std::chrono::steady_clock::now() + pause_after_refused_password);
}

void member_client::connect() {
  auto config = options_.config;
  config.time_limit = login_limit;
  if (options_.local_identity && config.token.empty() && !config.password_given) {
    auto identity = read_local_member(config.base_root, "https://localhost");
    if (identity.fingerprints.empty() && !session_)
      throw failure{"cannot read the node's files in " + config.base_root +
                    ": start holdfastd, or set RS_BASE_ROOT or RS_KEY"};
    if (!identity.fingerprints.empty() &&
        (identity.token != identity_.token || identity.owner_token != identity_.owner_token ||
         identity.fingerprints != identity_.fingerprints)) {
      identity_ = std::move(identity);
      session_.reset();
    }
    // Any local user can listen on the port while the daemon is down, so the certificate is never taken on trust.
    config.fingerprints = identity_.fingerprints;
    config.insecure = false;
    config.token = identity_.token.empty() ? identity_.owner_token : identity_.token;
    if (config.token.empty()) // a session would try the default password
      throw failure{"there is no credential in " + config.base_root + ": restart holdfastd, or set RS_KEY"};
  }
  if (session_)
    return;
  check_login_allowed();
  transport_ = options_.make_transport();
  auto fresh = std::make_unique<session>(std::move(config), transport_);
  try {
    static_cast<void>(fresh->endpoint()); // logs in
  } catch (const failure&) {
    note_login(*fresh);
    throw;
  }
  transport_->be_brief(limit_);
  session_ = std::move(fresh);
  options_.config = options_.local_identity ? options_.config : session_->config(); // keeps a typed password
  refresh_at_ = {};
}

void member_client::refresh_members() {
  const auto now = std::chrono::steady_clock::now();
  if (now < refresh_at_)
    return;
  members_ = session_->other_members();
  members_.push_back(session_->endpoint());
  refresh_at_ =
      now + (members_.size() < 3 ? std::chrono::seconds(2) : member_refresh); // a cluster may be forming
}

reply member_client::call_active(const request& what) {
  auto response = session_->call_any(what);
  const auto is_from_standby = [&] {
    return response.status == http_status::service_unavailable &&
           (what.method == "HEAD" || cause_of(response) == error_cause::standby);
  };
  if (!is_from_standby() || what.one_node.value_or(false))
    return response;
  refresh_members();
  const auto refused_by = session_->endpoint();
  for (const auto& member : members_) {
    if (member == refused_by || !is_from_standby())
      continue;
    session_->turn_to(member);
    response = session_->call_any(what);
  }
  return response;
}

reply member_client::call(const request& what, std::initializer_list<unsigned> expected) {
  reply response;
  try {
    // A new session learns the members from its endpoint, so new credentials are best taken up before that fails.
    if (std::exchange(failed_, true) || std::chrono::steady_clock::now() >= refresh_at_)
      connect();
    response = call_active(what);
    if (cause_of(response) == error_cause::invalid_token) {
      check_login_allowed();
      transport_->be_brief(login_limit);
      const bool renewed = session_->log_in_again();
      note_login(*session_);
      transport_->be_brief(limit_);
      if (renewed)
        response = session_->call_any(what);
    }
  } catch (const failure& error) {
    throw cluster_unavailable{error.what(), session_ ? session_->certificate_refused() : refused_};
  }
  if (!http_status::is_error(response.status) || std::ranges::count(expected, response.status) > 0) {
    failed_ = false;
    refresh_members();
    return response;
  }
  if (response.status != http_status::service_unavailable && response.status != http_status::gateway_timeout)
    throw error_answer{response};
  refresh_members();
  if (!members_.empty())
    session_->turn_to(members_[next_member_++ % members_.size()]);
  throw cluster_unavailable{error_text(response)};
}

document member_client::get(const std::string& path, query parameters) {
  return parse_json(call(make_request("GET", path, std::move(parameters))).body, "the response");
}

document member_client::poll_keys(query parameters, const std::string& cursor,
                                  std::chrono::milliseconds wait) {
  parameters.emplace_back("after", cursor);
  auto what = make_request("GET", "kv", std::move(parameters));
  what.headers.emplace_back("Prefer", fmt::format("wait={}ms", wait.count()));
  what.limit = limit_ + wait;
  return parse_json(call(what).body, "the response");
}

request make_request(std::string method, std::string path, query parameters) {
  request out;
  out.method = std::move(method);
  out.path = std::move(path);
  out.parameters = std::move(parameters);
  return out;
}

std::pair<std::string, std::string> if_match(std::uint64_t revision) {
  return {"If-Match", fmt::format("\"{}\"", revision)};
}

std::uint64_t revision_in(const reply& response) {
  const auto etag = response.header("etag");
  return etag.empty() ? 0 : std::strtoull(etag.c_str() + 1, nullptr, 10);
}

} // namespace holdfast::cli
