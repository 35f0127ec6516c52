// Renders the cases on standard input, for comparison with a reference. Each line is a JSON object:
//
//   in:  {"template": "...", "data": ..., "missingkey": "zero" | "error" | "", "repeat": N}
//   out: {"hex": "<output>", "nanoseconds": <per render, if repeated>} or {"error": "...", "stage": "parse" | "execute"}
#include <gotemplate/context.hpp>

#include <chrono>
#include <iostream>

namespace holdfast::gotemplate {
namespace {

std::string to_hex(std::string_view bytes) {
  std::string hex;
  for (const char byte : bytes) {
    hex += "0123456789abcdef"[static_cast<unsigned char>(byte) / 16];
    hex += "0123456789abcdef"[static_cast<unsigned char>(byte) % 16];
  }
  return hex;
}

void run_case(const std::string& line) {
  context io;
  const value input = io.from_json(line);
  const value data = io.find(input, "data").value_or(value());
  const auto mode = io.find(input, "missingkey").value_or(value::of_string("")).as_string();
  const auto repeat = static_cast<long>(io.find(input, "repeat").value_or(value::of_float(0)).as_float());
  options settings;
  settings.on_missing_key = mode == "zero"    ? missing_key::zero
                            : mode == "error" ? missing_key::error
                                              : missing_key::no_value;
  const value result = io.memory().dict();
  template_ptr parsed;
  try {
    parsed = parse("case", io.find(input, "template").value().as_string());
    io.memory().set(result, "hex", io.memory().string(to_hex(context(settings).render(parsed, data))));
    const auto start = std::chrono::steady_clock::now();
    for (long run = 0; run < repeat; ++run)
      (void)context(settings).render(parsed, data);
    const std::chrono::nanoseconds elapsed = std::chrono::steady_clock::now() - start;
    if (repeat > 0)
      io.memory().set(result, "nanoseconds", value::of_int(elapsed.count() / repeat));
  } catch (const error& failure) {
    io.memory().set(result, "error", io.memory().string(failure.what()));
    io.memory().set(result, "stage", value::of_string(parsed ? "execute" : "parse"));
  }
  std::cout << io.to_json(result).as_string() << '\n';
}

} // namespace
} // namespace holdfast::gotemplate

int main() {
  for (std::string line; std::getline(std::cin, line);)
    holdfast::gotemplate::run_case(line);
}
