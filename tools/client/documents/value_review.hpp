// Finds the values of a document that are not stored as their author wrote them, and words the warnings. Pure.
#pragma once

#include "tools/client/documents/written_document.hpp"

#include <span>
#include <vector>

namespace holdfast::cli {

/// Where a scalar is.
struct value_place {
  std::string key{};     ///< a field, or a key of a map field, such as Params.ntp-server
  std::string param{};   ///< whose value it is, or is a part of
  std::string inner{};   ///< the path within the value of `key`, which is as secret as that value
  bool is_field = false; ///< it has a declared type, and no value means its empty value
};

struct value_doubt {
  enum class cause : std::uint8_t {
    changed_text, ///< a number or boolean that does not print as it was written
    no_value,
    unused_anchor, ///< `&a b` may have been meant as text
    ends_at_hash,  ///< reported only for a secret
  };
  cause why = cause::no_value;
  value_place place;
  std::size_t line = 0;
  std::string written{};
  std::string stored{};

  [[nodiscard]] bool is_boolean() const { return stored == "true" || stored == "false"; }
  /// Whether the text is stored as the boolean or number that it means to anybody, such as `True` or `0.50`.
  [[nodiscard]] bool is_only_spelling() const;
};

class value_review {
public:
  /// `alloc` is that of the document that read() changes. All arguments must outlive this object.
  value_review(const written_document& written, value_types types, document::AllocatorType& alloc)
      : written_(written), types_(types), alloc_(alloc) {}

  /// Gives the scalars in `typed` the chosen types, and notes the doubtful ones. `shape` is the same node as written.
  void read(value& typed, const value& shape, const value_place& place);
  /// The same for each value of a map, whose keys are no secret. `has_params`: they name params.
  void read_map(value& typed, const value& shape, const std::string& name, bool has_params);

  [[nodiscard]] std::vector<value_doubt> take_doubts() { return std::move(doubts_); }

private:
  void read_scalar(value& typed, const written_scalar& written, const value_place& place);

  const written_document& written_;
  value_types types_;
  document::AllocatorType& alloc_;
  std::vector<value_doubt> doubts_;
};

/// What the command does with null.
enum class null_effect : std::uint8_t { stored, removes };

/// Gives a few warnings and counts the rest. A value appears only if `input.shows_param` allows it.
void report_doubts(std::span<const value_doubt> doubts, const input_text& input, null_effect nulls,
                   const warning_sink& warn);

/// "SOURCE, line N: the key 'NAME' appears twice in one map", or an empty string.
[[nodiscard]] std::string repetition_in(const written_document& written, const std::string& source);
void report_repetition(const written_document& written, const std::string& source, const warning_sink& warn);

} // namespace holdfast::cli
