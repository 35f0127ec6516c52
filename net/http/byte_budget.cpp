#include "net/http/byte_budget.hpp"

#include <utility>

namespace holdfast::net {

byte_budget::share::share(byte_budget& of, const std::string& user) : books_(of.books_) {
  const std::lock_guard held(books_->mutex);
  of_ = &books_->holders.try_emplace(user, holder{user}).first->second;
  ++of_->shares;
}

byte_budget::share::~share() {
  if (of_ == nullptr)
    return;
  const std::lock_guard held(books_->mutex);
  of_->bytes -= bytes_;
  books_->bytes -= bytes_;
  if (--of_->shares == 0)
    books_->holders.erase(books_->holders.find(of_->name));
}

bool byte_budget::share::resize(std::size_t bytes, bool strict) {
  if (bytes == bytes_)
    return true;
  const std::lock_guard held(books_->mutex);
  const auto others_of_user = of_->bytes - bytes_;
  const auto others = books_->bytes - bytes_;
  const bool grows = bytes > bytes_;
  if (grows && (strict || others_of_user > 0) && others_of_user + bytes > books_->each)
    return false;
  if (grows && (strict || others > 0) && others + bytes > books_->all)
    return false;
  of_->bytes = others_of_user + bytes;
  books_->bytes = others + bytes;
  bytes_ = bytes;
  return true;
}

std::size_t byte_budget::share::user_total() const {
  const std::lock_guard held(books_->mutex);
  return of_->bytes;
}

std::size_t byte_budget::bytes() const {
  const std::lock_guard held(books_->mutex);
  return books_->bytes;
}

void byte_budget::share::swap(share& other) noexcept {
  std::swap(books_, other.books_);
  std::swap(of_, other.of_);
  std::swap(bytes_, other.bytes_);
}

} // namespace holdfast::net
