// Pads, quotes and formats strings.
#include "format.hpp"
#include "unicode.hpp"

namespace holdfast::gotemplate {
namespace {

std::string_view truncate_runes(context& ctx, std::string_view text, std::optional<std::size_t> count) {
  if (!count)
    return text;
  ctx.charge_bytes(std::min(text.size(), *count));
  std::size_t end = 0;
  for (std::size_t runes = 0; runes < *count && end < text.size(); ++runes)
    end += first_rune(text.substr(end)).size;
  return text.substr(0, end);
}

bool can_backquote(context& ctx, std::string_view text) {
  ctx.charge_bytes(text.size());
  bool possible = true;
  for_each_rune(text, [&](decoded_rune next, std::string_view) {
    if (next.invalid() || (next.rune < ' ' && next.rune != '\t') || next.rune == '`' || next.rune == 0x7F ||
        next.rune == 0xFEFF)
      possible = false;
  });
  return possible;
}

void write_hex_bytes(text_builder& out, std::string_view bytes, const format_spec& spec) {
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    if (at > 0 && spec.space)
      out.append(' ');
    if (spec.sharp && (at == 0 || spec.space))
      out.append(spec.verb == 'X' ? "0X" : "0x");
    out.append(to_digits(static_cast<unsigned char>(bytes[at]), 16, 2, spec.verb == 'X'));
  }
}

} // namespace

void write_padded(text_builder& out, std::string_view text, const format_spec& spec) {
  if (spec.width == 0)
    return out.append(text);
  out.ctx().charge_bytes(text.size());
  const std::size_t padding = spec.width - std::min(spec.width, count_runes(text));
  if (!spec.minus)
    out.fill(padding, spec.zero ? '0' : ' ');
  out.append(text);
  if (spec.minus)
    out.fill(padding, ' ');
}

void write_quoted(text_builder& out, std::string_view text, char quote, bool ascii_only) {
  out.append(quote);
  for_each_rune(text, [&](decoded_rune next, std::string_view bytes) {
    if (const auto at = std::string_view("\a\b\f\n\r\t\v\\").find(bytes[0]); at != bytes.npos) {
      out.append('\\');
      out.append("abfnrtv\\"[at]);
    } else if (bytes[0] == quote) {
      out.append('\\');
      out.append(quote);
    } else if (next.invalid() || next.rune < ' ' || next.rune == 0x7F) {
      out.append("\\x" + to_digits(static_cast<unsigned char>(bytes[0]), 16, 2));
    } else if (next.rune < 0x80 || (!ascii_only && is_printable(next.rune))) {
      out.append(bytes);
    } else {
      out.append(next.rune > 0xFFFF ? "\\U" + to_digits(next.rune, 16, 8)
                                    : "\\u" + to_digits(next.rune, 16, 4));
    }
  });
  out.append(quote);
}

bool format_string(text_builder& out, std::string_view text, const format_spec& spec) {
  context& ctx = out.ctx();
  if (spec.verb == 's' || (spec.verb == 'v' && !spec.go_syntax)) {
    write_padded(out, truncate_runes(ctx, text, spec.precision), spec);
    return true;
  }
  text_builder encoded(ctx);
  if (spec.verb == 'x' || spec.verb == 'X') {
    write_hex_bytes(encoded, text.substr(0, spec.precision.value_or(text.size())), spec);
  } else if (spec.verb == 'q' || spec.verb == 'v') {
    text = truncate_runes(ctx, text, spec.precision);
    if (spec.sharp && can_backquote(ctx, text)) {
      encoded.append('`');
      encoded.append(text);
      encoded.append('`');
    } else {
      write_quoted(encoded, text, '"', spec.plus);
    }
  } else {
    return false;
  }
  write_padded(out, encoded.view(), spec);
  return true;
}

} // namespace holdfast::gotemplate
