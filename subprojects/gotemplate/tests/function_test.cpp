// Sprig's functions. The expected results were observed with Go and Sprig 3.1.0.
#include "rendering.hpp"

namespace holdfast::gotemplate::testing {

TEST_CASE("strings") {
  check_examples({
      {R"({{trim " a\n"}} {{trimAll "$é" "é$a$"}} {{trimPrefix "a" "ab"}} {{trimSuffix "b" "ab"}})",
       "a a b a"},
      {R"({{upper "éß"}} {{lower "É"}} {{title "a b-c"}} {{untitle "AB CD"}} {{swapcase "aB"}})",
       "Éß é A B-C aB cD Ab"},
      {R"({{snakecase "HTTPServer2xx"}} {{kebabcase "md5Sum._x"}} {{camelcase "_a__b_c"}})",
       "http_server_2xx md5-sum._x _A_BC"},
      {R"({{snakecase "a-2_b"}} {{kebabcase "a2x_b"}})", "a_2__b a-2x-b"},
      {R"({{substr 1 3 "hello"}} {{trunc -2 "hello"}} {{abbrev 4 "hello"}} {{nospace "a b"}})",
       "el lo h... ab"},
      {R"({{abbrevboth 5 10 "1234 5678 9123"}} {{initials "a b"}} {{plural "a" "b" 2}})", "...5678... ab b"},
      {R"({{wrap 3 "a b cdefg h"}} {{wrapWith 3 "|" "a b cdefg h"}})", "a b\ncdefg\nh a b|cde|fg|h"},
      {R"({{contains "i" .s}} {{hasPrefix "i" .s}} {{hasSuffix "i" .s}})", "true false true"},
      {R"({{cat 1 .n "a"}} {{quote 1 .n "a"}} {{squote .s}} {{nindent 1 "a\nb"}})",
       "1 a \"1\" \"a\" 'hi' \n a\n b"},
      {R"({{replace "a" "bb" "aca"}} {{replace "" "-" "aé"}} {{join "," .l}})", "bbcbb -a-é- 1,a"},
      {R"({{split "," "a,b"}} {{splitn "," 2 "a,b,c"}} {{splitList "" "aé"}})",
       "map[_0:a _1:b] map[_0:a _1:b,c] [a é]"},
  });
  check_failures(error_kind::execution, {R"({{repeat -1 "a"}})", R"({{substr 3 2 "hello"}})"});
}

TEST_CASE("lists") {
  check_examples({
      {"{{first .l}} {{last .l}} {{rest .l}} {{initial .l}} {{first .e}} {{reverse .l}}",
       "1 a [<nil> a] [1 <nil>] <no value> [a <nil> 1]"},
      {"{{$a := append .e 1}}{{$b := append $a 2}}{{$c := append $a 3}}{{$a}}{{$b}}{{$c}}", "[1][1 2][1 3]"},
      {"{{$a := append (append .e 1) 2}}{{append (initial $a) 3}}{{append (rest $a) 4}}{{$a}}",
       "[1 3][2 4][1 2]"},
      {R"({{prepend .e 1}} {{concat .l .l | uniq}} {{without .l "a"}} {{compact .l}})",
       "[1] [1 <nil> a] [1 <nil>] [1 a]"},
      {"{{has 1 .l}} {{has 1.0 .l}} {{slice .l 1 2}} {{sortAlpha (list 2 10)}}", "false true [<nil>] [10 2]"},
  });
  check_failures(error_kind::execution, {"{{first .n}}", "{{slice .l 2 1}}", R"({{slice "abc" 1}})"});
}

TEST_CASE("dictionaries") {
  check_examples({
      {R"({{$d := dict "a" 1 "b"}}{{$_ := set $d "c" 2}}{{$_ := unset $d "a"}}{{$d}})", "map[b: c:2]"},
      {R"({{get .m "q"}}|{{hasKey .m "z"}} {{keys .m | sortAlpha}} {{values (dict "a" 1)}})",
       "|true [a z] [1]"},
      {R"({{pick .m "a"}} {{omit .m "a"}} {{pluck "a" .m .m}} {{hasKey .x "a"}})",
       "map[a:1] map[z:<nil>] [1 1] false"},
      {R"({{merge (dict "a" 0 "b" 1 "m" (dict "q" 1)) (dict "a" 2 "b" 2 "m" .m)}})",
       "map[a:2 b:1 m:map[a:1 q:1]]"},
      {R"({{mergeOverwrite (dict "a" 1 "z" 1) .m (dict "b" 0)}})", "map[a:1 b:0 z:1]"},
      {R"({{$c := deepCopy .}}{{$_ := set $c.m "a" 2}}{{.m.a}} {{deepEqual $c.l .l}})", "1 true"},
      {"{{range $k, $v := .m}}{{$_ := unset $.m $k}}{{end}}{{.m}}", "map[]"},
  });
  check_failures(error_kind::execution, {R"({{set .x "a" 1}})", R"({{get (split "," "a") "_0"}})"});
}

TEST_CASE("numbers") {
  check_examples({
      {R"({{add 1 "2" 3.9}} {{sub 1 2}} {{mul 2 3}} {{div -7 2}} {{mod -7 2}} {{max 1 3}} {{min 1 3}})",
       "6 -1 6 -3 -1 3 1"},
      {"{{add1 9223372036854775807}} {{div -9223372036854775808 -1}}",
       "-9223372036854775808 -9223372036854775808"},
      {R"({{floor 1.5}} {{ceil 1.5}} {{round 1.2345 2}} {{float64 "1e6"}})", "1 2 1.23 1e+06"},
      {R"({{int "0x10"}} {{int "x"}} {{atoi "010"}} {{toDecimal "0777"}} {{int64 .f | typeOf}})",
       "16 0 10 511 int64"},
      {"{{until 3}} {{untilStep 3 0 -2}} {{seq 3}} {{seq 0 -2 -5}}", "[0 1 2] [3 1] 1 2 3 0 -2 -4"},
  });
  check_failures(error_kind::execution, {"{{div 1 0}}"});
}

TEST_CASE("defaults and types") {
  check_examples({
      {"{{default 1 .e}} {{default 1 .s}} {{coalesce 0 .n 2}} {{empty .m}} {{ternary 1 2 false}}",
       "1 hi 2 false 2"},
      {R"({{kindOf .l}} {{typeOf .l}} {{kindIs "map" .m}} {{typeIs "int" .f}} {{toString .n}})",
       "slice []interface {} true false <nil>"},
  });
}

TEST_CASE("encodings") {
  check_examples({
      {R"({{toJson (list .m "<\n" 1e21 1e-7 1e20 (rest .e))}} {{toRawJson "<"}} {{toJson 1i}})",
       R"([{"a":1,"z":null},"\u003c\n",1e+21,1e-7,100000000000000000000,null] "<" )"},
      {R"({{toPrettyJson (list .e .m "\",[")}})",
       "[\n  [],\n  {\n    \"a\": 1,\n    \"z\": null\n  },\n  \"\\\",[\"\n]"},
      {R"({{b64enc "ab"}} {{b64dec "YWI="}} {{b32enc "a"}} {{b32dec "ME======"}} {{b64dec "a!"}})",
       "YWI= ab ME====== a illegal base64 data at input byte 1"},
      {R"({{sha1sum "a"}} {{adler32sum "a"}})", "86f7e437faa5a7fce15d1ddcb9eaeaea377667b8 6422626"},
      {R"({{sha256sum "a"}})", "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb"},
  });
  check_failures(error_kind::execution, {"{{mustToJson 1i}}"});
}

TEST_CASE("paths") {
  check_examples({
      {R"({{base "a/b/"}} {{dir "a/b/c"}} {{ext "a.b.c"}} {{clean "/../a//b/../c"}} {{isAbs "a"}})",
       "b a/b .c /a/c false"},
  });
}

TEST_CASE("regular expressions") {
  check_examples({
      {R"({{regexMatch "^h" .s}} {{regexMatch "(" .s}} {{regexFind "[0-9]+" "a12b3"}})", "true false 12"},
      {R"({{regexFindAll "a*" "baac" -1 | toJson}} {{regexSplit "," "a,b,c" 2}})", R"(["","aa",""] [a b,c])"},
      {R"~({{regexReplaceAll "(a)(?P<x>b)" "abc" "$x${1}$$"}} {{regexReplaceAllLiteral "a" "ab" "$0"}})~",
       "ba$c $0b"},
  });
  check_failures(error_kind::execution, {R"({{regexFind "(" "a"}})", R"({{mustRegexMatch "(" "a"}})"});
}

} // namespace holdfast::gotemplate::testing
