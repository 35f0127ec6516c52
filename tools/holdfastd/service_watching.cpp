// What the daemon tells those who watch it from outside the API: Prometheus and the service manager.
#include "messages/log_line.hpp"
#include "net/http/text_listener.hpp"
#include "service.hpp"
#include "tools/holdfastd/log/log_setup.hpp"
#include "tools/holdfastd/service_notify.hpp"
#include "tools/holdfastd/status_text.hpp"

#include <boost/asio/use_awaitable.hpp>

#include <chrono>
#include <utility>

namespace holdfast::daemon {

namespace {

boost::asio::awaitable<std::optional<std::string>> metrics_of(std::shared_ptr<api::api_instance> instance) {
  if (!instance)
    co_return std::nullopt;
  co_return co_await instance->metrics();
}

} // namespace

void service::offer_metrics() {
  if (settings_.metrics_port == 0)
    return;
  const net::net_address where{settings_.metrics_ip.empty() ? "::" : settings_.metrics_ip,
                               settings_.metrics_port};
  const auto bound = net::offer_text(loop_.context().get_executor(), where,
                                     {"/metrics", std::string(api::metrics_content_type),
                                      [this] { return metrics_of(listener_->instance()); }});
  msg::log_line("metrics_offered").with("address", bound.text()).info();
}

api::node_figures service::figures() {
  api::node_figures out;
  out.installed = installed_.look();
  out.log_lines_lost = lost_log_lines();
  out.syncs = syncs_->take();
  out.format = member_->format();
  out.elections = member_->elections();
  out.consensus_ids = member_->consensus_ids();
  return out;
}

boost::asio::awaitable<void> service::keep_status_text() {
  boost::asio::steady_timer pause(loop_.context());
  for (std::string told; !ending_;) {
    const auto status = co_await node_client_->status();
    auto text =
        status ? status_text(*status, member_->state()->consensus_enabled, *place_->get(), installed_.look())
               : "the replicated state does not answer";
    if (text != told)
      notify_status(text);
    told = std::move(text);
    pause.expires_after(std::chrono::seconds(1));
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
}

} // namespace holdfast::daemon
