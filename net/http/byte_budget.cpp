#include "net/http/byte_budget.hpp"

#include <utility>

namespace holdfast::net {

byte_budget::share::share(byte_budget& of, const std::string& user)
    : books_(of.books_), of_(&books_->holders.try_emplace(user, holder{user}).first->second) {
  ++of_->shares;
}

byte_budget::share::~share() {
  if (of_ == nullptr)
    return;
  of_->bytes -= bytes_;
  books_->bytes -= bytes_;
  if (--of_->shares == 0)
    books_->holders.erase(books_->holders.find(of_->name));
}

bool byte_budget::share::resize(std::size_t bytes) {
  const auto others_of_user = of_->bytes - bytes_;
  const auto others = books_->bytes - bytes_;
  const bool grows = bytes > bytes_;
  if (grows && others_of_user > 0 && others_of_user + bytes > books_->each)
    return false;
  if (grows && others > 0 && others + bytes > books_->all)
    return false;
  of_->bytes = others_of_user + bytes;
  books_->bytes = others + bytes;
  bytes_ = bytes;
  return true;
}

bool byte_budget::share::resize_within_limits(std::size_t bytes) {
  const bool fits = of_->bytes - bytes_ + bytes <= books_->each && books_->bytes - bytes_ + bytes <= books_->all;
  return (fits || bytes <= bytes_) && resize(bytes);
}

void byte_budget::share::swap(share& other) noexcept {
  std::swap(books_, other.books_);
  std::swap(of_, other.of_);
  std::swap(bytes_, other.bytes_);
}

} // namespace holdfast::net
