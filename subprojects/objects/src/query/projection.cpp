#include "objects/query/projection.hpp"

#include "util/work_meter.hpp"

#include <algorithm>

namespace holdfast::api {

std::string json_escaped(std::string_view text) {
  return std::string(json::unquoted(json::quoted(text)));
}

projection projection::all_fields() {
  projection out;
  out.add_all_fields();
  return out;
}

void projection::add_field(std::string_view path) {
  const auto name = path.substr(0, path.find('/'));
  if (!name.empty() && name != "Params" && !has_field(name))
    fields_.push_back(name);
}

void projection::add_param(std::string_view name) {
  params_[json_escaped(name)] = true;
}

void projection::add_param_name(std::string_view name) {
  params_.emplace(json_escaped(name), false);
}

bool projection::has_field(std::string_view name) const {
  return all_fields_ || std::ranges::find(fields_, name) != fields_.end();
}

void projection::append_params(const msg::object_record& object, std::string& text) const {
  if (const auto all = all_params_ ? msg::params_text(object) : ""; !all.empty()) {
    text += all;
    return;
  }
  const auto append = [&text](std::string_view name, std::string_view raw) {
    text.append(text.back() == '{' ? "\"" : ",\"").append(name).append("\":").append(raw);
  };
  text += '{';
  if (all_param_names_) // the parser keeps the last of two equal names
    msg::each_param_name(object, [&](std::string_view name) { append(name, "null"); });
  for (const auto& [name, with_value] : params_) {
    msg::work_meter::spend(16);
    if (auto found = msg::find_param(object, name))
      append(name, with_value ? found->take_value() : "null");
  }
  text += '}';
}

json::document projection::parse(const msg::object_record& object, json::allocator* memory) const {
  const auto skipped = object.offsets().empty() ? 0 : msg::params_text(object).size();
  msg::work_meter::spend((object.json.size() - skipped) / 16);
  std::string text;
  if (all_fields_) {
    const auto [before, after] = split_at_params(object);
    text = before;
    if (!after.empty())
      append_params(object, text);
    text += after;
  } else {
    text = R"({"Params":)";
    append_params(object, text);
    auto missing = fields_.size();
    if (missing > 0)
      msg::each_field(object, [&](const json::raw_member& one) {
        if (has_field(one.name)) {
          text.append(",\"").append(one.name).append("\":").append(one.value);
          --missing;
        }
        return missing > 0;
      });
    text += '}';
  }
  auto parsed = json::parse(text, {}, memory);
  return parsed && parsed->IsObject() ? std::move(*parsed) : json::document(rapidjson::kObjectType);
}

std::pair<std::string_view, std::string_view> split_at_params(const msg::object_record& object) {
  const auto params = msg::params_text(object);
  if (params.empty())
    return {object.json, {}};
  const auto start = static_cast<std::size_t>(params.data() - object.json.data());
  return {object.json.substr(0, start), object.json.substr(start + params.size())};
}

std::string with_params_of(const msg::object_record& source, std::string_view text) {
  const auto params = msg::params_text(source);
  msg::work_meter::spend(params.size() / 32);
  const msg::object_ref target(text, {});
  const auto [before, after] = split_at_params(*target);
  return params.empty() || after.empty() ? std::string(text)
                                         : std::string(before).append(params).append(after);
}

} // namespace holdfast::api
