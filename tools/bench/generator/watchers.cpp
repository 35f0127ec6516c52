#include "watchers.hpp"

#include <sys/epoll.h>

#include <algorithm>
#include <span>
#include <utility>

namespace holdfast::bench {
namespace {

constexpr std::string_view watched_key = "bench-watched";
constexpr int answer_timeout_ms = 10'000;

} // namespace

watchers::watchers(SSL_CTX* context, std::string address, std::uint16_t port, std::string token)
    : context_(context), address_(std::move(address)), token_(std::move(token)), port_(port),
      poll_(epoll_create1(0)) {}

watchers::link& watchers::connect() {
  auto& made = links_.emplace_back();
  made.tls = std::make_unique<tls_connection>(context_, address_, port_, false);
  made.calls = make_grpc(token_);
  epoll_event event{EPOLLIN, {.ptr = &made}};
  if (epoll_ctl(poll_.get(), EPOLL_CTL_ADD, made.tls->fd(), &event) != 0)
    throw std::system_error(errno, std::generic_category(), "epoll_ctl");
  return made;
}

void watchers::add_connection(std::size_t streams) {
  auto& made = connect();
  const auto first = clients_;
  for (; clients_ < first + streams; ++clients_)
    made.calls->ask({clients_, operation::watch, watched_key, {}}, made.out);
  made.tls->send(made.out);
  await_answers(first, {});
}

void watchers::deliver(std::size_t value_size) {
  if (writer_ == nullptr)
    writer_ = &connect(); // not earlier, because servers close a connection that stays silent
  auto value = "put-" + std::to_string(++puts_) + "-";
  value.resize(std::max(value_size, value.size()), 'x');
  writer_->calls->ask({0, operation::put, watched_key, value}, writer_->out);
  writer_->tls->send(writer_->out);
  await_answers(0, value);
}

void watchers::await_answers(std::size_t first, std::string_view value) {
  std::vector<bool> answered(clients_);
  std::vector<answer> answers;
  std::array<epoll_event, 64> events{};
  for (auto missing = clients_ - first; missing > 0;) {
    const int count = epoll_wait(poll_.get(), events.data(), events.size(), answer_timeout_ms);
    if (count < 0 && errno == EINTR)
      continue;
    if (count <= 0)
      throw std::runtime_error(std::to_string(missing) + " watchers have no answer after 10 s");
    for (const auto& event : std::span(events).first(static_cast<std::size_t>(count))) {
      auto* ready = static_cast<link*>(event.data.ptr);
      ready->tls->receive(ready->in);
      ready->calls->take(ready->in, answers, ready->out);
      ready->tls->send(ready->out);
    }
    for (const auto& one : answers) {
      if (one.status != 200)
        throw std::runtime_error(one.client == 0 ? "the put has failed" : "the server has ended a watch");
      if (one.client < first || answered[one.client] ||
          (one.client > 0 && one.message.find(value) == std::string::npos))
        throw std::runtime_error("a watcher has received a message that is not the event of the last put");
      answered[one.client] = true;
      --missing;
    }
    answers.clear();
  }
}

} // namespace holdfast::bench
