#include "rebar/render/template_checks.hpp"

#include "objects/object_shape.hpp"
#include "objects/validation.hpp"
#include "rebar/render/budget.hpp"

#include <set>

namespace holdfast::api {
namespace {

namespace gt = gotemplate;

struct parse_report {
  std::vector<gt::error> failures;
  std::set<std::string> included;
  std::set<std::string, std::less<>> entry_names;
  bool has_definitions = false;

  void add(const std::string& name, std::string_view source) {
    if (!rendering::has_actions(source))
      return;
    try {
      const auto parsed = gt::context(rendering::metered_options()).parse(name, source);
      included.insert(gt::included_names(*parsed).begin(), gt::included_names(*parsed).end());
      has_definitions = has_definitions || source.find("define \"") != std::string_view::npos;
    } catch (const gt::error& failure) {
      failures.push_back(failure);
    }
  }
};

parse_report parse_templates(std::string_view kind, const json::value& object) {
  parse_report out;
  if (kind == "templates")
    out.add(json::string_at(object, "ID"), json::text_at(object, "Contents"));
  if (kind != "tasks" && kind != "stages" && kind != "bootenvs")
    return out;
  for (const auto& entry : json::array_at(object, "Templates")) {
    const auto name = json::string_at(entry, "Name");
    out.entry_names.insert(name);
    out.add(name, json::text_at(entry, "Contents"));
    out.add(name + " (Path)", json::text_at(entry, "Path"));
    if (kind != "tasks") // the agent knows no links
      out.add(name + " (Link)", json::text_at(entry, "Link"));
  }
  out.add("BootParams", json::text_at(object, "BootParams"));
  const auto* os = json::object_at(object, "OS");
  if (const auto* all = os ? json::object_at(*os, "SupportedArchitectures") : nullptr)
    for (const auto& [arch, entry] : all->GetObject())
      out.add("BootParams of " + std::string(json::text(arch)), json::text_at(entry, "BootParams"));
  return out;
}

std::vector<std::string> failure_texts(const parse_report& report) {
  std::vector<std::string> out;
  out.reserve(report.failures.size());
  for (const auto& failure : report.failures)
    out.push_back(std::string("Template ") + failure.what());
  return out;
}

} // namespace

std::vector<std::string> template_syntax_defects(const kind& desc, const json::value& object) {
  auto report = parse_templates(desc.name, object);
  std::erase_if(report.failures,
                [](const gt::error& one) { return one.kind() == gt::error_kind::unavailable; });
  return failure_texts(report);
}

void require_parsable_templates(const kind& desc, const json::value* before, const json::value& after,
                                bool in_pack) {
  const auto defects = [&](const json::value& object) {
    return in_pack ? template_syntax_defects(desc, object)
                   : failure_texts(parse_templates(desc.name, object));
  };
  auto found = defects(after);
  if (before && !found.empty())
    subtract_texts(found, defects(*before));
  const auto key = key_of(desc, after);
  for (auto& text : found)
    text.insert(0, key + ": ");
  refuse_invalid(desc, key, std::move(found));
}

std::vector<std::string> template_warnings(std::string_view kind, const json::value& object,
                                           const std::function<bool(std::string_view id)>& has_template) {
  const auto report = parse_templates(kind, object);
  auto out = failure_texts(report);
  for (auto& text : out)
    text += "; it is stored, but rendering it will fail";
  if (!report.has_definitions)
    for (const auto& name : report.included)
      if (!report.entry_names.contains(name) && !has_template(name))
        out.push_back("The included template " + name +
                      " does not exist; rendering fails unless another template defines it");
  return out;
}

} // namespace holdfast::api
