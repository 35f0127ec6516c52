#include "util/log_names.hpp"

#include "util/log_line.hpp"
#include "util/uuid.hpp"

#include <map>
#include <mutex>
#include <utility>

namespace holdfast::msg {

namespace {

struct node_name_table {
  std::mutex guard;
  std::string own;
  std::map<std::string, std::string, std::less<>> by_id;
};

/// Never freed, because threads may log while the process exits.
node_name_table& node_names() {
  static auto* table = new node_name_table;
  return *table;
}

} // namespace

void note_node_name(const std::string& id, const std::string& name) {
  constexpr std::size_t most_ids = 4096;
  if (id.empty() || name.empty())
    return;
  auto& table = node_names();
  std::unique_lock lock(table.guard);
  if (table.by_id.size() >= most_ids) // current nodes are noted again whenever their records are read
    std::erase_if(table.by_id, [&table](const auto& one) { return one.second != table.own; });
  const bool first = table.by_id.insert_or_assign(id, name).second;
  lock.unlock();
  if (first)
    log_line("node_named").with("node", id).info();
}

void set_own_log_name(const std::string& name) {
  const std::lock_guard lock(node_names().guard);
  node_names().own = name;
}

std::string own_log_name() {
  const std::lock_guard lock(node_names().guard);
  return node_names().own;
}

void note_own_id(const std::string& id) {
  auto& table = node_names();
  const std::lock_guard lock(table.guard);
  if (!table.own.empty())
    table.by_id[id] = table.own;
}

std::string node_names_in(std::string_view text) {
  constexpr std::size_t uuid_length = 36;
  constexpr std::size_t first_dash = 8;
  auto& table = node_names();
  std::string names;
  bool any = false;
  for (auto at = text.find('-', first_dash); at != std::string_view::npos; at = text.find('-', at + 1)) {
    const auto id = text.substr(at - first_dash, uuid_length);
    if (!is_uuid(id))
      continue;
    const std::lock_guard lock(table.guard);
    const auto found = table.by_id.find(id);
    any = any || found != table.by_id.end();
    names.append(names.empty() ? "" : ",").append(found == table.by_id.end() ? "?" : found->second);
  }
  return any ? names : std::string();
}

} // namespace holdfast::msg
