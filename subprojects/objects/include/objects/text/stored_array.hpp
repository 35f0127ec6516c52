// The text of a JSON array of stored objects, which is never whole in memory: it holds the records, and gives its text out in
// pieces. It holds no view, so a reader who takes his time keeps only these records alive: at most twice size() in bytes of text.
// Pure; one thread at a time.
#pragma once

#include "store/object_record.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

class stored_array {
public:
  void reserve(std::size_t objects) { elements_.reserve(objects); }
  /// Adds the object as it is stored. Not after next().
  void add(msg::object_ref object);
  /// Adds `shown` in its place. That text is copied, unless it is the stored one without one piece, such as a secret.
  void add(msg::object_ref object, std::string_view shown);
  /// Adds one element: `before`, then `kept`, which is part of the object's text and is not copied, then `after`.
  void add(std::string_view before, msg::object_ref object, std::string_view kept, std::string_view after);

  /// Bytes of the whole text.
  [[nodiscard]] std::size_t size() const { return elements_.empty() ? 2 : bytes_ + 1; }
  /// The next `most` bytes, or fewer at the end; then nothing. Lets go of each record that is through.
  [[nodiscard]] std::string next(std::size_t most);

private:
  struct element {
    msg::object_ref object;
    std::uint32_t start; ///< of the part of its text that is sent
    std::uint32_t size : 31;
    bool continues : 1; ///< belongs to the previous element of the array, so no comma precedes it
  };

  void add_part(msg::object_ref object, std::size_t start, std::size_t size, bool continues);
  std::vector<element> elements_;
  std::size_t bytes_ = 0;  ///< without the closing bracket
  std::size_t given_ = 0;  ///< bytes of the whole text
  std::size_t at_ = 0;     ///< the element that is next
  std::size_t within_ = 0; ///< bytes of it that were given, with the bracket or comma before it
};

} // namespace holdfast::api
