#include "tools/client/documents/written_document.hpp"

#include <rapidjson/reader.h>
#include <rapidjson/stringbuffer.h>
#include <rapidjson/writer.h>

#include <algorithm>
#include <set>

namespace holdfast::cli {

namespace {

/// Writes the text again with positions for its scalars. Parsing that drops repeated keys as the real reading does.
class json_scanner : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, json_scanner> {
public:
  json_scanner(const std::string& text, written_document& out) : text_(text), copy_(text), out_(out) {
    out_.scalars.emplace_back(); // for all that are no numbers
  }

  std::string scan() {
    // RapidJSON advances a copy of the stream while it reports a token, so only a token's own address tells its place.
    rapidjson::InsituStringStream in(copy_.data() + (copy_.starts_with("\xef\xbb\xbf") ? 3 : 0));
    constexpr unsigned flags =
        rapidjson::kParseInsituFlag | rapidjson::kParseIterativeFlag | rapidjson::kParseNumbersAsStringsFlag;
    if (rapidjson::Reader().Parse<flags>(in, *this).IsError())
      throw failure{"the JSON cannot be read a second time"};
    return {buffer_.GetString(), buffer_.GetSize()};
  }

  bool Default() { return writer_.Uint(0); }
  bool RawNumber(const char* start, rapidjson::SizeType size, bool /*copy*/) {
    out_.scalars.push_back({.text = {start, size}, .line = line_of(start)});
    return writer_.Uint64(out_.scalars.size() - 1);
  }
  bool Key(const char* start, rapidjson::SizeType size, bool /*copy*/) {
    if (!keys_.back().emplace(start, size).second && !out_.repeated)
      out_.repeated = {{start, size}, line_of(start)};
    return writer_.Key(start, size);
  }
  bool StartObject() {
    keys_.emplace_back();
    return writer_.StartObject();
  }
  bool EndObject(rapidjson::SizeType /*count*/) {
    keys_.pop_back();
    return writer_.EndObject();
  }
  bool StartArray() { return writer_.StartArray(); }
  bool EndArray(rapidjson::SizeType /*count*/) { return writer_.EndArray(); }

private:
  /// Tokens arrive in order, so each part of the text is counted once.
  std::size_t line_of(const char* token) {
    const auto* end = text_.data() + (token - copy_.data());
    line_ += static_cast<std::size_t>(std::count(std::exchange(counted_, end), end, '\n'));
    return line_;
  }

  const std::string& text_;
  std::string copy_;
  written_document& out_;
  const char* counted_ = text_.data();
  std::size_t line_ = 1;
  std::vector<std::set<std::string_view>> keys_; ///< of each open map; they point into `copy_`
  rapidjson::StringBuffer buffer_;
  rapidjson::Writer<rapidjson::StringBuffer> writer_{buffer_};
};

} // namespace

written_document written_json(const std::string& text) {
  written_document out;
  out.shape = parse_json(json_scanner(text, out).scan(), "the input");
  return out;
}

} // namespace holdfast::cli
