// Helpers that render a source with fixed data.
#pragma once

#include <gotemplate/context.hpp>

#include <doctest/doctest.h>

#include <initializer_list>
#include <ostream>

namespace holdfast::gotemplate::testing {

inline constexpr std::string_view sample_json =
    R"({"s":"hi","n":null,"f":3,"l":[1,null,"a"],"m":{"a":1,"z":null},"e":[],"secret":"hunter2"})";

inline std::string render(std::string_view source, const options& settings = {}) {
  arena shared;
  const value data = shared.from_json(sample_json);
  return context(settings).render(parse("test", source, settings.bounds), data);
}

template <class Action>
error thrown_by(Action action) {
  try {
    (void)action();
  } catch (const error& failure) {
    return failure;
  }
  FAIL("no error was thrown");
  return error("");
}

inline error failure_of(std::string_view source, const options& settings = {}) {
  INFO(source.substr(0, 200));
  return thrown_by([&] { return render(source, settings); });
}

struct example {
  std::string_view source;
  std::string_view output;
};

inline void check_examples(std::initializer_list<example> examples) {
  for (const example& next : examples) {
    INFO(next.source);
    CHECK(render(next.source) == next.output);
  }
}

inline void check_failures(error_kind kind, std::initializer_list<std::string_view> sources,
                           const options& settings = {}) {
  for (const std::string_view source : sources) {
    INFO(source);
    CHECK(failure_of(source, settings).kind() == kind);
  }
}

} // namespace holdfast::gotemplate::testing
