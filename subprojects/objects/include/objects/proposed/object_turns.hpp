// Who may write an object next. A request that lost against another writer takes the turn of the objects that it changes, and
// keeps it until its transaction is proposed. So a plan that takes long on a worker is not overtaken again and again. A turn
// gives no safety, only fairness: whoever has waited long enough writes without it (architecture §5).
//
// Pure: one owner.
#pragma once

#include "objects/proposed/completion.hpp"
#include "store/transaction.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace holdfast::api {

class object_turns {
public:
  /// Of a larger transaction the first so many objects count.
  static constexpr std::size_t most_places = 256;

  /// RAII: its end wakes all who wait for it, in the order in which they came. Must not outlive the table.
  class turn {
  public:
    /// Nobody else may have the turn of one of these objects.
    turn(object_turns& table, std::vector<std::string> places);
    ~turn();
    turn(const turn&) = delete;
    turn& operator=(const turn&) = delete;

  private:
    friend class object_turns;
    object_turns& table_;
    std::vector<std::string> places_;
    completion_ptr over_ = std::make_shared<completion>();
  };

  /// The objects that `tx` changes, by place_of().
  [[nodiscard]] static std::vector<std::string> places_of(const msg::transaction& tx);
  /// The end of a turn other than `own` that has one of these objects; null: there is none.
  [[nodiscard]] completion_ptr taken(const std::vector<std::string>& places, const turn* own = nullptr) const;
  [[nodiscard]] bool empty() const { return holders_.empty(); }

private:
  std::map<std::string, const turn*, std::less<>> holders_;
};

} // namespace holdfast::api
