// Secrets at rest. From format 2 of the log on, what stands under the prefix `_secrets` is sealed in the log, in its
// bases and in what members send one another. Nobody who writes or reads secrets has to know:
//
//   the active seals a transaction when it proposes it                   seal()
//   readers see the opened objects in place of the ones that are stored  follow(), opened()
//
// The stored objects, place = "_secrets/<key>":
//
//   _secrets  seal    {"CleanFrom":generation,"Wraps":{"<root number>":base64}}
//                     one key, wrapped for each of the cluster's roots: whoever holds any of them opens everything
//   _secrets  others  {"Sealed":base64} (crypto/seal.hpp)
//
// The key is replaced when a root leaves the list, and after a removal, when a newer root signs than those that the
// removed member has. Each transaction that changes a secret writes `seal` anew and expects it as it was, so two at
// once never leave an object that the present key does not open: the later one ends in a conflict, and is sealed and
// proposed once more.
//
// A transaction that deletes the roots ends the cluster: the other secrets are stored in the clear again, and `seal` goes.
//
// Changes that subscribers are told of (change_feed.hpp) carry the stored objects: whoever needs a secret reads it.
//
// One owner; no thread of its own, no clock.
#pragma once

#include "crypto/seal.hpp"
#include "store/ha_state.hpp"
#include "store/store_state.hpp"
#include "util/result.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::replay {

/// `_secrets/seal`.
struct seal_record {
  std::map<std::uint64_t, std::string> wraps; ///< by root number
  /// Secrets were in the clear before they were sealed: files of earlier generations of the log may hold them.
  std::uint64_t clean_from = 0;
  bool operator==(const seal_record&) const = default;
};
inline constexpr std::string_view seal_name = "seal";
/// The first format of the log in which secrets are sealed (store/entry_kinds.hpp).
inline constexpr std::uint64_t sealed_format = 2;

[[nodiscard]] std::string to_json(const seal_record& record);
/// False: not such an object; `out` is then unspecified.
[[nodiscard]] bool parse_record(std::string_view json, seal_record& out);

class secret_seal {
public:
  /// `held` answers what this node runs with: its root keys open the secrets. Empty, or answers null: none do.
  explicit secret_seal(std::function<msg::ha_state_ptr()> held = {}) : held_(std::move(held)) {}

  /// Looks at the secrets of `state` when they changed, or when they are locked and this node holds other roots now.
  /// True: opened() is new. To be called after each change of a secret: a root that is replaced later may be the one
  /// that opens this one's successor. 100 µs when there is something to open, else a look-up.
  bool follow(const store_state& state);
  /// The next state that follow() sees is not a successor of the last one.
  void forget() { seen_.reset(); }

  /// What readers are to see under `_secrets`; nothing: what is stored.
  [[nodiscard]] const std::optional<prefix_table>& opened() const { return opened_; }
  /// The secrets are sealed, and no root key that this node holds opens them.
  [[nodiscard]] bool locked() const { return locked_; }
  /// See seal_record::clean_from.
  [[nodiscard]] std::uint64_t clean_from() const { return record_.clean_from; }
  /// Files of the log may still hold secrets in the clear; cutting it often enough ends that.
  [[nodiscard]] bool leaves_clear_texts(const store_state& state) const {
    return state.generation < record_.clean_from;
  }

  /// Whether such a transaction has to be sealed, and is not yet.
  [[nodiscard]] static bool concerns(const msg::transaction& tx);
  /// What to propose in place of `wanted` on `state`, the one that follow() saw last. Its preconditions come first and
  /// in their order. Or why it cannot be proposed, for people.
  [[nodiscard]] msg::result<msg::transaction_ptr> seal(const msg::transaction_ptr& wanted,
                                                       const store_state& state) const;

private:
  void look(const prefix_table* stored);
  [[nodiscard]] std::vector<msg::trust_root> roots_after(const msg::transaction& tx) const;
  void take_seal_off(msg::transaction& tx) const;
  void add_seal(msg::transaction& tx, const std::vector<msg::trust_root>& roots,
                const store_state& state) const;

  std::function<msg::ha_state_ptr()> held_;
  msg::ha_state_ptr tried_;            ///< its keys were tried on what is stored now
  std::optional<msg::revision> seen_;  ///< of the last change of a secret
  std::vector<msg::trust_root> roots_; ///< the newest list in the store that could be read
  std::optional<net::seal_key> key_;
  seal_record record_;
  std::optional<prefix_table> opened_;
  bool locked_ = false;
};

} // namespace holdfast::replay
