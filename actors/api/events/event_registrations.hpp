// The registrations of all event streams. Equal patterns are kept once and compared with an event once. A table
// by type and key names the streams that an event may concern, so the others cost it nothing. The
// text that each user's streams hold is counted. Event loop only.
#pragma once

#include "actors/api/events/event_pattern.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::api {

/// A pattern that one or more streams have registered.
class shared_pattern {
public:
  explicit shared_pattern(event_pattern pattern) : pattern_(std::move(pattern)) {}
  [[nodiscard]] const std::string& text() const { return pattern_.text(); }
  /// Digests of the subjects under which the table lists its streams.
  [[nodiscard]] std::vector<std::size_t> slots() const;
  /// `number` tells events apart: the answer for the latest one is kept.
  [[nodiscard]] bool matches(std::uint64_t number, std::string_view type, std::string_view action,
                             std::string_view key);

private:
  event_pattern pattern_;
  std::uint64_t number_ = 0;
  bool matched_ = false;
};
using pattern_ptr = std::shared_ptr<shared_pattern>;

class registration_table {
  struct tables {
    std::map<std::string, std::weak_ptr<shared_pattern>> patterns;
    std::map<std::string, std::weak_ptr<std::size_t>> users;
    /// Slot and stream, once for each registration. Subjects that share a slot only cost a needless look.
    std::multiset<std::pair<std::size_t, std::uint64_t>> streams;
    std::uint64_t last_id = 0;
  };

public:
  /// The slots in which the streams for an event stand: by type and key, by either, and by neither.
  using event_slots = std::array<std::size_t, 4>;
  [[nodiscard]] static event_slots slots_of(std::string_view type, std::string_view key);
  /// The lowest id above `after` of a stream that may want such an event. Streams may come and go between two calls.
  [[nodiscard]] std::optional<std::uint64_t> next_stream(const event_slots& slots, std::uint64_t after) const;

  /// The registrations of one stream.
  class stream {
  public:
    stream(registration_table& table, const std::string& user);
    ~stream();
    stream(const stream&) = delete;
    stream& operator=(const stream&) = delete;
    /// From 1 on; a later stream has a higher one.
    [[nodiscard]] std::uint64_t id() const { return id_; }
    /// Why another pattern of so many bytes is refused, or empty. Asked before the pattern is parsed, so that
    /// a refused one costs nothing. The limits are rows of util/limits.hpp.
    [[nodiscard]] std::string objection(std::size_t size) const;
    /// Adds a pattern to which objection() had none.
    void add(event_pattern pattern);
    void remove(const std::string& text);
    [[nodiscard]] bool wants(std::uint64_t number, std::string_view type, std::string_view action,
                             std::string_view key) const;

  private:
    void resize(std::size_t text);
    void leave_slots(const shared_pattern& pattern);

    std::shared_ptr<tables> tables_;
    std::uint64_t id_;
    std::shared_ptr<std::size_t> user_text_; ///< of all streams of this user, beyond what each has free
    std::vector<pattern_ptr> patterns_;
    std::size_t text_ = 0;
  };

private:
  std::shared_ptr<tables> tables_ = std::make_shared<tables>(); ///< streams may outlive this
};

} // namespace holdfast::api
