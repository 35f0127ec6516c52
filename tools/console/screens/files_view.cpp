// What each member lacks of the cluster's files, and what is wrong with its copies.
#include "tools/console/screens/view.hpp"

#include <fmt/format.h>

namespace holdfast::cli::console {

namespace {

cell state_of_files(const line& files) {
  if (const auto lost = files.list("Files.Lost").size(); lost > 0)
    return {fmt::format("!! {} LOST", lost), 0, tone::bad};
  if (files.flag("Files.Full"))
    return {"!! FULL", 0, tone::bad};
  if (files.whole("Files.Missing") == 0)
    return {"in sync", 0, tone::good};
  return files.text("Files.Trouble").empty() ? cell{"copying"} : cell{"! stalled", 0, tone::warning};
}

table file_list(const scene& now) {
  table out{{{"MEMBER", holds::word},
             {"STATE", holds::word},
             {"MISSING"},
             {"BYTES", holds::number, 2},
             {"FREE", holds::number, 1},
             {"CORRUPT", holds::number, 3},
             {"UNTRACKED", holds::number, 5},
             {"QUARANTINED", holds::number, 4},
             {"PROBLEM", holds::sentence, 6}},
            {},
            "no member has responded yet"};
  for (const auto& one : now.seen.members()) {
    auto& cells = out.rows.emplace_back(member_row(now, one)).cells;
    const auto& files = or_empty(one.files);
    if (!now.seen.answers(one))
      continue;
    if (files.find("Files.Missing") == nullptr) {
      cells.push_back({"reports no file status", 0, tone::faint});
      continue;
    }
    cells.insert(cells.end(), {state_of_files(files),
                               number_cell(files.number("Files.Missing"), as_count),
                               measured_cell(files.number("Files.MissingBytes"), as_bytes),
                               number_cell(files.number("Files.FreeBytes"), as_bytes),
                               number_cell(files.number("Files.Bad"), as_count),
                               number_cell(files.number("Files.Strangers"), as_count),
                               number_cell(files.number("Files.Aside"), as_count),
                               {files.text("Files.Trouble"), 0, tone::warning}});
  }
  return out;
}

screen inside_files(const scene& now, const row& chosen) {
  const member& one = *now.seen.find(chosen.member);
  const auto& files = or_empty(one.files);
  screen out{rule("Files on " + one.name, now.width)};
  const auto tell = [&](bool applies, const char* label, const std::string& words, tone look) {
    if (applies)
      append(out, labelled(now, label, words, look));
  };
  const auto count = [&files](const char* key) { return files.whole(key); };
  tell(true, "missing",
       fmt::format("{} of the cluster's files, {}; {} are free", count("Files.Missing"),
                   as_bytes(files.number("Files.MissingBytes")), as_bytes(files.number("Files.FreeBytes"))),
       tone::plain);
  tell(!files.list("Files.Lost").empty(), "lost", files.joined("Files.Lost"), tone::bad);
  tell(count("Files.Bad") > 0, "corrupt", fmt::format("{} copies since it started", count("Files.Bad")),
       tone::warning);
  tell(count("Files.Strangers") > 0, "untracked",
       fmt::format("{} in its file root, not replicated", count("Files.Strangers")), tone::plain);
  tell(count("Files.Aside") > 0, "quarantine",
       fmt::format("{} conflicting, moved to {}", count("Files.Aside"), files.text("Files.AsideDirectory")),
       tone::plain);
  for (const auto& [label, key] :
       {std::pair{"problem", "Files.Trouble"}, std::pair{"same root", "Files.SharesTreeWith"},
        std::pair{"names", "Files.NamesClash"}})
    tell(!files.text(key).empty(), label, files.text(key), tone::warning);
  return out;
}

screen below_files(const scene& now, const row* chosen, int) {
  screen out{{}};
  if (chosen != nullptr && now.seen.answers(*now.seen.find(chosen->member)))
    append(out, inside_files(now, *chosen));
  return out;
}

} // namespace

const view files_view{"files", "Files", "Enter details", "", file_list, below_files, inside_files};

} // namespace holdfast::cli::console
