#include "store/large_entry.hpp"

#include <iterator>
#include <utility>

namespace holdfast::replay {

void large_entry::apply() noexcept {
  try {
    if (!decoded) {
      auto read = msg::decode_transaction(msg::as_bytes(*payload), {}, payload);
      error = read.error;
      if (error != msg::codec_error::none)
        return;
      decoded = std::move(read.tx);
    }
    store.apply(index, std::move(*decoded));
    auto made = std::exchange(store.result().changes, {});
    changes.assign(std::make_move_iterator(made.begin()), std::make_move_iterator(made.end()));
  } catch (...) {
    thrown = std::current_exception();
  }
}

} // namespace holdfast::replay
