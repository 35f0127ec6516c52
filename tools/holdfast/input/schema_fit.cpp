#include "tools/holdfast/input/schema_fit.hpp"

#include "util/json_value.hpp"

#include <rapidjson/pointer.h>

#include <algorithm>

namespace holdfast::cli {

namespace {

class fit_search {
public:
  fit_search(const value& root, rapidjson::Type type) : root_(root), type_(type) {}

  schema_fit of(const value& schema) {
    if (!schema.IsObject() || --visits_left_ < 0)
      return schema_fit::allowed;
    if (const auto reference = json::text_at(schema, "$ref"); !reference.empty()) {
      const rapidjson::Pointer path(reference.data(), reference.size());
      const auto* target = path.IsValid() ? path.Get(root_) : nullptr;
      return target ? of(*target) : schema_fit::allowed;
    }
    if (const auto listed = is_listed(schema))
      return *listed ? schema_fit::described : schema_fit::refused;
    if (by_keywords(schema) == schema_fit::described)
      return schema_fit::described;
    for (const char* keyword : {"anyOf", "oneOf"})
      if (const auto fits = of_each(schema, keyword); !fits.empty())
        return std::ranges::max(fits);
    if (const auto fits = of_each(schema, "allOf"); !fits.empty())
      return std::ranges::min(fits) == schema_fit::refused ? schema_fit::refused : std::ranges::max(fits);
    return by_keywords(schema);
  }

private:
  std::vector<schema_fit> of_each(const value& schema, const char* keyword) {
    std::vector<schema_fit> out;
    for (const auto& part : json::array_at(schema, keyword))
      out.push_back(of(part));
    return out;
  }

  /// Nothing if the schema lists neither types nor values.
  [[nodiscard]] std::optional<bool> is_listed(const value& schema) const {
    const auto* name = type_ == rapidjson::kObjectType  ? "object"
                       : type_ == rapidjson::kArrayType ? "array"
                                                        : "string";
    if (const auto types = json::array_at(schema, "type"); !types.empty())
      return std::ranges::any_of(types, [name](const value& one) { return one == name; });
    if (const auto* type = json::member(schema, "type"))
      return *type == name;
    if (const auto values = json::array_at(schema, "enum"); !values.empty())
      return std::ranges::any_of(values, [this](const value& one) { return one.GetType() == type_; });
    if (const auto* only = json::member(schema, "const"))
      return only->GetType() == type_;
    return std::nullopt;
  }

  /// These keywords let other types pass, but their author expects a map or a list.
  [[nodiscard]] schema_fit by_keywords(const value& schema) const {
    const auto has = [&schema](std::initializer_list<const char*> keywords) {
      return std::ranges::any_of(keywords, [&schema](const char* one) { return schema.HasMember(one); });
    };
    if (type_ == rapidjson::kStringType)
      return has({"properties", "items"}) ? schema_fit::refused : schema_fit::allowed;
    const bool described =
        type_ == rapidjson::kObjectType
            ? has({"properties", "required", "additionalProperties", "patternProperties", "propertyNames",
                   "minProperties", "maxProperties", "dependencies"})
            : has({"items", "additionalItems", "contains", "minItems", "maxItems", "uniqueItems"});
    return described ? schema_fit::described : schema_fit::allowed;
  }

  const value& root_;
  rapidjson::Type type_;
  int visits_left_ = 1000; ///< references can form cycles
};

} // namespace

schema_fit fit_of(const value& schema, rapidjson::Type type) {
  return fit_search(schema, type).of(schema);
}

} // namespace holdfast::cli
