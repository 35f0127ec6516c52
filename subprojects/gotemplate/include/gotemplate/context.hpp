// Rendering. A context holds the budget and the values of one request.
#pragma once

#include <gotemplate/arena.hpp>
#include <gotemplate/template.hpp>

namespace holdfast::gotemplate {

/// The result of `.key` on a dictionary without that key, as in Go's "missingkey" option.
enum class missing_key : std::uint8_t { no_value, zero, error };

struct options {
  limits bounds;
  missing_key on_missing_key = missing_key::no_value;
  /// Resolves a name that no running template defines; returns null if it is unknown. The context caches results.
  std::function<template_ptr(std::string_view name)> lookup;
};

/// For one thread at a time. Methods throw `error`; the context remains usable with the budget that is left.
class context {
public:
  explicit context(options settings = {});
  ~context();

  /// Like the free function, but its work and memory count against the limits of this context.
  [[nodiscard]] template_ptr parse(std::string_view name, std::string_view source);

  /// Replaces options::on_missing_key for later calls.
  void on_missing_key(missing_key result);

  /// Successive calls share all limits, and see each other's changes to dictionaries.
  [[nodiscard]] std::string render(const template_ptr& parsed, value data);

  // For host methods: these return the output as a string value, which counts against `value_bytes`.
  [[nodiscard]] value evaluate(const template_ptr& parsed, value data);
  /// Resolves the name as a `template` action does.
  [[nodiscard]] value include(std::string_view name, value data);
  /// Parses and renders a text that is itself data. Errors show `name` and a position, but nothing of the text.
  [[nodiscard]] value expand(std::string_view name, std::string_view text, value data);

  [[nodiscard]] arena& memory() noexcept { return memory_; }
  [[nodiscard]] value from_json(std::string_view text);
  /// A string, as from Go's json.Marshal.
  [[nodiscard]] value to_json(value data);
  /// A string, as from Go's fmt.Sprint.
  [[nodiscard]] value to_string(value data);
  /// These reflect the changes that templates have made in this context.
  [[nodiscard]] std::optional<value> find(value dict, std::string_view key);
  [[nodiscard]] std::vector<std::string_view> keys(value dict);

  void charge(std::uint64_t steps) {
    if (steps < credit_)
      credit_ -= steps;
    else
      check_work(steps);
  }
  void charge_bytes(std::size_t bytes) { charge(1 + bytes / 8); }
  [[nodiscard]] std::uint64_t used_steps() const noexcept { return checked_steps_ + granted_ - credit_; }

  /// Defined only inside the library.
  struct state;
  [[nodiscard]] state& internal() noexcept { return *state_; }

private:
  void check_work(std::uint64_t steps);
  void grant_credit();

  arena memory_;
  std::unique_ptr<state> state_;
  std::uint64_t checked_steps_ = 0; ///< Steps up to the last check.
  std::uint64_t granted_ = 0;       ///< Steps from the last check to the next.
  std::uint64_t credit_ = 0;        ///< The unused part of `granted_`.
};

} // namespace holdfast::gotemplate
