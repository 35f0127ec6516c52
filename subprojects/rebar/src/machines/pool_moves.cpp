#include "rebar/machines/pool_moves.hpp"

#include "objects/dependants/availability.hpp"
#include "objects/indirect_filters.hpp"
#include "objects/model/caller.hpp"
#include "objects/model/write_size.hpp"
#include "objects/object_records.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/jobs/machine_progress.hpp"
#include "rebar/machines/machine_terms.hpp"
#include "util/json_text.hpp"
#include "util/json_texts.hpp"
#include "util/limit_values.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <limits>
#include <map>
#include <set>

namespace holdfast::api {
namespace {

constexpr std::string_view right_to_move = "update:/Pool";

/// Of one write, when a move needs several. Its events must fit into a stream's buffer.
constexpr std::size_t pool_step_bytes = std::size_t{512} << 10U;
constexpr std::size_t pool_step_machines = 256;

const projection& pool_result_fields() {
  static const projection fields({"Name", "Uuid", "PoolAllocated", "PoolStatus"});
  return fields;
}

projection with_move_conditions(projection fields) {
  for (const std::string_view name : {"Pool", "Locked", "ReadOnly", "PoolAllocated", "PoolStatus"})
    fields.add_field(name);
  return fields;
}

struct pool_move_row {
  std::string_view actions; ///< the field of the pool that says what happens to a machine
  pool_passage passage;
  bool takes_allocated = false;
};
/// In the order of pool_move.
constexpr std::array<pool_move_row, 4> pool_move_rows{{{"EnterActions", joining_pool},
                                                       {"ExitActions", leaving_pool},
                                                       {"AllocateActions", building_in_pool},
                                                       {"ReleaseActions", destroying_in_pool, true}}};

std::string pool_result(const json::value& machine) {
  return msg::json_object()
      .text("Name", json::text_at(machine, "Name"))
      .text("Uuid", json::text_at(machine, "Uuid"))
      .flag("Allocated", json::flag_at(machine, "PoolAllocated"))
      .text("Status", json::text_at(machine, "PoolStatus"))
      .take();
}

/// Clients send null or an empty text for what they leave to the pool.
bool is_wish(const json::value& v) {
  return !v.IsNull() && !(v.IsString() && v.GetStringLength() == 0);
}

class pool_mover {
public:
  pool_mover(const msg::view_ptr& view, const write_request& request, const pool_order& order)
      : draft_(view), request_(request), order_(order),
        row_(pool_move_rows.at(static_cast<std::size_t>(order.move))),
        pool_(json::parse_stored(view->get("pools", order.pool))) {
    from_ = order.move != pool_move::add ? order.pool
            : order.source.empty()       ? parent_pool(*view, order.pool)
                                         : order.source;
  }

  write_plan plan(const std::vector<std::string>& named) {
    const auto keys =
        named.empty() ? any_machines() : named_machines(order_.moved == 0 ? named : next_named());
    std::size_t total_bytes = 0;
    for (const auto& key : keys)
      total_bytes += stored(key)->json.size();
    // A move is atomic whenever it can be.
    const bool whole = order_.moved == 0 && total_bytes <= most_written;
    std::vector<std::string> results;
    std::size_t growth = 0; // the most bytes and changes that one machine has added
    std::size_t changes = 0;
    std::size_t response_bytes = 0; // an idempotency key stores the response in the same log entry
    for (const auto& key : keys) {
      const auto expected_bytes = draft_.bytes() + stored(key)->json.size();
      const auto changes_before = draft_.changes();
      const bool full = expected_bytes + growth + response_bytes > (whole ? most_written : pool_step_bytes) ||
                        changes_before + changes > msg::limit_of::changes_a_write ||
                        (!whole && results.size() == pool_step_machines);
      if (full && !results.empty())
        break;
      results.push_back(move(key));
      response_bytes += results.back().size() + 1;
      growth = std::max(growth, std::max(draft_.bytes(), expected_bytes) - expected_bytes);
      changes = std::max(changes, draft_.changes() - changes_before);
    }
    write_plan out{draft_.take(), results.size() < keys.size() ? pool_move_continues : http_status::ok,
                   msg::json_list(results)};
    out.warnings = std::move(warnings_);
    // The others are about params, which a move does not always read.
    for (const auto& text : draft_.warnings())
      if (text.find("will be erased") != text.npos || text.find("is held") != text.npos)
        out.warnings.push_back(text);
    return out;
  }

private:
  [[nodiscard]] msg::object_ref stored(std::string_view key) const {
    return draft_.base().get("machines", key);
  }

  [[nodiscard]] std::string_view status_at_rest() const {
    return row_.takes_allocated ? building_in_pool.done : joining_pool.done;
  }

  /// One more than a write takes, to tell whether another write follows.
  [[nodiscard]] std::vector<std::string> next_named() const {
    const auto first = std::ranges::upper_bound(order_.named_keys, order_.last_moved);
    return {first, first + std::min<std::ptrdiff_t>(order_.named_keys.end() - first, pool_step_machines + 1)};
  }

  [[noreturn]] void refuse(std::string text, unsigned code = http_status::conflict) const {
    throw api_error({"pools", order_.pool, request_.method, {std::move(text)}, code});
  }

  /// With `force` a machine may be taken off the passage that it is on.
  [[nodiscard]] bool can_move(const json::value& machine) const {

    return json::text_at(machine, "Pool") == from_ && !json::flag_at(machine, "Locked") &&
           !json::flag_at(machine, "ReadOnly") &&
           json::flag_at(machine, "PoolAllocated") == row_.takes_allocated &&
           (request_.force || json::text_at(machine, "PoolStatus") == status_at_rest());
  }

  [[nodiscard]] std::size_t wished_count(std::string_view name, std::size_t otherwise) const {
    const auto* given = json::member(order_.wishes, name);
    if (given && !given->IsNull() && !given->IsUint())
      refuse(std::string(name) + " must be an integer", http_status::unprocessable_content);
    return given && given->IsUint() && given->GetUint() != 0 ? given->GetUint() : otherwise;
  }

  /// A name that is misspelled, or that the query parser drops, would select machines that the client meant to exclude.
  void require_known_filter(const owned_query::value_type& pair) {
    const auto& name = pair.first;
    const auto alone = parse_list_query(*request_.desc, {&pair, 1}, request_.method);
    if (name == "sort" || name == "reverse" || name == "limit" || name == "offset")
      warnings_.push_back(name + " has no effect in pool/filter");
    else if (!alone || alone->filters.empty() || names_nothing(alone->filters.front(), draft_.base()))
      refuse("Filter not found: " + name + ". Check its spelling, or write Params." + name +
                 ". Nothing was changed",
             http_status::not_acceptable);
    else if ((name.starts_with("Params.") || name.starts_with("Meta.")) && is_unused_name(alone->filters.front()))
      warnings_.push_back("no machine in the pool " + from_ + " has " + name +
                          ", so its filter does not tell them apart. Check its spelling");
  }

  /// A param that is defined, or that any object has, is spelled correctly.
  [[nodiscard]] bool is_unused_name(filter one) const {
    one.may_be_misspelled = true;
    if (one.field.empty())
      return names_nothing(one, draft_.base());
    const auto compared = filtered_parts({&one, 1});
    bool unused = true;
    machines_in_pool(from_).each_key(draft_.base(), "", [&](std::string_view key) {
      json::small_memory trees;
      bool is_field = false;
      const auto record = may_use_machine(*request_.asker, "list", key) ? stored(key) : nullptr;
      unused = !record || param_or_field(one, compared.parse(*record, &trees.get()), is_field) == nullptr;
      return unused;
    });
    return unused;
  }

  [[nodiscard]] std::vector<filter> wished_filters() {
    owned_query pairs;
    for (const auto& text : json::texts_at(order_.wishes, "pool/filter"))
      add_filter_text(*request_.desc, text, pairs);
    auto query = parse_list_query(*request_.desc, pairs, request_.method);
    if (!query)
      throw api_error(query.error());
    if (order_.moved == 0) // the first step may remove the param from its last holder
      for (const auto& pair : pairs)
        require_known_filter(pair);
    return std::move(query->filters);
  }

  [[nodiscard]] std::vector<std::string> any_machines() {
    const bool all = json::flag_at(order_.wishes, "pool/all-machines");
    const auto count = all ? std::numeric_limits<std::size_t>::max() : wished_count("pool/count", 1);
    const auto least = wished_count("pool/minimum", all ? 0 : count);
    const auto filters = wished_filters();
    const auto& asker = *request_.asker;
    std::vector<std::string> keys;
    const auto wanted = order_.moved == 0 ? count : std::min(count - order_.moved, pool_step_machines + 1);
    const availability current(draft_, *request_.desc);
    auto compared = with_move_conditions(filtered_parts(filters));
    const bool refreshes = current.affects(compared);
    if (refreshes)
      compared.add_all_fields();
    const auto candidates =
        request_.force ? machines_in_pool(from_) : machines_in_pool(from_, status_at_rest());
    candidates.each_key(draft_.base(), order_.last_moved + '\0', [&](std::string_view key) {
      // A filter reads the machine.
      const bool allowed = may_use_machine(asker, right_to_move, key) &&
                           (filters.empty() || asker.may("machines", "list", key));
      const auto record = allowed ? stored(key) : nullptr;
      if (!record)
        return true;
      json::small_memory trees;
      auto machine = compared.parse(*record, &trees.get());
      if (refreshes)
        current.refresh(machine);
      if (can_move(machine) && passes(filters, machine))
        keys.emplace_back(key);
      return keys.size() < wanted;
    });
    if (order_.moved + keys.size() < least && (order_.moved == 0 || keys.size() < wanted))
      refuse("Not enough machines: pool " + from_ + " has " + std::to_string(order_.moved + keys.size()) +
             " that fit, and " + std::to_string(least) + " are needed. Nothing was changed");
    return keys;
  }

  [[nodiscard]] std::vector<std::string> named_machines(const std::vector<std::string>& named) const {
    std::set<std::string> keys;
    const auto conditions = with_move_conditions(projection());
    for (const auto& asked : named) {
      const auto key = locate(*request_.desc, asked, draft_.base());
      if (!key || request_.asker->hidden("machines", *key))
        throw api_error(not_found(request_.method, "machines", asked));
      request_.check(right_to_move, *key);
      json::small_memory trees;
      if (!can_move(conditions.parse(*stored(*key), &trees.get())))
        refuse("Machine " + asked + " is locked, or is not " + (row_.takes_allocated ? "in use" : "free") +
               " in pool " + from_ + ". Nothing was changed");
      keys.insert(*key);
    }
    return {keys.begin(), keys.end()};
  }

  /// What the request says of one action, else what the pool says. Null: neither does.
  [[nodiscard]] const json::value* holder_of(std::string_view wish, std::string_view& field) const {
    if (const auto* given = json::member(order_.wishes, wish); given && is_wish(*given)) {
      field = wish;
      return &order_.wishes;
    }
    return pool_ ? json::member(*pool_, row_.actions) : nullptr;
  }
  [[nodiscard]] std::vector<std::string> names_of(std::string_view wish, std::string_view field) const {
    const auto* holder = holder_of(wish, field);
    return holder ? json::texts_at(*holder, field) : std::vector<std::string>();
  }
  [[nodiscard]] const json::value* value_of(std::string_view wish, std::string_view field) const {
    const auto* holder = holder_of(wish, field);
    return holder ? json::member(*holder, field) : nullptr;
  }

  void change_profiles_and_params(json::value& machine, json::allocator& memory) const {
    auto profiles = json::texts_at(machine, "Profiles");
    for (const auto& name : names_of("pool/remove-profiles", "RemoveProfiles")) {
      msg::work_meter::spend(1 + profiles.size());
      std::erase(profiles, name);
    }
    for (auto& name : names_of("pool/add-profiles", "AddProfiles")) {
      msg::work_meter::spend(1 + profiles.size());
      if (std::ranges::find(profiles, name) == profiles.end())
        profiles.push_back(std::move(name));
    }
    json::set_member(machine, "Profiles", json::make_texts(profiles, memory), memory);
    auto& params = *json::member(machine, "Params");
    for (const auto& name : names_of("pool/remove-parameters", "RemoveParameters"))
      if (json::member(params, name))
        params.EraseMember(json::make_text(name, memory));
    if (const auto* added = value_of("pool/add-parameters", "AddParameters"); added && added->IsObject())
      for (const auto& [name, v] : added->GetObject())
        json::set_member(params, json::text(name), json::value(v, memory), memory);
  }

  std::string move(const std::string& key) {
    const auto record = stored(key);
    const auto* added = value_of("pool/add-parameters", "AddParameters");
    const bool changes_params = (added && added->IsObject() && !added->ObjectEmpty()) ||
                                !names_of("pool/remove-parameters", "RemoveParameters").empty();
    auto before =
        changes_params ? std::move(*json::parse_stored(record)) : projection::all_fields().parse(*record);
    auto& memory = before.GetAllocator();
    json::value machine(before, memory);
    change_profiles_and_params(machine, memory);
    for (const std::string field : {"Profiles", "Params"})
      if (!json::equal(*json::member(before, field), *json::member(machine, field)))
        request_.check("update:/" + field, key);
    json::set_text(machine, "Pool", order_.pool, memory);
    const auto* workflow = value_of("pool/workflow", "Workflow");
    json::value known(before, memory);
    if (workflow && !json::text(*workflow).empty()) {
      request_.check("update:/Workflow", key);
      json::set_text(known, "Workflow", "", memory); // so that it begins anew when it is the same one
      json::set_text(machine, "Workflow", json::text(*workflow), memory);
      json::set_text(machine, "PoolStatus", row_.passage.working, memory);
      json::set_member(machine, "PoolAllocated",
                       json::value(row_.takes_allocated || order_.move == pool_move::allocate), memory);
    } else {
      end_pool_passage(draft_.base(), row_.passage, machine, memory);
    }
    follow_write(draft_, request_, key, &known, machine, memory);
    put_over(draft_, *request_.desc, key, machine, memory, json::text_at(before, "Bundle"), before);
    if (!changes_params)
      draft_.put("machines", key, with_params_of(*record, *draft_.get("machines", key)));
    return pool_result(machine);
  }

  transaction_draft draft_;
  const write_request& request_;
  const pool_order& order_;
  const pool_move_row& row_;
  msg::result<json::document> pool_; ///< a failure: the pool has no object
  std::string from_;                 ///< the pool that the machines are in now
  std::vector<std::string> warnings_;
};

} // namespace

bool may_use_machine(const identity& asker, std::string_view action, std::string_view key) {
  msg::work_meter::spend(32);
  return asker.may("machines", action, key) && !asker.hidden("machines", key);
}

std::vector<std::string> listed_machines(const msg::object_view& view, const pool_order& order) {
  std::set<std::string> keys;
  for (const auto& name : json::texts_at(order.wishes, "pool/machine-list")) {
    msg::work_meter::spend(64);
    if (auto key = locate(*find_kind("machines"), name, view))
      keys.insert(std::move(*key));
  }
  return {keys.begin(), keys.end()};
}

write_plan plan_pool_move(const msg::view_ptr& view, const write_request& request, const pool_order& order) {
  return pool_mover(view, request, order).plan(json::texts_at(order.wishes, "pool/machine-list"));
}

write_plan plan_machine_release(const msg::view_ptr& view, const write_request& request) {
  const auto key = locate(*request.desc, request.key, *view);
  const auto machine = key ? view->get("machines", *key) : nullptr;
  if (!machine)
    throw api_error(not_found(request.method, "machines", request.key));
  const pool_order order{.move = pool_move::release,
                         .pool = json::string_at(projection({"Pool"}).parse(*machine), "Pool")};
  return pool_mover(view, request, order).plan({request.key});
}

pool_progress progress_of_move(const msg::object_view& view, const std::string& answer) {
  pool_progress out;
  std::vector<std::string> results;
  const auto moved = json::parse(answer);
  for (const auto& one : moved->GetArray()) {
    const auto record = view.get("machines", json::text_at(one, "Uuid"));
    json::small_memory trees;
    const auto machine =
        record ? std::optional(pool_result_fields().parse(*record, &trees.get())) : std::nullopt;
    results.push_back(machine ? pool_result(*machine) : json::compact(one));
    for (const auto& passage : pool_passages)
      out.working = out.working || (machine && json::text_at(*machine, "PoolStatus") == passage.working);
  }
  out.body = msg::json_list(results);
  return out;
}

std::string pool_status_json(const msg::object_view& view, std::string_view pool, const identity& asker) {
  std::map<std::string, std::vector<std::string>> by_status;
  machines_in_pool(pool).each_key(view, "", [&](std::string_view key) {
    if (const auto record = may_use_machine(asker, "list", key) ? view.get("machines", key) : nullptr) {
      json::small_memory trees;
      const auto machine = pool_result_fields().parse(*record, &trees.get());
      by_status[json::string_at(machine, "PoolStatus")].push_back(pool_result(machine));
    }
    return true;
  });
  msg::json_object out;
  for (const auto& [status, machines] : by_status)
    out.raw(status, msg::json_list(machines));
  return out.take();
}

std::string active_pools_json(const msg::object_view& view, const identity& asker) {
  std::set<std::string> names;
  view.scan("pools", "", [&names](std::string_view key, const msg::object_ref&) {
    msg::work_meter::spend(8);
    names.emplace(key);
    return true;
  });
  const projection pool_field({"Pool"});
  const auto listable = [&asker](std::string_view key) { return may_use_machine(asker, "list", key); };
  for (const auto& key : one_machine_per_pool(view, listable))
    if (const auto machine = view.get("machines", key)) {
      json::small_memory trees;
      names.emplace(json::text_at(pool_field.parse(*machine, &trees.get()), "Pool"));
    }
  std::vector<std::string> shown;
  for (const auto& name : names)
    if (!name.empty() && asker.may("pools", "list", name) && !asker.hidden("pools", name))
      shown.push_back(json::quoted(name));
  return msg::json_list(shown);
}

} // namespace holdfast::api
