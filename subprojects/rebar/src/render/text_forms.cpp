#include "rebar/render/text_forms.hpp"

#include "util/json_value.hpp"
#include "util/values.hpp"

#include <re2/re2.h>
#include <yaml.h>

#include <algorithm>
#include <climits>
#include <filesystem>

namespace holdfast::api::rendering {
namespace {

/// Whether a YAML 1.1 parser would read the unquoted text as a null, boolean, number or time.
bool looks_typed(std::string_view text) {
  static const re2::RE2 pattern(
      R"((?i:|~|null|y|n|yes|no|on|off|true|false|<<|[-+]?\.inf|\.nan)|)"
      R"([-+]?(0[xob][0-9a-fA-F_]+|(\.[0-9_]+|[0-9][0-9_]*(\.[0-9_]*)?)([eE][-+]?[0-9]+)?)|)"
      R"([-+]?[0-9][0-9_]*(:[0-5]?[0-9])+(\.[0-9_]*)?|[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}([Tt ].*)?)");
  return re2::RE2::FullMatch(re2::StringPiece(text.data(), text.size()), pattern);
}

class yaml_builder {
public:
  explicit yaml_builder(gt::context& context) : context_(context) {
    check(yaml_document_initialize(&document_, nullptr, nullptr, nullptr, 1, 1));
  }
  yaml_builder(const yaml_builder&) = delete;
  yaml_builder& operator=(const yaml_builder&) = delete;
  ~yaml_builder() { yaml_document_delete(&document_); }

  /// Returns the node's index. The JSON parser has limited the depth.
  int add(const json::value& item, std::size_t depth) {
    // For libyaml's node and for the indentation of its lines.
    const auto text = json::text(item);
    const auto lines = 1 + static_cast<std::size_t>(std::ranges::count(text, '\n'));
    context_.memory().reserve(256 + 5 * text.size() + 2 * depth * lines);
    context_.charge(64 + text.size());
    if (item.IsArray()) {
      const int node = check(yaml_document_add_sequence(&document_, nullptr, YAML_BLOCK_SEQUENCE_STYLE));
      for (const auto& element : item.GetArray())
        check(yaml_document_append_sequence_item(&document_, node, add(element, depth + 1)));
      return node;
    }
    if (item.IsObject()) {
      const int node = check(yaml_document_add_mapping(&document_, nullptr, YAML_BLOCK_MAPPING_STYLE));
      for (const auto& [name, element] : item.GetObject()) {
        const int key = add(name, depth + 1);
        check(yaml_document_append_mapping_pair(&document_, node, key, add(element, depth + 1)));
      }
      return node;
    }
    if (!item.IsString())
      return add_scalar(json::compact(item), YAML_PLAIN_SCALAR_STYLE);
    if (looks_typed(text))
      return add_scalar(text, YAML_DOUBLE_QUOTED_SCALAR_STYLE);
    return add_scalar(text, lines > 1 ? YAML_LITERAL_SCALAR_STYLE : YAML_PLAIN_SCALAR_STYLE);
  }

  std::string emit() {
    std::string out;
    yaml_emitter_t emitter;
    check(yaml_emitter_initialize(&emitter));
    yaml_emitter_set_output(&emitter, append, &out);
    yaml_emitter_set_unicode(&emitter, 1);
    yaml_emitter_set_width(&emitter, -1);
    const int written = yaml_emitter_dump(&emitter, &document_); // empties the document in any case
    yaml_emitter_delete(&emitter);
    check(written);
    return out;
  }

private:
  static int check(int result) {
    if (result == 0)
      throw gt::error("the value has no YAML encoding");
    return result;
  }

  static int append(void* target, unsigned char* bytes, std::size_t size) noexcept {
    try {
      static_cast<std::string*>(target)->append(reinterpret_cast<const char*>(bytes), size);
      return 1;
    } catch (const std::bad_alloc&) { // no exception may pass through C code
      return 0;
    }
  }

  int add_scalar(std::string_view text, yaml_scalar_style_t style) {
    const auto* bytes = reinterpret_cast<const yaml_char_t*>(text.empty() ? "" : text.data());
    return check(yaml_document_add_scalar(&document_, nullptr, bytes, static_cast<int>(text.size()), style));
  }

  gt::context& context_;
  yaml_document_t document_{};
};

} // namespace

url_parts split_url(std::string_view url) {
  url_parts out;
  url = url.substr(0, url.find_first_of("?#"));
  if (const auto end = url.find("://"); end != std::string_view::npos) {
    out.scheme = url.substr(0, end);
    url.remove_prefix(end + 3);
    out.host = url.substr(0, url.find('/'));
    url.remove_prefix(out.host.size());
    out.host.remove_prefix(out.host.rfind('@') + 1);
  }
  out.path = url;
  return out;
}

std::string clean_path(std::string_view path) {
  if (path.size() > PATH_MAX)
    throw gt::error("the path is longer than " + std::to_string(PATH_MAX) + " bytes");
  auto out = std::filesystem::path(path).lexically_normal().string();
  while (out.size() > 1 && out.ends_with('/'))
    out.pop_back();
  return out.empty() ? "." : out;
}

std::string_view canonical_arch(std::string_view arch) {
  static constexpr std::pair<std::string_view, std::string_view> aliases[] = {
      {"x86_64", "amd64"}, {"aarch64", "arm64"}, {"i386", "386"},          {"i486", "386"},
      {"i686", "386"},     {"486", "386"},       {"686", "386"},           {"armel", "arm"},
      {"armhfp", "arm"},   {"power9", "ppc64"},  {"mips64el", "mips64le"}, {"mipsel", "mipsle"}};
  for (const auto& [alias, name] : aliases)
    if (alias == arch)
      return name;
  return arch;
}

gt::value to_yaml(gt::context& context, gt::value data) {
  const auto doc = json::parse(context.to_json(data).as_string());
  if (!doc)
    throw gt::error("the value is too large or too deeply nested for YAML");
  yaml_builder builder(context);
  builder.add(*doc, 0);
  return context.memory().string(builder.emit());
}

constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";

bool is_damaged_script(std::string_view text) {
  const bool marked = text.starts_with(byte_order_mark);
  const auto line = text.substr(0, text.find('\n')).substr(marked ? byte_order_mark.size() : 0);
  return line.starts_with("#!") && (marked || (line.ends_with('\r') && !line.starts_with("#!ipxe"))) &&
         line.find("pwsh") == std::string_view::npos && line.find("powershell") == std::string_view::npos;
}

bool is_hidden_by_mark(std::string_view text, std::string_view boot_path) {
  constexpr std::string_view signatures[] = {
      "#cloud-", "#include", "#part-handler", "## template:", "Content-Type: multipart/", "#_preseed_"};
  // Windows needs the mark to read these as UTF-8, and XML allows it.
  constexpr std::string_view windows_endings[] = {".ps1", ".psm1", ".psd1", ".xml", ".ini", ".inf",
                                                  ".reg", ".vbs",  ".cmd",  ".bat", ".csv", ".txt"};
  if (!text.starts_with(byte_order_mark))
    return false;
  text = without_mark(text);
  const auto path = util::to_lower(boot_path);
  // A #! line that still has its mark is PowerShell's.
  return std::ranges::any_of(signatures, [text](auto start) { return text.starts_with(start); }) ||
         (!path.empty() && !text.starts_with("#!") && !text.starts_with("<?xml") &&
          std::ranges::none_of(windows_endings, [&path](auto ending) { return path.ends_with(ending); }));
}

std::string_view without_mark(std::string_view text) {
  return text.substr(text.starts_with(byte_order_mark) ? byte_order_mark.size() : 0);
}

std::string as_unix_text(std::string_view text) {
  std::string out;
  for (const char c : without_mark(text)) {
    if (c == '\n' && out.ends_with('\r'))
      out.pop_back();
    out += c;
  }
  return out;
}

} // namespace holdfast::api::rendering
