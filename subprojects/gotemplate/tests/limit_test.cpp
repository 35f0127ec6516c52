// Expensive templates reach a limit, and reach it early.
#include "rendering.hpp"

namespace holdfast::gotemplate::testing {

namespace {

std::string repeated(std::string_view text, int count) {
  std::string result;
  for (int done = 0; done < count; ++done)
    result += text;
  return result;
}

void check_limit(std::string_view cause, const std::string& source) {
  options settings;
  settings.bounds.steps = 300'000;
  settings.bounds.value_bytes = 4'000'000;
  const error failure = failure_of(source, settings);
  INFO(failure.what());
  CHECK(failure.kind() == error_kind::limit);
  CHECK(failure.cause().starts_with(cause));
  CHECK(failure.where().line == 1);
}

} // namespace

TEST_CASE("source and output limits are exact") {
  options settings;
  settings.bounds.source_bytes = 5;
  settings.bounds.output_bytes = 4;
  CHECK(render("abcd", settings) == "abcd");
  CHECK(failure_of("abcde", settings).cause().starts_with("output"));
  CHECK(failure_of("{{12}}", settings).cause().starts_with("source"));
  CHECK(failure_of("abcdef", settings).cause().starts_with("output"));
  context ctx(settings);
  const auto parsed = parse("t", "abc");
  CHECK(ctx.render(parsed, {}) == "abc");
  CHECK(thrown_by([&] { return ctx.render(parsed, {}); }).kind() == error_kind::limit);
}

TEST_CASE("huge values are refused before they are built") {
  for (const std::string call :
       {"repeat 9223372036854775807 `ab`", "until 9223372036854775807", "seq 1000000000",
        "untilStep -9223372036854775808 9223372036854775807 1", "indent 9223372036854775807 `a`",
        "printf `%9999999d` 1", "printf `%.9999999f` 1.0"})
    check_limit("values", "{{$x := " + call + "}}");
}

TEST_CASE("all kinds of work are charged") {
  const std::string doubled =
      "{{$a := list 1}}{{$b := list 1}}{{range 60}}{{$a = list $a $a}}{{$b = list $b $b}}{{end}}";
  for (const std::string call :
       {"print $a", "toJson $a", "deepCopy $a", "deepEqual $a $b", "uniq (until 5000)",
        "regexMatch `(a|b){500}c` (repeat 5000 `a`)", "regexFindAll `a*b|a` (repeat 5000 `a`) -1",
        "trimAll (repeat 5000 `a`) (repeat 5000 `a`)", "printf (repeat 5000 `%[`)"})
    check_limit("work", doubled + "{{$x := " += call + "}}");
  check_limit("work", "{{range 9223372036854775807}}{{end}}");
  check_limit("work", "{{$s := repeat 50000 `a`}}{{range 1000}}{{$x := contains `b` $s}}{{end}}");
  check_limit("work", "{{define `a`}}{{if .}}{{template `a` rest .}}{{template `a` rest "
                      ".}}{{end}}{{end}}{{template `a` until 40}}");
}

TEST_CASE("regular expressions that are slow to compile are refused") {
  for (const std::string pattern :
       {"(repeat 5000 `a`)", "(repeat 20 `a{0,1000}`)", "`(a?b?c?d?e?){1000}`", "`(abcde[[:alpha:])]){1000}`",
        "`(abcde[^])]){1000}`", R"(`(abcde\Q)\E\)){1000}`)", "`(abcde)(?i){1000}`", R"(`(abcde)\Q\E{1000}`)"})
    check_limit("regular expression", "{{regexMatch " + pattern + " ``}}");
  CHECK(render(R"({{regexMatch `^([a-z0-9-]{1,63}\.){1,10}[\pL\d]{1,63}\x{21}$` "a.é!"}})") == "true");
}

TEST_CASE("nesting is bounded") {
  check_limit("nesting", repeated("{{if 1}}", 10'000));
  check_limit("nesting", "{{" + repeated("(", 10'000));
  check_limit("nesting", "{{template `test`}}");
  check_limit("nesting", "{{$a := 1}}{{range 10000}}{{$a = list $a}}{{end}}{{$a}}");
  const std::string cycles = "{{$a := dict}}{{$b := dict}}{{$_ := set $a `k` $a}}{{$_ := set $b `k` $b}}";
  for (const std::string use :
       {"{{$a}}", "{{toJson $a}}", "{{deepCopy $a}}", "{{deepEqual $a $b}}", "{{merge $a $b}}"})
    check_limit("nesting", cycles + use);
  CHECK(render(cycles + "{{len $a.k.k.k}}") == "1");
}

TEST_CASE("long chains and repeated appends stay within the limits") {
  CHECK(render("{{if 0}}" + repeated("{{else if 0}}", 1000) + "{{else}}a{{end}}") == "a");
  CHECK(render("{{1" + repeated(" | add1", 1000) + "}}") == "1001");
  CHECK(render("{{$l := list}}{{range 10000}}{{$l = append $l .}}{{end}}{{len $l}}") == "10000");
}

TEST_CASE("the work callback sees all steps and can abort") {
  std::uint64_t reported = 0;
  options settings;
  settings.bounds.on_work = [&](std::uint64_t steps) { return (reported += steps) < 10'000; };
  context ctx(settings);
  const auto endless = parse("t", "{{range 1000000000000}}{{end}}");
  CHECK(thrown_by([&] { return ctx.render(endless, {}); }).kind() == error_kind::aborted);
  CHECK(reported == ctx.used_steps());
  CHECK(reported <= 10'000 + settings.bounds.work_interval);
  CHECK(thrown_by([&] { return ctx.render(parse("t", "a"), {}); }).kind() == error_kind::aborted);
  settings.bounds.on_work = [](std::uint64_t) -> bool { throw std::range_error("host"); };
  CHECK_THROWS_AS((void)context(settings).render(endless, {}), std::range_error);
}

} // namespace holdfast::gotemplate::testing
