#include "tools/console/screens/table.hpp"

#include <algorithm>
#include <cctype>
#include <numeric>

namespace holdfast::cli::console {

namespace {

constexpr int column_gap = 2;
constexpr int widest_word = 28;
constexpr int narrowest_word = 8;
constexpr int narrowest_sentence = 18;
constexpr int narrowest_number = 5; // so that columns stay where they are while numbers change

bool has_text(const row& one, const std::string& wanted) {
  const auto alike = [](unsigned char a, unsigned char b) { return std::tolower(a) == std::tolower(b); };
  return std::any_of(one.cells.begin(), one.cells.end(), [&](const cell& in) {
    return std::search(in.text.begin(), in.text.end(), wanted.begin(), wanted.end(), alike) != in.text.end();
  });
}

void sort_rows(table& list, std::size_t by) {
  const bool numbers = list.columns[by].what == holds::number;
  std::stable_sort(list.rows.begin(), list.rows.end(), [by, numbers](const row& a, const row& b) {
    if (by >= a.cells.size() || by >= b.cells.size())
      return by < a.cells.size();
    return numbers ? a.cells[by].order > b.cells[by].order : a.cells[by].text < b.cells[by].text;
  });
}

std::vector<int> wanted_widths(const table& list) {
  std::vector<int> out;
  for (std::size_t i = 0; i < list.columns.size(); ++i) {
    const auto& of = list.columns[i];
    int widest = std::max(cells_of(of.title), of.what == holds::number ? narrowest_number : 0);
    for (const auto& one : list.rows) {
      if (i + 1 < one.cells.size() || one.cells.size() == list.columns.size())
        widest = std::max(widest, cells_of(one.cells[i].text));
    }
    out.push_back(of.what == holds::sentence ? narrowest_sentence : std::min(widest, widest_word));
  }
  return out;
}

/// 0: the column is left out. Long words give way first, then whole columns, then all words.
std::vector<int> column_widths(const table& list, int width) {
  auto out = wanted_widths(list);
  const auto excess = [&] {
    return std::accumulate(out.begin(), out.end(), 1 - column_gap - width,
                           [](int sum, int one) { return one == 0 ? sum : sum + one + column_gap; });
  };
  const auto narrow_words = [&](int least) {
    for (int most = widest_word; most >= least && excess() > 0; --most) {
      for (std::size_t i = 0; i < out.size(); ++i)
        out[i] = list.columns[i].what == holds::word ? std::min(out[i], most) : out[i];
    }
  };
  narrow_words(2 * narrowest_word + 2);
  for (int spare = static_cast<int>(out.size()); spare > 0; --spare) {
    for (std::size_t i = 0; i < out.size(); ++i)
      out[i] = list.columns[i].spare == spare && excess() > 0 ? 0 : out[i];
  }
  narrow_words(narrowest_word);
  if (list.columns.back().what == holds::sentence && out.back() != 0)
    out.back() = std::max(1, out.back() - excess());
  return out;
}

text_line row_line(const table& list, const std::vector<int>& widths, const std::vector<cell>& cells,
                   bool chosen, int width) {
  text_line out{chosen ? ">" : " "};
  out.chosen = chosen;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (i + 1 == cells.size() && cells.size() < widths.size())
      out.add(shortened(cells[i].text, width - out.cells()), cells[i].look);
    else if (widths[i] != 0)
      out.add(padded(cells[i].text, widths[i], list.columns[i].what == holds::number), cells[i].look)
          .add(repeated(" ", column_gap));
  }
  return out;
}

} // namespace

void arrange(table& list, const list_state& state, const std::string& member) {
  const auto before = list.rows.size();
  std::erase_if(list.rows, [&](const row& one) {
    return (!member.empty() && !one.member.empty() && one.member != member) ||
           (!state.filter.empty() && !has_text(one, state.filter));
  });
  if (before != list.rows.size())
    list.if_empty = "no row matches; Esc shows all";
  if (state.sort && *state.sort < list.columns.size())
    sort_rows(list, *state.sort);
  if (state.reversed)
    std::reverse(list.rows.begin(), list.rows.end());
  std::map<std::string, std::size_t> places;
  for (const auto& key : state.held)
    places.emplace(key, places.size());
  const auto held_at = [&places](const row& one) {
    const auto found = places.find(one.key);
    return found == places.end() ? places.size() : found->second;
  };
  std::stable_sort(list.rows.begin(), list.rows.end(),
                   [&](const row& a, const row& b) { return held_at(a) < held_at(b); });
}

screen lay_out(const table& list, const row* chosen, int width, int height) {
  if (list.rows.empty())
    return wrapped(text_line{" "}, list.if_empty, width, tone::faint);
  const auto widths = column_widths(list, width);
  std::vector<cell> titles;
  for (const auto& one : list.columns)
    titles.push_back({one.title, 0, tone::faint});
  screen out{row_line(list, widths, titles, false, width)};
  const auto all = std::ssize(list.rows);
  const auto shown = std::clamp<std::ptrdiff_t>(height - 1, 1, all);
  // The list moves by pages, so that it stands still while the cursor moves within one.
  const auto first =
      std::min(chosen == nullptr ? 0 : (chosen - list.rows.data()) / shown * shown, all - shown);
  for (auto at = list.rows.begin() + first; at != list.rows.begin() + first + shown; ++at)
    out.push_back(row_line(list, widths, at->cells, &*at == chosen, width));
  return out;
}

} // namespace holdfast::cli::console
