#include "actors/api/etcd/admin_routes.hpp"

#include "etcd/codec.hpp"
#include "etcd/keyspace.hpp"
#include "etcd/limits.hpp"
#include "etcd_internal.pb.h"
#include "util/json_text.hpp"

namespace holdfast::api {

namespace {

using etcd_response = boost::asio::awaitable<net::http_response>;

constexpr std::size_t longest_import_step = 4 * etcd::limits::mib;
constexpr std::chrono::seconds etcd_status_limit{1};
constexpr std::chrono::seconds import_step_limit{30}; ///< the actor gives up sooner

etcd_response get_etcd(request_context& ctx, const std::optional<etcd_link>& link) {
  const auto view = co_await ctx.view();
  const auto head = etcd::read_head(*view);
  co_return json_response(msg::json_object()
                              .flag("Enabled", link.has_value())
                              .number("Port", link ? link->port : 0)
                              .number("Revision", static_cast<std::uint64_t>(head.revision))
                              .number("CompactedRevision", static_cast<std::uint64_t>(head.compacted))
                              .number("Keys", head.keys)
                              .number("Leases", head.leases)
                              .number("Bytes", head.bytes)
                              .number("LiveBytes", head.live_bytes)
                              .number("Quota", head.quota)
                              .flag("Importing", head.importing != etcd::import_state::none)
                              .take());
}

error_body import_error(const etcd::status& error) {
  if (error.kind == etcd::error_kind::outcome_unknown)
    return outcome_unknown("POST");
  auto message = error.message;
  if (constexpr std::string_view own = "holdfast: "; message.starts_with(own))
    message.erase(0, own.size());
  if (error.kind == etcd::error_kind::no_space)
    message = "the keys exceed the quota or the limit on data in `holdfast status`: raise --etcd-quota or "
              "--memory-budget on every member";
  if (error.number == etcd::code::unavailable)
    return unavailable("POST", message);
  const bool conflict = error.number == etcd::code::failed_precondition;
  return {"etcd",
          "import",
          "POST",
          {message},
          conflict ? http_status::conflict : http_status::unprocessable_content};
}

etcd_response post_etcd_import(request_context& ctx, const std::optional<etcd_link>& link) {
  const auto body = co_await ctx.json_body(longest_import_step);
  try {
    if (!link)
      throw etcd::status(etcd::code::failed_precondition,
                         "the active member does not serve etcd: set --etcd-port on every member");
    etcd::pb::Request request;
    const auto parse = [&] {
      etcd::decode(body, etcd::encoding::json, *request.mutable_import_step());
      return true;
    };
    co_await ctx.made(parse);
    // A suspended actor would run the step long after its client has left.
    const auto running = co_await link->ask.ask(link->actor, etcd_status_limit, msg::status_atom::value);
    if (!running)
      throw etcd::status(etcd::code::unavailable, "the etcd actor is not running: try again");
    const auto step = std::make_shared<const etcd::pb::Request>(std::move(request));
    const auto asked = co_await link->ask.ask(link->actor, import_step_limit, msg::import_atom::value, step);
    if (const auto result = asked.value.value_or(etcd::errors::timed_out); !result.ok())
      throw etcd::status(result);
  } catch (const etcd::status& error) {
    throw api_error(import_error(error));
  }
  co_return co_await get_etcd(ctx, link);
}

boost::asio::awaitable<std::string> etcd_metrics(const etcd_link& link, msg::view_ptr view) {
  text_writer out;
  const auto head = etcd::read_head(*view);
  out.single("holdfast_etcd_revision", "gauge", "Revision of the etcd keyspace on this member.",
             static_cast<std::uint64_t>(head.revision));
  out.single("holdfast_etcd_keys", "gauge", "Keys in the etcd keyspace.", head.keys);
  out.single("holdfast_etcd_leases", "gauge", "Leases in the etcd keyspace.", head.leases);
  out.single("holdfast_etcd_bytes", "gauge", "Size of the etcd keys with their history.", head.bytes);
  out.single("holdfast_etcd_live_bytes", "gauge", "Used part of the etcd quota.", head.live_bytes);
  out.single("holdfast_etcd_quota_bytes", "gauge", "The etcd quota of the active member.", head.quota);
  const auto counters = co_await link.ask.ask(link.actor, etcd_status_limit, msg::status_atom::value);
  if (counters.value) {
    out.single("holdfast_etcd_watches", "gauge", "Open etcd watches on this member.",
               counters.value->watches);
    out.single("holdfast_etcd_requests_total", "counter", "etcd calls that clients sent to this member.",
               counters.value->requests);
  }
  co_return out.take();
}

} // namespace

void add_etcd_routes(router& into, system_services& with, const std::optional<etcd_link>& link) {
  if (link)
    with.more_metrics.emplace_back(std::bind_front(etcd_metrics, *link));
  into.add(net::http_method::get, "etcd", admit::part_of_right("etcd", "list"),
           [link](request_context& ctx) { return get_etcd(ctx, link); });
  into.add(net::http_method::post, "etcd/import", admit::superuser(),
           [link](request_context& ctx) { return post_etcd_import(ctx, link); });
}

} // namespace holdfast::api
