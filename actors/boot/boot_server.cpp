#include "actors/boot/boot_server.hpp"

#include "actors/runtime/inspection/task_list.hpp"
#include "actors/serving/amended_exchange.hpp"
#include "actors/serving/metered_work.hpp"
#include "actors/serving/port_metrics.hpp"
#include "actors/serving/write_book.hpp"
#include "crypto/digest.hpp"
#include "net/http/http_client.hpp"
#include "net/http/http_target.hpp"
#include "objects/name_rules.hpp"
#include "rebar/machines/boot_progress.hpp"
#include "rebar/render/render.hpp"
#include "rebar/render/text_forms.hpp"
#include "rebar/tokens/machine_tokens.hpp"
#include "util/ip_text.hpp"
#include "util/limit_values.hpp"
#include "util/log_line.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace holdfast::api {
namespace {

// Not every boot loader repeats a failed request, so it waits for an election to end or an ISO to be unpacked.
constexpr auto quorum_patience = std::chrono::seconds(5);
constexpr auto iso_patience = std::chrono::minutes(2);
constexpr auto retry_pause = std::chrono::milliseconds(100);
constexpr std::size_t most_boot_links = 4;
constexpr std::size_t longest_boot_path = 2048;
constexpr unsigned temporary_redirect = 307;

constexpr std::string_view entry_path = "/holdfast.ipxe";
/// Debian 12's iPXE takes the text before any colon of a relative URL for its scheme, so the address has hyphens.
/// UEFI tries the next boot device only if iPXE reports a failure.
constexpr std::string_view entry_chain =
    "#!ipxe\nchain holdfast.ipxe?mac=${netX/mac:hexhyp}&ip=${netX/ip} ||\nexit 1\n";

boot_client client_at(const net::http_head& head, msg::log_time now) {
  return {std::string(net::without_port(head.peer)), now};
}

std::string boot_address(const net::http_exchange& exchange) {
  return net::address_owner(net::without_port(exchange.head().peer));
}

/// Counts the connection as a client's, because a stranger's would be closed for newcomers.
runtime::task await_boot_place(net::http_exchange& exchange) {
  const auto end = runtime::clock::now() + std::chrono::seconds(30);
  while (!exchange.belongs_to(boot_address(exchange))) {
    if (runtime::clock::now() >= end || exchange.gone())
      refuse_boot_request(http_status::service_unavailable,
                          "This member is overloaded with downloads; try again, or use another member");
    co_await runtime::sleep_for(std::chrono::seconds(1));
  }
}

std::string joined_messages(const error_body& error) {
  return fmt::format("{}", fmt::join(error.messages, "\n"));
}

/// iPXE shows nothing of an HTTP error but its status.
std::string script_that_reports(std::string message) {
  // These could end the command, expand a setting, or begin an escape sequence.
  const auto is_special = [](char c) {
    return c < ' ' || c > '~' || std::string_view(R"($;&|#\"')").find(c) != std::string_view::npos;
  };
  std::ranges::replace_if(message, is_special, ' ');
  return "#!ipxe\necho Holdfast: " + message + ".\nexit 1\n";
}

net::http_response redirect_to_boot_port(const net::http_head& head, std::string_view host,
                                         std::uint16_t port) {
  const auto query = head.target.find('?');
  auto out = boot_error(temporary_redirect, "");
  out.headers.emplace_back(
      "Location", fmt::format("http://{}:{}{}{}", net::url_host(host), port, net::encode_path(head.path),
                              query == std::string::npos ? "" : head.target.substr(query)));
  return out;
}

net::http_response refused_range(download_plan plan) {
  auto out = boot_error(plan.head.status, plan.head.status == http_status::range_not_satisfiable
                                              ? "The range starts beyond the end of the file"
                                              : "The file does not match the request's precondition");
  std::ranges::copy_if(plan.head.headers, std::back_inserter(out.headers), [](const auto& header) {
    return header.first == "Content-Range" || header.first == "ETag";
  });
  return out;
}

net::http_response rendered_response(net::http_head head, const std::string& text) {
  // A rendered file has no time of modification.
  std::erase_if(head.headers, [](const auto& header) { return header.first.ends_with("modified-since"); });
  const msg::blob content{msg::parse_blob_id(net::sha256_hex(text)).value_or(msg::blob_id()), text.size()};
  auto plan = plan_download(head, {content, {}});
  if (http_status::is_error(plan.head.status))
    return refused_range(std::move(plan));
  auto out = std::move(plan.head);
  std::erase_if(out.headers, [](const auto& header) { return header.first == "Last-Modified"; });
  out.headers.emplace_back("Cache-Control", "no-store");
  out.content_type = "text/plain; charset=utf-8";
  out.body = text.substr(plan.from, plan.length);
  return out;
}

/// Streams it, because a copy for each client would take megabytes. Members of different releases have different agents,
/// so there are no ranges: a resumed download could mix them.
runtime::task send_agent(std::shared_ptr<net::http_exchange> exchange, std::string_view rest) {
  net::http_response head;
  head.status = http_status::ok;
  head.content_type = "application/octet-stream";
  head.headers = {{"Cache-Control", "no-store"}};
  const auto size = rest.size();
  std::function<boost::asio::awaitable<std::string>()> next =
      [&rest]() -> boost::asio::awaitable<std::string> {
    const auto piece = rest.substr(0, std::size_t{64} << 10);
    rest.remove_prefix(piece.size());
    co_return std::string(piece);
  };
  co_await exchange->respond_stream(std::move(head), size, std::move(next));
}

/// The count only serves a finding, so a refusal, as on a passive member, is ignored.
runtime::task store_boot_count(std::shared_ptr<store_client> store, msg::transaction_ptr count) {
  co_await store->write(std::move(count));
}

/// Measures until the response begins, because the length of a download depends on its size and its client.
response_amendment boot_measurement(std::shared_ptr<write_book> slowest) {
  return [book = std::move(slowest), began_ns = steady_ns()](const net::http_head& head,
                                                             net::http_response response, bool) {
    const write_times times{0, began_ns, began_ns, steady_ns()};
    serving::boot_port_metrics.count(response.status);
    serving::boot_port_metrics.direct.read.add(std::chrono::nanoseconds(times.took_ns()));
    book->note(times, "boot", head.path, net::without_port(head.peer));
    return response;
  };
}

} // namespace

net::http_response boot_error(unsigned status, std::string_view message) {
  net::http_response out;
  out.status = status;
  out.content_type = "text/plain; charset=utf-8";
  out.headers = {{"X-Content-Type-Options", "nosniff"}, {"Cache-Control", "no-store"}};
  if (status == http_status::service_unavailable)
    out.headers.emplace_back("Retry-After", "1");
  out.body = std::string(message) + '\n';
  return out;
}

void boot_server::note_client(const net::http_head& head) {
  constexpr std::size_t most_clients = 65'536;
  if (clients_.size() >= most_clients)
    clients_.clear();
  clients_[std::string(net::without_port(head.peer))] = runtime::clock::now();
}

std::optional<net::http_response> boot_server::refusal_on_api_port(const net::http_head& head) const {
  constexpr auto remembered = std::chrono::minutes(10);
  const std::string peer(net::without_port(head.peer));
  const auto known = clients_.find(peer);
  if (net::is_loopback(peer) ||
      (known != clients_.end() && runtime::clock::now() - known->second < remembered))
    return std::nullopt;
  return redirect_to_boot_port(head, serving::reached_address(head, {}), parts_.node.server.boot_port);
}

boot_locator& boot_server::locator() {
  if (discard_.exchange(false))
    locator_ = boot_locator(closed_);
  return locator_;
}

runtime::task boot_server::follow_store() {
  constexpr auto slice = std::chrono::milliseconds(50);
  const std::string no_address;
  for (;;) {
    auto read = co_await parts_.store->read(msg::consistency::local);
    path_failures failures;
    bool done = false;
    const std::function<void()> prepare = [&] {
      const auto view = std::move(read.view);
      done = !view || locator().prepare(view, slice);
      failures = locator().take_failures();
    };
    co_await lookup_thread_.run(no_address, prepare);
    for (const auto& [boot_env, failure] : failures)
      if (failures_.allow(boot_env, runtime::clock::now()))
        msg::log_line("boot_path_failed")
            .with("bootenv", boot_env)
            .with("machine", failure.machine)
            .with("reason", failure.reason)
            .warn();
    co_await runtime::sleep_for(done ? 20 * slice : slice);
  }
}

// An outdated script could install a machine a second time, so no request is served from a copy that may be behind.
boost::asio::awaitable<msg::view_ptr> boot_server::current_view(const net::http_exchange& exchange) {
  const auto end = runtime::clock::now() + quorum_patience;
  for (;;) {
    auto read = co_await parts_.store->read(msg::consistency::linear);
    if (read.view)
      co_return std::move(read.view);
    if (runtime::clock::now() >= end || exchange.gone())
      refuse_boot_request(http_status::service_unavailable,
                          "This member cannot confirm that its data is current (" + read.reason +
                              "); try another member, or run holdfast doctor");
    co_await runtime::sleep_for(retry_pause);
  }
}

boost::asio::awaitable<boot_server::located> boot_server::locate(exchange_ptr exchange, std::string path,
                                                                 lookup find) {
  const auto end = runtime::clock::now() + iso_patience;
  for (;;) {
    located out;
    out.view = co_await current_view(*exchange);
    if (const auto file = find ? std::nullopt : find_replicated(*out.view, path))
      co_return located{nullptr, *file};
    const auto client = client_at(exchange->head(), parts_.now());
    const std::function<void()> work = [&] {
      out.where = find ? find(out.view) : locator().locate(out.view, path, client);
    };
    const auto address = boot_address(*exchange);
    co_await lookup_thread_.run(address, work);
    const auto* pending = std::get_if<pending_iso>(&out.where);
    if (pending == nullptr)
      co_return out;
    if (runtime::clock::now() >= end || exchange->gone())
      refuse_boot_request(http_status::service_unavailable,
                          "isos/" + pending->name +
                              " is not unpacked yet. The active member does that if it has "
                              "--boot-port; try again, or run holdfast doctor");
    out.view.reset();
    co_await runtime::sleep_for(2 * retry_pause);
  }
}

// The pool starts its next piece of work from the loop, whose turns are long during many downloads. So cheap work
// is done on the lookup thread, which takes one piece after another by itself.
runtime::task boot_server::run_metered(exchange_ptr exchange, std::function<void()> work) {
  const auto client = boot_address(*exchange);
  bool done = false;
  const std::function<void()> attempt = [&] {
    done = serving::completes_within(4 * serving::loop_budget(), work);
  };
  co_await lookup_thread_.run(client, attempt);
  if (done)
    co_return;
  std::chrono::nanoseconds spent{};
  const work_terms terms{.unlimited = true}; // waiting_ bounds them
  co_await workers_.run(client, exchange, spent, std::move(work), terms);
}

void boot_server::count_boot(net::http_exchange& exchange, const msg::view_ptr& view,
                             const boot_template& script) const {
  auto count = plan_boot_count(view, script.machine, script.boot_env);
  if (!count)
    return;
  count->principal = "system";
  count->time = parts_.now();
  runtime::spawn(exchange.executor(), "count_boot",
                 store_boot_count(parts_.store, std::make_shared<const msg::transaction>(std::move(*count))));
}

boost::asio::awaitable<boot_server::boot_content> boot_server::content_of(exchange_ptr exchange,
                                                                          std::string path, lookup find) {
  for (std::size_t links = 0; links <= most_boot_links; ++links) {
    auto first_only = std::exchange(find, nullptr);
    const auto found = co_await locate(exchange, path, std::move(first_only));
    if (const auto* stored = std::get_if<msg::file_record>(&found.where))
      co_return *stored;
    const auto* source = std::get_if<boot_template>(&found.where);
    if (source == nullptr)
      co_return std::monostate();
    const auto caller = boot_identity(source->machine);
    const rendering::request asked{.view = *found.view,
                                   .caller = caller,
                                   .server = parts_.node.facts_for(exchange->head()),
                                   .now = parts_.now(),
                                   .machine = source->machine,
                                   .os = {},
                                   .reveal = true,
                                   .subject = {"bootenvs", source->boot_env}};
    rendering::boot_file file;
    std::function<void()> render = [&] { file = rendering::render_boot_file(asked, source->entry); };
    co_await run_metered(exchange, std::move(render));
    if (file.path != source->path)
      co_return std::monostate();
    if (file.path.ends_with(".ipxe") && exchange->head().method == net::http_method::get)
      count_boot(*exchange, found.view, *source);
    if (file.link.empty())
      co_return std::move(file.content);
    path = std::move(file.link);
  }
  refuse_boot_request(
      http_status::unprocessable_content,
      fmt::format("More than {} Link entries follow each other, up to {}", most_boot_links, path));
}

boost::asio::awaitable<boot_server::boot_content> boot_server::entry_script(exchange_ptr exchange) {
  const auto& head = exchange->head();
  const auto mac = normal_hardware_address(head.query_value("mac").value_or(""));
  const std::string ip(head.query_value("ip").value_or(""));
  if (!head.query_value("mac"))
    co_return std::string(entry_chain);
  if (!parse_hardware_address(mac) || (!ip.empty() && !net::is_ip(ip)))
    refuse_boot_request(http_status::bad_request, "mac must be a hardware address, and ip an IP address");
  lookup find = [this, &mac, &ip, client = client_at(head, parts_.now())](const msg::view_ptr& view) {
    return locator().script_for(view, mac, ip, client);
  };
  try {
    auto script = co_await content_of(exchange, head.path, std::move(find));
    if (std::holds_alternative<std::monostate>(script))
      co_return script_that_reports("No bootenv has an iPXE script for " + mac);
    co_return script;
  } catch (const api_error& failure) {
    log_failure(head, failure.body());
    serving::boot_port_metrics.count_error(failure.body().code); // the script has the status 200
    co_return script_that_reports(joined_messages(failure.body()));
  }
}

runtime::task boot_server::send_stored(exchange_ptr exchange, msg::file_record file, bool encrypted) {
  auto plan = plan_download(exchange->head(), file);
  if (http_status::is_error(plan.head.status)) {
    auto refusal = refused_range(std::move(plan));
    co_return co_await exchange->respond(std::move(refusal));
  }
  if (plan.length == 0)
    co_return co_await exchange->respond(std::move(plan.head));
  if (exchange->head().method == net::http_method::head)
    co_return co_await exchange->respond_stream(std::move(plan.head), plan.length, nullptr);
  if (file.content.size <= msg::small_body) {
    auto now = co_await parts_.store->read(msg::consistency::local);
    if (const auto body = now.view ? small_body_in(*now.view, file.content) : std::nullopt) {
      now.view.reset(); // a slow reader would keep all that is replaced meanwhile
      plan.head.body = body->substr(plan.from, plan.length);
      co_return co_await exchange->respond(std::move(plan.head));
    }
  }
  // A copy that turns out corrupt is set aside, and the second attempt reads from another member.
  std::optional<content_cache::download> download;
  std::optional<net::body_part> first;
  for (bool last = false; !first; last = true) {
    auto opened = co_await parts_.files->open(file.content, false);
    // A lost file of an ISO is unpacked again.
    const auto& path = exchange->head().path;
    const bool uploaded = path.starts_with("/files/") || path.starts_with("/isos/");
    const auto end = runtime::clock::now() + iso_patience;
    while (opened.why && !uploaded && runtime::clock::now() < end && !exchange->gone()) {
      co_await runtime::sleep_for(5 * retry_pause);
      opened = co_await parts_.files->open(file.content, false);
    }
    if (opened.why)
      refuse_boot_request(http_status::service_unavailable, opened.why.text);
    download.emplace(cache_, file.content, opened.from, plan.from, plan.length, encrypted);
    try {
      first = co_await download->next();
    } catch (const api_error&) {
      if (last)
        throw;
    }
  }
  std::function<boost::asio::awaitable<net::body_part>()> next =
      [&]() -> boost::asio::awaitable<net::body_part> {
    if (first)
      co_return std::exchange(first, std::nullopt).value_or(net::body_part());
    try {
      co_return co_await download->next();
    } catch (const api_error& failure) { // too late for a response; the client sees a broken transfer
      throw std::runtime_error(failure.what());
    }
  };
  if (encrypted) {
    std::function<boost::asio::awaitable<std::string>()> bytes =
        [&next, left = plan.length]() mutable -> boost::asio::awaitable<std::string> {
      if (left == 0)
        co_return std::string();
      auto part = co_await next();
      left -= part.bytes.size();
      co_return std::move(part.bytes);
    };
    co_return co_await exchange->respond_stream(std::move(plan.head), plan.length, std::move(bytes));
  }
  co_await exchange->respond_parts(std::move(plan.head), plan.length, std::move(next));
}

runtime::task boot_server::serve(exchange_ptr exchange, bool encrypted) {
  const auto& head = exchange->head();
  if (head.path.size() > longest_boot_path)
    refuse_boot_request(http_status::bad_request, "The path is too long");
  if (!encrypted) // the API port keeps its places for users
    co_await await_boot_place(*exchange);
  // A request goes on after its connection was closed for another's sake, so the limit on connections is not enough.
  if (waiting_ >= msg::limit_of::waiting_work_in_all)
    refuse_boot_request(http_status::service_unavailable, "Too many requests are waiting; try again");
  boot_content content;
  {
    ++waiting_;
    const std::shared_ptr<void> leave(nullptr, [this](void*) { --waiting_; });
    const auto path = rendering::clean_path(head.path);
    if (path != entry_path)
      content = co_await content_of(exchange, path, nullptr);
    if (path == entry_path || (path == "/default.ipxe" && std::holds_alternative<std::monostate>(content)))
      content = co_await entry_script(exchange);
    // Tasks probe for a repository in this way. GET would be expected to list the directory.
    if (head.method == net::http_method::head && head.path.ends_with('/') &&
        std::holds_alternative<std::monostate>(content)) {
      lookup find = [this, &path](const msg::view_ptr& view) {
        return locator().locate_directory(view, path);
      };
      content = co_await content_of(exchange, path, std::move(find));
    }
  }
  if (const auto* file = std::get_if<msg::file_record>(&content))
    co_return co_await send_stored(exchange, *file, encrypted);
  const auto* text = std::get_if<std::string>(&content);
  if (text == nullptr && head.path == "/holdfast-agent")
    co_return co_await send_agent(exchange, parts_.agent);
  auto response = text != nullptr ? rendered_response(head, *text)
                                  : boot_error(http_status::not_found,
                                               "No boot file has this path. For those of a machine, run: "
                                               "holdfast machines render MACHINE bootenv BOOTENV");
  co_await exchange->respond(std::move(response));
}

std::optional<net::http_response> boot_server::refusal_for_role(const net::http_head& head) const {
  const auto how = parts_.node.decide(serving::need::current_data);
  if (how == serving::decision::refuse)
    return boot_error(http_status::service_unavailable,
                      parts_.node.role() == serving::role::forming
                          ? "Not serving: " + serving::forming_reason(*parts_.node.routing->get())
                          : "This node was removed from the cluster; use a member");
  if (how != serving::decision::redirect) // current_view() waits for the store and for the active member
    return std::nullopt;
  const auto place = parts_.node.place->get();
  // A standby cannot tell whether it has applied every acknowledged write.
  const auto port = parts_.node.server.boot_port;
  std::string why;
  const auto active = place->passive ? net::parse_url(place->active_url, port, why) : std::nullopt;
  if (!active)
    return boot_error(http_status::service_unavailable, "The pair has no active node; run holdfast doctor");
  return redirect_to_boot_port(head, active->host, port);
}

void boot_server::log_failure(const net::http_head& head, const error_body& error) {
  const auto reason = joined_messages(error);
  if (const auto held = failures_.allow(reason, runtime::clock::now()))
    msg::log_line("boot_file_failed")
        .with("path", head.path.substr(0, longest_boot_path))
        .with("client", head.peer)
        .with("reason", reason)
        .with("held_back", *held)
        .warn();
}

runtime::task boot_server::handle(exchange_ptr exchange, bool on_api_port) {
  exchange = with_amended_responses(std::move(exchange), boot_measurement(parts_.node.other_requests));
  const auto& head = exchange->head();
  runtime::name_task("GET boot file");
  runtime::expect_data();
  runtime::set_task_user(std::string_view(head.peer).substr(0, head.peer.rfind(':')));
  auto refusal = refusal_for_role(head);
  if (!on_api_port)
    note_client(head);
  else if (!refusal)
    refusal = refusal_on_api_port(head);
  if (head.method != net::http_method::get && head.method != net::http_method::head) {
    refusal = boot_error(http_status::method_not_allowed, "The boot port takes only GET and HEAD");
    refusal->headers.emplace_back("Allow", "GET, HEAD");
  }
  std::optional<error_body> error;
  try {
    if (!refusal)
      co_return co_await serve(exchange, on_api_port);
  } catch (const api_error& failure) {
    error = failure.body();
  } catch (const msg::work_exceeded&) {
    error = too_costly(head.method_name, msg::limit_of::worker_work);
  } catch (const msg::work_cancelled&) {
    co_return;
  }
  if (error) {
    log_failure(head, *error);
    refusal = boot_error(error->code, joined_messages(*error));
  }
  if (refusal)
    co_await exchange->respond(std::move(*refusal));
}

} // namespace holdfast::api
