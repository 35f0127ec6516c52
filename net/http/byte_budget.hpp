// Memory that clients make a server hold, such as bodies that arrive slowly and answers that nobody reads. It
// is counted by user, so a user who holds all he can leaves room for others. Thread-safe; a share has one owner.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace holdfast::net {

class byte_budget {
  struct holder {
    std::string name;
    std::size_t bytes = 0;
    std::size_t shares = 0;
  };
  struct books {
    books(std::size_t for_each, std::size_t for_all) : each(for_each), all(for_all) {}
    std::mutex mutex;
    std::size_t each;
    std::size_t all;
    std::size_t bytes = 0;
    std::map<std::string, holder> holders{};
  };

public:
  /// Bytes: `each` for one user, `all` for everybody together.
  byte_budget(std::size_t each, std::size_t all)
      : books_(std::make_shared<books>(each, all)) {}

  /// What one request holds; given back when it is destroyed, which may be after the budget's end.
  class share {
  public:
    share() = default;
    share(byte_budget& of, const std::string& user);
    ~share();
    share(share&& from) noexcept { swap(from); }
    share& operator=(share&& from) noexcept {
      swap(from);
      return *this;
    }
    /// False, and nothing changed: there is no room. A user who holds nothing else gets any amount that the
    /// others leave. When nobody else holds anything, the amount may even exceed the whole budget.
    [[nodiscard]] bool resize(std::size_t bytes) { return resize(bytes, false); }
    /// As resize(), without its exceptions. For a share that stands for many things.
    [[nodiscard]] bool resize_within_limits(std::size_t bytes) { return resize(bytes, true); }
    /// Of all shares of this user.
    [[nodiscard]] std::size_t user_total() const;

  private:
    bool resize(std::size_t bytes, bool strict);
    void swap(share& other) noexcept;

    std::shared_ptr<books> books_;
    holder* of_ = nullptr;
    std::size_t bytes_ = 0;
  };

  [[nodiscard]] std::size_t bytes() const;

private:
  std::shared_ptr<books> books_;
};

} // namespace holdfast::net
