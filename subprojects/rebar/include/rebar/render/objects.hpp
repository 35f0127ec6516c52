// The objects that templates see. Each refers to its session and lives in that session's arena.
#pragma once

#include "rebar/render/session.hpp"

namespace holdfast::api::rendering {

/// A row in the method table of a host object.
template <class Self>
struct method {
  std::string_view name;
  std::size_t arity;
  gt::value (*call)(Self& self, gt::arguments args);
};
inline constexpr std::size_t any_arity = SIZE_MAX;
/// The cost of searching an object's methods and fields.
inline constexpr std::uint64_t steps_per_lookup = 16;

/// Nothing if the table has no such method.
template <class Self, std::size_t Size>
[[nodiscard]] std::optional<gt::value> call_method(const method<Self> (&table)[Size], Self& self,
                                                   std::string_view name, gt::arguments args) {
  for (const auto& row : table) {
    if (row.name != name)
      continue;
    if (row.arity != any_arity)
      gt::expect_arguments(args, row.arity);
    return row.call(self, args);
  }
  return std::nullopt;
}

// root_object.cpp
[[nodiscard]] gt::value make_root(session& scope);
/// The URL of the file server, without a final slash.
[[nodiscard]] std::string provisioner_url(session& scope);

// stored_objects.cpp
[[nodiscard]] gt::value make_machine(session& scope);
[[nodiscard]] gt::value make_boot_env(session& scope);
[[nodiscard]] gt::value make_stage(session& scope);
[[nodiscard]] gt::value make_task(session& scope);
/// The bootenv that is rendered, or else the machine's.
[[nodiscard]] const json::value& current_boot_env(session& scope);

// repositories.cpp: lists of objects for the param `package-repositories`.
[[nodiscard]] gt::value tagged_repositories(session& scope, gt::arguments tags);
[[nodiscard]] gt::value machine_repositories(session& scope);
[[nodiscard]] gt::value install_repositories(session& scope);

} // namespace holdfast::api::rendering
