#include "store/space/footprint.hpp"

#include <array>
#include <map>

namespace holdfast::space {

namespace {

std::uint64_t memory_of(std::string_view key, const msg::object_record& record) {
  return record_memory(key.size(), record.json.size() + record.offsets().size_bytes());
}

std::string_view consumer_name(std::string_view prefix) {
  constexpr std::array<std::array<std::string_view, 2>, 10> hidden{{{"_etcd_", "etcd keys"},
                                                                    {"_kv", "keys"},
                                                                    {"_job_", "job logs"},
                                                                    {"_files", "files"},
                                                                    {"_isos", "files"},
                                                                    {"_bodies", "files"},
                                                                    {"_contents", "contents"},
                                                                    {"_refs", "indexes"},
                                                                    {"_unique", "indexes"},
                                                                    {"_", "internal"}}};
  for (const auto& [start, name] : hidden) {
    if (prefix.starts_with(start))
      return name;
  }
  return prefix;
}

} // namespace

void count_record(replay::store_state& state, std::uint64_t& table_memory, std::string_view key,
                  const msg::object_record& added) {
  const auto bytes = memory_of(key, added);
  table_memory += bytes;
  state.memory += bytes;
  state.bytes_added += bytes;
  state.text_bytes += key.size() + added.json.size();
}

void discount_record(replay::store_state& state, std::uint64_t& table_memory, std::string_view key,
                     const msg::object_record& removed) {
  const auto bytes = memory_of(key, removed);
  table_memory -= bytes;
  state.memory -= bytes;
  state.text_bytes -= key.size() + removed.json.size();
}

footprint footprint_of(const replay::store_state& state, double history_share) {
  constexpr std::uint64_t framing_per_object = 12;
  constexpr std::uint64_t headers = 4096;
  std::uint64_t versions = 0;
  for (const auto* prefix : {"_etcd_history", "_etcd_keys"}) {
    if (const auto* table = state.find_prefix(prefix))
      versions += table->memory;
  }
  const auto history = static_cast<std::uint64_t>(static_cast<double>(versions) * history_share);
  const auto payload = state.text_bytes + state.objects * framing_per_object + state.answers.bytes;
  return {state.memory + state.terms.memory - history, history, payload + payload / 1024 + headers};
}

std::vector<consumer> consumers_of(const replay::store_state& state, std::uint64_t history) {
  std::map<std::string_view, std::uint64_t> sums{{"indexes", state.terms.memory}};
  state.prefixes.visit_all([&sums](const pmap::shared_string& prefix, const replay::prefix_table& table) {
    sums[consumer_name(prefix.view())] += table.memory;
    return true;
  });
  sums["etcd keys"] -= history;
  std::vector<consumer> out;
  for (const auto& [name, bytes] : sums) {
    if (bytes != 0)
      out.push_back({std::string(name), bytes});
  }
  std::ranges::stable_sort(out, std::greater{}, &consumer::bytes);
  return out;
}

} // namespace holdfast::space
