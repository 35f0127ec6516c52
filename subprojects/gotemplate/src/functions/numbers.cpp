// Sprig's arithmetic, numeric conversions and sequences. Integer arithmetic wraps around, as in Go.
#include "../literals.hpp"
#include "function.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace holdfast::gotemplate {
namespace {

value int64_value(std::int64_t number) {
  return value::of_int(number, type::int64);
}

double coerce_to_float(context& ctx, value data) {
  if (data.kind() == type::float64)
    return data.as_float();
  if (!data.is_string())
    return static_cast<double>(coerce_to_int(ctx, data));
  ctx.charge(4 + data.as_string().size());
  return parse_float(data.as_string()).value_or(0);
}

struct plain_integer {
  std::int64_t number = 0; ///< Zero for invalid text; the nearest int64 for a number out of range.
  bool out_of_range = false;
};

plain_integer parse_plain_integer(std::string_view text, int base) {
  if (text.starts_with('+') && !text.starts_with("+-"))
    text.remove_prefix(1);
  std::int64_t number = 0;
  const auto [end, status] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  if (status == std::errc::result_out_of_range)
    return {text.starts_with('-') ? INT64_MIN : INT64_MAX, true};
  return {end == text.data() + text.size() ? number : 0, false};
}

value octal_to_decimal(context& ctx, arguments a) {
  const std::string_view text = ctx.to_string(a[0]).as_string();
  ctx.charge_bytes(text.size());
  const plain_integer parsed = parse_plain_integer(text, 8);
  return int64_value(parsed.out_of_range ? 0 : parsed.number);
}

std::uint64_t unsigned_bits(std::int64_t number) {
  return static_cast<std::uint64_t>(number);
}
std::int64_t wrapping_add(std::int64_t a, std::int64_t b) {
  return static_cast<std::int64_t>(unsigned_bits(a) + unsigned_bits(b));
}
std::int64_t wrapping_subtract(std::int64_t a, std::int64_t b) {
  return static_cast<std::int64_t>(unsigned_bits(a) - unsigned_bits(b));
}
std::int64_t wrapping_multiply(std::int64_t a, std::int64_t b) {
  return static_cast<std::int64_t>(unsigned_bits(a) * unsigned_bits(b));
}
std::int64_t larger_of(std::int64_t a, std::int64_t b) {
  return std::max(a, b);
}
std::int64_t smaller_of(std::int64_t a, std::int64_t b) {
  return std::min(a, b);
}

std::int64_t wrapping_divide(std::int64_t a, std::int64_t b) {
  if (b == 0)
    throw error("division by zero");
  return b == -1 ? wrapping_subtract(0, a) : a / b;
}

std::int64_t remainder_of(std::int64_t a, std::int64_t b) {
  return wrapping_subtract(a, wrapping_multiply(wrapping_divide(a, b), b));
}

template <auto Combine>
value fold_integers(context& ctx, arguments a) {
  std::int64_t result = a.empty() ? 0 : coerce_to_int(ctx, a[0]);
  for (std::size_t at = 1; at < a.size(); ++at)
    result = Combine(result, coerce_to_int(ctx, a[at]));
  return int64_value(result);
}

value round_number(context& ctx, arguments a) {
  // Repeated squaring gives the same rounding errors as Go's math.Pow.
  const std::int64_t places = std::clamp<std::int64_t>(a[1].as_int(), -400, 400);
  double scale = 1;
  double square = 10;
  for (std::int64_t bits = std::abs(places); bits != 0; bits /= 2, square *= square)
    scale *= bits % 2 != 0 ? square : 1;
  if (places < 0)
    scale = std::isinf(scale) ? std::pow(10.0, static_cast<double>(places)) : 1 / scale;
  const double scaled = scale * coerce_to_float(ctx, a[0]);
  const double threshold = a.size() > 2 ? a[2].as_float() : 0.5;
  return value::of_float((scaled - std::trunc(scaled) >= threshold ? std::ceil(scaled) : std::floor(scaled)) /
                         scale);
}

/// The integers from `start` up to but excluding `stop`. Empty if the step leads away from it.
value integer_range(context& ctx, std::int64_t start, std::int64_t stop, std::int64_t step) {
  if (step == 0 || start == stop || (step > 0) != (stop > start))
    return value::of_list({}, type::int_list);
  const std::uint64_t distance = unsigned_bits(std::max(start, stop)) - unsigned_bits(std::min(start, stop));
  const std::uint64_t count = (distance - 1) / (step > 0 ? unsigned_bits(step) : 0 - unsigned_bits(step)) + 1;
  // Refuse an excessive result before building any of it.
  reservation(ctx).add(std::min(count, SIZE_MAX / sizeof(value)) * sizeof(value));
  list_builder numbers(ctx);
  for (std::uint64_t done = 0; done < count; ++done, start = wrapping_add(start, step))
    numbers.push(value::of_int(start));
  return numbers.finish(type::int_list);
}

value sequence_text(context& ctx, arguments a) {
  if (a.empty() || a.size() > 3)
    return value::of_string({});
  const std::int64_t start = a.size() == 1 ? 1 : a[0].as_int();
  const std::int64_t last = a.back().as_int();
  const std::int64_t direction = last < start ? -1 : 1;
  const std::int64_t step = a.size() == 3 ? a[1].as_int() : direction;
  text_builder out(ctx);
  const value numbers = integer_range(ctx, start, wrapping_add(last, direction), step);
  for (const value number : numbers.as_list()) {
    out.append(out.view().empty() ? "" : " ");
    out.append(std::to_string(number.as_int()));
  }
  return out.finish();
}

constexpr function number_table[] = {
    {"add", "a*", fold_integers<wrapping_add>},
    {"add1", "a",
     [](context& ctx, arguments a) { return int64_value(wrapping_add(coerce_to_int(ctx, a[0]), 1)); }},
    {"sub", "aa", fold_integers<wrapping_subtract>},
    {"mul", "aa*", fold_integers<wrapping_multiply>},
    {"div", "aa", fold_integers<wrapping_divide>},
    {"mod", "aa", fold_integers<remainder_of>},
    {"max", "aa*", fold_integers<larger_of>, "biggest"},
    {"min", "aa*", fold_integers<smaller_of>},
    {"floor", "a",
     [](context& ctx, arguments a) { return value::of_float(std::floor(coerce_to_float(ctx, a[0]))); }},
    {"ceil", "a",
     [](context& ctx, arguments a) { return value::of_float(std::ceil(coerce_to_float(ctx, a[0]))); }},
    {"round", "aif*", round_number},
    {"int", "a", [](context& ctx, arguments a) { return value::of_int(coerce_to_int(ctx, a[0])); }},
    {"int64", "a", [](context& ctx, arguments a) { return int64_value(coerce_to_int(ctx, a[0])); }},
    {"float64", "a", [](context& ctx, arguments a) { return value::of_float(coerce_to_float(ctx, a[0])); }},
    {"atoi", "s",
     [](context&, arguments a) { return value::of_int(parse_plain_integer(a[0].as_string(), 10).number); }},
    {"toDecimal", "a", octal_to_decimal},
    {"until", "i",
     [](context& ctx, arguments a) {
       return integer_range(ctx, 0, a[0].as_int(), a[0].as_int() < 0 ? -1 : 1);
     }},
    {"untilStep", "iii",
     [](context& ctx, arguments a) {
       return integer_range(ctx, a[0].as_int(), a[1].as_int(), a[2].as_int());
     }},
    {"seq", "i*", sequence_text},
};

} // namespace

std::int64_t coerce_to_int(context& ctx, value data) {
  if (data.is_int())
    return data.as_int();
  if (data.kind() == type::boolean)
    return data.as_bool() ? 1 : 0;
  if (data.kind() ==
      type::float64) // out of range, Go's result depends on the processor; this is that of x86-64
    return std::abs(data.as_float()) < 0x1p63 ? static_cast<std::int64_t>(data.as_float()) : INT64_MIN;
  if (!data.is_string())
    return 0;
  ctx.charge(1 + data.as_string().size());
  return parse_integer(data.as_string()).value_or(0);
}

function_table number_functions() {
  return number_table;
}

} // namespace holdfast::gotemplate
