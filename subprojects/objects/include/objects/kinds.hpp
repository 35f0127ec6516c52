// The one table that describes every kind of object (contract §3.1–3.6): its key, its fields in order with
// their empty values, its indexes, what it refers to. Routes, decoding, lists, validation and events read it;
// what a description cannot say is in kind_rules.hpp. Static data: any thread.
#pragma once

#include "store/object_fields.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

/// Groups of embedded fields. `validation`, `access`, `owned`, `bundled` and `partialed` belong to the
/// server: what a client sends in them is ignored.
enum group : std::uint8_t {
  validation = 1,   ///< Validated, Available, Errors
  access_group = 2, ///< ReadOnly
  meta_group = 4,   ///< Meta
  owned = 8,        ///< Endpoint
  bundled = 16,     ///< Bundle
  partialed = 32,   ///< Partial
};

enum class key_rule : std::uint8_t {
  any,         ///< not empty
  name,        ///< letter, then letters, numbers, - space _ .
  user,        ///< name plus @
  param,       ///< name plus /
  number_name, ///< as name, but may begin with a number
  endpoint,    ///< number_name plus :
  uuid,
  address, ///< an IPv4 address; the key is its upper-case hex
};

struct index_desc {
  std::string_view name;
  std::string_view path; ///< field, or Field/Nested, inside the object
  std::string_view type; ///< the contract's type word
  bool unique = false;
  bool unordered = false;
  bool regex = false;
  /// Of an index that stands for a range of addresses: the field with the last one. It is `path` itself when
  /// that holds a network. Empty: the index has one value.
  std::string_view range_end{};
};

/// A field that names objects of another prefix.
struct reference {
  std::string_view path; ///< field name; for lists every entry is a reference
  std::string_view target;
  std::string_view label;          ///< how error texts call the target ("BootEnv")
  std::string_view strict_label{}; ///< how those of a strict kind call it ("Bootenv")
  bool distinct = false;           ///< a list names each object once
  bool directives = false;         ///< an entry with a colon is an order to the agent and names no object
  std::string_view barred_by{};    ///< a flag of the target that forbids to refer to it; empty: none
};

struct kind_rules;

struct kind {
  std::string_view name;
  std::string_view singular; ///< for texts: "BootEnv"
  std::string_view key_field;
  key_rule rule = key_rule::any;
  std::uint8_t groups = 0;
  std::span<const field> fields;   ///< without the groups' fields
  std::vector<index_desc> indexes; ///< groups' indexes included
  std::span<const reference> references{};
  bool has_params = false;       ///< has the params sub-resource
  bool listed = true;            ///< appears in GET objects
  bool generic = true;           ///< served by the generic routes
  std::string_view name_field{}; ///< holds a name that people give, where the key is a drawn uuid
  bool has_secret = false;       ///< has a `Secret`, which tokens depend on
  bool of_agent = false;         ///< belongs to an agent (access/ownership.hpp)
  bool agent_templates = false;  ///< its templates need no path: all of them name an OS, or none
  /// The write is refused when an object that it refers to is missing. Objects of other kinds are saved then,
  /// but not Available.
  bool strict = false;
  /// Its objects order work that this server does not do. They are kept, and never Available.
  bool never_run = false;
  bool open_events =
      false; ///< clients may post events of this type, because it was theirs in an earlier release
  std::string_view actions = "actions"; ///< where its plugin actions are; those of a job are its task list
  const kind_rules* rules = nullptr;    ///< never null in the table

  [[nodiscard]] bool has(group g) const { return (groups & g) != 0; }
  [[nodiscard]] const index_desc* index(std::string_view index_name) const;
};

/// Null when there is no such prefix. "prefs" is served elsewhere and is not one.
[[nodiscard]] const kind* find_kind(std::string_view name);
/// All prefixes, sorted by name.
[[nodiscard]] const std::vector<kind>& all_kinds();
/// Name of every prefix that GET objects lists, sorted.
[[nodiscard]] std::vector<std::string_view> listed_kinds();

/// Store prefixes that begin with '_' are the server's own: no route, list, event or content pack shows them.
[[nodiscard]] constexpr bool is_hidden_prefix(std::string_view prefix) {
  return prefix.empty() || prefix.front() == '_';
}

} // namespace holdfast::api
