// The load generator of the bench: the same loop, TLS and clock for Holdfast and for its peers.
//
//   generator NAME=VALUE…        generated_load.py builds and calls it, and names the settings
//
// With rate=0 each client asks again when it is answered (closed loop). Else requests are due at even distances, whatever
// the server does, and their time counts from when they were due (open loop). Connections are made, and used once, before
// the clock starts. Prints one line of JSON; exit 1 with the reason on stderr. With mode=serve it is the bare server instead.
#include "bare_server.hpp"
#include "protocol.hpp"
#include "tls_connection.hpp"
#include "watchers.hpp"

#include <sys/epoll.h>
#include <sys/prctl.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <deque>
#include <future>
#include <limits>
#include <map>
#include <random>
#include <sstream>
#include <utility>

namespace holdfast::bench {
namespace {

using settings = std::map<std::string, std::string>;

constexpr double patience_seconds = 10; ///< for the next answer
constexpr double never = std::numeric_limits<double>::infinity();

double seconds_of(clockid_t clock) {
  timespec now{};
  if (clock_gettime(clock, &now) != 0)
    throw std::runtime_error("a server has ended");
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) / 1e9;
}

/// What one thread sends. Times are seconds of the monotonic clock.
struct schedule {
  double begin = 0;
  double distance = 0; ///< between two requests; 0: closed loop
  double end = never;
  std::size_t most = std::numeric_limits<std::size_t>::max();
};

struct tally {
  std::vector<double> seconds; ///< of each request, also of refused ones
  std::map<int, std::size_t> statuses;
};

/// The connections of one thread; `part` of `parts`.
class client_loop {
public:
  client_loop(const settings& given, SSL_CTX* context, std::size_t part, std::size_t parts)
      : keys_(std::stoul(given.at("keys"))), next_key_(std::stoul(given.at("first")) + part), parts_(parts),
        value_(std::max(std::stoul(given.at("value")), 8UL), 'x') {
    const auto& kind = given.at("protocol");
    std::size_t unused = 0; // clients at the front of idle_
    for (auto number = part; number < std::stoul(given.at("connections")); number += parts) {
      auto speech = kind == "grpc"    ? make_grpc(given.at("token"), std::stoul(given.at("batch")))
                    : kind == "kv"    ? make_keys(given.at("authorization"))
                    : kind == "redis" ? make_redis()
                    : kind == "nats"  ? make_nats("inbox." + std::to_string(random_()))
                                      : make_http(given.at("authorization"), given.at("query"));
      auto& made =
          links_.emplace_back(std::make_unique<tls_connection>(
                                  context, given.at("address"),
                                  static_cast<std::uint16_t>(std::stoul(given.at("port"))), kind == "nats"),
                              std::move(speech));
      epoll_event wish{EPOLLIN, {.ptr = &made}};
      if (epoll_ctl(poll_.get(), EPOLL_CTL_ADD, made.tls->fd(), &wish) != 0)
        throw std::system_error(errno, std::generic_category(), "epoll_ctl");
      for (auto streams = std::stoul(given.at("streams")); streams > 0; --streams) {
        idle_.push_front(clients_.size());
        clients_.push_back({&made, 0});
        ++unused;
      }
      // Servers end a connection that says nothing for 10 s, and on a busy machine all handshakes take longer.
      if (unused >= 8)
        run(operation::get, {.most = std::exchange(unused, 0)});
    }
    run(operation::get, {.most = unused});
  }

  tally run(operation what, const schedule& plan) {
    prctl(PR_SET_TIMERSLACK, 1);
    tally out;
    for (std::size_t sent = 0;;) {
      const double now = seconds_of(CLOCK_MONOTONIC);
      const auto due = [&] {
        const double time = plan.distance > 0 ? plan.begin + static_cast<double>(sent) * plan.distance : now;
        return sent < plan.most && time < plan.end ? time : never;
      };
      for (; !idle_.empty() && due() <= now; ++sent)
        ask(what, due());
      for (auto* one : unsent_)
        one->tls->send(one->out);
      unsent_.clear();
      if (due() == never && idle_.size() == clients_.size())
        return out;
      const bool for_answer = idle_.empty() || due() == never;
      if (!receive(for_answer ? patience_seconds : due() - seconds_of(CLOCK_MONOTONIC), out) && for_answer)
        throw std::runtime_error("no answer for 10 s");
    }
  }

private:
  struct link {
    std::unique_ptr<tls_connection> tls;
    std::unique_ptr<protocol> speech;
    std::string in{}, out{};
  };

  struct client {
    link* way;
    double since;
  };

  void ask(operation what, double since) {
    const auto number = idle_.front();
    idle_.pop_front();
    auto& asking = clients_[number];
    asking.since = since;
    auto key = 1 + random_() % keys_;
    if (what == operation::create) {
      key = next_key_;
      next_key_ += parts_;
    }
    for (auto bits = random_(), at = 0UL; at < 8;
         ++at, bits >>= 4U) // so that a put changes what stands there
      value_[at] = static_cast<char>('a' + (bits & 15U));
    asking.way->speech->ask({number, what, "bench-" + std::to_string(key), value_}, asking.way->out);
    unsent_.push_back(asking.way);
  }

  /// False when nothing came in that time.
  bool receive(double seconds, tally& into) {
    const auto nanos = static_cast<long>(std::max(seconds, 0.0) * 1e9);
    const timespec wait{nanos / 1'000'000'000, nanos % 1'000'000'000};
    std::array<epoll_event, 64> events;
    const int count = epoll_pwait2(poll_.get(), events.data(), events.size(), &wait, nullptr);
    if (count < 0 && errno != EINTR)
      throw std::system_error(errno, std::generic_category(), "epoll_pwait2");
    for (int at = 0; at < count; ++at) {
      auto* one = static_cast<link*>(events[static_cast<std::size_t>(at)].data.ptr);
      one->tls->receive(one->in);
      one->speech->take(one->in, answers_, one->out);
      unsent_.push_back(one);
      const double now = seconds_of(CLOCK_MONOTONIC);
      for (const auto& came : answers_) {
        into.seconds.push_back(now - clients_[came.client].since);
        ++into.statuses[came.status];
        idle_.push_back(came.client);
      }
      answers_.clear();
    }
    return count != 0;
  }

  std::size_t keys_, next_key_, parts_;
  std::string value_;
  std::mt19937_64 random_{std::random_device{}()};
  descriptor poll_{epoll_create1(0)};
  std::deque<link> links_;
  std::vector<client> clients_;
  std::deque<std::size_t> idle_;
  std::vector<link*> unsent_;
  std::vector<answer> answers_;
};

/// The clocks of the wall, of the generator's CPU, and of the CPU of each process in `pids`.
std::vector<double> read_clocks(const std::string& pids) {
  std::vector<double> out{seconds_of(CLOCK_MONOTONIC), seconds_of(CLOCK_PROCESS_CPUTIME_ID)};
  std::istringstream words(pids);
  for (pid_t pid = 0; words >> pid;) {
    clockid_t clock{};
    if (clock_getcpuclockid(pid, &clock) != 0)
      throw std::runtime_error("a server has ended");
    out.push_back(seconds_of(clock));
  }
  return out;
}

void print(tally& all, const std::vector<double>& before, const std::vector<double>& after) {
  if (all.seconds.empty())
    throw std::runtime_error("no request was due");
  std::sort(all.seconds.begin(), all.seconds.end());
  std::printf(R"({"requests":%zu)", all.seconds.size());
  for (const auto& [name, part] : {std::pair{"p50", 0.5}, {"p99", 0.99}, {"p999", 0.999}, {"max", 1.0}}) {
    const auto rank = static_cast<std::size_t>(static_cast<double>(all.seconds.size()) * part);
    std::printf(R"(,"%s_us":%.1f)", name, all.seconds[std::min(rank, all.seconds.size() - 1)] * 1e6);
  }
  const char* separator = R"(,"statuses":{)";
  for (const auto& [status, count] : all.statuses) {
    std::printf(R"(%s"%d":%zu)", separator, status, count);
    separator = ",";
  }
  for (std::size_t at = 0; at < before.size(); ++at)
    std::printf("%s%.6f", at == 0 ? R"(},"clocks":[)" : ",", after[at] - before[at]);
  std::puts("]}");
}

/// Each request is a put, and lasts until all watchers have its event.
void time_deliveries(const settings& given, SSL_CTX* context) {
  watchers crowd(context, given.at("address"), static_cast<std::uint16_t>(std::stoul(given.at("port"))),
                 given.at("token"));
  for (auto count = std::stoul(given.at("connections")); count > 0; --count)
    crowd.add_connection(std::stoul(given.at("streams")));
  const auto size = std::stoul(given.at("value"));
  crowd.deliver(size);
  const auto before = read_clocks(given.at("pids"));
  tally all;
  for (double now = before[0], end = now + std::stod(given.at("seconds")); now < end;) {
    crowd.deliver(size);
    const double began = std::exchange(now, seconds_of(CLOCK_MONOTONIC));
    all.seconds.push_back(now - began);
    ++all.statuses[200];
  }
  print(all, before, read_clocks(given.at("pids")));
}

void generate(const settings& given) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()),
                                                                  SSL_CTX_free);
  SSL_CTX_set_read_ahead(context.get(), 1);
  if (given.at("protocol") == "grpc")
    SSL_CTX_set_alpn_protos(context.get(), reinterpret_cast<const unsigned char*>("\2h2"), 3);
  const auto& mode = given.at("mode");
  if (mode == "watch")
    return time_deliveries(given, context.get());
  const auto what = mode == "get" ? operation::get : mode == "create" ? operation::create : operation::put;
  const auto parts = std::min(std::stoul(given.at("threads")), std::stoul(given.at("connections")));
  const double rate = std::stod(given.at("rate"));
  std::deque<client_loop> loops;
  for (std::size_t part = 0; part < parts; ++part)
    loops.emplace_back(given, context.get(), part, parts);
  const auto before = read_clocks(given.at("pids"));
  std::vector<std::future<tally>> running;
  for (std::size_t part = 0; part < parts; ++part) {
    schedule plan{before[0]};
    if (what == operation::create)
      plan.most =
          (std::stoul(given.at("keys")) + 1 - std::stoul(given.at("first")) + parts - 1 - part) / parts;
    else
      plan.end = before[0] + std::stod(given.at("seconds"));
    if (rate > 0) {
      plan.begin += static_cast<double>(part) / rate;
      plan.distance = static_cast<double>(parts) / rate;
    }
    running.push_back(std::async(std::launch::async, &client_loop::run, &loops[part], what, plan));
  }
  tally all;
  for (auto& thread : running) {
    const auto one = thread.get();
    all.seconds.insert(all.seconds.end(), one.seconds.begin(), one.seconds.end());
    for (const auto& [status, count] : one.statuses)
      all.statuses[status] += count;
  }
  print(all, before, read_clocks(given.at("pids")));
}

} // namespace
} // namespace holdfast::bench

int main(int argc, char** argv) try {
  std::signal(SIGPIPE, SIG_IGN);
  holdfast::bench::settings given;
  for (const std::string& word : std::vector<std::string>(argv + 1, argv + argc))
    given[word.substr(0, word.find('='))] = word.substr(word.find('=') + 1);
  if (given.at("mode") == "serve")
    holdfast::bench::serve_bare(given.at("address"), static_cast<std::uint16_t>(std::stoul(given.at("port"))),
                                given.at("certificate"), given.at("key"));
  holdfast::bench::generate(given);
  return 0;
} catch (const std::exception& error) {
  std::fprintf(stderr, "%s\n", error.what());
  return 1;
}
