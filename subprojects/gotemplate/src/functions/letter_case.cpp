// Sprig's functions on letter case and words.
#include "../unicode.hpp"
#include "function.hpp"

#include <utility>

namespace holdfast::gotemplate {
namespace {

constexpr char32_t dropped_rune = max_rune + 1;

/// Replaces each rune by Convert(rune, previous rune). A space precedes the first.
template <char32_t (*Convert)(char32_t, char32_t)>
value map_runes(context& ctx, arguments a) {
  text_builder out(ctx);
  char32_t previous = ' ';
  for_each_rune(a[0].as_string(), [&](decoded_rune next, std::string_view) {
    ctx.charge(1);
    if (const char32_t converted = Convert(next.rune, std::exchange(previous, next.rune));
        converted != dropped_rune)
      out.append_rune(converted);
  });
  return out.finish();
}

char32_t upper_rune(char32_t rune, char32_t) {
  return to_upper(rune);
}
char32_t lower_rune(char32_t rune, char32_t) {
  return to_lower(rune);
}
char32_t untitle_rune(char32_t rune, char32_t previous) {
  return is_space(previous) ? to_lower(rune) : rune;
}
char32_t nospace_rune(char32_t rune, char32_t) {
  return is_space(rune) ? dropped_rune : rune;
}
char32_t initial_rune(char32_t rune, char32_t previous) {
  return is_space(previous) && !is_space(rune) ? rune : dropped_rune;
}

char32_t title_rune(char32_t rune, char32_t previous) {
  const bool inside_word =
      previous < 0x80 ? previous == '_' || is_letter(previous) || is_digit(previous) : !is_space(previous);
  return inside_word ? rune : to_title(rune);
}

char32_t swapcase_rune(char32_t rune, char32_t previous) {
  if (!is_lower(rune))
    return is_letter(rune) ? to_lower(rune) : rune;
  return is_space(previous) ? to_title(rune) : to_upper(rune);
}

enum class rune_class : std::uint8_t { none, connector, punctuation, upper, letter, digit, other };

rune_class class_of_first(std::string_view text) {
  if (text.empty())
    return rune_class::none;
  const char32_t rune = first_rune(text).rune;
  if (rune == '-' || rune == '_' || is_space(rune))
    return rune_class::connector;
  if (is_letter(rune))
    return is_upper(rune) ? rune_class::upper : rune_class::letter;
  return is_digit(rune)         ? rune_class::digit
         : is_punctuation(rune) ? rune_class::punctuation
                                : rune_class::other;
}

/// Capitalizes each word, and drops the connector that precedes it unless that leads the text.
value camel_case(context& ctx, arguments a) {
  text_builder out(ctx);
  bool seen_word = false;
  bool starts_word = true;
  for (std::string_view rest = a[0].as_string(); !rest.empty();) {
    const bool connector = class_of_first(rest) == rune_class::connector;
    const decoded_rune next = first_rune(rest);
    rest.remove_prefix(next.size);
    ctx.charge(2);
    if (!connector)
      out.append_rune(starts_word ? to_upper(next.rune) : to_lower(next.rune));
    else if (!seen_word || rest.empty() || class_of_first(rest) == rune_class::connector)
      out.append_rune(next.rune);
    seen_word = seen_word || !connector;
    starts_word = connector;
  }
  return out.finish();
}

/// Consumes a run of one class. A capital takes the lowercase letters after it: "HTTPServer" is two words.
std::string_view take_case_word(context& ctx, std::string_view& text) {
  const auto class_after = [&](std::size_t at) {
    return class_of_first(text.substr(at + first_rune(text.substr(at)).size));
  };
  rune_class run = class_of_first(text);
  if (run == rune_class::upper && class_after(0) == rune_class::letter)
    run = rune_class::letter;
  std::size_t end = first_rune(text).size;
  const auto continues = [&](std::size_t at) {
    if (run == rune_class::punctuation) // includes "-" and "_"
      return is_punctuation(first_rune(text.substr(at)).rune);
    return class_of_first(text.substr(at)) == run &&
           (run != rune_class::upper || class_after(at) != rune_class::letter);
  };
  while (end < text.size() && continues(end)) {
    ctx.charge(2);
    end += first_rune(text.substr(end)).size;
  }
  return std::exchange(text, text.substr(end)).substr(0, end);
}

/// A number joins the lowercase letters after it ("http_2xx"), and otherwise the word before it ("md5_sum").
template <char Connector>
value separate_words(context& ctx, arguments a) {
  using enum rune_class;
  text_builder out(ctx);
  rune_class previous = none;
  bool in_numbered_word = false;
  bool after_leading_number = false;
  for (std::string_view rest = a[0].as_string(); !rest.empty();) {
    const rune_class current = class_of_first(rest);
    const std::string_view word = take_case_word(ctx, rest);
    const auto is_word = [](rune_class kind) {
      return kind != none && kind != connector && kind != punctuation;
    };
    bool separate = is_word(previous) && is_word(current);
    if (in_numbered_word && (current == letter || current == digit)) {
      separate = false;
    } else {
      in_numbered_word = current == digit && class_of_first(rest) == letter;
      separate = separate && (current != digit || in_numbered_word);
      // Sprig doubles the connector after a word that starts with a number: "a_2_b" becomes "a_2__b".
      separate = separate || (after_leading_number && current == connector);
      after_leading_number = current == digit && !is_word(previous);
    }
    out.fill(separate ? 1 : 0, Connector);
    for_each_rune(word, [&](decoded_rune next, std::string_view) {
      out.append_rune(current == connector ? char32_t{Connector} : to_lower(next.rune));
    });
    previous = current;
  }
  return out.finish();
}

constexpr function case_table[] = {
    {"upper", "s", map_runes<upper_rune>},       {"lower", "s", map_runes<lower_rune>},
    {"title", "s", map_runes<title_rune>},       {"untitle", "s", map_runes<untitle_rune>},
    {"swapcase", "s", map_runes<swapcase_rune>}, {"nospace", "s", map_runes<nospace_rune>},
    {"initials", "s", map_runes<initial_rune>},  {"camelcase", "s", camel_case},
    {"snakecase", "s", separate_words<'_'>},     {"kebabcase", "s", separate_words<'-'>},
};

} // namespace

function_table case_functions() {
  return case_table;
}

} // namespace holdfast::gotemplate
