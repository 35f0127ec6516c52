#include "tools/client/documents/yaml_writer.hpp"

#include "tools/client/documents/yaml_scalar.hpp"
#include "util/unicode.hpp"
#include "util/utf8_repair.hpp"

#include <yaml.h>

namespace holdfast::cli {

namespace {

/// libyaml falls back to quotes where the syntax needs them, but does not know which words have a type.
yaml_scalar_style_t style_for(const std::string& text) {
  if (text.ends_with('\n') && !text.ends_with("\n\n") && text.find_first_of(" \t\n") != 0 &&
      util::escape_controls(text, "\n\t") == text)
    return YAML_LITERAL_SCALAR_STYLE;
  const bool may_have_type = resolve_plain_scalar(text) || text.find_first_of("+-.=<0123456789") == 0;
  return may_have_type || util::escape_controls(text) != text ? YAML_DOUBLE_QUOTED_SCALAR_STYLE
                                                              : YAML_PLAIN_SCALAR_STYLE;
}

/// In YAML 1.1, a number with an exponent needs a point and a signed exponent.
std::string yaml_literal(const value& v) {
  auto text = to_compact(v);
  if (const auto exponent = text.find('e'); v.IsDouble() && exponent != std::string::npos) {
    if (text[exponent + 1] != '-')
      text.insert(exponent + 1, "+");
    if (text.find('.') == std::string::npos)
      text.insert(exponent, ".0");
  }
  return text;
}

class yaml_printer {
public:
  yaml_printer() {
    if (yaml_emitter_initialize(&emitter_) == 0)
      throw std::bad_alloc();
    yaml_emitter_set_output(&emitter_, append_output, &out_);
    yaml_emitter_set_unicode(&emitter_, 1);
    yaml_emitter_set_width(&emitter_, -1);
  }
  ~yaml_printer() { yaml_emitter_delete(&emitter_); }
  yaml_printer(const yaml_printer&) = delete;
  yaml_printer& operator=(const yaml_printer&) = delete;

  std::string print(const value& root) {
    emit(yaml_stream_start_event_initialize(&event_, YAML_UTF8_ENCODING));
    emit(yaml_document_start_event_initialize(&event_, nullptr, nullptr, nullptr, 1));
    node(root);
    emit(yaml_document_end_event_initialize(&event_, 1));
    emit(yaml_stream_end_event_initialize(&event_));
    return std::move(out_);
  }

private:
  static int append_output(void* out, unsigned char* bytes, std::size_t size) noexcept {
    static_cast<std::string*>(out)->append(bytes, bytes + size);
    return 1;
  }

  /// The emitter takes over the event.
  void emit(int initialized) {
    if (initialized == 0 || yaml_emitter_emit(&emitter_, &event_) == 0)
      throw failure{"the value cannot be written as YAML: use JSON"};
  }

  void node(const value& v) {
    if (v.IsObject()) {
      emit(yaml_mapping_start_event_initialize(&event_, nullptr, nullptr, 1, YAML_BLOCK_MAPPING_STYLE));
      for (const auto& member : v.GetObject()) {
        node(member.name);
        node(member.value);
      }
      emit(yaml_mapping_end_event_initialize(&event_));
    } else if (v.IsArray()) {
      emit(yaml_sequence_start_event_initialize(&event_, nullptr, nullptr, 1, YAML_BLOCK_SEQUENCE_STYLE));
      for (const auto& item : v.GetArray())
        node(item);
      emit(yaml_sequence_end_event_initialize(&event_));
    } else {
      const auto text = v.IsString() ? msg::as_utf8(string_of(v)) : yaml_literal(v);
      emit(yaml_scalar_event_initialize(
          &event_, nullptr, nullptr, reinterpret_cast<const yaml_char_t*>(text.data()),
          static_cast<int>(text.size()), 1, 1, v.IsString() ? style_for(text) : YAML_PLAIN_SCALAR_STYLE));
    }
  }

  yaml_emitter_t emitter_{};
  yaml_event_t event_{};
  std::string out_;
};

} // namespace

std::string to_yaml(const value& v) {
  return yaml_printer().print(v);
}

} // namespace holdfast::cli
