#include "tools/client/output.hpp"

#include "tools/client/documents/printable.hpp"
#include "tools/client/documents/yaml_writer.hpp"
#include "tools/client/summary.hpp"
#include "util/unicode.hpp"
#include "util/values.hpp"

#include <fmt/format.h>
#include <rapidjson/prettywriter.h>
#include <rapidjson/stringbuffer.h>

#include <algorithm>
#include <array>
#include <cctype>

namespace holdfast::cli {

namespace {

constexpr std::size_t default_columns = 8;

std::string render_json(const value& v) {
  rapidjson::StringBuffer buffer;
  rapidjson::PrettyWriter<rapidjson::StringBuffer> writer{buffer};
  writer.SetIndent(' ', 2);
  v.Accept(writer);
  // RapidJSON escapes only the controls below the space, but terminals also act on later ones.
  std::string out;
  for (std::string_view rest{buffer.GetString(), buffer.GetSize()}; !rest.empty();) {
    const auto before = rest;
    if (const char32_t c = take_character(rest); c > ' ' && util::is_control(c))
      out += fmt::format("\\u{:04X}", static_cast<std::uint32_t>(c));
    else
      out += before.substr(0, before.size() - rest.size());
  }
  return out + "\n";
}

std::string cell(const value* v, std::size_t longest) {
  if (v == nullptr || v->IsNull())
    return "";
  std::string text = v->IsString() ? std::string{v->GetString(), v->GetStringLength()} : to_compact(*v);
  if (longest > 0 && util::display_width(text) > longest)
    text = std::string(util::truncate_to_width(text, longest)) + "...";
  return text;
}

std::vector<std::string> columns_of(const value& rows) {
  static constexpr std::array<const char*, 7> keys{"Name", "Uuid", "ID", "Id", "name", "id", "ConsensusID"};
  std::vector<std::string> columns;
  if (rows.Empty() || !rows[0].IsObject())
    return columns;
  for (const auto* key : keys) {
    if (rows[0].HasMember(key)) {
      columns.emplace_back(key);
      break;
    }
  }
  for (const auto& member : rows[0].GetObject()) {
    const bool plain = !member.value.IsObject() && !member.value.IsArray();
    const std::string name = member.name.GetString();
    if (plain && columns.size() < default_columns &&
        std::find(columns.begin(), columns.end(), name) == columns.end())
      columns.push_back(name);
  }
  return columns;
}

grid make_grid(const value& v, const output_options& options) {
  grid lines;
  rapidjson::Document holder;
  value rows{rapidjson::kArrayType};
  if (v.IsArray())
    rows.CopyFrom(v, holder.GetAllocator());
  else
    rows.PushBack(value{v, holder.GetAllocator()}, holder.GetAllocator());
  const auto columns = options.print_fields.empty() ? columns_of(rows) : options.print_fields;
  if (columns.empty()) {
    for (const auto& row : rows.GetArray())
      lines.push_back({cell(&row, 0)});
    return lines;
  }
  if (!options.no_header)
    lines.push_back(columns);
  for (const auto& row : rows.GetArray()) {
    auto& line = lines.emplace_back();
    for (const auto& column : columns)
      line.push_back(cell(find_field(row, column), options.truncate_length));
  }
  return lines;
}

/// The Token of a lease or reservation is a MAC address, and a Key is private only next to a certificate.
bool is_secret_field(const value& object, const std::string& name) {
  if (name == "Key")
    return object.HasMember("Cert") || object.HasMember("Data");
  return is_secret_name(name) && !(util::to_lower(name).ends_with("token") && object.HasMember("Addr"));
}

} // namespace

bool is_secret_name(const std::string& name) {
  const auto lower = util::to_lower(name); // params have names such as ipmi/password
  return lower.ends_with("secret") || lower.ends_with("password") || lower.ends_with("password-hash") ||
         name == "PasswordHash" || lower.ends_with("token");
}

const value* find_field(const value& row, const std::string& name) {
  if (!row.IsObject())
    return nullptr;
  // The whole name comes first, because a key may hold a dot itself.
  const auto whole = row.FindMember(name.c_str());
  if (whole != row.MemberEnd())
    return &whole->value;
  const auto dot = name.find('.');
  if (dot == std::string::npos)
    return nullptr;
  const auto head = row.FindMember(name.substr(0, dot).c_str());
  return head == row.MemberEnd() ? nullptr : find_field(head->value, name.substr(dot + 1));
}

std::string render_grid(const grid& lines, const std::string& separator, bool pad) {
  std::vector<std::size_t> widths;
  for (const auto& line : lines) {
    widths.resize(std::max(widths.size(), line.size()));
    for (std::size_t i = 0; i < line.size(); ++i)
      widths[i] = std::max(widths[i], util::display_width(line[i]));
  }
  std::string out;
  for (const auto& line : lines) {
    for (std::size_t i = 0; i < line.size(); ++i) {
      out += line[i];
      if (i + 1 < line.size())
        out += pad ? std::string(widths[i] - util::display_width(line[i]), ' ') + separator : separator;
    }
    out += "\n";
  }
  return out;
}

void hide_secrets(value& v, const output_options& options, const std::string& path) {
  if (v.IsArray()) {
    for (auto& item : v.GetArray())
      hide_secrets(item, options, path);
  }
  if (!v.IsObject() || options.show_secrets)
    return;
  for (auto& field : v.GetObject()) {
    const auto name = string_of(field.name);
    if (field.value.IsObject() || field.value.IsArray())
      hide_secrets(field.value, options, path + name + ".");
    else if (is_secret_field(v, name) && !json::text(field.value).empty() &&
             std::ranges::count(options.print_fields, path + name) == 0)
      field.value.SetString("(hidden)");
  }
}

void check_format(const std::string& format) {
  if (format != "json" && format != "yaml" && format != "text" && format != "table" && format != "summary")
    throw failure{"Unknown pretty format " + format};
}

std::string render(const value& v, const output_options& options) {
  check_format(options.format);
  if (options.format == "summary")
    return render_summary(v, {}, options, {});
  document ordered = sorted(v);
  if (options.format == "json")
    return render_json(ordered);
  if (options.format == "yaml")
    return to_yaml(ordered);
  const bool table = options.format == "table";
  if (table)
    hide_secrets(ordered, options);
  grid lines = make_grid(ordered, options);
  // Scripts read a single string from this output, so it keeps its line breaks and tabs.
  const bool rows = ordered.IsArray() || ordered.IsObject();
  for (auto& line : lines)
    for (auto& text : line)
      text = table && rows ? printable(text) : util::escape_controls(text, rows ? "" : "\t\r\n");
  return render_grid(lines, table ? " | " : "\t", table);
}

} // namespace holdfast::cli
