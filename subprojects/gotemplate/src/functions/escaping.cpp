// The built-in functions html, js and urlquery.
#include "../format.hpp"
#include "../unicode.hpp"
#include "function.hpp"

namespace holdfast::gotemplate {
namespace {

void escape_html_rune(text_builder& out, decoded_rune next, std::string_view bytes) {
  static constexpr std::string_view entities[] = {"&lt;", "&gt;", "&amp;", "&#39;", "&#34;"};
  if (const auto at = std::string_view("<>&'\"").find(bytes[0]); at != bytes.npos)
    out.append(entities[at]);
  else if (next.rune == 0)
    out.append_rune(replacement_rune);
  else
    out.append(bytes);
}

void escape_js_rune(text_builder& out, decoded_rune next, std::string_view bytes) {
  const char32_t rune = next.rune;
  if (rune < ' ' || rune == '<' || rune == '>' || rune == '&' || rune == '=' ||
      (rune >= 0x80 && !is_printable(rune)))
    return out.append("\\u" + to_digits(rune, 16, 4, true));
  if (rune == '\\' || rune == '\'' || rune == '"')
    out.append('\\');
  out.append(bytes);
}

void escape_query_rune(text_builder& out, decoded_rune next, std::string_view bytes) {
  const char32_t rune = next.rune;
  if (rune == ' ')
    return out.append('+');
  if (rune < 0x80 &&
      (is_letter(rune) || is_digit(rune) || std::string_view("-_.~").find(bytes[0]) != bytes.npos))
    return out.append(bytes);
  for (const char byte : bytes)
    out.append('%' + to_digits(static_cast<unsigned char>(byte), 16, 2, true));
}

template <auto Escape>
value escape_operands(context& ctx, arguments a) {
  list_builder operands(ctx);
  for (const value operand : a)
    operands.push(operand.is_nil() ? value::of_string("<no value>") : operand);
  text_builder text(ctx);
  format_operands(text, operands.items());
  text_builder out(ctx);
  for_each_rune(text.view(), [&](decoded_rune next, std::string_view bytes) { Escape(out, next, bytes); });
  return out.finish();
}

constexpr function escaping_table[] = {
    {"html", "a*", escape_operands<escape_html_rune>},
    {"js", "a*", escape_operands<escape_js_rune>},
    {"urlquery", "a*", escape_operands<escape_query_rune>},
};

} // namespace

function_table escaping_functions() {
  return escaping_table;
}

} // namespace holdfast::gotemplate
