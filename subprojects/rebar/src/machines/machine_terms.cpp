#include "rebar/machines/machine_terms.hpp"

#include "objects/name_rules.hpp"
#include "rebar/install/machine_marks.hpp"
#include "util/json_texts.hpp"
#include "util/work_meter.hpp"

namespace holdfast::api {

namespace {

/// A machine with more addresses, or with an unusual one, is a candidate in every lookup instead.
constexpr std::size_t max_indexed_addresses = 64;
constexpr std::string_view unindexed_term = "Unindexed";

void add_address_terms(std::string_view list, std::vector<std::string>& terms) {
  json::member_cursor cursor(list);
  std::size_t count = 0;
  for (auto one = cursor.next_element(); !one.empty(); one = cursor.next_element()) {
    if (++count > max_indexed_addresses || one.find('\\') != std::string_view::npos) {
      terms.push_back(index_term(unindexed_term, ""));
      return;
    }
    terms.push_back(index_term("MAC", normal_hardware_address(json::unquoted(one))));
  }
}

/// Memory alone identifies a machine only if all of it matches, so one element stands for the list.
void add_fingerprint_terms(std::string_view fingerprint, std::vector<std::string>& terms) {
  for (json::member_cursor cursor(fingerprint); const auto name = cursor.next_name();) {
    auto id = cursor.take_value();
    for (json::member_cursor list(id); id.starts_with('[') || id == R"("")";)
      id = list.next_element();
    if (id.starts_with('"'))
      terms.push_back(index_term(*name, json::unquoted(id)));
  }
}

void add_inventory_terms(std::string_view meta, std::vector<std::string>& terms) {
  for (json::member_cursor cursor(meta); const auto name = cursor.next_name();) {
    const auto text = cursor.take_value();
    if (*name == installation_key && text.starts_with("\"held"))
      terms.push_back(index_term(*name, "held"));
    else if (*name == ports_key || *name == system_uuid_key)
      for (const auto& word : meta_list(json::unquoted(text), ' '))
        terms.push_back(index_term(*name, word));
  }
}

} // namespace

std::vector<std::string> machine_terms(const msg::object_record& machine) {
  std::vector<std::string> terms;
  std::string pool;
  std::string status;
  bool runnable = false;
  msg::each_field(machine, [&](const json::raw_member& one) {
    if (one.name == "Pool")
      pool = json::unquoted(one.value);
    else if (one.name == "PoolStatus")
      status = json::unquoted(one.value);
    else if (one.name == "Runnable")
      runnable = one.value == "true";
    else if (one.name == "HardwareAddrs")
      add_address_terms(one.value, terms);
    else if (one.name == "Address" && one.value.size() > 2)
      terms.push_back(index_term("Machine at", json::unquoted(one.value)));
    else if (one.name == "Fingerprint")
      add_fingerprint_terms(one.value, terms);
    else if (one.name == "Meta")
      add_inventory_terms(one.value, terms);
    return true;
  });
  terms.push_back(index_term("Pool", pool));
  terms.push_back(index_term("Status " + status, pool));
  terms.push_back(index_term("Runnable", runnable ? "true" : "false"));
  return terms;
}

index_range machines_in_pool(std::string_view pool) {
  return term_range("Pool", pool);
}

index_range machines_in_pool(std::string_view pool, std::string_view status) {
  return term_range("Status " + json_escaped(status), pool);
}

std::vector<std::string> one_machine_per_pool(const msg::object_view& view,
                                              const std::function<bool(std::string_view key)>& accept) {
  auto all = term_range("Pool", "");
  all.start.pop_back();
  std::vector<std::string> keys;
  for (std::optional<std::string> from = ""; from;)
    all.each_key(view, std::exchange(from, std::nullopt).value_or(""), [&](std::string_view row) {
      const auto end = row.find('\0');
      if (!accept(row.substr(end + 1)))
        return true;
      keys.emplace_back(row.substr(end + 1));
      from = std::string(row.substr(0, end)) + '\1'; // the next pool
      return false;
    });
  return keys;
}

std::set<std::string> keys_with_term(const msg::object_view& view, std::string_view name,
                                     std::string_view text) {
  std::set<std::string> keys;
  msg::work_meter::spend(64);
  term_range(name, text).each_key(view, "", [&keys](std::string_view key) {
    keys.emplace(key);
    return true;
  });
  return keys;
}

std::set<std::string> machines_resembling(const msg::object_view& view, const json::value& fingerprint,
                                          const std::set<std::string>& mac_addresses) {
  std::set<std::string> keys;
  const auto add = [&](std::string_view name, std::string_view text) {
    keys.merge(keys_with_term(view, name, text));
  };
  add(unindexed_term, "");
  for (const auto& address : mac_addresses)
    add("MAC", address);
  for (const auto& id : json::texts_at(fingerprint, "MemoryIds"))
    add("MemoryIds", id);
  for (const std::string_view name : {"SSNHash", "CSNHash", "SystemUUID", "CloudInstanceID"})
    add(name, json::text_at(fingerprint, name));
  return keys;
}

std::map<std::string, std::pair<std::string, std::string>>
shared_hardware_addresses(const msg::object_view& view, std::size_t most) {
  auto all = term_range("MAC", "");
  all.start.pop_back();
  std::map<std::string, std::pair<std::string, std::string>> out;
  std::string previous;
  all.each_key(view, "", [&](std::string_view row) {
    const auto end = row.find('\0');
    if (end != 0 && previous.starts_with(row.substr(0, end + 1)))
      out.try_emplace(std::string(row.substr(0, end)), previous.substr(end + 1), row.substr(end + 1));
    previous = row;
    return out.size() < most;
  });
  return out;
}

} // namespace holdfast::api
