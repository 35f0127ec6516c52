// Something that ends once, and who waits for that. Pure: one owner.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace holdfast::api {

class completion {
public:
  [[nodiscard]] bool done() const { return done_; }
  /// `wake` is called by complete(), in the order of these calls. It must not throw. Only while it is not done.
  void then(std::function<void()> wake) { waiting_.push_back(std::move(wake)); }
  void complete() {
    done_ = true;
    for (const auto& wake : std::exchange(waiting_, {}))
      wake();
  }

private:
  bool done_ = false;
  std::vector<std::function<void()>> waiting_;
};
using completion_ptr = std::shared_ptr<completion>;

} // namespace holdfast::api
