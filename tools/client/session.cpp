#include "tools/client/session.hpp"

#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "tools/client/documents/json_access.hpp"
#include "util/base64.hpp"
#include "util/http_status.hpp"
#include "util/shell_word.hpp"

#include <algorithm>
#include <filesystem>
#include <array>
#include <chrono>
#include <iterator>

namespace holdfast::cli {

using namespace std::chrono_literals;

namespace {

constexpr const char* session_ttl = "7200";
constexpr const char* default_user = "rocketskates";
constexpr const char* local_user = "cluster/members";

/// Such a node may have no users yet, and then refuses every login with 503 but accepts the owner's token.
bool is_joining(const std::string& base_root) {
  std::error_code unreadable;
  return std::filesystem::exists(base_root + "/raft/join.json", unreadable);
}

/// Waits between rounds over all addresses: a daemon that is being restarted is back within seconds.
constexpr std::array<std::chrono::seconds, 3> waits{1s, 1s, 2s};
constexpr auto patience = 5s;
/// A password is hashed, which takes a busy server longer than a look does.
constexpr auto log_in_limit = 10s;

bool only_reads(const request& what) {
  return what.method == "GET" || what.method == "HEAD";
}

std::string random_key() {
  return "cli-" + net::random_hex(16);
}

} // namespace

session::session(settings s, std::shared_ptr<transport> how)
    : settings_{std::move(s)}, how_{std::move(how)}, memory_{settings_.insecure ? "" : settings_.memory} {
  how_->check_servers(
      settings_.insecure ? "" : settings_.ca_file,
      [this](const std::string& shown, const std::string& authority) { return judge(shown, authority); });
  if (settings_.time_limit != std::chrono::milliseconds::zero())
    how_->be_brief(settings_.time_limit);
  else if (settings_.looks)
    how_->be_brief(looking_limit);
}

std::string session::silence_of(const std::string& endpoint) const {
  const auto found = silent_.find(place_of(endpoint));
  return found == silent_.end() ? std::string{} : found->second;
}

std::string session::authorization() const {
  if (!token_.empty())
    return "Bearer " + token_;
  return "Basic " + net::to_base64(settings_.username + ":" + settings_.password);
}

void session::decorate(request& what) const {
  if (!only_reads(what))
    check_format(settings_.output.format); // printing must not fail after the change
  const bool conditional =
      what.method == "PATCH" ||
      std::ranges::any_of(what.headers, [](const auto& header) { return header.first == "If-Match"; });
  if (!settings_.reference.empty() && !only_reads(what) && !conditional)
    throw failure{"this command does not take --ref; nothing was changed"};
  const bool local = settings_.read_locally && only_reads(what);
  what.one_node = what.one_node.value_or(local || concerns_one_node(what.path));
  what.repeatable = may_be_repeated(what.path);
  if (local)
    what.parameters.emplace_back("consistency", "local");
  for (const char* prefix : {"bootenvs", "contents", "stages", "tasks", "templates"})
    if (settings_.strict_templates && !only_reads(what) && what.path.starts_with(prefix))
      what.parameters.emplace_back("strict", "true");
  what.headers.emplace_back("Authorization", authorization());
  what.headers.emplace_back("Accept", "application/json");
  what.headers.emplace_back("Cache-Control", "no-store");
  if (!only_reads(what))
    what.headers.emplace_back("Idempotency-Key", random_key());
  if (!settings_.trace.empty()) {
    what.headers.emplace_back("X-Log-Request", settings_.trace);
    what.headers.emplace_back("X-Log-Token", settings_.trace_token);
  }
  std::string base = settings_.url_proxy.empty() ? "/api/v3/" : "/" + settings_.url_proxy + "/api/v3/";
  what.path = what.path.starts_with('/') ? what.path : base + what.path;
}

const std::string& session::endpoint() {
  connect();
  return endpoint_;
}

void session::begin_with(const std::string& endpoint) {
  home_ = endpoint_ = endpoint;
  known_ = memory_.load(endpoint);
  local_ = read_local_member(settings_.base_root, endpoint);
  const auto& expected = settings_.fingerprints;
  if (!expected.empty() && !settings_.two_servers &&
      std::none_of(expected.begin(), expected.end(),
                   [this](const auto& one) { return known_.believes(one); })) {
    known_ = {}; // the record is that of another server, tokens included
  }
}

bool session::try_cached_token() {
  const auto cached = [this](const std::string& user) {
    return known_.tokens.contains(user) && try_token(known_.tokens[user]);
  };
  if (cached(settings_.username))
    return true;
  // The entry means that the default password was refused before. Further failed logins would be throttled.
  if (!may_use_local_token() || !known_.tokens.contains(local_user))
    return false;
  if (cached(local_user))
    return true;
  if (!try_local_token())
    return false;
  remember_local_token();
  return true;
}

bool session::may_use_local_token() const {
  return !(local_.token.empty() && local_.owner_token.empty()) && !settings_.password_given &&
         !settings_.needs_user && settings_.username == default_user;
}

/// Needs an earlier request, which has shown the server's certificate.
bool session::try_local_token() {
  if (!may_use_local_token() || !local_.fingerprints.contains(home_certificate_))
    return false;
  // The cluster's token comes first, because other members, and so forwarded requests, refuse the owner's.
  return try_cluster_token() || (!local_.owner_token.empty() && try_token(local_.owner_token));
}

/// A removal revokes the token, and a member that serves stores the next one a moment later.
bool session::try_cluster_token() {
  request ready;
  ready.path = "/health/ready";
  for (int attempt = 0; !local_.token.empty() && attempt <= 20; ++attempt) {
    if (try_token(local_.token))
      return true;
    asked_ = home_;
    if (!local_.owner_token.empty() && http_status::is_error(how_->perform(home_, ready).status))
      break;
    how_->pause(250ms);
    local_ = read_local_member(settings_.base_root, home_);
  }
  return false;
}

/// The owner's token is not cached: it would still be accepted here after this node has joined a cluster.
void session::remember_local_token() {
  known_.tokens.erase(settings_.username);
  known_.tokens[local_user] = token_ == local_.owner_token ? "none" : token_;
  memory_.save(home_, known_);
}

bool session::try_token(const std::string& token) {
  token_ = token;
  request probe;
  probe.path = "info";
  probe.one_node = false;
  decorate(probe);
  const reply answer = reach(probe, [&](const std::string& address) {
    auto got = how_->perform(address, probe);
    auto members = probe;
    members.path = "system/consensus/peers"; // a suspended API still serves it
    return got.header("x-holdfast-cause") == "suspended" ? how_->perform(address, members) : got;
  });
  if (!http_status::is_error(answer.status))
    return true;
  token_.clear();
  return false;
}

void session::fetch_token() {
  const auto ask_person = [this] {
    settings_.password = settings_.person.ask("Password of " + settings_.username + ": ", false);
    settings_.password_given = true;
  };
  const bool can_ask = !settings_.password_given && settings_.person.ask;
  // The default user may still have the default password, so it is tried before anybody is asked.
  if (can_ask && settings_.username != default_user)
    ask_person();
  known_.told_s = 0; // members come and go, so they are asked for again with each log-in
  const auto log_in = [this] {
    request ask;
    ask.path = "users/" + settings_.username + "/token";
    ask.parameters = {{"ttl", session_ttl}};
    // Keeps this guess out of the log. Not the token itself: the server's certificate has not been seen yet.
    if (!settings_.password_given && !local_.owner_token.empty())
      ask.headers.emplace_back("X-Holdfast-Owner-Digest", net::sha256_hex(local_.owner_token));
    decorate(ask);
    ask.limit = settings_.looks ? log_in_limit : 0s;
    return reach(ask, [&](const std::string& address) { return how_->perform(address, ask); });
  };
  reply answer = log_in();
  if ((answer.status == http_status::unauthorized || answer.status == http_status::forbidden ||
       answer.status == http_status::too_many_requests) &&
      try_local_token())
    return remember_local_token();
  if (answer.status == http_status::service_unavailable && try_local_token()) // the node has no users yet
    return;
  if ((answer.status == http_status::unauthorized || answer.status == http_status::forbidden) && can_ask &&
      !settings_.password_given) {
    ask_person();
    answer = log_in();
  }
  password_refused_ = answer.status == http_status::unauthorized || answer.status == http_status::forbidden;
  if (password_refused_ && !settings_.password_given && settings_.needs_user)
    throw failure{error_text(answer) + "\nThis command needs the password of " + settings_.username +
                  ", even for root on a node: set RS_KEY=USER:PASSWORD, or use -U and -P"};
  if (password_refused_)
    throw failure{error_text(answer) + "\n" + endpoint_ + " refused the user name or password of " +
                  settings_.username + ": set the credentials with RS_KEY=USER:PASSWORD, or -U and -P.\n" +
                  "Root on a node can set a lost password with: holdfast users password " +
                  util::shell_operand(settings_.username)};
  if (http_status::is_error(answer.status))
    throw_error(answer);
  const document body = parse_json(answer.body, "the login response");
  if (!body.IsObject() || !body.HasMember("Token") || !body["Token"].IsString())
    throw failure{endpoint_ + " returned no token at login; is it a Digital Rebar API?"};
  token_ = body["Token"].GetString();
  known_.tokens[settings_.username] = token_;
  memory_.save(home_, known_);
}

bool session::log_in_again() {
  if (!settings_.token.empty() || settings_.no_token)
    return false;
  silent_.clear();
  token_.clear();
  try {
    fetch_token();
    return true;
  } catch (const failure&) {
    return false;
  }
}

bool session::try_endpoint(const std::string& endpoint, bool last) {
  try {
    patient_ = last;
    begin_with(endpoint);
    if (!try_cached_token())
      fetch_token();
    patient_ = true;
    return true;
  } catch (const failure& error) {
    last_error_ = error.what();
    token_.clear();
    home_.clear();
    return false;
  }
}

void session::connect() {
  if (!home_.empty())
    return;
  if (settings_.endpoints.empty())
    throw failure{"no endpoint given: use --endpoint or RS_ENDPOINT"};
  if (!settings_.token.empty() || settings_.no_token) {
    begin_with(settings_.endpoints.front());
    token_ = settings_.token;
    return;
  }
  for (const auto& candidate : settings_.endpoints) {
    if (try_endpoint(candidate, &candidate == &settings_.endpoints.back()))
      return;
  }
  throw failure{last_error_};
}

/// The address that answered last comes first, then the members that the cluster named.
std::vector<std::string> session::addresses(const request& what) const {
  if (what.one_node.value_or(false))
    return {home_};
  std::vector<std::string> out{endpoint_};
  if (endpoint_ != home_)
    out.push_back(home_);
  if (settings_.ca_file.empty())
    std::copy_if(known_.members.begin(), known_.members.end(), std::back_inserter(out),
                 [this](const std::string& one) { return one != endpoint_ && one != home_; });
  return out;
}

/// One round over all addresses that may answer.
reply session::reach_once(const request& what, const sender& send) {
  constexpr std::size_t most_unproven = 3;
  const bool repeatable = only_reads(what) || (honours_keys_ && what.repeatable);
  std::string why;
  const auto tell = [&why](const std::string& address, const std::string& cause) {
    why += (why.empty() ? "cannot reach " : "; nor ") + address + ": " + cause;
  };
  for (const auto& address : addresses(what)) {
    if (const auto cause = silence_of(address); !cause.empty()) {
      tell(address, cause);
      continue;
    }
    std::set<std::string> unproven;
    for (bool again = true; again;) {
      again = false;
      asked_ = address;
      refused_ = false;
      try {
        reply answer = send(address);
        if (settings_.looks && only_reads(what) && answer.status == http_status::service_unavailable &&
            !(address == home_ && may_use_local_token() && is_joining(settings_.base_root)))
          throw no_answer{error_text(answer), false}; // it is starting: another member can tell more
        after_answer(address, what, answer);
        return answer;
      } catch (const no_answer& lost) {
        if (refused_ && address == home_) {
          const std::string shown = shown_;
          // An authority that the user gave is final, and so is the key behind a fingerprint. Otherwise the known
          // members may vouch for the new certificate.
          if (!settings_.ca_file.empty() || unproven.contains(shown) || unproven.size() == most_unproven)
            throw failure{lost.what()};
          // The evidence is for the server's current certificate, which may have replaced `shown` meanwhile.
          if (!accept_renewal(home_, shown) && !(settings_.fingerprints.empty() && vouched_for(shown)))
            unproven.insert(shown);
          again = true;
        } else if (refused_ && accept_renewal(address, shown_)) {
          again = true;
        } else if (lost.sent && !repeatable) {
          throw failure{"no response from " + address + ": " + lost.what() +
                        "; whether the request took effect is unknown: check before you repeat it"};
        } else {
          tell(address, lost.what());
          if (settings_.looks && !refused_)
            silent_[place_of(address)] = lost.what();
        }
      }
    }
  }
  throw no_answer{why, false};
}

reply session::reach(const request& what, const sender& send) {
  const auto began = std::chrono::steady_clock::now();
  for (std::size_t round = 0;; ++round) {
    try {
      return reach_once(what, send);
    } catch (const no_answer& lost) {
      const bool late = std::chrono::steady_clock::now() - began > patience;
      if (!patient_ || settings_.looks ||
          settings_.time_limit.count() != 0) // a part of what somebody else words
        throw failure{lost.what()};
      if (late || round == waits.size())
        throw failure{
            std::string{lost.what()} +
            ". Check `systemctl status holdfastd` on that host, or use --endpoint to try another member"};
      how_->pause(waits[round]);
    }
  }
}

reply session::call_any(request what) {
  connect();
  if (settings_.force && what.method != "GET" && what.method != "HEAD")
    what.parameters.emplace_back("force", "true");
  decorate(what);
  return reach_logged_in(what, [&](const std::string& address) { return how_->perform(address, what); });
}

reply session::call(request what) {
  reply answer = call_any(std::move(what));
  if (http_status::is_error(answer.status))
    throw_error(answer);
  return answer;
}

document session::get(const std::string& path, query parameters) {
  request what;
  what.path = path;
  what.parameters = std::move(parameters);
  const reply answer = call(std::move(what));
  return parse_json(answer.body, "the response");
}

document session::send(const std::string& method, const std::string& path, const std::string& body,
                       query parameters) {
  request what;
  what.method = method;
  what.path = path;
  what.parameters = std::move(parameters);
  what.body = body;
  const reply answer = call(std::move(what));
  if (answer.body.empty())
    return document{};
  return parse_json(answer.body, "the response");
}

void session::download(request what, const answer_sink& sink) {
  connect();
  decorate(what);
  const reply answer =
      reach_logged_in(what, [&](const std::string& address) { return how_->download(address, what, sink); });
  if (http_status::is_error(answer.status))
    throw error_answer{answer};
}

reply session::send_body(request what, body_source body) {
  connect();
  decorate(what);
  if (body.beside)
    decorate(body.beside->what);
  const std::string address = asked_ = endpoint_;
  what.asks_first = honours_keys_;
  reply answer = how_->upload(address, what, body);
  after_answer(address, what, answer);
  return answer;
}

std::vector<std::string> session::other_members() {
  try {
    static_cast<void>(members());
  } catch (const failure&) { // those that are remembered, then
  }
  auto out = addresses({});
  out.erase(out.begin());
  return out;
}

bool session::finds_holdfast() {
  request probe;
  probe.path = "info";
  probe.one_node = false;
  call_any(std::move(probe));
  return honours_keys_;
}

request session::stream_request(const std::string& path, query parameters) {
  connect();
  request what;
  what.path = path;
  what.parameters = std::move(parameters);
  decorate(what);
  asked_ = endpoint_;
  return what;
}

void session::watch(const std::string& path, const std::string& first,
                    const std::function<bool(const std::string&)>& each) {
  how_->watch(endpoint_, stream_request(path), first, each);
}

void session::exchange(const std::string& path, const std::string& first, const frame_responder& each) {
  how_->exchange(endpoint_, stream_request(path), first, each);
}

void session::keep_watching(const std::string& path, const std::string& first,
                            const std::function<bool(const std::string&)>& each,
                            const std::function<void()>& resumed) {
  std::optional<std::chrono::steady_clock::time_point> lost_at;
  for (std::size_t attempts = 0;; ++attempts) {
    bool heard = false;
    try {
      return watch(path, first, [&](const std::string& text) {
        if (!std::exchange(heard, true) && lost_at)
          resumed();
        return each(text);
      });
    } catch (const stream_ended& ended) {
      if (heard) {
        lost_at = std::chrono::steady_clock::now();
        attempts = 0;
      }
      const bool denied = ended.status == http_status::unauthorized || ended.status == http_status::forbidden;
      if (!lost_at || std::chrono::steady_clock::now() - *lost_at > 1min || (denied && !log_in_again()))
        throw;
    }
    endpoint_ = home_;
    const auto servers = addresses({});
    endpoint_ = servers[attempts % servers.size()];
    pause(std::min(10ms * (static_cast<int>(attempts) + 1), 500ms));
  }
}

void session::follow(const msg::stream::hello& hello, const frame_taker& take) {
  how_->follow(endpoint_, stream_request("system/standby/stream", {{"content", "log"}}), hello, take);
}

} // namespace holdfast::cli
