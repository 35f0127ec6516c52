// Subscriptions to the changes of the store.
#pragma once

#include "store/object_view.hpp"
#include "store/transaction.hpp"

#include <functional>
#include <map>
#include <memory>

namespace holdfast::api {

/// Hands applied changes to its subscribers in log order: event sockets and long polls. Event loop only.
class change_hub {
public:
  using listener = std::function<void(const msg::changes_ptr&)>;
  /// RAII: ends the subscription. Safe to drop inside a callback and after the hub is gone.
  using subscription = std::shared_ptr<void>;

  /// `ended` is called when the feed ends (the API restarts; nothing follows then) or lost some changes:
  /// close the stream, look again.
  [[nodiscard]] subscription subscribe(listener callback, std::function<void()> ended = {});
  /// Calls `wake` when this one object changes, and when the feed ends or lost some changes. A change of
  /// another object costs the subscriber nothing. `wake` neither throws, nor subscribes, nor ends a subscription.
  [[nodiscard]] subscription subscribe_to(std::string_view prefix, std::string_view key,
                                          std::function<void()> wake);
  /// The same for all keys that begin with `start`, once for each batch.
  [[nodiscard]] subscription subscribe_below(std::string_view prefix, std::string_view start,
                                             std::function<void()> wake);
  /// Called by the actor with each batch. A listener that throws is dropped from the hub.
  void publish(const msg::changes_ptr& batch);
  /// Changes were missed: calls `ended` of each listener. The listeners stay subscribed.
  void missed();
  /// Ends the feed for every listener, and at once for those that come later.
  void end();
  [[nodiscard]] bool ended() const { return ended_; }
  [[nodiscard]] std::size_t size() const;
  /// Listeners in memory. Ended ones are removed together, once they may be half of all.
  [[nodiscard]] std::size_t kept() const { return entries_.size(); }

private:
  struct entry {
    listener callback;
    std::function<void()> ended;
  };
  using key_table =
      std::multimap<std::string, std::function<void()>, std::less<>>; ///< by prefix, a zero byte, and key
  void clear_ended();
  void wake_for(const std::vector<msg::change>& batch) const;
  void wake_all() const;

  std::shared_ptr<key_table> by_key_ = std::make_shared<key_table>(); ///< subscriptions may outlive the hub
  /// As `by_key_`, for the starts of keys. There is a table for each length in use, so a change needs one search for each.
  std::shared_ptr<std::map<std::size_t, key_table>> by_start_ =
      std::make_shared<std::map<std::size_t, key_table>>();
  std::vector<std::weak_ptr<entry>> entries_;
  std::size_t clear_at_ = 0; ///< number of entries at which ended ones are removed
  bool publishing_ = false;  ///< the entries must stay where they are
  bool ended_ = false;
};

} // namespace holdfast::api
