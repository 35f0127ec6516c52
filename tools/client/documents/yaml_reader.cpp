#include "tools/client/documents/yaml_reader.hpp"

#include "tools/client/documents/yaml_scalar.hpp"
#include "util/base64.hpp"
#include "util/text_input.hpp"
#include "util/utf8.hpp"

#include <yaml.h>

#include <algorithm>
#include <cmath>
#include <map>

namespace holdfast::cli {

namespace {

constexpr int deepest_yaml = 64;
/// Aliases let a few bytes stand for any number of values. Each 64 bytes of a string count as one more value.
constexpr std::size_t most_aliased_values = 1'000'000;

std::string yaml_text(const yaml_char_t* text) {
  return text != nullptr ? reinterpret_cast<const char*>(text) : "";
}

/// Whether an unquoted value holds a comment or half a pair of quotes.
bool may_be_broken_json(std::string_view text) {
  return text.find('"') != std::string_view::npos || text.find("/*") != std::string_view::npos ||
         text.find("//") != std::string_view::npos;
}

class yaml_builder {
public:
  yaml_builder(std::string_view text, const std::string& source, yaml_scalars scalars,
               const warning_sink& warn)
      : text_(text), source_(source), scalars_(scalars), warn_(warn) {
    if (yaml_parser_initialize(&parser_) == 0)
      throw std::bad_alloc();
    yaml_parser_set_input_string(
        &parser_, reinterpret_cast<const unsigned char*>(text.empty() ? "" : text.data()), text.size());
  }
  ~yaml_builder() {
    yaml_event_delete(&event_);
    yaml_parser_delete(&parser_);
  }
  yaml_builder(const yaml_builder&) = delete;
  yaml_builder& operator=(const yaml_builder&) = delete;

  written_document build(std::vector<std::size_t>* lines) {
    auto& documents = out_.shape;
    if (lines != nullptr)
      documents.SetArray();
    next();
    for (; next() == YAML_DOCUMENT_START_EVENT; next()) {
      next();
      const auto start = here();
      const auto line = event_.start_mark.line + 1;
      auto root = node(0);
      if (const auto* only = out_.scalar(root); only != nullptr && only->typed && only->typed->IsNull())
        continue; // as after a closing ---
      if (lines != nullptr) {
        lines->push_back(line);
        documents.PushBack(root, alloc());
        continue;
      }
      if (!documents.IsNull())
        throw failure{start + ": more than one YAML document; use one file for each"};
      root.Swap(documents);
    }
    out_.is_yaml = true;
    return std::move(out_);
  }

private:
  using key_positions = std::map<std::string, std::ptrdiff_t>;

  [[nodiscard]] std::string place(const yaml_mark_t& mark) const {
    return source_ + ", line " + std::to_string(mark.line + 1);
  }
  [[nodiscard]] std::string here() const { return place(event_.start_mark); }
  [[noreturn]] void fail(const std::string& cause) const { throw failure{here() + ": " + cause}; }
  [[nodiscard]] std::string scalar_text() const {
    return {reinterpret_cast<const char*>(event_.data.scalar.value), event_.data.scalar.length};
  }
  document::AllocatorType& alloc() { return out_.shape.GetAllocator(); }
  value add_scalar(written_scalar scalar) {
    scalar.line = event_.start_mark.line + 1;
    out_.scalars.push_back(std::move(scalar));
    return value(static_cast<unsigned>(out_.scalars.size() - 1));
  }

  void warn(const std::string& cause, const std::string& effect) const {
    if (!warn_)
      fail(cause);
    warn_(here() + ": " + cause + "; " + effect);
  }

  yaml_event_type_t next() {
    yaml_event_delete(&event_);
    if (yaml_parser_parse(&parser_, &event_) != 0)
      return event_.type;
    if (parser_.error == YAML_MEMORY_ERROR)
      throw std::bad_alloc();
    if (parser_.error == YAML_READER_ERROR)
      throw failure{util::locate_offset(source_, text_, parser_.problem_offset) + ": " + parser_.problem +
                    "; save it as UTF-8 text"};
    auto message = place(parser_.problem_mark) + ": invalid YAML: " + parser_.problem;
    if (parser_.context != nullptr && parser_.context_mark.line != parser_.problem_mark.line)
      message +=
          std::string(" ") + parser_.context + " from line " + std::to_string(parser_.context_mark.line + 1);
    throw failure{message + (*parser_.buffer.pointer == '\t' ? "; indent with spaces, not tabs" : "")};
  }

  void check_depth(int depth) const {
    if (depth > deepest_yaml)
      fail("nested more than 64 levels deep");
  }

  /// Reads the node that starts at the current event.
  value node(int depth) {
    check_depth(depth);
    const auto& data = event_.data;
    if (event_.type == YAML_ALIAS_EVENT) {
      const auto found = anchors_.find(yaml_text(data.alias.anchor));
      if (found == anchors_.end())
        fail("the alias has no anchor before it; quote text that starts with *");
      count_aliased(found->second, depth);
      if (found->second.IsUint())
        out_.scalars.at(found->second.GetUint()).has_unused_anchor = false;
      return {found->second, alloc()};
    }
    const bool is_scalar = event_.type == YAML_SCALAR_EVENT;
    const bool is_map = event_.type == YAML_MAPPING_START_EVENT;
    const auto anchor = yaml_text(is_scalar ? data.scalar.anchor
                                  : is_map  ? data.mapping_start.anchor
                                            : data.sequence_start.anchor);
    auto made = is_scalar ? add_scalar(scalar()) : is_map ? mapping(depth) : sequence(depth);
    if (is_scalar)
      note_decoration(out_.scalars.back(), anchor);
    if (!anchor.empty())
      anchors_[anchor].CopyFrom(made, alloc());
    return made;
  }

  void note_decoration(written_scalar& scalar, const std::string& anchor) {
    scalar.has_unused_anchor = !anchor.empty();
    // libyaml's offsets count characters, so the place of the comment is found by its line.
    for (; searched_lines_ < scalar.line && !unsearched_.empty(); ++searched_lines_) {
      const auto line = unsearched_.substr(0, unsearched_.find('\n'));
      unsearched_.remove_prefix(std::min(line.size() + 1, unsearched_.size()));
      const auto hash = line.find(" #");
      const bool lacks_blank =
          hash != std::string_view::npos && hash + 2 < line.size() && line[hash + 2] != ' ';
      before_hash_ = lacks_blank ? line.substr(0, hash) : "";
    }
    scalar.ends_at_hash = scalar.is_plain && !before_hash_.empty() && before_hash_.ends_with(scalar.text);
  }

  void count_aliased(const value& v, int depth) {
    check_depth(depth);
    const auto* written = out_.scalar(v);
    aliased_ += 1 + (written != nullptr ? written->text.size() : json::text(v).size()) / 64;
    if (aliased_ > most_aliased_values)
      fail("aliases expand to more than 1,000,000 values");
    if (v.IsArray())
      for (const auto& item : v.GetArray())
        count_aliased(item, depth + 1);
    if (v.IsObject())
      for (const auto& member : v.GetObject()) {
        count_aliased(member.name, depth);
        count_aliased(member.value, depth + 1);
      }
  }

  written_scalar scalar() {
    const auto text = scalar_text();
    const auto tag = yaml_text(event_.data.scalar.tag);
    const bool typed_tag =
        tag == YAML_NULL_TAG || tag == YAML_BOOL_TAG || tag == YAML_INT_TAG || tag == YAML_FLOAT_TAG;
    if (!typed_tag && (!tag.empty() || event_.data.scalar.style != YAML_PLAIN_SCALAR_STYLE))
      return {tagged_string(tag, text)};
    auto typed = resolve_plain_scalar(text);
    if (!typed) {
      const bool meant_as_json = scalars_ == yaml_scalars::json;
      if (typed_tag || (meant_as_json && may_be_broken_json(text)))
        fail("the value does not have the expected type");
      if (meant_as_json)
        warn("a value has no quotes, which JSON needs", "it is read as a string");
      return {.text = text, .is_plain = true};
    }
    if (typed_tag && !(tag == YAML_NULL_TAG   ? typed->IsNull()
                       : tag == YAML_BOOL_TAG ? typed->IsBool()
                                              : typed->IsNumber()))
      fail("the value does not have the type of its tag");
    if (scalars_ == yaml_scalars::json && text.empty())
      fail("a value is missing");
    if (typed->IsDouble() && !std::isfinite(typed->GetDouble())) {
      warn("infinity and NaN cannot be stored as numbers", "the value is read as a string");
      return {text};
    }
    if (typed->IsDouble() && text.find_first_of(".eE") == std::string::npos)
      warn("an integer does not fit into 64 bits", "as a number it is rounded, so quote it");
    return {.text = text, .typed = std::move(typed), .is_plain = !typed_tag};
  }

  std::string tagged_string(const std::string& tag, std::string text) {
    if (tag == "tag:yaml.org,2002:binary") {
      std::erase_if(text, [](char c) { return c == ' ' || c == '\n'; });
      if (const auto bytes = net::from_base64(text); bytes && msg::valid_utf8(*bytes))
        return *bytes;
      fail("!!binary must be the base64 of UTF-8 text");
    }
    if (!tag.empty() && tag != "!" && tag != YAML_STR_TAG && tag != YAML_TIMESTAMP_TAG) {
      if (text.empty())
        fail("a tag has no value; quote text that starts with !");
      warn("unknown tag", "its value is read as a string");
    }
    return text;
  }

  value sequence(int depth) {
    value list(rapidjson::kArrayType);
    while (next() != YAML_SEQUENCE_END_EVENT)
      list.PushBack(node(depth + 1), alloc());
    return list;
  }

  /// A key is always a string, so `on` and `010` stay as they are written.
  std::string key(int depth) {
    if (scalars_ == yaml_scalars::json && event_.type == YAML_SCALAR_EVENT &&
        event_.data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
        scalar_text().find_first_of("/\"") != std::string::npos)
      fail("a comment runs into a key");
    if (event_.type == YAML_SCALAR_EVENT) {
      if (const auto* anchor = event_.data.scalar.anchor)
        anchors_[yaml_text(anchor)] = add_scalar({scalar_text()});
      return scalar_text();
    }
    const auto* aliased = out_.scalar(node(depth));
    if (aliased == nullptr || aliased->typed)
      fail("a key must be text; quote values that start with { or [");
    return aliased->text;
  }

  value mapping(int depth) {
    value map(rapidjson::kObjectType);
    value merged(rapidjson::kArrayType);
    key_positions positions;
    while (next() != YAML_MAPPING_END_EVENT) {
      const bool plain =
          event_.type == YAML_SCALAR_EVENT && event_.data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
      const auto name = key(depth + 1);
      const bool merges = plain && name == "<<";
      if (!merges && positions.contains(name))
        warn("the key '" + name + "' appears twice in one map", "the last value is used");
      next();
      auto item = node(depth + 1);
      if (merges)
        collect_merged(item, merged);
      else if (const auto [known, added] = positions.emplace(name, map.MemberCount()); added)
        map.AddMember(string_value(name, alloc()), item, alloc());
      else
        map.MemberBegin()[known->second].value = item;
    }
    // A map's own keys override merged ones, and earlier merged maps override later ones.
    for (auto& other : merged.GetArray())
      for (auto& member : other.GetObject())
        if (positions.emplace(string_of(member.name), 0).second)
          map.AddMember(member.name, member.value, alloc());
    return map;
  }

  void collect_merged(value& item, value& maps) {
    if (item.IsObject())
      maps.PushBack(item, alloc());
    else if (!item.IsArray())
      fail("<< takes a map or a list of maps");
    else
      for (auto& one : item.GetArray())
        collect_merged(one, maps);
  }

  std::string_view text_;
  std::string_view unsearched_ = text_; ///< for comments
  std::size_t searched_lines_ = 0;
  std::string_view before_hash_; ///< of the last of those lines
  const std::string& source_;
  yaml_scalars scalars_;
  const warning_sink& warn_;
  yaml_parser_t parser_{};
  yaml_event_t event_{};
  written_document out_;
  std::map<std::string, value> anchors_;
  std::size_t aliased_ = 0;
};

value typed_copy(const written_document& written, const value& node, bool as_text,
                 document::AllocatorType& alloc) {
  if (const auto* scalar = written.scalar(node))
    return scalar->typed && (!as_text || scalar->typed->IsNull()) ? value(*scalar->typed, alloc)
                                                                  : string_value(scalar->text, alloc);
  value out(node.GetType());
  if (node.IsArray())
    for (const auto& item : node.GetArray())
      out.PushBack(typed_copy(written, item, as_text, alloc), alloc);
  if (node.IsObject())
    for (const auto& member : node.GetObject())
      out.AddMember(string_value(json::text(member.name), alloc),
                    typed_copy(written, member.value, as_text, alloc), alloc);
  return out;
}

} // namespace

document read_yaml(std::string_view text, const std::string& source, yaml_scalars scalars,
                   const warning_sink& warn, std::vector<std::size_t>* lines, written_document* written) {
  auto read = yaml_builder(text, source, scalars, warn).build(lines);
  document out;
  typed_copy(read, read.shape, scalars == yaml_scalars::as_written, out.GetAllocator()).Swap(out);
  if (written != nullptr)
    *written = std::move(read);
  return out;
}

} // namespace holdfast::cli
