#include "json_request.hpp"

#include "etcd/status.hpp"
#include "util/json_value.hpp"
#include "util/utf8.hpp"
#include "util/values.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>
#include <google/protobuf/stubs/strutil.h>

#include <algorithm>
#include <charconv>
#include <map>

namespace holdfast::etcd {

namespace {

namespace protobuf = google::protobuf;
using json_field = const protobuf::FieldDescriptor*;

/// Also with a fraction or an exponent, if the value is whole. A double would round lease IDs.
template <class Integer>
bool read_exact_integer(std::string text, Integer& out) {
  std::int32_t exponent = 0;
  const auto mark = std::min(text.find_first_of("eE"), text.size());
  if (mark < text.size() && !protobuf::safe_strto32(text.substr(mark + 1), &exponent))
    return false;
  text.resize(mark);
  const bool negative = text.starts_with('-');
  text.erase(0, negative || text.starts_with('+') ? 1 : 0);
  const auto point = std::min(text.find('.'), text.size());
  text.erase(point, 1);
  const auto whole = static_cast<std::size_t>(
      std::clamp<std::int64_t>(static_cast<std::int64_t>(point) + exponent, 0, std::ssize(text) + 20));
  if (point == 0 || text.find_first_not_of('0', whole) != std::string::npos)
    return false;
  text.resize(whole, '0');
  text.insert(0, negative ? "-0" : "0");
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc() && end == text.data() + text.size();
}

bool read_any_base64(std::string text, std::string& out) {
  std::erase_if(text, [](char c) { return c == '\n' || c == '\r'; });
  if (text.size() % 4 == 0 && text.ends_with('='))
    text.resize(text.size() - (text.ends_with("==") ? 2 : 1));
  // The size shows whether the decoder has skipped anything.
  return (protobuf::Base64Unescape(text, &out) || protobuf::WebSafeBase64Unescape(text, &out)) &&
         text.size() % 4 != 1 && out.size() == text.size() * 3 / 4;
}

class json_request_reader {
public:
  explicit json_request_reader(std::string_view text) : size_(text.size()), rest_(text) {}

  void read(protobuf::Message& into) {
    require(msg::valid_utf8(rest_), "UTF-8");
    read_object(&into, 0);
    skip_space();
    require(rest_.empty(), "the end");
  }

private:
  void require(bool holds, std::string_view expected) const {
    if (!holds)
      throw status(code::invalid_argument,
                   fmt::format("the JSON of the request is not valid at byte {}{}: expected {}",
                               size_ - rest_.size(), field_ != nullptr ? ", near " + field_->name() : "",
                               expected));
  }

  std::string_view take(std::size_t size) {
    const auto taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  void skip_space() { take(rest_.find_first_not_of(" \t\r\n\v\f")); }
  bool at(std::string_view token) {
    skip_space();
    return rest_.starts_with(token);
  }
  bool accept(std::string_view token) { return at(token) && !take(token.size()).empty(); }
  bool at_string() { return at("\"") || at("'"); }

  /// The content of a string, or a bare word or number.
  std::string read_token() {
    if (!at_string()) {
      const auto word = take(rest_.find_first_of(" \t\r\n\v\f,:[]{}\"'/\\"));
      require(!word.empty(), "a name or value");
      return std::string(word);
    }
    const auto is_special = [quote = take(1)[0]](char c) { return c == quote || c == '\\'; };
    for (std::string out;; out += read_escape()) {
      out += take(static_cast<std::size_t>(std::ranges::find_if(rest_, is_special) - rest_.begin()));
      require(rest_.size() > 1, "the end of the string and of its object");
      if (take(1) != "\\")
        return out;
    }
  }

  std::string read_escape() {
    const auto letter = take(1);
    if (const auto control = std::string_view("bfnrtv").find(letter); letter != "u")
      return std::string(
          control == std::string_view::npos ? letter : std::string_view("\b\f\n\r\t\v").substr(control, 1));
    const auto lead = util::to_lower(rest_.substr(0, 2));
    json::small_memory memory;
    const auto parsed =
        json::parse(fmt::format(R"("\u{}")", take(lead >= "d8" && lead <= "db" ? 10 : 4)), {}, &memory.get());
    require(parsed && msg::valid_utf8(json::text(*parsed)), "a Unicode character");
    return std::string(json::text(*parsed));
  }

  /// Null for an unknown field, which is ignored unless that would weaken a transaction's condition.
  json_field find_field(const protobuf::Descriptor& type, std::string name) {
    for (int index = 0; index < type.field_count(); ++index) {
      if (field_ = type.field(index); name == field_->name() || name == field_->json_name())
        return field_;
    }
    std::erase_if(name, [](char c) { return c == '_' || c == '-'; });
    for (int index = 0; index < type.field_count(); ++index) {
      if (field_ = type.field(index); type.name() == "Compare" || field_->name() == "compare")
        require(util::to_lower(name) != util::to_lower(field_->json_name()) && name != "compares",
                "that spelling");
    }
    return nullptr;
  }

  /// Without a message, it only checks the syntax.
  void read_object(protobuf::Message* into, int depth) {
    require(accept("{"), "an object");
    std::map<json_field, std::string_view> seen;
    while (!accept("}")) {
      const auto name = read_token();
      const auto* field = field_ = into != nullptr ? find_field(*into->GetDescriptor(), name) : nullptr;
      require(accept(":"), "a colon");
      if (!accept("null")) {
        const auto* choice = field != nullptr ? field->containing_oneof() : nullptr;
        require(choice == nullptr || !into->GetReflection()->HasOneof(*into, choice),
                "only one of its alternatives");
        const auto* begin = rest_.begin();
        read_value(into, field, depth + 1);
        const std::string_view text(begin, rest_.begin());
        const auto [first, is_new] = seen.emplace(field_ = field, text);
        require(field == nullptr || is_new || (first->second == text && !field->is_repeated()),
                "it only once");
      }
      require(accept(",") || at("}"), "a comma or }");
    }
  }

  void read_value(protobuf::Message* into, json_field field, int depth) {
    msg::work_meter::spend(20);
    field_ = field;
    require(depth <= 200, "at most 200 levels");
    if ((field == nullptr || field->is_repeated()) && accept("[")) {
      while (!accept("]")) {
        const auto before = field != nullptr ? into->GetReflection()->FieldSize(*into, field) : 0;
        read_value(into, field, depth + 1);
        require(field == nullptr || into->GetReflection()->FieldSize(*into, field) > before, "an element");
        require(accept(",") || at("]"), "a comma or ]");
      }
    } else if (field == nullptr && at("{")) {
      read_object(nullptr, depth);
    } else if (field != nullptr && field->message_type() != nullptr) {
      const auto& set = *into->GetReflection();
      read_object(field->is_repeated() ? set.AddMessage(into, field) : set.MutableMessage(into, field),
                  depth);
    } else {
      const bool quoted = at_string();
      auto text = read_token();
      require(quoted || text == "true" || text == "false" || text == "null" || is_number(text),
              "a JSON value");
      if (field != nullptr)
        set_scalar(into, field, std::move(text), quoted);
    }
  }

  /// A leading zero might mean octal.
  static bool is_number(const std::string& text) {
    const std::size_t first = text.starts_with('-') ? 1 : 0;
    return protobuf::ascii_isdigit(text[first]) &&
           (text[first] != '0' || !protobuf::ascii_isdigit(text[first + 1]));
  }

  /// Covers the types that requests have.
  void set_scalar(protobuf::Message* into, json_field field, std::string text, bool quoted) const {
    using type = protobuf::FieldDescriptor;
    const auto& set = *into->GetReflection();
    if (std::int32_t number = 0; field->type() == type::TYPE_ENUM) {
      const auto* named = field->enum_type()->FindValueByName(text);
      require(named != nullptr || read_exact_integer(text, number),
              "a name such as " + field->enum_type()->value(0)->name());
      number = named != nullptr ? named->number() : number;
      field->is_repeated() ? set.AddEnumValue(into, field, number) : set.SetEnumValue(into, field, number);
    } else if (std::int64_t integer = 0; field->type() == type::TYPE_INT64) {
      require(read_exact_integer(text, integer), "a whole number of 64 bits");
      set.SetInt64(into, field, integer);
    } else if (bool flag = false; field->type() == type::TYPE_BOOL) {
      require((quoted || !is_number(text)) && protobuf::safe_strtob(text, &flag), "true or false");
      set.SetBool(into, field, flag);
    } else if (std::string bytes; field->type() == type::TYPE_BYTES) {
      require(quoted && read_any_base64(std::move(text), bytes), "a string in base64");
      set.SetString(into, field, std::move(bytes));
    } else {
      require(quoted && field->type() == type::TYPE_STRING, "a string");
      set.SetString(into, field, std::move(text));
    }
  }

  std::size_t size_;
  std::string_view rest_;
  json_field field_ = nullptr; ///< for errors
};

} // namespace

void read_json_request(std::string_view text, protobuf::Message& into) {
  msg::work_meter::spend(text.size());
  into.Clear(); // metered work may start again
  json_request_reader(text).read(into);
}

} // namespace holdfast::etcd
