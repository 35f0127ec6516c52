// The input is a template. Parsing and rendering must stay within the limits, leave the host's data unchanged,
// and fail only with an error that has a position and contains no data.
#include "tests/fuzz/seeds.hpp"

#include <gotemplate/context.hpp>

namespace holdfast::gotemplate {
namespace {

constexpr std::string_view secret = "hunter2";
constexpr std::string_view shared_json =
    R"({"f":2.5,"l":[1,null,"a",[]],"m":{"a":{"b":true}},"n":null,"s":"hunter2"})";

/// Has the shared data as fields, and a method that renders its argument.
class fuzz_host : public object {
public:
  explicit fuzz_host(value data) : data_(data) {}
  std::string_view type_name() const override { return "Host"; }
  std::optional<value> contents(context&) const override { return data_; }
  std::optional<value> member(context& ctx, std::string_view name, arguments args) const override {
    if (name != "Expand")
      return ctx.find(data_, name);
    expect_arguments(args, 1);
    return ctx.expand("text", args[0].as_string(), value::of_object(*this));
  }

private:
  value data_;
};

} // namespace
} // namespace holdfast::gotemplate

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast::gotemplate;
  using holdfast::fuzz::require;
  const std::string_view source(reinterpret_cast<const char*>(data), size);
  options settings;
  settings.bounds.output_bytes = 1U << 16U;
  settings.bounds.value_bytes = 1U << 18U;
  settings.bounds.steps = 50'000;
  settings.on_missing_key = static_cast<missing_key>(size % 3);
  arena shared;
  const value fields = shared.from_json(shared_json);
  const fuzz_host host(fields);
  context ctx(settings);
  try {
    require(ctx.render(parse("fuzz", source), value::of_object(host)).size() <= settings.bounds.output_bytes);
  } catch (const error& failure) {
    require(failure.where().line > 0 && failure.where().column > 0);
    require(std::string_view(failure.what()).find(secret) == source.npos ||
            source.find(secret) != source.npos);
  }
  require(ctx.used_steps() <= settings.bounds.steps &&
          ctx.memory().used_bytes() <= settings.bounds.value_bytes);
  require(context().to_json(fields).as_string() == shared_json);
  return 0;
}

std::vector<std::vector<std::uint8_t>> holdfast::fuzz::seeds() {
  using namespace holdfast::gotemplate;
  std::vector<std::vector<std::uint8_t>> all;
  const auto add = [&](std::string_view text) { all.emplace_back(text.begin(), text.end()); };
  add(R"(a {{- /* c */ -}} {{0x1p-2}} {{'\n'}} {{1+2i}} {{"\u00e9"}} {{`b`}})");
  add("{{range $i, $e := .l}}{{if eq $i 1}}{{continue}}{{else if not "
      "$e}}{{break}}{{end}}{{$e}}{{else}}x{{end}}");
  add("{{with $x := .n}}{{else with .m.a}}{{$x = or .b 1}}{{$x}}{{end}}");
  add("{{define `a`}}{{template `a` .}}{{end}}{{block `b` .l}}{{.}}{{end}}{{template `a` 1}}");
  add("{{printf `%+08.3f %#v %[1]x %*d %q %#U` .f .m 3 4 .s 233}}");
  add("{{$d := set .m `k` .m}}{{merge .m.a $d | len}}{{unset $d `a` | toPrettyJson}}");
  add("{{.Expand `{{.s | upper}}`}}{{.Expand (print `{{` .s `}}`)}}");
  add("{{regexReplaceAll `(?P<x>u)(n*)` .s `${x}$2`}}{{regexSplit `t|` .s -1}}");
  // A call of every function, with the first of these argument lists that it accepts.
  arena shared;
  const value fields = shared.from_json(shared_json);
  for (const std::string_view name : function_names()) {
    for (const char* args :
         {".l 1", ".m `a` 1", ".m `a`", ".m .m", ".l", ".m", "`t` .s 2", "`t` .s `é`", "`t` .s", "1 9 .s",
          "4 .s", "4 `-` .s", "`t` 2 .s", ".s", "1 9 2", "1 2 true", "3"}) {
      const std::string source = "{{" + std::string(name) + ' ' + args + "}}";
      try {
        (void)context().render(parse("seed", source), fields);
      } catch (const error&) {
        continue;
      }
      add(source);
      break;
    }
  }
  return all;
}
