#include "tools/client/summary.hpp"

#include "tools/client/documents/printable.hpp"
#include "tools/client/settings.hpp"
#include "util/unicode.hpp"
#include "util/uuid.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli {

namespace {

using column_list = std::vector<std::string>;

std::string column_label(const std::string& column) {
  return column.substr(0, column.find_first_of("=:"));
}

bool is_object_list(const value& list) {
  return list.IsArray() && !list.Empty() &&
         std::all_of(list.Begin(), list.End(), [](const value& row) { return row.IsObject(); });
}

struct summary_column {
  std::string label;
  std::string path;
  column_list inner{};
};

std::vector<summary_column> columns_for(const column_list& chosen, std::span<const value> rows) {
  std::vector<summary_column> out;
  for (const auto& column : chosen) {
    const auto head = column.substr(0, column.find(':'));
    const auto path = head.substr(head.find('=') + 1);
    const bool is_optional = head.starts_with('?') && path != head;
    if (!is_optional ||
        std::ranges::any_of(rows, [&path](const value& row) { return find_field(row, path); }))
      out.push_back({column_label(head.substr(is_optional ? 1 : 0)), path,
                     split_words(column.substr(head.size()), ":,")});
  }
  if (!out.empty())
    return out;
  for (const auto& row : rows) {
    for (const auto& field : row.GetObject()) {
      const auto name = string_of(field.name);
      if (name == "ConsensusID" && !json::text_at(row, "Name").empty())
        continue;
      if (std::ranges::count(out, name, &summary_column::path) == 0)
        out.insert(name == "Name" ? out.begin() : out.end(),
                   summary_column{name == "ConsensusID" ? "Member" : name, name});
    }
  }
  return out;
}

struct summary_printer {
  const output_options& options;
  const name_lookup& names;

  [[nodiscard]] std::string words(const value* field, const std::string& label) const {
    if (field == nullptr || field->IsNull())
      return "-";
    std::vector<std::string> parts;
    if (field->IsArray()) {
      for (const auto& item : field->GetArray())
        parts.push_back(words(&item, label));
    } else if (field->IsObject()) {
      for (const auto& item : field->GetObject())
        parts.push_back(string_of(item.name) + "=" + words(&item.value, label));
    } else {
      const auto word = field->IsString() ? string_of(*field) : to_compact(*field);
      if (!word.empty() && word != "0001-01-01T00:00:00Z") // the API's value for "never"
        parts.push_back(names && msg::is_uuid(word) ? names(label, word) : word);
    }
    return parts.empty() ? "-" : fmt::format("{}", fmt::join(parts, field->IsArray() ? "," : " "));
  }

  [[nodiscard]] std::string rows(const value& list, const column_list& chosen) const {
    const auto columns = columns_for(chosen, {list.Begin(), list.Size()});
    grid lines(list.Size() + 1);
    for (const auto& column : columns) {
      lines[0].push_back(printable(column.label));
      // The first column is typed into the next command, and a message is of no use without its end.
      const bool whole = options.truncate_length == 0 || &column == columns.data() ||
                         column.label == "Message" || column.label == "Disks" ||
                         column.label.find("Error") != std::string::npos;
      for (rapidjson::SizeType at = 0; at < list.Size(); ++at) {
        auto shown = printable(words(find_field(list[at], column.path), column.label));
        if (!whole && util::display_width(shown) > options.truncate_length)
          shown = std::string(util::truncate_to_width(shown, options.truncate_length)) + "...";
        lines[at + 1].push_back(std::move(shown));
      }
    }
    if (options.no_header)
      lines.erase(lines.begin());
    return render_grid(lines, "  ", true);
  }

  [[nodiscard]] std::string fields(const value& object, const column_list& chosen) const {
    grid lines;
    std::string tables;
    for (const auto& column : columns_for(chosen, {&object, 1})) {
      const auto* field = find_field(object, column.path);
      if (field != nullptr && is_object_list(*field))
        tables += fmt::format("\n{}:\n{}", printable(column.label), rows(*field, column.inner));
      else if (chosen.size() == 1 || options.no_header)
        lines.push_back({printable(words(field, column.label))});
      else if (field != nullptr)
        lines.push_back({printable(column.label), printable(words(field, column.label))});
    }
    return render_grid(lines, "  ", true) + tables.substr(lines.empty() && !tables.empty() ? 1 : 0);
  }
};

} // namespace

std::string render_summary(const value& result, const std::vector<std::string>& columns,
                           const output_options& options, const name_lookup& names) {
  const summary_printer printer{options, names};
  const auto& chosen = options.print_fields.empty() ? columns : options.print_fields;
  document shown = sorted(result);
  hide_secrets(shown, options);
  if (shown.IsObject())
    return printer.fields(shown, chosen);
  if (!shown.IsArray())
    return printable_lines(printer.words(&shown, "")) + "\n";
  if (is_object_list(shown) || (shown.Empty() && !chosen.empty()))
    return printer.rows(shown, chosen);
  std::string out;
  for (const auto& item : shown.GetArray())
    out += printable(printer.words(&item, "")) + "\n";
  return out;
}

} // namespace holdfast::cli
