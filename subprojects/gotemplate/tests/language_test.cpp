// The language and its built-in functions. The expected results were observed with Go and Sprig 3.1.0.
#include "rendering.hpp"

namespace holdfast::gotemplate::testing {

TEST_CASE("text, comments and trim markers") {
  check_examples({
      {"a \n{{- 1 -}}\n b {{-2}} }}", "a1b -2 }}"},
      {"a {{/* }} */}} b {{- /* c */ -}} c", "a  bc"},
  });
  check_failures(error_kind::syntax, {"{{/* c */ }}", "{{/* c", "{{1", "{{}}"});
}

TEST_CASE("constants") {
  check_examples({
      {R"({{0x1F}} {{0b11}} {{0o17}} {{017}} {{1_000}} {{'a'}} {{'\n'}} {{-7}})", "31 3 15 15 1000 97 10 -7"},
      {"{{1e3}} {{1e6}} {{.5}} {{0x1p-2}} {{1e-5}} {{2i}} {{1-2i}}",
       "1000 1e+06 0.5 0.25 1e-05 (0+2i) (1-2i)"},
      {R"({{"\x41\101\u00e9\""}} {{`a\n`}} {{true}})", R"(AAé" a\n true)"},
      {R"({{repeat 2.0 "a"}})", "aa"},
  });
  check_failures(error_kind::syntax,
                 {"{{09}}", "{{1_}}", "{{1e999}}", "{{'ab'}}", R"({{"\q"}})", R"({{"a".b}})"});
  check_failures(error_kind::execution, {"{{18446744073709551615}}", "{{nil}}", R"({{repeat (add 1 1) "a"}})",
                                         R"({{repeat .f "a"}})"});
}

TEST_CASE("fields and missing values") {
  check_examples({
      {"{{.m.a}} {{.n}} {{.x}} {{.x.y}} {{(.n).y}} {{$.s}} {{print .x}}",
       "1 <no value> <no value> <no value> <no value> hi <nil>"},
  });
  check_failures(error_kind::execution, {"{{.n.y}}", "{{.s.y}}", "{{.s 1}}", "{{upper .x}}"});
}

TEST_CASE("variables and pipelines") {
  check_examples({
      {"{{$x := 1}}{{if 1}}{{$x := 2}}{{$x}}{{end}}{{$x}}{{if 1}}{{$x = 3}}{{end}}{{$x}}", "213"},
      {R"({{"a" | printf "%s%s" "b" | len}})", "2"},
  });
  check_failures(error_kind::syntax, {"{{if 1}}{{$x := 1}}{{end}}{{$x}}", "{{1 | 2}}", "{{$a, $b := 1}}"});
  check_failures(error_kind::execution, {"{{$x = 1}}"});
}

TEST_CASE("conditions") {
  check_examples({
      {"{{if .e}}a{{else if 0.0}}b{{else if .m}}c{{else}}d{{end}}", "c"},
      {"{{with .n}}a{{else with $v := .s}}{{.}}{{$v}}{{end}}", "hihi"},
      {R"({{or 0 "" "x" (fail "no")}} {{and 1 0 (fail "no")}} {{not .e}} {{0 | and 1}})", "x 0 true 0"},
  });
  check_failures(error_kind::syntax, {"{{if 1}}", "{{end}}", "{{if 1}}{{else}}{{else}}{{end}}",
                                      "{{if 1}}{{else with 1}}{{end}}"});
}

TEST_CASE("range") {
  check_examples({
      {"{{range $i, $e := .l}}{{$i}}={{$e}};{{end}}", "0=1;1=<no value>;2=a;"},
      {R"({{range $k, $v := dict "b" 1 "a" 2}}{{$k}}{{.}}{{end}})", "a2b1"},
      {"{{range 9}}{{if eq . 1}}{{continue}}{{else if eq . 4}}{{break}}{{end}}{{.}}{{end}}", "023"},
      {"{{range .e}}a{{else}}b{{end}}{{range .x}}a{{else}}c{{end}}", "bc"},
      {"{{$e := 0}}{{range $e = .l}}{{end}}{{$e}}", "a"},
  });
  check_failures(error_kind::syntax, {"{{break}}", R"({{range .l}}{{block "b" .}}{{break}}{{end}}{{end}})"});
  check_failures(error_kind::execution, {"{{range .s}}{{end}}", "{{range $i, $e := 3}}{{end}}"});
}

TEST_CASE("definitions") {
  check_examples({
      {R"({{define "a"}}[{{.}}{{$}}]{{end}}{{template "a" 1}}{{template "a"}})",
       "[11][<no value><no value>]"},
      {R"({{block "b" .s}}{{.}}{{end}}{{template "b" 2}})", "hi2"},
      {R"({{define "a"}}1{{end}}{{define "a"}} {{end}}{{template "a"}})", "1"},
  });
  check_failures(error_kind::syntax,
                 {R"({{define "a"}}1{{end}}{{define "a"}}2{{end}})",
                  R"({{if 1}}{{define "a"}}{{end}}{{end}})", R"({{$x := 1}}{{define "a"}}{{$x}}{{end}})"});
  check_failures(error_kind::execution, {R"({{template "absent"}})"});
}

TEST_CASE("comparison, length and indexing") {
  check_examples({
      {R"({{eq 1 2 (add 0 1)}} {{eq .f 3.0}} {{eq .n .x}} {{eq .m .n}} {{ne "a" "b"}})",
       "true true true false true"},
      {R"({{lt 1 2}} {{le "b" "a"}} {{gt 2.5 .f}} {{ge 2 2}})", "true false false true"},
      {R"({{len "é"}} {{len .m}} {{index .l 2}} {{index .m "q"}} {{index "a" 0}})", "2 2 a <no value> 97"},
  });
  check_failures(error_kind::execution, {"{{eq .f 3}}", "{{eq .l .l}}", "{{lt true false}}", "{{len 1}}",
                                         "{{index .l 3}}", "{{index .m 1}}", "{{call .s}}"});
}

TEST_CASE("printing") {
  check_examples({
      {R"({{print 1 2 "a" 3 .l .m}}{{println "a" 1}})", "1 2a3 [1 <nil> a] map[a:1 z:<nil>]a 1\n"},
      {R"({{printf "%5d|%-5d|%+05d|%#x|%#o|%b|%c|%q|%#U" 1 2 3 255 8 5 65 66 233}})",
       "    1|2    |+0003|0xff|010|101|A|'B'|U+00E9 'é'"},
      {R"({{printf "%.2f|%8.1e|%g|%#g|%x|%v" 1.005 1234.5 1e21 1.5 1.5 .f}})",
       "1.00| 1.2e+03|1e+21|1.50000|0x1.8p+00|3"},
      {R"({{printf "%4s|%.1s|%q|%+q|%#q|% x" "é" "éa" "a\n" "é" "a" "ab"}})",
       R"(   é|é|"a\n"|"\u00e9"|`a`|61 62)"},
      {R"({{printf "%s|%d|%T|%#v|%d" 1 .f .m .l .n}})",
       R"(%!s(int=1)|%!d(float64=3)|map[string]interface {}|[]interface {}{1, interface {}(nil), "a"}|%!d(<nil>))"},
      {R"({{printf "%[2]d %[1]d %*d|%[9]d" 1 2 3}} {{printf "%d"}} {{printf "%" 1}})",
       "2 1  3|%!d(BADINDEX) %!d(MISSING) %!(NOVERB)%!(EXTRA int=1)"},
      {R"({{html "<a href='x'>"}} {{js "a='<'"}} {{urlquery "a b&é"}})",
       R"(&lt;a href=&#39;x&#39;&gt; a\u003D\'\u003C\' a+b%26%C3%A9)"},
  });
}

TEST_CASE("the missingkey option") {
  options settings;
  settings.on_missing_key = missing_key::zero;
  CHECK(render(R"({{.x}}|{{(split "," "a")._5}}|)", settings) == "<no value>||");
  check_failures(error_kind::execution, {"{{.x.y}}"}, settings);
  settings.on_missing_key = missing_key::error;
  CHECK(render(R"({{.n}} {{index . "x"}})", settings) == "<no value> <no value>");
  check_failures(error_kind::execution, {"{{.x}}", "{{(.n).x}}"}, settings);
}

} // namespace holdfast::gotemplate::testing
