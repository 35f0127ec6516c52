// Keeps files available while the file root fails and returns.
//
// It opens the root, probes it once a second, and passes every message to the current `transfer`. When the root fails, that one
// is closed as if the actor had exited, so it draws no conclusions from the errors. Its successor has no disk: it reports the
// failure and relays downloads. Once the root can be opened again, a third one starts from what is on the disk.
// Loop thread only; never blocks.
#pragma once

#include "actors/transfer/root/pending_calls.hpp"
#include "actors/transfer/root/root_state.hpp"
#include "actors/transfer/transfer.hpp"

#include <memory>
#include <string>

namespace holdfast::transfer {

class file_service : public std::enable_shared_from_this<file_service> {
public:
  explicit file_service(transfer_config config);

  /// Call it twice a second.
  void poke();
  void close();

  // As msg::following_files_actor has them. Each keeps the `transfer` that it began with.
  void on_changes(const msg::changes_ptr& batch) { current_->on_changes(batch); }
  void on_frame(const std::string& member, const msg::frame_ptr& frame);
  void on_setup(msg::files_setup_ptr setup);
  void on_holder(msg::content_holder_ptr holder);
  boost::asio::awaitable<msg::landing_result> receive(msg::upload_wish_ptr wish);
  boost::asio::awaitable<msg::source_result> open_upload(std::string upload);
  boost::asio::awaitable<msg::source_result> open(msg::blob what, bool here);
  /// For the other requests. Hold the result until the request ends.
  [[nodiscard]] const std::shared_ptr<transfer>& current() const { return current_; }

private:
  enum class mode : std::uint8_t { starting, serving, relaying, closed };

  [[nodiscard]] root_state& root();
  void watch_root();
  [[nodiscard]] bool may_reopen();
  void handle_failure();
  void relay();
  void replace(std::shared_ptr<file_worker> worker, opened_root disk, std::shared_ptr<void> user);
  boost::asio::awaitable<void> probe();
  boost::asio::awaitable<void> try_opening();
  /// Returns early with a refusal if the root fails. `call` belongs to the current `transfer`.
  template <class Answer>
  boost::asio::awaitable<Answer> until_failure(boost::asio::awaitable<Answer> call);

  transfer_config config_;
  mode mode_ = mode::starting;
  std::shared_ptr<transfer> current_;
  std::shared_ptr<pending_calls> calls_ = std::make_shared<pending_calls>(); ///< of current_
  msg::files_setup_ptr setup_;
  msg::content_holder_ptr holder_;
};

} // namespace holdfast::transfer
