// What the evaluator and the functions share: the state of a context, and budgeted ways to build values.
#pragma once

#include "dictionary.hpp"

#include <gotemplate/context.hpp>

namespace re2 {
class RE2;
} // namespace re2

namespace holdfast::gotemplate {

struct context::state {
  options settings;
  std::size_t depth = 0;
  std::size_t output_bytes = 0;
  /// The sources being executed, outermost first.
  std::vector<const parsed_template*> running;
  /// Values refer to the literals of every template that has run.
  std::map<const parsed_template*, template_ptr> retained;
  std::map<std::string, template_ptr, std::less<>> looked_up;
  /// Copy-on-write: this context's versions of dictionaries that belong to other arenas.
  std::map<const dictionary*, value> private_copies;
  std::map<const object*, value> object_contents;
  /// See `traversal`.
  std::vector<const entry_map*> traversed;
  std::map<std::string, std::shared_ptr<const re2::RE2>, std::less<>> patterns;
};

[[noreturn]] void throw_too_deep(std::size_t limit);

/// One level of `limits::depth`. Every recursive function holds one.
class depth_guard {
public:
  explicit depth_guard(context& ctx) : state_(ctx.internal()) {
    ctx.charge(1);
    if (state_.depth >= state_.settings.bounds.depth)
      throw_too_deep(state_.settings.bounds.depth);
    ++state_.depth;
  }
  depth_guard(const depth_guard&) = delete;
  ~depth_guard() { --state_.depth; }

private:
  context::state& state_;
};

/// Counts temporary memory against `limits::value_bytes`.
class reservation {
public:
  explicit reservation(context& ctx) : memory_(ctx.memory()) {}
  reservation(const reservation&) = delete;
  ~reservation() { clear(); }

  void add(std::size_t bytes) {
    memory_.reserve(bytes);
    bytes_ += bytes;
  }
  void clear() noexcept {
    memory_.release(bytes_);
    bytes_ = 0;
  }

private:
  arena& memory_;
  std::size_t bytes_ = 0;
};

/// Builds text, and charges steps and bytes before each append.
class text_builder {
public:
  enum class budget : std::uint8_t { values, output };

  explicit text_builder(context& ctx, budget pool = budget::values)
      : ctx_(ctx), reserved_(ctx), pool_(pool) {}

  void append(std::string_view text) {
    account(text.size());
    text_.append(text);
  }
  void append(char byte) { fill(1, byte); }
  void fill(std::size_t count, char byte) {
    account(count);
    text_.append(count, byte);
  }
  void append_rune(char32_t rune);

  [[nodiscard]] context& ctx() const noexcept { return ctx_; }
  [[nodiscard]] std::string_view view() const noexcept { return text_; }
  [[nodiscard]] std::string take() noexcept { return std::move(text_); }
  /// Copies the text into the arena.
  [[nodiscard]] value finish();

private:
  void account(std::size_t bytes);

  context& ctx_;
  reservation reserved_;
  budget pool_;
  std::string text_;
};

/// Builds a list, and charges steps and bytes before each element.
class list_builder {
public:
  explicit list_builder(context& ctx) : ctx_(ctx), reserved_(ctx) {}

  void push(value item);
  [[nodiscard]] std::span<value> items() noexcept { return items_; }
  /// Copies the elements into the arena.
  [[nodiscard]] value finish(type as = type::list);

private:
  context& ctx_;
  reservation reserved_;
  std::vector<value> items_;
};

/// The entries as this context sees them.
[[nodiscard]] const entry_map& entries_of(context& ctx, value dict);

/// The entries, for a loop that can call a host object. The host could run a template that erases the current
/// entry, so `erase_entry` refuses to modify them meanwhile.
class traversal {
public:
  traversal(context& ctx, value dict) : state_(ctx.internal()), entries_(entries_of(ctx, dict)) {
    state_.traversed.push_back(&entries_);
  }
  traversal(const traversal&) = delete;
  ~traversal() { state_.traversed.pop_back(); }

  [[nodiscard]] entry_map::const_iterator begin() const { return entries_.begin(); }
  [[nodiscard]] entry_map::const_iterator end() const { return entries_.end(); }

private:
  context::state& state_;
  const entry_map& entries_;
};

void set_entry(context& ctx, value dict, std::string_view key, value item);
void erase_entry(context& ctx, value dict, std::string_view key);

/// Replaces a host object by its contents, if it has any.
[[nodiscard]] value unwrap(context& ctx, value data);
[[nodiscard]] bool is_true(context& ctx, value data);
/// Go's reflect.DeepEqual.
[[nodiscard]] bool deep_equal(context& ctx, value left, value right);

} // namespace holdfast::gotemplate
