#include "rebar/network/network_rules.hpp"

#include "objects/kind_rules.hpp"
#include "objects/object_defaults.hpp"
#include "objects/object_shape.hpp"
#include "objects/query/index_range.hpp"
#include "objects/text/stored_json.hpp"
#include "objects/text/subnet_options.hpp"
#include "objects/validation.hpp"
#include "rebar/default_rules.hpp"
#include "rebar/network/address_owners.hpp"
#include "rebar/network/machine_addresses.hpp"
#include "store/derived/term_index.hpp"
#include "util/json_texts.hpp"
#include "util/work_meter.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <charconv>
#include <set>

namespace holdfast::api {
namespace {

/// The JSON text of a field of a stored object, without the quotes of a string.
std::string_view escaped_field(std::string_view object, std::string_view field) {
  for (json::member_cursor cursor(object); const auto name = cursor.next_name();)
    if (const auto raw = cursor.take_value(); *name == field)
      return json::unquoted(raw);
  return {};
}

std::string token_term(std::string_view escaped) {
  constexpr std::size_t max_indexed_bytes = 64;
  return index_term("Reserved for", escaped.substr(0, max_indexed_bytes));
}

/// Visits the reservations that have this token, in key order.
void each_with_token(const transaction_draft& draft, std::string_view token,
                     const std::function<void(std::string_view key, const json::value& reservation)>& visit) {
  std::set<std::string> keys;
  const auto add = [&keys](std::string_view key, const msg::object_ref& = nullptr) {
    keys.emplace(key);
    return true;
  };
  const auto& view = draft.base();
  index_range{replay::term_index_prefix, token_term(json_escaped(token))}.each_key(view, "", add);
  // The index has only what is committed.
  view.scan_newer("reservations", "", {view.applied_index()}, add);
  draft.each_put("reservations", "", add);
  for (const auto& key : keys)
    if (const auto doc = json::parse_stored(draft.get("reservations", key));
        doc && json::text_at(*doc, "Token") == token)
      visit(key, *doc);
}

struct named_network {
  std::string name;
  ipv4_range range;
};

/// A subnet other than `but` that shares an address with `range`.
std::optional<named_network> subnet_within(const transaction_draft& draft, ipv4_range range,
                                           std::string_view but = {}) {
  std::optional<named_network> out;
  draft.scan("subnets", [&](std::string_view key, std::string_view subnet) {
    msg::work_meter::spend(1 + subnet.size() / 32);
    const auto other = parse_ipv4_network(escaped_field(subnet, "Subnet"));
    if (key != but && other && other->first <= range.last && range.first <= other->last)
      out = named_network{std::string(key), *other};
  });
  return out;
}

void check_active_range(const json::value& subnet, ipv4_range network, std::vector<std::string>& why) {
  const auto end_named = [&](std::string_view name) {
    const auto text = json::text_at(subnet, name);
    const auto address = ipv4_number(text);
    if (!address || !network.holds(*address))
      why.push_back(std::string(name) + " `" + std::string(text) + "` is not an address of " +
                    std::string(json::text_at(subnet, "Subnet")));
    return address;
  };
  const auto start = end_named("ActiveStart");
  const auto end = end_named("ActiveEnd");
  if (start && end && *start > *end)
    why.emplace_back("ActiveStart is after ActiveEnd");
}

void check_lease_time(const json::value& subnet, std::string_view name, int least,
                      std::vector<std::string>& why) {
  // 0 stands for the default.
  if (const auto& seconds = *json::member(subnet, name);
      seconds.GetDouble() != 0 && seconds.GetDouble() < least)
    why.push_back(std::string(name) + " must be " + std::to_string(least) + " seconds at least, not " +
                  json::compact(seconds));
}

/// A token stands for one address in each subnet when it is scoped, and for one in all when it is not.
void check_token(const transaction_draft& draft, std::string_view key, const json::value& reservation,
                 const std::optional<named_network>& home, std::vector<std::string>& why) {
  const auto token = json::text_at(reservation, "Token");
  const bool scoped = json::flag_at(reservation, "Scoped");
  each_with_token(draft, token, [&](std::string_view other_key, const json::value& other) {
    const auto address = json::text_at(other, "Addr");
    const bool same_scope = json::flag_at(other, "Scoped") == scoped &&
                            (!scoped || (home && home->range.holds(ipv4_number(address).value_or(0))));
    if (other_key != key && same_scope &&
        json::text_at(other, "Strategy") == json::text_at(reservation, "Strategy"))
      why.push_back("Reservation " + std::string(address) + " has the same Strategy and Token");
  });
}

/// The defects of `after` that `before` did not have.
std::vector<std::string> added_defects(const transaction_draft& draft, const kind& desc,
                                       const json::value* before, const json::value& after) {
  const auto key = key_of(desc, after);
  auto found = desc.rules->audit(key, after, draft);
  if (before && !found.empty()) {
    json::document old;
    old.CopyFrom(*before, old.GetAllocator());
    desc.rules->complete(desc.name, old, old.GetAllocator());
    subtract_texts(found, desc.rules->audit(key, old, draft));
  }
  return found;
}

} // namespace

std::vector<std::string> reservation_terms(const msg::object_record& reservation) {
  return {token_term(escaped_field(reservation.json, "Token")), host_term("reservations", reservation)};
}

std::vector<std::string> subnet_defects(std::string_view key, const json::value& subnet,
                                        const transaction_draft& draft) {
  std::vector<std::string> why;
  const auto text = json::text_at(subnet, "Subnet");
  if (const auto network = parse_ipv4_network(text)) {
    if (const auto other = subnet_within(draft, *network, key))
      why.push_back("Overlaps subnet " + other->name);
    if (!json::flag_at(subnet, "OnlyReservations") && !json::flag_at(subnet, "Proxy"))
      check_active_range(subnet, *network, why);
  } else {
    why.push_back("Invalid Subnet `" + std::string(text) + "`: write it as 10.0.0.0/24");
  }
  if (json::flag_at(subnet, "Proxy") && json::flag_at(subnet, "Unmanaged"))
    why.emplace_back("A subnet is either Proxy or Unmanaged, not both");
  check_lease_time(subnet, "ActiveLeaseTime", least_active_lease_s, why);
  check_lease_time(subnet, "ReservedLeaseTime", least_reserved_lease_s, why);
  return why;
}

std::vector<std::string> reservation_defects(std::string_view key, const json::value& reservation,
                                             const transaction_draft& draft) {
  const auto address = ipv4_number(json::text_at(reservation, "Addr"));
  if (!address) // validate() refuses such a key
    return {};
  const auto home = subnet_within(draft, {*address, *address});
  std::vector<std::string> why;
  if (home) {
    // Networks of one or two addresses have neither (RFC 3021).
    if (home->range.last - home->range.first > 1 &&
        (*address == home->range.first || *address == home->range.last))
      why.push_back(std::string("Addr is the ") + (*address == home->range.first ? "network" : "broadcast") +
                    " address of subnet " + home->name);
  } else if (json::flag_at(reservation, "Scoped")) {
    why.emplace_back("A scoped reservation needs a subnet that holds its address");
  }
  if (json::text_at(reservation, "Token").empty())
    why.emplace_back("Token is required");
  else
    check_token(draft, key, reservation, home, why);
  return why;
}

void check_subnet(transaction_draft& draft, const write_request& request, const json::value* before,
                  json::value& after, json::allocator& memory) {
  complete_subnet({}, after, memory);
  const auto key = key_of(*request.desc, after);
  auto why = added_defects(draft, *request.desc, before, after);
  for (const std::string_view name : {"Subnet", "Strategy"}) {
    const auto was = before ? json::text_at(*before, name) : std::string_view();
    if (!was.empty() && was != json::text_at(after, name))
      why.insert(why.begin(), std::string(name) + " cannot change: delete the subnet and create it again");
  }
  refuse_invalid(*request.desc, key, std::move(why));
}

void check_reservation(transaction_draft& draft, const write_request& request, const json::value* before,
                       json::value& after, json::allocator& memory) {
  complete_reservation({}, after, memory);
  if (before)
    refuse_foreign_reservation(draft.base(), request.asker, *before);
  refuse_foreign_reservation(draft.base(), request.asker, after);
  if (const auto address = ipv4_number(json::text_at(after, "Addr")))
    if (const auto home = subnet_within(draft, {*address, *address}))
      draft.expect_presence("subnets", home->name);
  refuse_invalid(*request.desc, key_of(*request.desc, after),
                 added_defects(draft, *request.desc, before, after));
}

std::vector<std::string> reservation_warnings(const json::value& reservation,
                                              const transaction_draft& draft) {
  const auto token = json::text_at(reservation, "Token");
  std::vector<std::string> out;
  each_with_token(draft, token, [&](std::string_view, const json::value& other) {
    if (json::flag_at(other, "Scoped") != json::flag_at(reservation, "Scoped"))
      out.push_back("Reservation " + std::string(json::text_at(other, "Addr")) +
                    " has the same Token, and only one of the two is scoped");
  });
  return out;
}

void fill_new_subnet(json::value& subnet, json::allocator& memory, const fresh_values&,
                     const msg::object_view&) {
  if (auto& options = *json::member(subnet, "Options"); options.Empty())
    options = default_subnet_options(json::text_at(subnet, "Subnet"), memory);
}

void refuse_used_subnet(const transaction_draft& draft, const kind& desc, std::string_view key,
                        const json::value& subnet) {
  const auto network = parse_ipv4_network(json::text_at(subnet, "Subnet"));
  if (!network)
    return;
  // The key of a reservation is its address in hexadecimal.
  const auto last = fmt::format("{:08X}", network->last);
  std::vector<std::string> users;
  draft.base().scan("reservations", fmt::format("{:08X}", network->first),
                    [&](std::string_view reserved, const msg::object_ref& stored) {
                      msg::work_meter::spend(1 + stored->json.size() / 32);
                      if (reserved <= last && escaped_field(stored->json, "Scoped") == "true")
                        users.push_back("In use by Reservation " +
                                        std::string(escaped_field(stored->json, "Addr")));
                      return reserved < last;
                    });
  if (!users.empty())
    throw api_error({std::string(desc.name), std::string(key), "StillInUseError", std::move(users),
                     http_status::conflict});
}

} // namespace holdfast::api
