// One session of the fast path. Internal to this folder.
#pragma once

#include "actors/api/fast/fast_path.hpp"
#include "actors/runtime/inspection/external_requests.hpp"
#include "actors/serving/write_book.hpp"

#include <string>
#include <vector>

namespace holdfast::api {

class fast_path::session final : public net::fast_session {
public:
  /// `admitted` is what the first loop knows of that header now.
  session(fast_path& of, std::shared_ptr<void> owner, std::size_t loop, bool passive, std::string_view authorization,
          api_auth::entry admitted);
  ~session() override { report(); }
  session(const session&) = delete;
  session& operator=(const session&) = delete;

  [[nodiscard]] boost::asio::any_io_executor executor() const override { return executor_; }
  [[nodiscard]] std::size_t most_requests() const override;
  boost::asio::awaitable<std::optional<net::http_response>>
  answer(const std::shared_ptr<net::http_exchange>& exchange, std::string_view body) override;

private:
  struct unreported_write {
    write_times times;
    std::size_t method_bytes = 0; ///< in texts_, as the next one
    std::size_t path_bytes = 0;
  };

  [[nodiscard]] bool admits(const net::http_head& head) const;
  [[nodiscard]] bool admits_forwarded(const net::http_head& head) const;
  void note(const request_context& ctx, std::chrono::steady_clock::time_point arrived);
  /// Tells the books of the first loop, on that loop.
  void report();

  const std::shared_ptr<void> owner_;
  fast_path& of_;
  const std::size_t loop_;
  const bool passive_;
  const net::loop_pool::seat seat_;
  const boost::asio::any_io_executor executor_;
  services& shared_; ///< of its loop
  const std::string credential_;
  const api_auth::entry admitted_;
  const std::uint64_t rights_changes_;
  const std::uint64_t endings_;
  runtime::external_requests requests_{of_.first_.shared.card(), admitted_.who->name(), "replay"};

  std::uint64_t answered_ = 0; ///< since the last report, as what follows
  std::uint64_t reads_ = 0;
  std::vector<unreported_write> writes_;
  std::string texts_;
};

} // namespace holdfast::api
