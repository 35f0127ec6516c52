// Decodes JSON into values, without recursion.
#include "literals.hpp"
#include "runtime.hpp"

#include <rapidjson/memorystream.h>
#include <rapidjson/reader.h>

namespace holdfast::gotemplate {
namespace {

class json_handler : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, json_handler> {
public:
  json_handler(arena& memory, std::size_t max_depth) : memory_(memory), max_depth_(max_depth) {}
  json_handler(const json_handler&) = delete;
  ~json_handler() { pop(stack_.size()); }

  bool Null() { return push({}); }
  bool Bool(bool truth) { return push(value::of_bool(truth)); }
  bool RawNumber(const char* text, rapidjson::SizeType size, bool) {
    const auto number = parse_float({text, size});
    return number && push(value::of_float(*number));
  }
  bool String(const char* text, rapidjson::SizeType size, bool) { return push(memory_.string({text, size})); }
  bool StartObject() { return StartArray(); }
  bool StartArray() {
    if (++depth_ > max_depth_)
      throw_too_deep(max_depth_);
    return true;
  }
  bool EndArray(rapidjson::SizeType count) {
    return close(count, memory_.list(arguments(stack_).last(count)));
  }
  bool EndObject(rapidjson::SizeType count) {
    const arguments pairs = arguments(stack_).last(std::size_t{2} * count);
    const value dict = memory_.dict();
    memory_.reserve(count * entry_bytes);
    for (std::size_t at = 0; at < pairs.size(); at += 2)
      dict.as_dict()->entries.insert_or_assign(pairs[at].as_string(), pairs[at + 1]);
    return close(pairs.size(), dict);
  }

  [[nodiscard]] value result() const { return stack_.at(0); }

private:
  bool push(value item) {
    memory_.reserve(sizeof(value));
    stack_.push_back(item);
    return true;
  }
  void pop(std::size_t count) {
    memory_.release(count * sizeof(value));
    stack_.resize(stack_.size() - count);
  }
  bool close(std::size_t count, value container) {
    --depth_;
    pop(count);
    return push(container);
  }

  arena& memory_;
  std::size_t max_depth_;
  std::size_t depth_ = 0;
  /// The keys and elements of all open containers.
  std::vector<value> stack_;
};

} // namespace

value arena::from_json(std::string_view text, std::size_t max_depth) {
  json_handler handler(*this, max_depth);
  rapidjson::MemoryStream stream(text.data(), text.size());
  rapidjson::Reader reader;
  // RapidJSON's own conversion of numbers is not correctly rounded.
  constexpr unsigned flags = rapidjson::kParseIterativeFlag | rapidjson::kParseNumbersAsStringsFlag;
  if (reader.Parse<flags>(stream, handler).IsError() || stream.Tell() != text.size())
    throw error("invalid JSON");
  return handler.result();
}

} // namespace holdfast::gotemplate
