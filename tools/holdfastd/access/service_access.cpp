// Keeps the node's certificate and the files for local clients up to date. The loop notices changes, and the main thread writes.
#include "actors/api/access/owner_token.hpp"
#include "crypto/certificate_memory.hpp"
#include "net/tls/signature.hpp"
#include "nodefiles/local_access.hpp"
#include "store/certificate_names.hpp"
#include "tools/holdfastd/access/node_certificate.hpp"
#include "tools/holdfastd/service.hpp"
#include "util/log_line.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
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
          .renew_for = {}};
}

net::public_certificates service::public_certificates() const {
  const auto& own = certificates_->own();
  const auto& current = certificates_->current();
  return {own.cert, &current == &own ? std::string() : current.cert, generated_certificates_.get()};
}

boost::asio::awaitable<std::optional<std::vector<std::string>>>
service::read_added_names(std::optional<std::uint64_t>& log_end) {
  if (ha_state_->get()->consensus_enabled) // they are in the cluster's certificate
    co_return std::vector<std::string>();
  if (!log_end) {
    const auto status = co_await node_client_->status();
    if (!status || status->role == "starting")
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
  boost::asio::steady_timer pause(loop_.context());
  std::optional<std::uint64_t> log_end;
  std::set<std::string> ever_added;
  auto reported = current_access();
  for (unsigned round = 1; !ending_; ++round) {
    const auto added = co_await read_added_names(log_end);
    auto facts = current_access();
    if (added) {
      const auto state = ha_state_->get();
      auto names = names_of_node(settings_, *state, with_.host.hostname);
      names.insert(names.end(), added->begin(), added->end());
      ever_added.insert(added->begin(), added->end());
      const auto served = net::read_once(facts.certificate, net::read_certificate);
      const auto withdrawn = [&](const std::string& name) {
        return !state->consensus_enabled && std::ranges::count(names, name) == 0 &&
               net::covers(served.info(), net::names_among({name}));
      };
      if (!net::covers(served.info(), net::names_among(names)) ||
          std::ranges::any_of(ever_added, withdrawn) ||
          net::dates_need_renewal(served.info(), std::chrono::system_clock::now()))
        facts.renew_for = std::move(names);
      if (facts.certificate !=
          reported.certificate) // a withdrawn name that is still there belongs to the host
        std::erase_if(ever_added, [&](const auto& name) { return std::ranges::count(*added, name) == 0; });
    }
    if (facts != reported || (access_failed_ && round % rounds_between_retries == 0)) {
      reported = facts;
      access_work_.set({facts, certificates_->own()});
      signals_.put(access_changed);
    }
    pause.expires_after(added || round > rounds_between_retries ? interval : interval / 10);
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
}

void service::update_access(const access_facts& facts, const net::pem_pair& served) {
  std::string renewal_error;
  std::optional<net::pem_pair> next;
  net::tls_context_ptr context;
  try {
    if (!facts.renew_for.empty())
      next = renew_node_certificate(settings_, served, facts.renew_for);
    if (next)
      context = certificates_->make_context(*next);
  } catch (const std::runtime_error& error) {
    renewal_error = error.what();
  }
  generated_certificates_.set(load_generated_certificates(settings_));
  const auto fingerprint = net::pem_fingerprint(next ? next->cert : served.cert);
  const auto error =
      cluster::save_local_access(with_.layout.root, facts.api_url, {api::owner_token(), fingerprint});
  if (next && context) {
    boost::asio::post(loop_.context(), [this, pair = *next, context, previous = served.cert] {
      if (certificates_->own().cert == previous) // otherwise an operator has just installed one
        certificates_->replace_own(pair, context);
    });
    msg::log_line("api_certificate_renewed")
        .with("fingerprint", fingerprint)
        .journal("The node's generated certificate was renewed for its current names and the current date. "
                 "Clients that trust the old file need holdfast system certs export.")
        .info();
  }
  msg::log_line("api_certificate_not_renewed").track(renewal_error);
  msg::log_line("local_access_not_saved").track(error);
  access_failed_ = !renewal_error.empty() || !error.empty();
}

} // namespace holdfast::daemon
