// Keeps the node's certificate and the files for local clients up to date. The loop notices changes, and the main thread writes.
#include "actors/api/access/owner_token.hpp"
#include "crypto/certificate_memory.hpp"
#include "net/tls/api_ca.hpp"
#include "net/tls/signature.hpp"
#include "nodefiles/backup_timer.hpp"
#include "nodefiles/local_access.hpp"
#include "store/certificate_names.hpp"
#include "tools/holdfastd/access/node_certificate.hpp"
#include "tools/holdfastd/service.hpp"
#include "util/log_line.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace holdfast::daemon {

void service::start_access() {
  listener_->set_certificates([this] { return public_certificates(); });
  update_access(current_access(), certificates_->own());
  boost::asio::co_spawn(loop_.context(), watch_access(), boost::asio::detached);
}

service::access_facts service::current_access() const {
  const bool everywhere = listen_ip_.empty() || net::is_unspecified(listen_ip_);
  return {.api_url = net::https_url(everywhere ? "127.0.0.1" : listen_ip_, settings_.api_port),
          .certificate = certificates_->own().cert,
          .renew_for = {},
          .issuer = {},
          .separate = false,
          .cluster_certificate = certificates_->current().cert};
}

net::public_certificates service::public_certificates() const {
  const auto& own = certificates_->own();
  const auto& current = certificates_->current();
  net::public_certificates out{own.cert, &current == &own ? std::string() : current.cert,
                               generated_certificates_.get(), cluster_certificates_};
  out.node_ca = node_ca_.get();
  if (life_memory_->state == cluster::life_state::joining) { // an export must wait for the new cluster's CA
    out.ca_state = "pending";
    return out;
  }
  if (!api_ca_)
    return out;
  const auto ca = life_memory_->state == cluster::life_state::removed ? msg::api_ca_record{} : *api_ca_;
  out.ca = ca.cert;
  out.kept = ca.kept;
  out.successor = ca.successor_cert;
  out.predecessor = ca.predecessor;
  out.endorsement = ca.endorsement;
  out.ca_state = !ca.wanted ? "none" : ca.is_pending() ? "pending" : ca.issues ? "issuing" : "prepared";
  return out;
}

void service::connect_certificates(cluster::cluster_config& config) {
  config.own_fingerprint = [this] { return certificates_->own_fingerprint(); };
  config.show_api_ca = [this](const msg::api_ca_record& ca, std::vector<std::string> generated) {
    cluster_certificates_ = std::move(generated);
    if (std::exchange(api_ca_, ca) != ca)
      access_pause_.cancel();
  };
  config.node_certificate = [this] {
    const auto& own = certificates_->own();
    cluster::own_certificate out;
    if (serves_generated_certificate())
      out.legacy = node_ca_.get().empty() && !net::names_api_ca(own.cert) ? own.cert : std::string();
    else if (net::is_marked_as_cluster_certificate(own))
      out.restored = own;
    else if (net::is_operator_certificate(
                 own.cert)) // the list may not have a certificate that was just generated
      out.supplied = own.cert;
    return out;
  };
  config.awaits_certificate = [this] {
    if (api_ca_ && api_ca_->issues && api_ca_->is_pending())
      return serves_generated_certificate();
    const bool awaits = has_wrong_issuer() || needs_separate_certificate();
    if (awaits && !access_failed_)
      access_pause_.cancel();
    return awaits;
  };
}

bool service::serves_generated_certificate() const {
  return std::ranges::count(generated_certificates_.get(), certificates_->own().cert) > 0;
}

bool service::needs_separate_certificate() const {
  const auto& own = certificates_->own();
  return life_memory_->state == cluster::life_state::member && api_ca_ && api_ca_->is_issuing() &&
         net::is_marked_as_cluster_certificate(own) &&
         !net::matches_any(
             own.cert, net::names_among(names_of_node(settings_, *ha_state_->get(), with_.host.hostname)));
}

std::optional<msg::api_ca_record> service::current_issuer() const {
  const cluster::life_state life = life_memory_->state;
  if (life == cluster::life_state::removed) // clients must not take it for a member
    return msg::api_ca_record{};
  if (!api_ca_ || api_ca_->is_pending() || life == cluster::life_state::joining)
    return std::nullopt;
  return api_ca_->issues ? *api_ca_ : msg::api_ca_record{};
}

bool service::has_wrong_issuer() const {
  const auto& served = certificates_->own().cert;
  const auto issuer = current_issuer();
  if (!issuer || !serves_generated_certificate())
    return false;
  if (issuer->issues)
    return served != issuer->kept && !net::names_issuer(served, issuer->cert);
  // A member whose log is being copied again passes through states without the CA.
  return life_memory_->state == cluster::life_state::removed && net::names_api_ca(served);
}

boost::asio::awaitable<std::optional<std::vector<std::string>>>
service::read_added_names(std::optional<std::uint64_t>& log_end) {
  if (ha_state_->get()->consensus_enabled) // they are in the cluster's certificate
    co_return std::vector<std::string>();
  if (!log_end) {
    const auto status = co_await node_client_->status();
    if (!status || !status->raft_role)
      co_return std::nullopt;
    log_end = status->last_index;
  }
  const auto end = log_end.value_or(0);
  const auto read = co_await host_.ask().ask(group_.replay(), std::chrono::seconds(1), msg::read_atom::value,
                                             msg::consistency::local);
  if (!read || !read.value->view || read.value->view->applied_index() < end)
    co_return std::nullopt;
  log_end = 0; // a later reset may shorten the log
  co_return msg::read_certificate_names(*read.value->view);
}

boost::asio::awaitable<void> service::watch_access() {
  constexpr auto interval = std::chrono::milliseconds(500);
  constexpr unsigned rounds_between_retries = 20;
  std::optional<std::uint64_t> log_end;
  std::set<std::string> ever_added;
  std::pair<std::string, std::vector<std::string>>
      complete; // a certificate, and names that it was found to have
  auto reported = current_access();
  for (unsigned round = 1; !ending_; ++round) {
    const auto added = co_await read_added_names(log_end);
    auto facts = current_access();
    const auto issuer = current_issuer();
    if (added && (issuer || !net::names_api_ca(facts.certificate))) {
      const auto state = ha_state_->get();
      auto names = names_of_node(settings_, *state, with_.host.hostname);
      names.insert(names.end(), added->begin(), added->end());
      ever_added.insert(added->begin(), added->end());
      const auto served = net::read_once(facts.certificate, net::read_certificate);
      const auto withdrawn = [&](const std::string& name) {
        return !state->consensus_enabled && std::ranges::count(names, name) == 0 &&
               net::covers(served.info(), net::names_among({name}));
      };
      facts.separate = needs_separate_certificate();
      const bool was_complete = complete.first == facts.certificate && complete.second == names;
      const bool lacks = !was_complete && lacks_names(facts.certificate, names);
      if (!was_complete && !lacks)
        complete = {facts.certificate, names};
      if (facts.separate || has_wrong_issuer() || lacks || std::ranges::any_of(ever_added, withdrawn) ||
          net::dates_need_renewal(served.info(), std::chrono::system_clock::now())) {
        facts.renew_for = std::move(names);
        facts.issuer = issuer.value_or(msg::api_ca_record{});
      }
      if (facts.certificate !=
          reported.certificate) // a withdrawn name that is still there belongs to the host
        std::erase_if(ever_added, [&](const auto& name) { return std::ranges::count(*added, name) == 0; });
    }
    if (facts != reported || (access_failed_ && round % rounds_between_retries == 0)) {
      reported = facts;
      access_work_.set({facts, certificates_->own()});
      signals_.put(access_changed);
    }
    access_pause_.expires_after(added || round > rounds_between_retries ? interval : interval / 10);
    boost::system::error_code cancelled;
    co_await access_pause_.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, cancelled));
  }
}

void service::update_access(const access_facts& facts, const net::pem_pair& served) {
  std::string renewal_error;
  std::optional<net::pem_pair> next;
  net::tls_context_ptr context;
  try {
    const net::pem_pair ca(facts.issuer.cert, facts.issuer.key);
    if (facts.separate)
      next = make_separate_certificate(settings_, facts.renew_for, ca);
    else if (!facts.renew_for.empty())
      next = renew_node_certificate(settings_, served, facts.renew_for, ca);
    if (next)
      context = certificates_->make_context(*next);
  } catch (const std::runtime_error& error) {
    renewal_error = error.what();
  }
  generated_certificates_.set(load_generated_certificates(settings_));
  node_ca_.set(load_node_ca(settings_, next ? *next : served));
  const auto fingerprint = net::pem_fingerprint(next ? next->cert : served.cert);
  auto error =
      cluster::save_local_access(with_.layout.root, facts.api_url, {api::owner_token(), fingerprint});
  if (error.empty())
    error = cluster::save_backup_account(
        with_.layout.root,
        {api::backup_token(), {fingerprint, net::pem_fingerprint(facts.cluster_certificate)}});
  if (next && context) {
    boost::asio::post(loop_.context(), [this, pair = *next, context, previous = served.cert] {
      if (certificates_->own().cert == previous) // otherwise an operator has just installed one
        certificates_->replace_own(pair, context);
      access_pause_.cancel(); // the issuer or the names may have changed meanwhile
    });
    msg::log_line("api_certificate_renewed")
        .with("fingerprint", fingerprint)
        .journal(
            facts.issuer.issues
                ? "The API CA has issued a certificate for this node."
                : "The node's generated certificate was renewed for its current names and the current date. "
                  "Clients that trust the old file need holdfast system certs export.")
        .info();
  }
  msg::log_line("api_certificate_not_renewed").track(renewal_error);
  msg::log_line("local_access_not_saved").track(error);
  access_failed_ = !renewal_error.empty() || !error.empty();
}

} // namespace holdfast::daemon
