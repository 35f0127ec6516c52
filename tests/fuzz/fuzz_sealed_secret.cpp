// Sealed secrets as a damaged or hostile log may hold them: as the text of a sealed object, as an object of the store
// and as the record of the seal. Nothing but what was sealed is ever opened, and readers always find something.
#include "actors/replay/secrets/secret_seal.hpp"
#include "crypto/trust_roots.hpp"
#include "store/cluster_records.hpp"
#include "store/object_store.hpp"
#include "tests/fuzz/seeds.hpp"

#include <string>
#include <string_view>

using namespace holdfast;
using holdfast::fuzz::require;

namespace {

const std::string prefix(msg::cluster_secrets_prefix);
const std::string key = "token";
const std::string secret = R"({"Current":"of the cluster"})";

/// A cluster's store with one secret besides its root.
struct sealed_store {
  sealed_store() {
    msg::ha_state own;
    own.roots = {net::first_root("cluster", {})};
    file = std::make_shared<const msg::ha_state>(own);
    auto tx = std::make_shared<msg::transaction>();
    tx->mutations = {{prefix, std::string(msg::roots_key), msg::to_json(own.roots)},
                     {prefix, key, secret},
                     {std::string(msg::cluster_prefix), std::string(msg::global_key), R"({"Format":2})"}};
    const replay::secret_seal seal;
    const auto sealed = seal.seal(tx, {});
    require(static_cast<bool>(sealed));
    replay::object_store store;
    store.apply(1, **sealed);
    state = store.state();
  }
  [[nodiscard]] std::string stored(std::string_view name) const {
    return std::string((*state.find(prefix, name))->json);
  }

  msg::ha_state_ptr file;
  replay::store_state state;
};

const sealed_store& sealed() {
  static const sealed_store made;
  return made;
}

/// What readers find under `key` when `text` stands under `name`.
std::string shown_with(std::string_view name, std::string_view text) {
  replay::object_store store;
  store.load(sealed().state);
  msg::transaction tx;
  tx.mutations = {{prefix, std::string(name), std::string(text)}};
  store.apply(2, std::move(tx));
  replay::secret_seal seal([] { return sealed().file; });
  require(seal.follow(store.state()));
  store.show(prefix, seal.opened());
  const auto object = store.view()->get(prefix, key);
  require(object != nullptr);
  return std::string(object->json);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto as_object = shown_with(key, text);
  require(as_object == text || as_object == secret);
  const auto as_record = shown_with(replay::seal_name, text);
  require(as_record == sealed().stored(key) || as_record == secret);
  return 0;
}

std::vector<std::vector<std::uint8_t>> holdfast::fuzz::seeds() {
  std::vector<std::vector<std::uint8_t>> all;
  for (const std::string& text :
       {std::string("{}"), secret, std::string(R"({"Sealed":""})"), sealed().stored(key),
        sealed().stored(replay::seal_name), sealed().stored(msg::roots_key)})
    all.emplace_back(text.begin(), text.end());
  return all;
}
