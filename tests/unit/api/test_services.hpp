// The services of the first request loop, for tests of routes without an api_instance.
#pragma once

#include "actors/api/http/first_loop.hpp"
#include "tests/unit/api/log_fakes.hpp"

namespace holdfast::api::test {

inline serving::node_state standalone_node() {
  const auto settings = std::make_shared<runtime::published<msg::ha_state_ptr>>();
  settings->set(std::make_shared<const msg::ha_state>());
  const auto directory = std::make_shared<runtime::actor_directory>();
  return {std::make_shared<runtime::watched_value<msg::routing_view_ptr>>(),
          std::make_shared<runtime::watched_value<msg::standby_place_ptr>>(),
          settings,
          std::make_shared<msg::apply_gate>(),
          std::make_shared<msg::view_slot>(),
          {},
          std::make_shared<write_book>(directory),
          std::make_shared<write_book>(directory)};
}

/// A base class, so that it is constructed before the services that refer to it.
struct test_node {
  serving::node_state state = standalone_node();
  kept_files own_files;
  std::function<msg::log_time()> clock = [] { return msg::log_time{1'700'000'000'000}; };
};

/// Its clock stands still, and all work fits on the loop.
struct test_services final : test_node, first_loop_services {
  explicit test_services(store_client& storage, file_client* other_files = nullptr)
      : first_loop_services(storage, other_files != nullptr ? *other_files : own_files, state,
                            std::make_shared<runtime::actor_directory>(), [this] { return clock(); }) {
    instance.clear();
    work_budget = serving::unmetered;
  }

  boost::asio::awaitable<net::http_response> ask_active(const net::http_head& for_whom,
                                                        inner_request request) override {
    return active(for_whom, std::move(request));
  }
  boost::asio::awaitable<msg::content_copies> spread(msg::blob) override {
    co_return msg::content_copies::enough;
  }
  void announce(std::string_view, std::string_view, std::string_view) override {}
  void note_contention(const msg::transaction&, bool) override {}
  void count_requests(std::uint64_t) override {}
  [[nodiscard]] bool events_congested() const override { return false; }
  [[nodiscard]] bool held() const override { return false; }

  std::function<boost::asio::awaitable<net::http_response>(const net::http_head&, inner_request)> active;
};

} // namespace holdfast::api::test
