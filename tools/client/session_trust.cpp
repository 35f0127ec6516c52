// Decides whose certificate a session believes. What the command line names comes first, then what is
// remembered of the server and its members. A server that is seen for the first time is believed.
#include "net/tls/generated_certificate.hpp"
#include "net/tls/signature.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/client/session.hpp"
#include "util/http_status.hpp"
#include "util/json_fields.hpp"
#include "util/override_warning.hpp"
#include "util/shell_word.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::cli {

namespace {

/// A user who brings a token never logs in, and has to hear of new members all the same.
constexpr std::int64_t members_hold_s = 3600;

std::int64_t unix_s() {
  return msg::wall_ms() / 1000;
}

/// The members in a response to system/consensus/peers, each with the fingerprint of the API CA for learn_members().
document members_with_ca(const reply& peers) {
  auto rows = parse_json(peers.body, "the members");
  const auto ca = peers.header("x-holdfast-ca");
  if (ca.empty() || !rows.IsArray())
    return rows;
  for (auto& row : rows.GetArray()) {
    if (row.IsObject())
      json::set_member(row, "CAFingerprint", json::make_text(ca, rows.GetAllocator()), rows.GetAllocator());
  }
  return rows;
}

/// An open connection still has the certificate that the daemon presented before a renewal.
void reread_local_member(local_member& local, const std::string& base_root, const std::string& endpoint) {
  auto earlier = std::move(local.fingerprints);
  local = read_local_member(base_root, endpoint);
  local.fingerprints.merge(earlier);
}

/// Why the server at `asked` gets nothing from us, or an empty string. `named`: the user has given that address.
std::string refusal_of(const settings& config, const known_node& known, bool named, const std::string& asked,
                       const std::string& shown, const std::string& authority) {
  if (config.insecure)
    return {};
  if (named && config.fingerprints.count(shown) != 0)
    return {};
  if (named && !config.fingerprints.empty() && !(config.two_servers && known.met()))
    return "the server at " + asked + " presented a certificate with the SHA-256 " + shown +
           ", which is not the one expected there; no credentials were sent to it";
  if (named && !config.ca_file.empty())
    return authority.empty() ? std::string{}
                             : "the CA certificates in " + config.ca_file + " do not verify " + asked + " (" +
                                   authority + "); nothing was sent to it";
  if (known.believes(shown) || (named && !known.met()))
    return {};
  return changed_certificate(asked, shown);
}

} // namespace

std::string session::judge(const std::string& shown, const std::string& authority) {
  shown_ = shown;
  if (asked_ == home_)
    home_certificate_ = shown;
  if (asked_ == home_ && !local_.fingerprints.empty() && !local_.fingerprints.contains(shown))
    reread_local_member(local_, settings_.base_root, home_); // the daemon may have renewed its certificate
  if (asked_ == home_ && local_.fingerprints.contains(shown) && settings_.fingerprints.empty() &&
      settings_.ca_file.empty())
    return {};
  auto why = refusal_of(settings_, known_, asked_ == home_, asked_, shown, authority);
  refused_ = refused_ || !why.empty();
  return why;
}

socket_target session::socket_to(const std::string& endpoint, const std::string& told, request what) {
  connect();
  decorate(what);
  // The rule for a first sight does not hold here: a server that did not answer the session was never seen.
  const bool named = place_of(endpoint) == place_of(home_) &&
                     (!settings_.fingerprints.empty() || !settings_.ca_file.empty());
  // The cluster reports no certificate for an older node of a pair, so only a pin for that address can verify it.
  const bool unreported = told.empty() && place_of(endpoint) != place_of(home_);
  auto says = [config = settings_, known = known_,
               pinned = unreported ? memory_.load(endpoint) : known_node{}, named, unreported, endpoint,
               told](const std::string& shown, const std::string& authority) {
    if (!named && ((!told.empty() && shown == told) || pinned.believes(shown)))
      return std::string{};
    auto why = refusal_of(config, known, named, endpoint, shown, authority);
    if (!why.empty() && unreported && !pinned.met())
      why = "its certificate is not known here; `holdfast -E " + util::shell_word(endpoint) +
            " info check` pins it";
    return why;
  };
  return {endpoint, std::move(what), settings_.insecure ? "" : settings_.ca_file, std::move(says)};
}

void session::after_answer(const std::string& address, const request& what, const reply& answer) {
  answered_ = true;
  constexpr std::string_view warning_start = "299 - \"";
  for (const auto& [name, text] : answer.headers)
    if (name == "warning" && text.starts_with(warning_start) &&
        (what.reports_overrides ||
         !text.substr(warning_start.size()).starts_with(msg::override_warning_start)))
      settings_.person.tell(
          "warning: " + printable(text.substr(warning_start.size(), text.size() - warning_start.size() - 1)));
  honours_keys_ = answer.header("server").rfind("holdfast", 0) == 0;
  if (std::exchange(endpoint_, address) != address && address != home_)
    settings_.person.tell(home_ + " does not respond; using " + address + " instead");
  const std::string shown = std::exchange(shown_, {});
  if (address != home_ || shown.empty() || settings_.insecure)
    return;
  if (!known_.believes(shown))
    meet(shown);
  if (unix_s() - known_.told_s > members_hold_s && !http_status::is_error(answer.status) &&
      settings_.time_limit.count() == 0)
    ask_members(shown);
}

/// Remembers a server that is seen for the first time, or another one in its place that the user vouches for.
void session::meet(const std::string& shown) {
  if (settings_.fingerprints.empty() && settings_.ca_file.empty() && settings_.person.ask)
    settings_.person.tell("first contact with " + home_ + ": its certificate (SHA-256 " + shown +
                          ") is now pinned, and any other will be refused");
  known_ = {};
  known_.own = shown;
  memory_.save(home_, known_);
}

void session::ask_members(const std::string& shown) {
  known_.told_s = unix_s();
  request ask;
  ask.path = "system/consensus/peers";
  decorate(ask);
  try {
    const reply peers = how_->perform(home_, ask);
    learn(shown, !http_status::is_error(peers.status) ? members_with_ca(peers) : document{});
  } catch (const failure&) { // a server of another kind; the command goes on
  }
}

void session::learn(const std::string& shown, const value& peers) {
  learn_members(known_, home_, shown, peers);
  memory_.save(home_, known_);
  for (const auto& member : known_.members) {
    known_node there;
    there.fingerprints = known_.fingerprints; // the server at a member's address is a member
    memory_.introduce(member, there);
  }
}

/// A new API CA changes the certificates of all witnesses at once.
reply session::ask_witness(const std::string& witness, const request& what) {
  refused_ = false;
  try {
    return how_->perform(witness, what);
  } catch (const no_answer&) {
    if (!refused_ || !accept_renewal(witness, shown_))
      throw;
  }
  return how_->perform(witness, what);
}

/// A certificate that is new here may be that of the cluster which the server joined since, or of a new member.
/// Who is known tells: the server itself, which still has its own certificate, and the members.
bool session::vouched_for(const std::string& shown) {
  auto witnesses = known_.members;
  witnesses.insert(witnesses.begin(), home_);
  for (const auto& witness : witnesses) {
    asked_ = witness;
    request ask;
    ask.path = "system/consensus/peers";
    ask.own_certificate = true;
    decorate(ask);
    try {
      reply peers = ask_witness(witness, ask);
      const bool refused =
          peers.status == http_status::unauthorized || peers.status == http_status::forbidden;
      if (refused && !token_.empty() &&
          settings_.token.empty()) { // joining a cluster has invalidated the cached token
        const auto cached = std::exchange(token_, {});
        ask.headers.clear();
        decorate(ask);
        token_ = cached;
        peers = how_->perform(witness, ask);
      }
      if (!http_status::is_error(peers.status)) {
        learn("", members_with_ca(peers));
        return known_.believes(shown);
      }
    } catch (const failure&) { // the next one may answer
    }
  }
  return false;
}

/// The response comes from an unverified server, and is only evidence. If a pinned certificate has the key of `shown`, then
/// only the holder of the pinned key can present `shown`. If a pinned CA has signed it, the server belongs to that cluster.
/// A remembered CA also vouches for the one that has replaced it, which then takes its place among the pins. A CA that the user
/// names does not, because it would stay trusted.
bool session::accept_renewal(const std::string& address, std::string shown) {
  const bool given = address == home_ && !settings_.fingerprints.empty();
  const auto told =
      json::decode<net::public_certificates>(how_->get_unverified(address, "system/cert/public"));
  const auto is_pinned = [&](const std::string& pem) {
    const auto pin = net::pem_fingerprint(pem);
    return given ? settings_.fingerprints.contains(pin) : known_.believes(pin);
  };
  const auto is_signed = [](const std::string& pem, const std::string& ca) {
    return net::read_certificate(pem).signed_by(net::read_certificate(ca));
  };
  const auto has_pinned_ca = [&](const std::string& leaf) {
    if (!told->ca.empty() && is_pinned(told->ca))
      return is_signed(leaf, told->ca);
    return !given && !told->predecessor.empty() && is_pinned(told->predecessor) &&
           is_signed(told->endorsement, told->predecessor) && is_signed(leaf, told->endorsement);
  };
  const auto proves = [&](const std::string& leaf, const std::vector<std::string>& earlier) {
    if (leaf.empty() || net::pem_fingerprint(leaf) != shown || is_pinned(leaf))
      return false;
    const auto has_key = [&](const std::string& one) {
      return is_pinned(one) && net::have_same_key(one, leaf);
    };
    return std::ranges::any_of(earlier, has_key) || has_pinned_ca(leaf);
  };
  try {
    if (!told || !(proves(told->node, told->generated) || proves(told->cluster, told->cluster_generated)))
      return false;
  } catch (const net::identity_error&) {
    return false;
  }
  if (given)
    settings_.fingerprints.insert(shown);
  if (address == home_)
    known_.own = shown;
  else
    known_.fingerprints.insert(shown);
  expect_new_members();
  return true;
}

void session::believe(const std::string& fingerprint) {
  known_.own = fingerprint;
  memory_.save(home_, known_);
}

document session::members() {
  request ask;
  ask.path = "system/consensus/peers";
  const reply answer = call(std::move(ask));
  document peers = parse_json(answer.body, "the response");
  if (settings_.insecure)
    return peers;
  const auto before = known_.members;
  const auto pins = members_with_ca(answer);
  learn_members(known_, home_, "", pins);
  if (settings_.looks && known_.members != before) // the next look may need them
    learn("", pins);
  return peers;
}

bool session::renew_local_token() {
  if (!settings_.token.empty() || settings_.no_token || !may_use_local_token())
    return false;
  const auto refused = token_;
  reread_local_member(local_, settings_.base_root, home_);
  if (local_.token == refused) // this member may still accept a token that the active one has revoked
    how_->pause(std::chrono::milliseconds(250));
  if (!try_local_token()) {
    token_ = refused;
    return false;
  }
  remember_local_token();
  return true;
}

bool session::log_in_at(const std::string& member_url) {
  const auto token = token_;
  const auto silent = silent_;
  const auto server = std::exchange(endpoint_, member_url);
  const bool renewed = log_in_again() && token_ != token;
  endpoint_ = server;
  silent_ = silent;
  if (!renewed)
    token_ = token;
  return renewed;
}

reply session::reach_logged_in(request& what, const sender& send) {
  constexpr int most_renewals = 8;
  for (int renewals = 0;; ++renewals) {
    reply answer = reach(what, send);
    if (cause_of(answer) != error_cause::invalid_token || renewals == most_renewals || !renew_local_token())
      return answer;
    for (auto& [name, content] : what.headers) { // the Idempotency-Key stays
      if (name == "Authorization")
        content = authorization();
    }
  }
}

void session::expect_new_members() {
  known_.told_s = 0;
  if (known_.met())
    memory_.save(home_, known_);
}

settings session::settings_for(const value& member) const {
  settings out = settings_;
  out.looks = false; // no other member answers in its place
  if (const auto url = text(member, "ApiUrl"); !url.empty())
    out.endpoints = {url};
  if (const auto shown = text(member, "ApiFingerprint"); !shown.empty() && !settings_.insecure) {
    out.fingerprints = {shown};
    if (const auto shared = text(member, "ClusterFingerprint");
        !shared.empty()) // a balancer's members show it
      out.fingerprints.insert(shared);
    out.ca_file.clear();
    out.token = token_;
  }
  return out;
}

} // namespace holdfast::cli
