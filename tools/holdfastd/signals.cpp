// What the daemon does about signals: TERM and INT end it, HUP has it read its certificate anew. USR1 and USR2 moved the active
// role in old releases of dr-provision: in a synchronous pair they still make this node the active or a passive one, elsewhere
// they do nothing. None of them ends it unasked.
// Requirements: D-02, SYN-12.
#include "daemon.hpp"
#include "net/tls/api_certificate.hpp"
#include "service.hpp"
#include "tools/holdfastd/access/node_certificate.hpp"
#include "tools/holdfastd/service_notify.hpp"
#include "util/json_fields.hpp"
#include "util/log_line.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>

#include <chrono>
#include <csignal>
#include <functional>
#include <tuple>

namespace holdfast::daemon {

void ignore_signals_until_served() {
  for (const int number : {SIGHUP, SIGUSR1, SIGUSR2})
    std::signal(number, SIG_IGN);
}

int service::wait_for_end() {
  for (;;) {
    const int number = signals_.take();
    if (number == SIGTERM || number == SIGINT || number == start_again || number == restart_asked)
      return number;
    if (number == logins_work)
      notify_ready();
    else if (number == access_changed)
      std::apply(std::bind_front(&service::update_access, this), access_work_.get());
    else if (number == SIGHUP)
      renew_certificate();
    else if (with_.pair.paired && settings_.ha_signals)
      switch_pair(number == SIGUSR1);
    else
      msg::log_line("signal_ignored")
          .with("signal", number == SIGUSR1 ? "USR1" : "USR2")
          .with("advice", "holdfast system active and holdfast system passive move the role")
          .warn();
  }
}

/// Without force; the outcome is in the log.
void service::switch_pair(bool active) {
  auto work = [this, active]() -> boost::asio::awaitable<void> {
    msg::change_standby_role wish;
    wish.active = active;
    wish.principal = "signal";
    const msg::standby_call_ptr call = std::make_shared<const msg::standby_call>(std::move(wish));
    const auto asked =
        co_await host_.ask().ask(standby_.handle(), std::chrono::seconds(45), msg::call_atom::value, call);
    const bool done = asked && (*asked.value)->ok();
    std::string told = asked ? json::encode((*asked.value)->body) : asked.error;
    if (asked && !(*asked.value)->messages.empty())
      told = (*asked.value)->messages.front();
    auto line =
        msg::log_line("standby_signal").with("wish", active ? "active" : "passive").with("answer", told);
    if (done)
      line.info();
    else
      line.warn();
  };
  boost::asio::co_spawn(loop_.context(), std::move(work), boost::asio::detached);
}

/// The log goes to standard error, which is not ours to open anew.
void service::renew_certificate() {
  try {
    const auto pem =
        load_node_certificate(settings_, names_of_node(settings_, *ha_state_->get(), with_.host.hostname));
    auto context = node_client_->check_certificate(pem);
    boost::asio::post(loop_.context(),
                      [this, pem, context] { node_client_->swap_certificate(pem, context); });
    msg::resolve_error("api_certificate_kept");
    msg::log_line("api_certificate_read").with("file", settings_.tls_cert_path()).info();
  } catch (const std::exception& error) {
    msg::log_line("api_certificate_kept")
        .with("reason", error.what())
        .with("advice", "the previous certificate is still in use; fix both files, then send HUP again")
        .raise();
  }
}

} // namespace holdfast::daemon
