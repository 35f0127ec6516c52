#include "actors/api/system/crash_routes.hpp"

#include "actors/api/system/system_services.hpp"
#include "util/json_text.hpp"

namespace holdfast::api {

namespace {

boost::asio::awaitable<net::http_response> get_crashes(const crash_reports& reports) {
  std::string rows;
  for (const auto& report : reports) {
    rows += rows.empty() ? "" : ",";
    rows += msg::json_object().text("Name", report.name).text("Text", report.text).take();
  }
  co_return json_response("[" + rows + "]");
}

} // namespace

void add_crash_routes(router& into, const crash_reports& reports) {
  const plain_handler handler = [&reports](request_context&) { return get_crashes(reports); };
  into.add(net::http_method::get, "system/crashes", admit::superuser(), handler);
}

} // namespace holdfast::api
