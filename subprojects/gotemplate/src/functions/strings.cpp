// Sprig's string functions. As in Sprig, positions and lengths count bytes.
#include "../format.hpp"
#include "../unicode.hpp"
#include "function.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace holdfast::gotemplate {
namespace {

/// Unlike string_view::find, memmem is not quadratic for repetitive text.
std::size_t find_text(std::string_view text, std::string_view needle) {
  const void* found = memmem(text.data(), text.size(), needle.data(), needle.size());
  return found == nullptr ? text.npos
                          : static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
}

value substring(std::string_view text, std::int64_t begin, std::int64_t end) {
  if (begin < 0 || begin > end || end > std::ssize(text))
    throw error("substring bounds out of range");
  return value::of_string(
      text.substr(static_cast<std::size_t>(begin), static_cast<std::size_t>(end - begin)));
}

template <class Predicate>
value trim_runes(std::string_view text, Predicate unwanted) {
  while (!text.empty() && unwanted(first_rune(text).rune))
    text.remove_prefix(first_rune(text).size);
  while (!text.empty() && unwanted(last_rune(text).rune))
    text.remove_suffix(last_rune(text).size);
  return value::of_string(text);
}

value trim_space(context& ctx, arguments a) {
  return trim_runes(a[0].as_string(), [&](char32_t rune) {
    ctx.charge(1);
    return is_space(rune);
  });
}

value trim_all(context& ctx, arguments a) {
  const std::string_view cutset = a[0].as_string();
  return trim_runes(a[1].as_string(), [&](char32_t rune) {
    ctx.charge(1 + cutset.size() / 2);
    bool found = false;
    for_each_rune(cutset, [&](decoded_rune next, std::string_view) { found = found || next.rune == rune; });
    return found;
  });
}

value trim_prefix(context&, arguments a) {
  const std::string_view prefix = a[0].as_string(), text = a[1].as_string();
  return text.starts_with(prefix) ? value::of_string(text.substr(prefix.size())) : a[1];
}

value trim_suffix(context&, arguments a) {
  const std::string_view suffix = a[0].as_string(), text = a[1].as_string();
  return text.ends_with(suffix) ? value::of_string(text.substr(0, text.size() - suffix.size())) : a[1];
}

value contains_text(context&, arguments a) {
  return value::of_bool(find_text(a[1].as_string(), a[0].as_string()) != std::string_view::npos);
}

value repeat_text(context& ctx, arguments a) {
  if (a[0].as_int() < 0)
    throw error("negative count");
  const auto count = static_cast<std::size_t>(a[0].as_int());
  const std::string_view text = a[1].as_string();
  if (text.empty())
    return a[1];
  // Refuse an excessive result before building any of it.
  reservation(ctx).add(count > SIZE_MAX / text.size() ? SIZE_MAX : count * text.size());
  text_builder out(ctx);
  for (std::size_t done = 0; done < count; ++done)
    out.append(text);
  return out.finish();
}

value substr_text(context&, arguments a) {
  const std::int64_t begin = a[0].as_int(), end = a[1].as_int();
  const std::string_view text = a[2].as_string();
  if (begin < 0)
    return substring(text, 0, end);
  return substring(text, begin, end < 0 ? std::ssize(text) : std::min(end, std::ssize(text)));
}

value truncate_text(context&, arguments a) {
  const std::int64_t count = a[0].as_int();
  const std::string_view text = a[1].as_string();
  const std::int64_t size = std::ssize(text);
  return count < 0 ? substring(text, std::max<std::int64_t>(size + count, 0), size)
                   : substring(text, 0, std::min(count, size));
}

/// Shortens to `width` bytes, including ellipses, and keeps the byte at `offset` visible.
value abbreviate(context& ctx, std::string_view text, std::int64_t offset, std::int64_t width) {
  const std::int64_t size = std::ssize(text);
  if (width < 4 || (offset > 0 && width < 7) || size <= width)
    return value::of_string(text);
  offset = std::min(offset, size - (width - 3));
  text_builder out(ctx);
  if (offset > 4) {
    out.append("...");
    text.remove_prefix(static_cast<std::size_t>(offset));
    width -= 3;
  }
  const bool fits = std::ssize(text) <= width;
  out.append(fits ? text : text.substr(0, static_cast<std::size_t>(width - 3)));
  out.append(fits ? "" : "...");
  return out.finish();
}

value wrap_text(context& ctx, std::int64_t columns, std::string_view newline, std::string_view text,
                bool break_words) {
  const auto width = static_cast<std::size_t>(std::max<std::int64_t>(columns, 1));
  text_builder out(ctx);
  while (text.size() > width) {
    if (text[0] == ' ') {
      text.remove_prefix(1);
      continue;
    }
    ctx.charge_bytes(width);
    std::size_t space = text.rfind(' ', width);
    if (space == text.npos && !break_words) {
      space = text.find(' ', width);
      if (space == text.npos)
        break;
    }
    out.append(text.substr(0, space == text.npos ? width : space));
    out.append(newline.empty() ? "\n" : newline);
    text.remove_prefix(space == text.npos ? width : space + 1);
  }
  out.append(text);
  return out.finish();
}

/// Separates the operands that are not nil by spaces.
template <class Writer>
value join_operands(context& ctx, arguments operands, Writer write) {
  text_builder out(ctx);
  std::string_view separator;
  for (const value operand : operands) {
    if (operand.is_nil())
      continue;
    out.append(std::exchange(separator, " "));
    write(out, operand);
  }
  return out.finish();
}

value concatenate(context& ctx, arguments a) {
  return join_operands(ctx, a, [](text_builder& out, value operand) { format_value(out, operand); });
}

value double_quote(context& ctx, arguments a) {
  return join_operands(ctx, a, [&](text_builder& out, value operand) {
    write_quoted(out, ctx.to_string(operand).as_string());
  });
}

value single_quote(context& ctx, arguments a) {
  return join_operands(ctx, a, [](text_builder& out, value operand) {
    out.append('\'');
    format_value(out, operand);
    out.append('\'');
  });
}

/// Visits the parts of strings.SplitN. An empty separator splits into runes, and a negative limit means none.
template <class Visitor>
void for_each_part(std::string_view text, std::string_view separator, std::int64_t limit, Visitor visit) {
  if (limit == 0 || (text.empty() && separator.empty()))
    return;
  for (std::int64_t count = 1; count != limit; ++count) {
    const std::size_t at = separator.empty() ? first_rune(text).size : find_text(text, separator);
    if (at >= text.size())
      break;
    visit(text.substr(0, at));
    text.remove_prefix(at + separator.size());
  }
  visit(text);
}

template <bool LeadingNewline>
value indent_text(context& ctx, arguments a) {
  if (a[0].as_int() < 0)
    throw error("negative count");
  text_builder out(ctx);
  std::string_view separator = LeadingNewline ? "\n" : "";
  for_each_part(a[1].as_string(), "\n", -1, [&](std::string_view line) {
    out.append(std::exchange(separator, "\n"));
    out.fill(static_cast<std::size_t>(a[0].as_int()), ' ');
    out.append(line);
  });
  return out.finish();
}

value replace_text(context& ctx, arguments a) {
  const std::string_view old_text = a[0].as_string(), new_text = a[1].as_string();
  text_builder out(ctx);
  // An empty string also matches at both ends.
  std::string_view separator = old_text.empty() ? new_text : "";
  for_each_part(a[2].as_string(), old_text, -1, [&](std::string_view part) {
    out.append(std::exchange(separator, new_text));
    out.append(part);
  });
  out.append(old_text.empty() ? new_text : "");
  return out.finish();
}

value split_to_list(context& ctx, arguments a) {
  list_builder parts(ctx);
  for_each_part(a[1].as_string(), a[0].as_string(), -1,
                [&](std::string_view part) { parts.push(value::of_string(part)); });
  return parts.finish(type::string_list);
}

value split_to_dict(context& ctx, value separator, std::int64_t limit, value text) {
  const value parts = ctx.memory().dict(type::string_dict);
  std::size_t index = 0;
  for_each_part(text.as_string(), separator.as_string(), limit, [&](std::string_view part) {
    set_entry(ctx, parts, '_' + std::to_string(index++), value::of_string(part));
  });
  return parts;
}

value join_list(context& ctx, arguments a) {
  text_builder out(ctx);
  std::string_view separator;
  const value items = coerce_to_strings(ctx, a[1]);
  for (const value item : items.as_list()) {
    out.append(std::exchange(separator, a[0].as_string()));
    out.append(item.as_string());
  }
  return out.finish();
}

constexpr function string_table[] = {
    {"trim", "s", trim_space},
    {"trimAll", "ss", trim_all, "trimall"},
    {"trimPrefix", "ss", trim_prefix},
    {"trimSuffix", "ss", trim_suffix},
    {"contains", "ss", contains_text},
    {"hasPrefix", "ss",
     [](context&, arguments a) { return value::of_bool(a[1].as_string().starts_with(a[0].as_string())); }},
    {"hasSuffix", "ss",
     [](context&, arguments a) { return value::of_bool(a[1].as_string().ends_with(a[0].as_string())); }},
    {"repeat", "is", repeat_text},
    {"substr", "iis", substr_text},
    {"trunc", "is", truncate_text},
    {"abbrev", "is",
     [](context& ctx, arguments a) { return abbreviate(ctx, a[1].as_string(), 0, a[0].as_int()); }},
    {"abbrevboth", "iis",
     [](context& ctx, arguments a) {
       return abbreviate(ctx, a[2].as_string(), a[0].as_int(), a[1].as_int());
     }},
    {"wrap", "is",
     [](context& ctx, arguments a) { return wrap_text(ctx, a[0].as_int(), "\n", a[1].as_string(), false); }},
    {"wrapWith", "iss",
     [](context& ctx, arguments a) {
       return wrap_text(ctx, a[0].as_int(), a[1].as_string(), a[2].as_string(), true);
     }},
    {"cat", "a*", concatenate},
    {"quote", "a*", double_quote},
    {"squote", "a*", single_quote},
    {"indent", "is", indent_text<false>},
    {"nindent", "is", indent_text<true>},
    {"replace", "sss", replace_text},
    {"plural", "ssi", [](context&, arguments a) { return a[2].as_int() == 1 ? a[0] : a[1]; }},
    {"splitList", "ss", split_to_list},
    {"split", "ss", [](context& ctx, arguments a) { return split_to_dict(ctx, a[0], -1, a[1]); }},
    {"splitn", "sis",
     [](context& ctx, arguments a) { return split_to_dict(ctx, a[0], a[1].as_int(), a[2]); }},
    {"join", "sa", join_list},
};

} // namespace

function_table string_functions() {
  return string_table;
}

} // namespace holdfast::gotemplate
