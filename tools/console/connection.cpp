#include "tools/console/connection.hpp"

#include "tools/client/documents/printable.hpp"
#include "tools/console/verdict.hpp"
#include "util/http_status.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli::console {

namespace {

constexpr std::chrono::seconds change_limit{15};
constexpr std::chrono::milliseconds optional_read_limit{500};
/// Between the lines of one answer.
constexpr std::chrono::milliseconds quiet_enough{250};
constexpr std::chrono::milliseconds hasty_patience{1500};
/// The relay needs `looking_limit` to find that a member hangs, and answers commands in turn.
constexpr std::chrono::milliseconds full_patience{4000};

settings for_looking(settings config) {
  config.looks = true;
  config.force = false; // the console asks for each control
  return config;
}

/// The server that answers comes first, then the members, then the address that the user gave.
std::vector<member_address> addresses_of(session& server) {
  document peers;
  try {
    peers = server.members();
  } catch (const failure& error) {
    if (server.all_were_silent())
      throw unreachable{error.what()};
    throw;
  }
  std::vector<member_address> out{{"", "", server.endpoint(), "", ""}};
  const auto add = [&out](const member_address& one) {
    if (place_of(one.url) == place_of(out.front().url))
      out.front() = {one.id, one.name, out.front().url, one.fingerprint, ""};
    else if (!one.url.empty())
      out.push_back(one);
  };
  const auto told = line::parse(R"({"Peers":)" + to_compact(peers) + "}");
  for (const auto& peer : or_empty(told).list("Peers"))
    add({peer.text("ConsensusID"), peer.text("Name"), peer.text("ApiUrl"), peer.text("ApiFingerprint"),
         server.silence_of(peer.text("ApiUrl"))});
  for (const auto& url : server.config().endpoints) {
    if (std::none_of(out.begin(), out.end(),
                     [&url](const auto& one) { return place_of(one.url) == place_of(url); }))
      out.push_back({"", "", url, "", ""});
  }
  return out;
}

} // namespace

command watch_of(const std::vector<std::string>& kinds, std::chrono::milliseconds every) {
  return {"watch", fmt::format(R"("Kinds":["{}"],"EveryMs":{})", fmt::join(kinds, R"(",")"), every.count())};
}

command history_of(bool numbers, int entries, std::int64_t since_ms) {
  return {"history", fmt::format(R"("Kinds":[{}"journal"],"Last":{},"SinceMs":{})",
                                 numbers ? R"("node",)" : "", entries, since_ms)};
}

cluster_connection::cluster_connection(settings config, std::shared_ptr<transport> how,
                                       std::vector<command> standing, std::chrono::milliseconds every)
    : server_{for_looking(std::move(config)), how}, sockets_{how->make_sockets()} {
  feed_options options;
  options.addresses = addresses_of(server_);
  server_.leave_person_alone(); // a screen may be shown from now on
  options.standing = std::move(standing);
  options.every = every;
  options.target = [this](const member_address& to, bool itself_alone) {
    request what;
    what.path = "system/console";
    if (itself_alone)
      what.parameters = {{"members", "self"}};
    return server_.socket_to(to.url, to.fingerprint, std::move(what));
  };
  options.log_in_again = [this] { return server_.log_in_again(); };
  options.log_in_at = [this](const member_address& one) { return server_.log_in_at(one.url); };
  feed_.emplace(*sockets_, std::move(options));
}

void cluster_connection::gather(const model& seen, const std::function<void(const received&)>& take,
                                bool in_haste) {
  std::optional<std::chrono::milliseconds> heard; // something else than a sample
  const auto began = feed_->now();
  while (!feed_->settled() || !seen.complete()) { // a first sample may have been dropped
    if (const auto one = feed_->next(quiet_enough / 5)) {
      take(*one);
      const auto& kind = one->told->kind();
      if (kind == "hello" || kind == "journal" || kind == "history" || kind == "mark" || kind == "write" ||
          (kind == "done" && !in_haste))
        heard = feed_->now();
    }
    // The relay waits for a member that hangs. Here that may be known already.
    const bool rest_is_silent = seen.complete() && judge(seen).answering < std::ssize(seen.members());
    const auto allowed = !in_haste ? full_patience : rest_is_silent ? quiet_enough : hasty_patience;
    if (!seen.members().empty() && feed_->now() - heard.value_or(began) > allowed)
      return;
  }
}

document cluster_connection::read_if_possible(const std::string& path) {
  request what;
  what.path = path;
  if (!server_.config().read_locally)
    what.parameters = {{"consistency", "local"}};
  what.limit = optional_read_limit;
  try {
    return parse_json(server_.call(std::move(what)).body, "the response");
  } catch (const failure&) {
    return {};
  }
}

reply cluster_connection::change(request what) {
  what.one_node = false;
  what.limit = change_limit;
  server_.turn_to(feed_->relay_url());
  return server_.call_any(std::move(what));
}

probe_result cluster_connection::probe() {
  request what;
  what.path = "system/consensus/id";
  (void)change(what); // opens the connection
  what.method = "POST";
  what.path = "system/console/probe";
  what.body = "{}";
  const auto began = std::chrono::steady_clock::now();
  const reply answer = change(std::move(what));
  const auto took = std::chrono::steady_clock::now() - began;
  if (http_status::is_error(answer.status))
    throw failure{"the probe was not written: " + error_text(answer)};
  return {or_empty(line::parse(printable(answer.body))).whole("Index"),
          std::chrono::duration_cast<std::chrono::microseconds>(took).count()};
}

} // namespace holdfast::cli::console
