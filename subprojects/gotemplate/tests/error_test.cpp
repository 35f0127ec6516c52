// Errors give a position and a cause, and never data.
#include "rendering.hpp"

namespace holdfast::gotemplate::testing {

TEST_CASE("errors have a name, line, column and cause") {
  CHECK(std::string(failure_of("a\n  {{ nope 1 }}").what()) == "test:2:6: unknown function: nope");
  CHECK(std::string(failure_of("\n\n{{if 1}}").what()) == "test:3:3: missing {{end}}: if");
  CHECK(std::string(failure_of("{{1}}\n{{print (eq .f 3)}}").what()) ==
        "test:2:10: cannot compare float64 with int: eq .f 3");
}

TEST_CASE("an error in an included template has its position there") {
  options settings;
  settings.lookup = [](std::string_view name) {
    return name == "inner" ? parse(name, "\n{{len 1}}") : nullptr;
  };
  const error inner = failure_of(R"({{template "inner"}})", settings);
  CHECK(inner.where().template_name == "inner");
  CHECK(inner.where().line == 2);
  CHECK(std::string(failure_of(R"({{template "other" .}})", settings).what()) ==
        R"(test:1:3: template not found: template "other")");
}

TEST_CASE("functions with outside effects are refused when parsing") {
  for (const std::string name :
       {"env", "expandenv", "now", "getHostByName", "randAlpha", "uuidv4", "genCA"}) {
    const error failure = failure_of("{{if false}}{{" + name + "}}{{end}}");
    CHECK(failure.kind() == error_kind::unavailable);
    CHECK(failure.cause().starts_with("function is not available"));
  }
}

TEST_CASE("fail shows only a literal") {
  CHECK(failure_of(R"({{fail "no disk"}})").where().excerpt == R"(fail "no disk")");
  CHECK(failure_of(R"({{"no disk" | fail}})").where().excerpt == R"("no disk" | fail)");
  CHECK(std::string(failure_of("{{fail .secret}}").what()) ==
        "test:1:3: template reported a failure: fail .secret");
}

TEST_CASE("no function puts an argument into an error") {
  const std::string_view operands[] = {" .secret", " (print `(` .secret)", " (list .secret)",
                                       " (dict .secret .secret)", " -1"};
  std::size_t failures = 0;
  for (const std::string_view name : function_names()) {
    for (const std::string_view first : operands) {
      for (const std::string_view others :
           {"", " .secret", " .secret .secret", " .secret 1", " 99 .secret"}) {
        try {
          (void)render("{{" + std::string(name) + std::string(first) + std::string(others) + "}}");
        } catch (const error& failure) {
          ++failures;
          CHECK(std::string_view(failure.what()).find("hunter2") == std::string_view::npos);
        }
      }
    }
  }
  CHECK(failures > 1000);
}

TEST_CASE("errors do not quote a text that is data") {
  for (const std::string_view text :
       {"{{hunter2}}", "{{$hunter2}}", "{{.hunter2}}", R"({{fail "hunter2"}})", R"({{template "hunter2"}})",
        R"({{define "hunter2"}}{{len 1}}{{end}}{{template "hunter2"}})"}) {
    context ctx;
    const error failure = thrown_by([&] { return ctx.expand("parameter", text, value::of_int(1)); });
    CHECK(failure.where().template_name == "parameter");
    CHECK(failure.where().line == 1);
    CHECK(std::string_view(failure.what()).find("hunter2") == std::string_view::npos);
  }
}

TEST_CASE("invalid JSON is refused") {
  using namespace std::string_view_literals;
  for (const std::string_view text : {""sv, "{"sv, "[1,]"sv, "1 2"sv, "1e999"sv, "1\0x"sv})
    CHECK(thrown_by([&] { return arena().from_json(text); }).cause() == "invalid JSON");
  CHECK(thrown_by([] { return arena().from_json(std::string(100'000, '[')); }).kind() == error_kind::limit);
}

} // namespace holdfast::gotemplate::testing
