// Interprets a printf format. As in Go, mistakes in it appear in the output and are not errors.
#include "format.hpp"
#include "unicode.hpp"

#include <array>
#include <utility>

namespace holdfast::gotemplate {
namespace {

constexpr std::int64_t max_format_number = 1'000'000;

/// Consumes leading digits. An excessive number consumes the whole text.
std::optional<std::size_t> take_format_number(std::string_view& text) {
  std::optional<std::size_t> number;
  for (; !text.empty() && text[0] >= '0' && text[0] <= '9'; text.remove_prefix(1)) {
    if (number.value_or(0) > max_format_number) {
      text = {};
      return std::nullopt;
    }
    number = number.value_or(0) * 10 + static_cast<std::size_t>(text[0] - '0');
  }
  return number;
}

class format_interpreter {
public:
  format_interpreter(text_builder& out, std::string_view format, arguments operands)
      : out_(out), rest_(format), operands_(operands) {}

  void run() {
    while (!rest_.empty()) {
      const std::size_t literal = std::min(rest_.find('%'), rest_.size());
      out_.append(rest_.substr(0, literal));
      rest_.remove_prefix(literal);
      if (accept('%'))
        directive();
    }
    if (reordered_ || next_ >= operands_.size())
      return;
    std::string_view separator = "%!(EXTRA ";
    for (const value extra : operands_.subspan(next_)) {
      out_.append(std::exchange(separator, ", "));
      if (!extra.is_nil()) {
        out_.append(extra.type_name());
        out_.append('=');
      }
      format_value(out_, extra);
    }
    out_.append(')');
  }

private:
  bool accept(char expected) {
    const bool found = rest_.starts_with(expected);
    rest_.remove_prefix(found ? 1 : 0);
    return found;
  }

  /// Consumes "[n]" and returns whether it was well formed.
  bool explicit_index() {
    if (!rest_.starts_with('['))
      return false;
    reordered_ = true;
    const std::size_t close = rest_.size() < 3 ? rest_.npos : rest_.find(']');
    out_.ctx().charge_bytes(std::min(close, rest_.size()));
    std::string_view digits = close == rest_.npos ? std::string_view() : rest_.substr(1, close - 1);
    rest_.remove_prefix(close == rest_.npos ? 1 : close + 1);
    const auto index = take_format_number(digits);
    const bool well_formed = index && digits.empty();
    if (well_formed && *index >= 1 && *index <= operands_.size())
      next_ = *index - 1;
    else
      bad_index_ = true;
    return well_formed;
  }

  /// The operand for a "*".
  std::optional<std::int64_t> star_operand() {
    if (next_ >= operands_.size())
      return std::nullopt;
    const value given = operands_[next_++];
    if (!given.is_int() || given.as_int() > max_format_number || given.as_int() < -max_format_number)
      return std::nullopt;
    return given.as_int();
  }

  void read_flags(format_spec& spec) {
    const std::array flags{&spec.plus, &spec.minus, &spec.sharp, &spec.space, &spec.zero};
    for (; !rest_.empty(); rest_.remove_prefix(1)) {
      const std::size_t at = std::string_view("+-# 0").find(rest_[0]);
      if (at == rest_.npos)
        return;
      *flags[at] = true;
    }
  }

  // These two return whether an explicit index is left over for the verb.
  bool read_width(format_spec& spec) {
    const bool indexed = explicit_index();
    if (accept('*')) {
      const auto width = star_operand();
      if (!width)
        out_.append("%!(BADWIDTH)");
      spec.width = static_cast<std::size_t>(std::abs(width.value_or(0)));
      spec.minus = spec.minus || width.value_or(0) < 0;
      return false;
    }
    const auto width = take_format_number(rest_);
    spec.width = width.value_or(0);
    bad_index_ = bad_index_ || (indexed && width);
    return indexed;
  }

  bool read_precision(format_spec& spec) {
    const bool indexed = explicit_index();
    if (!accept('*')) {
      spec.precision = take_format_number(rest_).value_or(0);
      return indexed;
    }
    if (const auto precision = star_operand(); precision && *precision >= 0)
      spec.precision = static_cast<std::size_t>(*precision);
    else
      out_.append("%!(BADPREC)");
    return false;
  }

  void directive() {
    format_spec spec;
    bad_index_ = false;
    read_flags(spec);
    bool indexed = read_width(spec);
    if (rest_.size() > 1 && accept('.')) {
      bad_index_ = bad_index_ || indexed;
      indexed = read_precision(spec);
    }
    if (!indexed)
      explicit_index();
    if (rest_.empty())
      return out_.append("%!(NOVERB)");
    const decoded_rune verb = first_rune(rest_);
    rest_.remove_prefix(verb.size);
    spec.verb = verb.rune;
    if (spec.verb == '%')
      return out_.append('%');
    if (bad_index_ || next_ >= operands_.size())
      return out_.append("%!" + encode_rune(spec.verb) + (bad_index_ ? "(BADINDEX)" : "(MISSING)"));
    if (spec.verb == 'v' || spec.verb == 'w') {
      spec.go_syntax = std::exchange(spec.sharp, false);
      spec.plus = false;
    }
    format_value(out_, operands_[next_++], spec);
  }

  text_builder& out_;
  std::string_view rest_;
  arguments operands_;
  std::size_t next_ = 0;
  bool reordered_ = false; ///< Any explicit index disables the check for unused operands.
  bool bad_index_ = false;
};

} // namespace

void format_directives(text_builder& out, std::string_view format, arguments operands) {
  format_interpreter(out, format, operands).run();
}

} // namespace holdfast::gotemplate
