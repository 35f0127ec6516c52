// Evaluation of a JSON Schema (drafts 4 to 7) over a value. It recurses along the schema. References can make that
// deeper than the value is, hence the limit schema-depth.
#include "objects/text/text_pattern.hpp"
#include "rebar/params/param_schema.hpp"
#include "rebar/params/string_formats.hpp"
#include "util/limit_values.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <functional>
#include <map>
#include <numeric>
#include <utility>
#include <vector>

namespace holdfast::api {
namespace {

using json::value;

/// Where and how a value breaks its schema; the path begins at the innermost name.
struct breach {
  std::vector<std::string> path;
  std::string why;
};
using finding = std::optional<breach>;

/// Thrown when a schema's references have no end.
struct endless_schema {};
struct nested_too_deeply {};

std::string_view schema_type_word(const value& v) {
  if (v.IsNumber() && v.GetDouble() == std::floor(v.GetDouble()))
    return "integer";
  if (v.IsBool())
    return "boolean";
  return json::kind_word(v);
}

bool is_type(const value& word, std::string_view kind) {
  return json::text(word) == kind || (json::text(word) == "number" && kind == "integer");
}

finding broken(std::string_view keyword) {
  return breach{{}, "Does not satisfy " + std::string(keyword)};
}
finding broken_unless(bool good, std::string_view keyword) {
  return good ? finding() : broken(keyword);
}

int compare(const value& a, const value& b) {
  return json::exact_number(a) < json::exact_number(b) ? -1 : json::exact_number(a) > json::exact_number(b);
}

/// The magnitude of a number as digits × 10^exponent. For a double these are the shortest digits that read back as it.
std::pair<std::uint64_t, int> as_decimal(const value& v) {
  if (!v.IsDouble())
    return {static_cast<std::uint64_t>(std::abs(json::exact_number(v))), 0};
  std::array<char, 32> buffer{};
  std::to_chars(buffer.begin(), buffer.end(), std::abs(v.GetDouble()), std::chars_format::scientific);
  std::string text(buffer.data());
  std::erase(text, '.');
  const auto digits = text.find('e');
  return {std::stoull(text), std::stoi(text.substr(digits + 1)) - static_cast<int>(digits - 1)};
}

/// In decimal, where 0.3 is a multiple of 0.1. `step` is above 0.
bool is_multiple(const value& v, const value& step) {
  auto [digits, exponent] = as_decimal(v);
  auto [divisor, step_exponent] = as_decimal(step);
  for (; exponent < step_exponent && digits % 10 == 0; ++exponent)
    digits /= 10;
  for (; exponent > step_exponent; --exponent)
    divisor /= std::gcd(divisor, 10U);
  return exponent == step_exponent && digits % divisor == 0;
}

/// The same for equal values.
std::size_t hash_of(const value& v) {
  constexpr std::size_t factor = 1'099'511'628'211U;
  const auto text_hash = std::hash<std::string_view>();
  msg::work_meter::spend();
  std::size_t out = static_cast<std::size_t>(v.IsNumber() ? rapidjson::kNumberType : v.GetType());
  if (v.IsNumber())
    return out * factor ^ std::hash<double>()(v.GetDouble());
  if (v.IsString())
    return out * factor ^ text_hash(json::text(v));
  if (v.IsArray())
    for (const auto& item : v.GetArray())
      out = out * factor ^ hash_of(item);
  if (v.IsObject())
    for (auto m = v.MemberBegin(); m != v.MemberEnd(); ++m)
      out += text_hash(json::text(m->name)) * factor ^ hash_of(m->value); // in any order
  return out;
}

bool all_differ(const value& list) {
  std::vector<std::pair<std::size_t, const value*>> sorted;
  sorted.reserve(list.Size());
  for (const auto& item : list.GetArray())
    sorted.emplace_back(hash_of(item), &item);
  // Equal values have equal hashes, so only neighbours in this order are compared.
  std::sort(sorted.begin(), sorted.end());
  for (auto a = sorted.begin(); a != sorted.end(); ++a)
    for (auto b = a + 1; b != sorted.end() && b->first == a->first; ++b)
      if (json::equal(*a->second, *b->second))
        return false;
  return true;
}

std::size_t letters(std::string_view text) {
  constexpr auto continues = [](char c) { return (static_cast<unsigned char>(c) & 0xc0U) == 0x80U; };
  return text.size() - static_cast<std::size_t>(std::count_if(text.begin(), text.end(), continues));
}

/// Keywords that set a least or most number of something.
finding check_count(const value& schema, std::size_t count, std::string_view least, std::string_view most) {
  const auto* low = json::member(schema, least);
  const auto* high = json::member(schema, most);
  if (low && low->IsNumber() && count < json::exact_number(*low))
    return broken(least);
  return broken_unless(!high || !high->IsNumber() || count <= json::exact_number(*high), most);
}

finding check_number(const value& schema, const value& v) {
  const auto* low = json::member(schema, "minimum");
  const auto* high = json::member(schema, "maximum");
  const auto* step = json::member(schema, "multipleOf");
  if (low && low->IsNumber() && compare(v, *low) < (json::flag_at(schema, "exclusiveMinimum") ? 1 : 0))
    return broken("minimum");
  if (high && high->IsNumber() && compare(v, *high) > (json::flag_at(schema, "exclusiveMaximum") ? -1 : 0))
    return broken("maximum");
  if (const auto* above = json::member(schema, "exclusiveMinimum");
      above && above->IsNumber() && compare(v, *above) <= 0)
    return broken("exclusiveMinimum");
  if (const auto* below = json::member(schema, "exclusiveMaximum");
      below && below->IsNumber() && compare(v, *below) >= 0)
    return broken("exclusiveMaximum");
  return broken_unless(!step || !step->IsNumber() || step->GetDouble() <= 0 || is_multiple(v, *step),
                       "multipleOf");
}

class evaluation {
public:
  explicit evaluation(const value& root) : root_(root) {}

  finding match(const value& schema, const value& v) {
    msg::work_meter::spend();
    constexpr std::size_t most_frames = 512; // bounds the stack
    const auto outer = position_;
    position_ = {&v, outer.subject == &v ? outer.in_place + 1 : 1, outer.frames + 1};
    if (position_.in_place > msg::limit_of::schema_depth)
      throw endless_schema{};
    if (position_.frames > most_frames)
      throw nested_too_deeply{};
    auto found = match_here(schema, v);
    position_ = outer;
    return found;
  }

private:
  finding match_here(const value& schema, const value& v) {
    if (!schema.IsObject())
      return broken_unless(!schema.IsFalse(), "the schema false");
    // What stands beside a reference does not count (draft 4).
    if (const auto* to = json::member(schema, "$ref")) {
      const auto* target = schema_at(root_, json::text(*to));
      return target ? match(*target, v) : finding();
    }
    if (auto found = check_type(schema, v))
      return found;
    if (auto found = check_inside(schema, v))
      return found;
    if (const auto* list = json::member(schema, "enum"); list && list->IsArray())
      if (std::none_of(list->Begin(), list->End(), [&](const value& one) { return json::equal(one, v); }))
        return broken("enum");
    if (const auto* only = json::member(schema, "const"); only && !json::equal(*only, v))
      return broken("const");
    if (const auto* condition = json::member(schema, "if"))
      if (const auto* branch = json::member(schema, fits(*condition, v) ? "then" : "else"))
        if (auto found = match(*branch, v))
          return found;
    return check_combined(schema, v);
  }

  /// Compiled once for all items of a list.
  msg::result<text_pattern> compiled(std::string_view pattern) {
    constexpr std::size_t most_kept = 16;
    if (const auto known = patterns_.find(pattern); known != patterns_.end())
      return known->second;
    if (patterns_.size() == most_kept)
      patterns_.clear();
    return patterns_.emplace(pattern, text_pattern::compile(pattern)).first->second;
  }

  finding check_text(const value& schema, std::string_view text) {
    if (auto found = check_count(schema, letters(text), "minLength", "maxLength"))
      return found;
    if (const auto format = json::text_at(schema, "format");
        !format.empty() && !matches_format(format, text).value_or(true))
      return broken("format " + std::string(format));
    const auto* pattern = json::member(schema, "pattern");
    if (!pattern || !pattern->IsString())
      return std::nullopt;
    const auto made = compiled(json::text(*pattern));
    return broken_unless(!made || made->found_in(text), "pattern");
  }

  static finding check_type(const value& schema, const value& v) {
    const auto* type = json::member(schema, "type");
    const auto kind = schema_type_word(v);
    std::string expected;
    if (!type)
      return std::nullopt;
    if (type->IsString()) {
      if (is_type(*type, kind))
        return std::nullopt;
      expected = json::text(*type);
    } else if (type->IsArray()) {
      for (const auto& one : type->GetArray()) {
        if (is_type(one, kind))
          return std::nullopt;
        expected += (expected.empty() ? "" : "/") + std::string(json::text(one));
      }
    }
    return breach{{}, "Invalid type. Expected: " + expected + ", given: " + std::string(kind)};
  }

  finding check_inside(const value& schema, const value& v) {
    if (v.IsNumber())
      return check_number(schema, v);
    if (v.IsString())
      return check_text(schema, json::text(v));
    if (v.IsArray())
      return check_list(schema, v);
    return v.IsObject() ? check_object(schema, v) : std::nullopt;
  }

  bool fits(const value& schema, const value& v) { return !match(schema, v); }

  finding check_combined(const value& schema, const value& v) {
    const auto fitting = [&](std::string_view keyword) -> std::optional<std::pair<std::size_t, std::size_t>> {
      const auto* list = json::member(schema, keyword);
      if (!list || !list->IsArray() || list->Empty())
        return std::nullopt;
      const auto good =
          std::count_if(list->Begin(), list->End(), [&](const value& one) { return fits(one, v); });
      return std::pair(static_cast<std::size_t>(good), std::size_t{list->Size()});
    };
    if (const auto all = fitting("allOf"); all && all->first != all->second)
      return broken("allOf");
    if (const auto any = fitting("anyOf"); any && any->first == 0)
      return broken("anyOf");
    if (const auto one = fitting("oneOf"); one && one->first != 1)
      return broken("oneOf");
    const auto* none = json::member(schema, "not");
    return broken_unless(!none || !fits(*none, v), "not");
  }

  finding match_at(const value& schema, const value& v, std::string name) {
    auto found = match(schema, v);
    if (found)
      found->path.push_back(std::move(name));
    return found;
  }

  finding check_list(const value& schema, const value& v) {
    const auto* items = json::member(schema, "items");
    const auto* more = json::member(schema, "additionalItems");
    for (rapidjson::SizeType i = 0; items && i < v.Size(); ++i) {
      const bool listed = items->IsArray() && i < items->Size();
      const auto* rule = items->IsArray() ? (listed ? &(*items)[i] : more) : items;
      if (rule && rule->IsFalse())
        return broken("additionalItems");
      if (rule && rule->IsObject())
        if (auto found = match_at(*rule, v[i], std::to_string(i)))
          return found;
    }
    if (const auto* wanted = json::member(schema, "contains"))
      if (std::none_of(v.Begin(), v.End(), [&](const value& item) { return fits(*wanted, item); }))
        return broken("contains");
    if (auto found = check_count(schema, v.Size(), "minItems", "maxItems"))
      return found;
    return broken_unless(!json::flag_at(schema, "uniqueItems") || all_differ(v), "uniqueItems");
  }

  using rules = std::vector<std::pair<text_pattern, const value*>>;

  rules pattern_rules(const value& schema) {
    rules out;
    if (const auto* map = json::member(schema, "patternProperties"); map && map->IsObject())
      for (auto m = map->MemberBegin(); m != map->MemberEnd(); ++m)
        if (auto made = compiled(json::text(m->name)))
          out.emplace_back(std::move(*made), &m->value);
    return out;
  }

  finding check_object(const value& schema, const value& v) {
    const auto* properties = json::member(schema, "properties");
    const auto* others = json::member(schema, "additionalProperties");
    const auto patterns = pattern_rules(schema);
    for (auto m = v.MemberBegin(); m != v.MemberEnd(); ++m) {
      msg::work_meter::spend();
      const auto name = json::text(m->name);
      const auto* own = properties ? json::member(*properties, name) : nullptr;
      bool known = own != nullptr;
      if (own)
        if (auto found = match_at(*own, m->value, std::string(name)))
          return found;
      for (const auto& [pattern, rule] : patterns) {
        if (!pattern.found_in(name))
          continue;
        known = true;
        if (auto found = match_at(*rule, m->value, std::string(name)))
          return found;
      }
      if (!known && others && others->IsFalse())
        return broken("additionalProperties");
      if (!known && others)
        if (auto found = match_at(*others, m->value, std::string(name)))
          return found;
    }
    if (auto found = check_names(schema, v))
      return found;
    return check_count(schema, v.MemberCount(), "minProperties", "maxProperties");
  }

  static bool has_all(const value& v, const value& names) {
    return !names.IsArray() || std::all_of(names.Begin(), names.End(), [&](const value& name) {
      msg::work_meter::spend();
      return !name.IsString() || json::member(v, json::text(name));
    });
  }

  finding check_names(const value& schema, const value& v) {
    if (const auto* required = json::member(schema, "required"); required && !has_all(v, *required))
      return broken("required");
    if (const auto* names = json::member(schema, "propertyNames"))
      for (const auto& one : v.GetObject())
        if (!fits(*names, one.name))
          return broken("propertyNames");
    const auto* map = json::member(schema, "dependencies");
    if (map && map->IsObject())
      for (auto m = map->MemberBegin(); m != map->MemberEnd(); ++m) {
        if (!json::member(v, json::text(m->name)))
          continue;
        if (!has_all(v, m->value) || !fits(m->value, v))
          return broken("dependencies");
      }
    return std::nullopt;
  }

  const value& root_;
  struct {
    const value* subject = nullptr;
    std::size_t in_place = 0; ///< open schemas that apply to `subject`
    std::size_t frames = 0;   ///< all open schemas
  } position_;
  std::map<std::string_view, msg::result<text_pattern>> patterns_;
};

} // namespace

std::optional<std::string> schema_violation(const value& schema, const value& v) {
  finding found;
  try {
    found = evaluation(schema).match(schema, v);
  } catch (const nested_too_deeply&) {
    return "(root): Nested too deeply for its schema";
  } catch (const endless_schema&) {
    // An earlier version may have stored such a schema. It accepts everything.
    return std::nullopt;
  }
  if (!found)
    return std::nullopt;
  std::string at;
  for (auto name = found->path.rbegin(); name != found->path.rend(); ++name)
    at += (at.empty() ? "" : ".") + *name;
  return (at.empty() ? "(root)" : at) + ": " + found->why;
}

} // namespace holdfast::api
