#include "actors/replay/secrets/secret_seal.hpp"

#include "crypto/trust_roots.hpp"
#include "store/cluster_records.hpp"
#include "util/json_text.hpp"

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

namespace holdfast::replay {

namespace {

constexpr std::string_view sealed_head = R"({"Sealed":")";
constexpr std::string_view sealed_tail = R"("})";
/// The entry that seals the secrets stands in a generation n of the log, or in n + 1 when a cut is on its way.
/// The log keeps one generation besides the last one.
constexpr std::uint64_t generations_until_clean = 3;

std::string place_of(std::string_view key) {
  return std::string(msg::cluster_secrets_prefix) + "/" + std::string(key);
}

std::string sealed_json(const net::seal_key& key, std::string_view name, std::string_view clear) {
  return std::string(sealed_head) + key.seal(clear, place_of(name)) + std::string(sealed_tail);
}

/// Nothing: the object is in the clear.
std::optional<std::string_view> sealed_part(std::string_view json) {
  if (!json.starts_with(sealed_head) || !json.ends_with(sealed_tail) ||
      json.size() < sealed_head.size() + sealed_tail.size())
    return std::nullopt;
  return json.substr(sealed_head.size(), json.size() - sealed_head.size() - sealed_tail.size());
}

/// The stored object itself when it is in the clear, or damaged: then no reader makes anything of it.
msg::object_ref open_secret(std::string_view name, const msg::object_ref& stored, const net::seal_key& key) {
  const auto sealed = sealed_part(stored->json);
  if (!sealed)
    return stored;
  auto clear = key.open(*sealed, place_of(name));
  if (!clear)
    return stored;
  return {*clear, stored->rev};
}

prefix_table open_secrets(const prefix_table& stored, const net::seal_key& key) {
  prefix_table out;
  out.last_change = stored.last_change;
  stored.objects.visit_all([&](const pmap::shared_string& name, const msg::object_ref& object) {
    auto opened = open_secret(name.view(), object, key);
    out.sum += msg::number_of(*opened);
    out.objects.insert_new(name, std::move(opened));
    return true;
  });
  return out;
}

std::optional<net::seal_key> unwrap_key(const seal_record& record,
                                        const std::vector<msg::trust_root>& roots) {
  for (const auto& root : roots) {
    try {
      const auto held = net::to_credential(root);
      const auto wrap = record.wraps.find(held.cert.info().root_number);
      if (wrap == record.wraps.end())
        continue;
      if (auto key = net::seal_key::unwrap(wrap->second, held.key))
        return key;
    } catch (const net::identity_error&) {
      // A root that cannot be read opens nothing; the next one may.
    }
  }
  return std::nullopt;
}

bool changes_secrets(const msg::transaction& tx) {
  return std::ranges::any_of(
      tx.mutations, [](const msg::mutation& one) { return one.prefix == msg::cluster_secrets_prefix; });
}

/// Null: it is neither written nor deleted.
const msg::mutation* change_of(const msg::transaction& tx, std::string_view prefix, std::string_view key) {
  const auto found = std::ranges::find_if(
      tx.mutations, [&](const msg::mutation& one) { return one.prefix == prefix && one.key == key; });
  return found == tx.mutations.end() ? nullptr : &*found;
}

/// Of the cluster, once `tx` is applied (cluster_records.hpp); 1: of a node that stands alone, and of release 0.1.0.
std::uint64_t format_after(const msg::transaction& tx, const store_state& state) {
  const auto* change = change_of(tx, msg::cluster_prefix, msg::global_key);
  const auto* stored = state.find(msg::cluster_prefix, msg::global_key);
  std::string json;
  if (change != nullptr)
    json = change->json.value_or(std::string());
  else if (stored != nullptr)
    json = (*stored)->json;
  rapidjson::Document doc;
  return msg::parse_object(json, doc) ? std::max(msg::number_at(doc, "Format"), std::uint64_t{1}) : 1;
}

/// Roots with a lower number are distrusted once `tx` is applied.
std::uint64_t cut_below(const msg::transaction& tx, const store_state& state) {
  const auto* change = change_of(tx, msg::cluster_prefix, msg::trust_key);
  const auto* stored = state.find(msg::cluster_prefix, msg::trust_key);
  msg::trust_record trust;
  if (change != nullptr && change->json)
    static_cast<void>(msg::parse_record(*change->json, trust));
  else if (stored != nullptr)
    static_cast<void>(msg::parse_record((*stored)->json, trust));
  return trust.cut_below;
}

msg::precondition as_it_is(std::string_view key, const msg::object_ref* stored) {
  msg::precondition out{
      std::string(msg::cluster_secrets_prefix), std::string(key), msg::expectation::absent, {}};
  if (stored != nullptr) {
    out.expect = msg::expectation::revision;
    out.rev = (*stored)->rev;
  }
  return out;
}

} // namespace

std::string to_json(const seal_record& record) {
  msg::json_object wraps;
  for (const auto& [number, wrap] : record.wraps)
    wraps.text(std::to_string(number), wrap);
  return msg::json_object().number("CleanFrom", record.clean_from).raw("Wraps", wraps.take()).take();
}

bool parse_record(std::string_view json, seal_record& out) {
  rapidjson::Document doc;
  if (!msg::parse_object(json, doc))
    return false;
  const auto wraps = doc.FindMember("Wraps");
  if (wraps == doc.MemberEnd() || !wraps->value.IsObject())
    return false;
  out = {};
  out.clean_from = msg::number_at(doc, "CleanFrom");
  for (const auto& wrap : wraps->value.GetObject()) {
    const std::string_view name(wrap.name.GetString(), wrap.name.GetStringLength());
    std::uint64_t number = 0;
    const auto read = std::from_chars(name.data(), name.data() + name.size(), number);
    if (read.ec != std::errc{} || read.ptr != name.data() + name.size() || !wrap.value.IsString())
      return false;
    out.wraps.insert_or_assign(number, std::string(wrap.value.GetString(), wrap.value.GetStringLength()));
  }
  return true;
}

bool secret_seal::follow(const store_state& state) {
  const auto* stored = state.find_prefix(msg::cluster_secrets_prefix);
  const auto last = stored != nullptr ? stored->last_change : msg::revision{};
  const bool changed = !seen_ || *seen_ != last;
  if (!changed && !locked_)
    return false;
  auto held = held_ ? held_() : nullptr;
  if (!changed && held == tried_)
    return false;
  seen_ = last;
  tried_ = std::move(held);
  look(stored);
  return true;
}

void secret_seal::look(const prefix_table* stored) {
  const auto* seal = stored != nullptr ? stored->objects.find(seal_name) : nullptr;
  key_.reset();
  record_ = {};
  opened_.reset();
  if (seal_record found; seal != nullptr && parse_record((*seal)->json, found)) {
    key_ = unwrap_key(found, roots_); // what an earlier entry of the log told may be newer than the file
    if (!key_ && tried_)
      key_ = unwrap_key(found, tried_->roots);
    record_ = std::move(found);
  }
  locked_ = seal != nullptr && !key_;
  if (locked_)
    return;
  if (key_)
    opened_ = open_secrets(*stored, *key_);
  const auto* readable = opened_ ? &*opened_ : stored;
  const auto* listed = readable != nullptr ? readable->objects.find(msg::roots_key) : nullptr;
  if (listed == nullptr || !msg::parse_record((*listed)->json, roots_))
    roots_.clear();
}

std::vector<msg::trust_root> secret_seal::roots_after(const msg::transaction& tx) const {
  const auto* change = change_of(tx, msg::cluster_secrets_prefix, msg::roots_key);
  std::vector<msg::trust_root> out;
  if (change == nullptr)
    out = roots_;
  else if (!change->json || !msg::parse_record(*change->json, out))
    out.clear();
  return out;
}

bool secret_seal::concerns(const msg::transaction& tx) {
  const bool changes = changes_secrets(tx) || change_of(tx, msg::cluster_prefix, msg::global_key) != nullptr;
  return changes && std::ranges::none_of(tx.preconditions, [](const msg::precondition& one) {
           return one.prefix == msg::cluster_secrets_prefix && one.key == seal_name;
         });
}

msg::result<msg::transaction_ptr> secret_seal::seal(const msg::transaction_ptr& wanted,
                                                    const store_state& state) const {
  if (!concerns(*wanted))
    return wanted;
  const auto* stored = state.find(msg::cluster_secrets_prefix, seal_name);
  const bool secrets = changes_secrets(*wanted);
  if (stored != nullptr && secrets && !key_)
    return msg::failure("this node has none of the root keys that decrypt the cluster's secrets");
  auto out = std::make_shared<msg::transaction>(*wanted);
  out->preconditions.push_back(as_it_is(seal_name, stored));
  try {
    const auto roots = roots_after(*wanted);
    // Nobody could open what is sealed for no root.
    const bool begins = stored == nullptr && !roots.empty() && format_after(*wanted, state) >= sealed_format;
    const auto* listed = change_of(*wanted, msg::cluster_secrets_prefix, msg::roots_key);
    if (stored != nullptr && listed != nullptr && !listed->json)
      take_seal_off(*out);
    else if (begins || (stored != nullptr && secrets))
      add_seal(*out, roots, state);
  } catch (const net::identity_error& failed) {
    return msg::failure(std::string("the cluster's secrets cannot be sealed: ") + failed.what());
  }
  return msg::transaction_ptr(std::move(out));
}

/// The seal is expected as it was, and so no other secret has changed either.
void secret_seal::take_seal_off(msg::transaction& tx) const {
  const std::string prefix(msg::cluster_secrets_prefix);
  opened_->objects.visit_all([&](const pmap::shared_string& name, const msg::object_ref& readable) {
    if (name.view() != seal_name && change_of(tx, prefix, name.view()) == nullptr)
      tx.mutations.push_back({prefix, std::string(name.view()), std::string(readable->json)});
    return true;
  });
  tx.mutations.push_back({prefix, std::string(seal_name), std::nullopt});
}

/// Seals what `tx` writes, and with it what is stored in the clear or under a key that is replaced.
void secret_seal::add_seal(msg::transaction& tx, const std::vector<msg::trust_root>& roots,
                           const store_state& state) const {
  const std::string prefix(msg::cluster_secrets_prefix);
  // A removed member has the keys of distrusted roots. The one that signs has to do until another one does.
  const auto trusted_from = cut_below(tx, state);
  std::map<std::uint64_t, net::private_key> owners;
  for (const auto& root : roots) {
    const auto held = net::to_credential(root);
    if (owners.empty() || held.cert.info().root_number >= trusted_from)
      owners.insert_or_assign(held.cert.info().root_number, held.key);
  }
  const bool left = !owners.empty() && std::ranges::any_of(record_.wraps, [&](const auto& wrap) {
    return !owners.contains(wrap.first);
  });
  const bool fresh = !key_ || left;
  const auto key = fresh ? net::seal_key::make() : *key_;
  auto next = record_;
  if (fresh)
    next.wraps.clear();
  for (const auto& [number, owner] : owners) {
    if (!next.wraps.contains(number))
      next.wraps.emplace(number, key.wrap(owner));
  }
  bool clear_texts = record_.clean_from == 0;
  const auto keep = [&](const pmap::shared_string& name, const msg::object_ref& readable) {
    const auto* stored = state.find(prefix, name.view());
    const bool clear = !sealed_part((*stored)->json) && name.view() != seal_name;
    clear_texts = clear_texts || clear;
    const bool opened = *stored != readable;
    if ((clear || (fresh && opened)) && change_of(tx, prefix, name.view()) == nullptr) {
      tx.preconditions.push_back(as_it_is(name.view(), stored));
      tx.mutations.push_back({prefix, std::string(name.view()), std::string(readable->json)});
    }
    return true;
  };
  const auto* readable = opened_ ? &*opened_ : state.find_prefix(prefix);
  if (readable != nullptr)
    readable->objects.visit_all(keep);
  for (auto& one : tx.mutations) {
    if (one.prefix == prefix && one.json)
      one.json = sealed_json(key, one.key, *one.json);
  }
  if (clear_texts)
    next.clean_from = state.generation + generations_until_clean;
  tx.mutations.push_back({prefix, std::string(seal_name), to_json(next)});
}

} // namespace holdfast::replay
