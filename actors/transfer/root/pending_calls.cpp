#include "actors/transfer/root/pending_calls.hpp"

namespace holdfast::transfer {

namespace {

class abortable_landing final : public msg::landing {
public:
  abortable_landing(msg::landing_ptr inner, std::shared_ptr<pending_calls> calls)
      : inner_(std::move(inner)), calls_(std::move(calls)) {}

  void write(std::string piece, refusal_handler done) override {
    if (auto tracked = calls_->track(std::move(done)))
      inner_->write(std::move(piece), std::move(tracked));
  }
  void pause(refusal_handler done) override {
    if (auto tracked = calls_->track(std::move(done)))
      inner_->pause(std::move(tracked));
  }
  void finish(std::function<void(msg::landed)> done) override {
    if (auto tracked = calls_->track(std::move(done)))
      inner_->finish(std::move(tracked));
  }

private:
  msg::landing_ptr inner_;
  std::shared_ptr<pending_calls> calls_;
};

class abortable_source final : public msg::source {
public:
  abortable_source(msg::source_ptr inner, std::shared_ptr<pending_calls> calls, std::shared_ptr<void> owner)
      : owner_(std::move(owner)), inner_(std::move(inner)), calls_(std::move(calls)) {}

  void read(std::uint64_t at, std::size_t most, std::function<void(msg::file_piece)> done) override {
    if (auto tracked = calls_->track(std::move(done)))
      inner_->read(at, most, std::move(tracked));
  }

private:
  std::shared_ptr<void> owner_;
  msg::source_ptr inner_;
  std::shared_ptr<pending_calls> calls_;
};

} // namespace

std::uint64_t pending_calls::add(const std::shared_ptr<refusal_handler>& refuse) {
  std::unique_lock lock(mutex_);
  if (!aborted_) {
    waiting_.emplace(++last_number_, refuse);
    return last_number_;
  }
  const auto why = aborted_;
  lock.unlock();
  (*refuse)(why);
  return 0;
}

bool pending_calls::remove(std::uint64_t number) {
  const std::lock_guard lock(mutex_);
  return waiting_.erase(number) > 0;
}

void pending_calls::abort(const msg::file_refusal& why) {
  std::unique_lock lock(mutex_);
  aborted_ = why;
  const auto all = std::exchange(waiting_, {});
  lock.unlock();
  for (const auto& [number, waiting] : all) {
    if (const auto refuse = waiting.lock())
      (*refuse)(why);
  }
}

bool pending_calls::is_aborted() const {
  const std::lock_guard lock(mutex_);
  return static_cast<bool>(aborted_);
}

msg::landing_ptr abortable(msg::landing_ptr landing, std::shared_ptr<pending_calls> calls) {
  return landing ? std::make_shared<abortable_landing>(std::move(landing), std::move(calls)) : nullptr;
}

msg::source_ptr abortable(msg::source_ptr source, std::shared_ptr<pending_calls> calls,
                          std::shared_ptr<void> owner) {
  return source ? std::make_shared<abortable_source>(std::move(source), std::move(calls), std::move(owner))
                : nullptr;
}

} // namespace holdfast::transfer
