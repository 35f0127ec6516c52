// Sprig's regular-expression functions. RE2 has the syntax and the matching rules of Go's regexp package.
#include "../unicode.hpp"
#include "function.hpp"
#include "regex_compiler.hpp"

#include <re2/re2.h>

#include <algorithm>
#include <charconv>

namespace holdfast::gotemplate {
namespace {

/// Finds successive matches that do not overlap.
class match_scanner {
public:
  match_scanner(context& ctx, value pattern, value text, bool with_groups = false)
      : ctx_(ctx), regex_(compile_pattern(ctx, pattern.as_string())), text_(text.as_string()) {
    if (!regex_.ok())
      throw error("invalid regular expression");
    groups_.resize(with_groups ? static_cast<std::size_t>(regex_.NumberOfCapturingGroups()) + 1 : 1);
    // In the worst case every instruction runs for every byte, and copies the groups.
    ctx.charge(search_cost() * (1 + groups_.size() / 8) / 2);
  }

  bool next() {
    while (position_ <= text_.size()) {
      // A later search can read all remaining text again, but rarely does, so it is charged at a lower rate.
      ctx_.charge(8 + search_cost() / 64);
      if (!regex_.Match({text_.data(), text_.size()}, position_, text_.size(), RE2::UNANCHORED,
                        groups_.data(), static_cast<int>(groups_.size())))
        return false;
      const bool empty = begin() == end();
      // As in Go, an empty match directly after another match does not count.
      const bool adjacent = empty && begin() == previous_end_;
      previous_end_ = end();
      position_ = end() + (!empty ? 0 : end() < text_.size() ? first_rune(text_.substr(end())).size : 1);
      if (!adjacent)
        return true;
    }
    return false;
  }

  [[nodiscard]] std::size_t begin() const {
    return static_cast<std::size_t>(groups_[0].data() - text_.data());
  }
  [[nodiscard]] std::size_t end() const { return begin() + groups_[0].size(); }
  [[nodiscard]] std::string_view group(std::size_t index) const {
    return index < groups_.size() ? std::string_view(groups_[index].data(), groups_[index].size()) : "";
  }

  /// By number or name. Empty if there is no such group.
  [[nodiscard]] std::string_view group(std::string_view name) const {
    std::size_t index = 0;
    const auto [last, status] = std::from_chars(name.data(), name.data() + name.size(), index);
    if (status == std::errc{} && last == name.data() + name.size() && (name.size() == 1 || name[0] != '0'))
      return group(index);
    const auto& names = regex_.NamedCapturingGroups();
    const auto found = names.find(std::string(name));
    return found == names.end() ? "" : group(static_cast<std::size_t>(found->second));
  }

private:
  [[nodiscard]] std::uint64_t search_cost() const {
    return (text_.size() - position_ + 1) * static_cast<std::uint64_t>(regex_.ProgramSize());
  }

  context& ctx_;
  const RE2& regex_;
  std::string_view text_;
  std::vector<re2::StringPiece> groups_;
  std::size_t position_ = 0;
  std::size_t previous_end_ = std::string_view::npos;
};

/// Substitutes $1, $name, ${name} and $$. Any other dollar sign is literal.
void expand_replacement(text_builder& out, std::string_view replacement, const match_scanner& match) {
  out.ctx().charge(replacement.size());
  for (auto dollar = replacement.find('$'); dollar != replacement.npos; dollar = replacement.find('$')) {
    out.append(replacement.substr(0, dollar));
    replacement.remove_prefix(dollar + 1);
    const std::size_t braces = replacement.starts_with('{') ? 1 : 0;
    std::size_t end = braces;
    while (end < replacement.size()) {
      const decoded_rune next = first_rune(replacement.substr(end));
      if (next.rune != '_' && !is_letter(next.rune) && !is_digit(next.rune))
        break;
      end += next.size;
    }
    if (end == braces || (braces != 0 && !replacement.substr(end).starts_with('}'))) {
      out.append('$');
      replacement.remove_prefix(replacement.starts_with('$') ? 1 : 0);
    } else {
      out.append(match.group(replacement.substr(braces, end - braces)));
      replacement.remove_prefix(end + braces);
    }
  }
  out.append(replacement);
}

/// Unless `Strict`, an invalid pattern matches nothing.
template <bool Strict>
value regex_match(context& ctx, arguments a) {
  const RE2& regex = compile_pattern(ctx, a[0].as_string());
  if (!regex.ok())
    return Strict ? throw error("invalid regular expression") : value::of_bool(false);
  const std::string_view text = a[1].as_string();
  ctx.charge(8 + (text.size() + 1) * static_cast<std::uint64_t>(regex.ProgramSize()) / 2);
  return value::of_bool(RE2::PartialMatch({text.data(), text.size()}, regex));
}

value regex_find(context& ctx, arguments a) {
  match_scanner match(ctx, a[0], a[1]);
  return value::of_string(match.next() ? match.group(0) : "");
}

value regex_find_all(context& ctx, arguments a) {
  match_scanner match(ctx, a[0], a[1]);
  list_builder found(ctx);
  while (std::ssize(found.items()) != a[2].as_int() && match.next())
    found.push(value::of_string(match.group(0)));
  return found.items().empty() ? value::typed_nil(type::string_list) : found.finish(type::string_list);
}

template <bool Literal>
value regex_replace(context& ctx, arguments a) {
  const std::string_view text = a[1].as_string(), replacement = a[2].as_string();
  const bool expands = !Literal && replacement.find('$') != replacement.npos;
  match_scanner match(ctx, a[0], a[1], expands);
  text_builder out(ctx);
  std::size_t copied = 0;
  for (; match.next(); copied = match.end()) {
    out.append(text.substr(copied, match.begin() - copied));
    if (expands)
      expand_replacement(out, replacement, match);
    else
      out.append(replacement);
  }
  out.append(text.substr(copied));
  return out.finish();
}

value regex_split(context& ctx, arguments a) {
  match_scanner match(ctx, a[0], a[1]);
  const std::string_view text = a[1].as_string();
  const std::int64_t limit = a[2].as_int();
  if (limit == 0)
    return value::typed_nil(type::string_list);
  list_builder parts(ctx);
  std::size_t part_begin = 0;
  std::size_t last_match = 0;
  while (std::ssize(parts.items()) + 1 != limit && match.next()) {
    last_match = match.begin();
    if (match.end() != 0)
      parts.push(value::of_string(text.substr(part_begin, last_match - part_begin)));
    part_begin = match.end();
  }
  if (last_match != text.size() || (text.empty() && !a[0].as_string().empty()))
    parts.push(value::of_string(text.substr(part_begin)));
  return parts.finish(type::string_list);
}

constexpr function regex_table[] = {
    {"regexMatch", "ss", regex_match<false>},
    {"mustRegexMatch", "ss", regex_match<true>},
    {"regexFind", "ss", regex_find, "mustRegexFind"},
    {"regexFindAll", "ssi", regex_find_all, "mustRegexFindAll"},
    {"regexReplaceAll", "sss", regex_replace<false>, "mustRegexReplaceAll"},
    {"regexReplaceAllLiteral", "sss", regex_replace<true>, "mustRegexReplaceAllLiteral"},
    {"regexSplit", "ssi", regex_split, "mustRegexSplit"},
};

} // namespace

function_table regex_functions() {
  return regex_table;
}

} // namespace holdfast::gotemplate
