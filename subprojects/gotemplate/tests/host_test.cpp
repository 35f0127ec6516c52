// The interface to the embedding program: host objects, includes and shared data.
#include "rendering.hpp"

#include <thread>

namespace holdfast::gotemplate::testing {

namespace {

class disk_list : public object {
public:
  explicit disk_list(std::int64_t count) : count_(count) {}
  std::string_view type_name() const override { return "Disks"; }
  std::optional<value> member(context&, std::string_view name, arguments) const override {
    return name == "Count" ? std::optional(value::of_int(count_)) : std::nullopt;
  }
  std::optional<value> contents(context& ctx) const override {
    return ctx.memory().list(std::vector(static_cast<std::size_t>(count_), value::of_string("sd")));
  }
  bool truth(context&) const override { return count_ > 0; }

private:
  std::int64_t count_;
};

/// Renders a text whenever it is printed.
class deferred_text : public object {
public:
  deferred_text(value source, value data) : source_(source), data_(data) {}
  std::string_view type_name() const override { return "Deferred"; }
  std::optional<value> member(context&, std::string_view, arguments) const override { return std::nullopt; }
  std::optional<value> text(context& ctx) const override {
    return ctx.expand("deferred", source_.as_string(), data_);
  }
  std::optional<value> json(context&) const override { return value::of_string(R"({"z": 1,"a":[ ]})"); }

private:
  value source_;
  value data_;
};

class sample_host : public object {
public:
  std::string_view type_name() const override { return "Host"; }
  std::optional<value> member(context& ctx, std::string_view name, arguments args) const override {
    if (name == "Defer") {
      expect_arguments(args, 2);
      return ctx.memory().make<deferred_text>(args[0], args[1]);
    }
    if (name != "Disks" && name != "Expand" && name != "Call")
      return std::nullopt;
    expect_arguments(args, 1);
    if (name == "Disks")
      return ctx.memory().make<disk_list>(args[0].as_int());
    const value self = value::of_object(*this);
    return name == "Call" ? ctx.include(args[0].as_string(), self)
                          : ctx.expand("text", args[0].as_string(), self);
  }
};

std::string render_with_host(std::string_view source) {
  const sample_host host;
  options settings;
  settings.bounds.steps = 100'000;
  settings.lookup = [](std::string_view name) {
    return parse("stored", name == "loop" ? R"({{.Call "loop"}})" : R"(<{{block "part" .}}default{{end}}>)");
  };
  return context(settings).render(parse("test", source), value::of_object(host));
}

error host_failure(std::string_view source) {
  return thrown_by([&] { return render_with_host(source); });
}

} // namespace

TEST_CASE("host objects have methods and contents") {
  CHECK(render_with_host("{{(.Disks 2).Count}} {{(3 | .Disks).Count}} {{typeOf .}}") == "2 3 Host");
  CHECK(render_with_host(
            "{{$d := .Disks 2}}{{range $d}}{{.}}{{end}} {{len $d}} {{$d}} {{toJson $d}} {{last $d}}") ==
        R"(sdsd 2 [sd sd] ["sd","sd"] sd)");
  CHECK(render_with_host("{{if .Disks 0}}a{{else if .}}b{{end}}") == "b");
  CHECK(render_with_host(R"({{.Defer "{{.}}" 1 | printf "%3s"}})") == "  1");
  CHECK(render_with_host(R"({{.Defer "" 1 | toPrettyJson}})") == "{\n  \"z\": 1,\n  \"a\": []\n}");
}

TEST_CASE("failures of host methods get a position") {
  CHECK(std::string(host_failure("\n{{.Nope}}").what()) ==
        "test:2:3: no such field or method in Host: .Nope");
  CHECK(std::string(host_failure("{{.Disks (print 1)}}").what()) ==
        "test:1:3: wrong type: expected int, got string: .Disks (print 1)");
  CHECK(host_failure("{{.Disks}}").cause() == "wrong number of arguments: expected 1, got 0");
  CHECK(host_failure("{{.}}").cause() == "cannot print Host");
}

TEST_CASE("re-entrant calls share the budget") {
  CHECK(render_with_host(R"({{.Expand "{{(.Disks 1).Count}}"}} {{.Expand "a"}} {{.Call "x" | upper}})") ==
        "1 a <DEFAULT>");
  CHECK(host_failure(R"({{.Call "loop"}})").cause() == "nesting exceeds the depth limit of 100");
  CHECK(host_failure(R"({{range 1000}}{{$.Expand "{{range 1000}}{{end}}"}}{{end}})").kind() ==
        error_kind::limit);
}

TEST_CASE("a re-entrant call cannot erase from a dictionary that is being printed") {
  CHECK(host_failure(R"({{$d := dict}}{{set $d "a" (.Defer "{{unset . `a`}}" $d)}})").cause() ==
        "cannot remove an entry while the dictionary is being read");
}

TEST_CASE("the including template overrides a block") {
  CHECK(render_with_host(R"({{define "part"}}own{{end}}{{template "x"}})") == "<own>");
}

TEST_CASE("included names exclude local definitions") {
  const auto parsed =
      parse("t", R"({{template "b"}}{{define "c"}}{{template "a"}}{{end}}{{template "c"}}{{template "b"}})");
  CHECK(included_names(*parsed) == std::vector<std::string>{"a", "b"});
}

TEST_CASE("threads share templates and data, and see only their own changes") {
  arena shared;
  const value data = shared.from_json(R"({"m":{"a":1,"b":2}})");
  const auto parsed =
      parse("t", R"({{.m}}{{$_ := unset .m "a"}}{{$_ := merge . (dict "m" (dict "c" 3))}}{{.m}})");
  std::vector<std::string> outputs(4);
  {
    std::vector<std::jthread> threads;
    threads.reserve(outputs.size());
    for (std::string& output : outputs)
      threads.emplace_back([&] { output = context().render(parsed, data); });
  }
  for (const std::string& output : outputs)
    CHECK(output == "map[a:1 b:2]map[b:2 c:3]");
  CHECK(context().to_json(data).as_string() == R"({"m":{"a":1,"b":2}})");
}

} // namespace holdfast::gotemplate::testing
