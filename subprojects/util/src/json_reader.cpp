#include "util/json_reader.hpp"

#include "util/json_numbers.hpp"
#include "util/work_meter.hpp"

#include <rapidjson/error/en.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>
#include <vector>

namespace holdfast::msg {

namespace {

constexpr unsigned plain_flags =
    rapidjson::kParseInsituFlag | rapidjson::kParseIterativeFlag | rapidjson::kParseNumbersAsStringsFlag;
constexpr unsigned checking_flags = plain_flags | rapidjson::kParseValidateEncodingFlag;

/// Names of up to so many members are compared pair by pair: cheaper than hashing them.
constexpr std::size_t most_compared = 40;
constexpr std::size_t usual_text = 1024; ///< room for the text of an ordinary object
/// RapidJSON takes as many bytes as the first byte of a letter promises, even beyond the end of the text.
/// Only then does it look whether they belong to the letter.
constexpr std::size_t longest_letter = 4;

/// Passes the reader's events on to the document, counts them as work and refuses one level too many.
class depth_guard : public exact_numbers {
public:
  depth_guard(rapidjson::Document& target, unsigned limit) : exact_numbers(target), limit_(limit) {}
  bool Null() { return counted() && exact_numbers::Null(); }
  bool Bool(bool b) { return counted() && exact_numbers::Bool(b); }
  bool RawNumber(const char* s, rapidjson::SizeType n, bool copy) {
    return counted() && exact_numbers::RawNumber(s, n, copy);
  }
  bool String(const char* s, rapidjson::SizeType n, bool copy) {
    return counted() && whole(s, n) && exact_numbers::String(s, n, copy);
  }
  bool StartObject() { return deeper() && exact_numbers::StartObject(); }
  bool Key(const char* s, rapidjson::SizeType n, bool copy) {
    return counted() && whole(s, n) && exact_numbers::Key(s, n, copy);
  }
  bool EndObject(rapidjson::SizeType n) {
    --depth_;
    return exact_numbers::EndObject(n);
  }
  bool StartArray() { return deeper() && exact_numbers::StartArray(); }
  bool EndArray(rapidjson::SizeType n) {
    --depth_;
    return exact_numbers::EndArray(n);
  }
  [[nodiscard]] bool too_deep() const { return too_deep_; }
  [[nodiscard]] bool half_pair() const { return half_pair_; }

private:
  /// True unless the text has half a surrogate pair. The reader lets an escaped low surrogate through that
  /// follows no high one; as text it is not UTF-8.
  bool whole(const char* s, std::size_t n) {
    const std::string_view text(s, n);
    for (auto at = text.find('\xed'); at != std::string_view::npos; at = text.find('\xed', at + 1))
      half_pair_ = half_pair_ || (at + 1 < n && static_cast<unsigned char>(text[at + 1]) >= 0xa0);
    return !half_pair_;
  }
  static bool counted() {
    work_meter::spend();
    return true;
  }
  bool deeper() {
    work_meter::spend();
    too_deep_ = ++depth_ > limit_;
    return !too_deep_;
  }
  unsigned limit_;
  unsigned depth_ = 0;
  bool too_deep_ = false;
  bool half_pair_ = false;
};

bool is_ascii(std::string_view text) {
  std::uint64_t seen = 0;
  std::size_t at = 0;
  for (; at + sizeof(seen) <= text.size(); at += sizeof(seen)) {
    std::uint64_t eight = 0;
    std::memcpy(&eight, text.data() + at, sizeof(eight));
    seen |= eight;
  }
  for (; at < text.size(); ++at)
    seen |= static_cast<unsigned char>(text[at]);
  return (seen & 0x8080808080808080U) == 0;
}

/// Fills the document for Document::Populate. It works in a copy of the text, so that strings are unescaped
/// in place. Only text beyond ASCII is checked letter by letter.
struct bounded_source {
  std::string_view text;
  unsigned depth;
  std::optional<json_error> error;

  bool operator()(rapidjson::Document& out) {
    constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
    if (text.starts_with(byte_order_mark))
      text.remove_prefix(byte_order_mark.size());
    // A zero byte would end the text for the reader.
    if (const auto zero = text.find('\0'); zero != std::string_view::npos) {
      error = {zero, "a zero byte"};
      return false;
    }
    std::array<char, 2 * usual_text> short_copy;
    const auto size = text.size() + longest_letter;
    const auto long_copy = size > short_copy.size() ? std::make_unique_for_overwrite<char[]>(size) : nullptr;
    char* copy = long_copy ? long_copy.get() : short_copy.data();
    std::fill_n(copy + text.copy(copy, text.size()), longest_letter, '\0');
    rapidjson::InsituStringStream in(copy);
    thread_local rapidjson::Reader reader; // keeps its stack, which the depth bounds
    depth_guard guard(out, depth);
    const auto result =
        is_ascii(text) ? reader.Parse<plain_flags>(in, guard) : reader.Parse<checking_flags>(in, guard);
    if (guard.too_deep())
      error = {result.Offset(), "nested more than " + std::to_string(depth) + " levels deep", true};
    else if (guard.half_pair())
      error = {result.Offset(), "half a surrogate pair in a string"};
    else if (guard.too_large())
      error = {result.Offset(), "a number too large for double precision"};
    else if (result.IsError())
      error = {result.Offset(), rapidjson::GetParseError_En(result.Code())};
    return !error;
  }
};

bool named(const rapidjson::Value& name, std::string_view wanted) {
  return name.GetStringLength() == wanted.size() &&
         std::memcmp(name.GetString(), wanted.data(), wanted.size()) == 0;
}

void drop_shadowed_members(rapidjson::Value& object, std::optional<std::string>* repeated_name) {
  const std::size_t size = object.MemberCount();
  if (size < 2)
    return;
  constexpr std::size_t a_comparison = 4; // so many are a unit of work
  work_meter::spend(size <= most_compared ? size * size / 2 / a_comparison : size * 16);
  if (size <= most_compared) {
    bool repeated = false;
    for (auto a = object.MemberBegin(); !repeated && a != object.MemberEnd(); ++a)
      for (auto b = a + 1; !repeated && b != object.MemberEnd(); ++b)
        repeated = named(a->name, {b->name.GetString(), b->name.GetStringLength()});
    if (!repeated)
      return;
  }
  // Sorted, not hashed: a client that knows the hash could send names that all share one.
  std::vector<std::pair<std::string_view, std::size_t>> names;
  names.reserve(size);
  for (auto m = object.MemberBegin(); m != object.MemberEnd(); ++m)
    names.emplace_back(std::string_view(m->name.GetString(), m->name.GetStringLength()), names.size());
  std::sort(names.begin(), names.end());
  // Names may live inside the members that are about to move. So this decides first and moves afterwards.
  std::vector<bool> keep(size);
  std::size_t different = 0;
  for (std::size_t n = 0; n < size; ++n) {
    if (n + 1 < size && names[n].first == names[n + 1].first)
      continue;
    keep[names[n].second] = true; // of equal names the last one counts
    ++different;
  }
  if (different == size)
    return;
  if (repeated_name != nullptr && !*repeated_name) {
    const auto& name = object.MemberBegin()[std::find(keep.begin(), keep.end(), false) - keep.begin()].name;
    repeated_name->emplace(name.GetString(), name.GetStringLength());
  }
  std::size_t kept = 0;
  std::size_t at = 0;
  for (auto m = object.MemberBegin(); m != object.MemberEnd(); ++m, ++at) {
    if (!keep[at])
      continue;
    auto& slot = *(object.MemberBegin() + static_cast<std::ptrdiff_t>(kept++));
    if (&slot != &*m) {
      slot.name.Swap(m->name);
      slot.value.Swap(m->value);
    }
  }
  object.EraseMember(object.MemberBegin() + static_cast<std::ptrdiff_t>(kept), object.MemberEnd());
}

void drop_all_shadowed(rapidjson::Value& v, std::optional<std::string>* repeated) {
  if (v.IsObject()) {
    drop_shadowed_members(v, repeated);
    for (auto m = v.MemberBegin(); m != v.MemberEnd(); ++m)
      drop_all_shadowed(m->value, repeated);
  } else if (v.IsArray()) {
    for (auto& item : v.GetArray())
      drop_all_shadowed(item, repeated);
  }
}

} // namespace

std::optional<json_error> read_json(std::string_view text, unsigned max_depth, rapidjson::Document& out,
                                    std::optional<std::string>* repeated) {
  bounded_source source{text, max_depth, {}};
  out.Populate(source);
  if (!source.error)
    drop_all_shadowed(out, repeated);
  return std::move(source.error);
}

} // namespace holdfast::msg
