#include "objects/filters.hpp"

#include "objects/model/model.hpp"
#include "objects/name_rules.hpp"
#include "objects/object_records.hpp"
#include "objects/text/ipv4_range.hpp"
#include "util/http_status.hpp"
#include "util/limit_values.hpp"
#include "util/timestamp.hpp"
#include "util/uuid.hpp"
#include "util/values.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <fmt/format.h>

namespace holdfast::api {
namespace {

std::vector<std::string> split(std::string_view text, char at) {
  std::vector<std::string> out;
  for (std::size_t from = 0; from <= text.size();) {
    const auto end = std::min(text.find(at, from), text.size());
    out.emplace_back(text.substr(from, end - from));
    from = end + 1;
  }
  return out;
}

std::optional<filter_op> op_named(std::string_view name) {
  static constexpr std::array<std::pair<std::string_view, filter_op>, 11> names = {
      {{"eq", filter_op::eq},
       {"ne", filter_op::ne},
       {"lt", filter_op::lt},
       {"lte", filter_op::lte},
       {"gt", filter_op::gt},
       {"gte", filter_op::gte},
       {"re", filter_op::re},
       {"between", filter_op::between},
       {"except", filter_op::except},
       {"in", filter_op::in},
       {"nin", filter_op::nin}}};
  const auto wanted = util::to_lower(name);
  for (const auto& [known, op] : names)
    if (known == wanted)
      return op;
  return std::nullopt;
}

bool takes_list(filter_op op) {
  return op == filter_op::between || op == filter_op::except || op == filter_op::in || op == filter_op::nin;
}

msg::failure<error_body> refused(const kind& desc, std::string_view method, std::string message) {
  return msg::failure(error_body{
      std::string(desc.name), "", std::string(method), {std::move(message)}, http_status::not_acceptable});
}

/// Reads one argument as the index's type wants it; an error is the text of the refusal.
msg::result<filter_value> typed(const index_desc& index, const std::string& text) {
  if (index.type == "boolean") {
    const auto flag = util::parse_bool(text);
    if (!flag)
      return msg::failure(std::string(index.name) + " must be true or false");
    return filter_value(*flag);
  }
  if (index.type == "UUID string") {
    if (!msg::is_uuid(text))
      return msg::failure("Invalid UUID: " + text);
    return filter_value(util::to_lower(text));
  }
  if (index.type == "IP Address") {
    if (!is_address(text))
      return msg::failure("Invalid address: " + text);
    return filter_value(address_key(text).value_or(text));
  }
  if (index.type == "CIDR Address" && !parse_ipv4_network(text))
    return msg::failure("Invalid subnet CIDR: " + text);
  if (index.type == "dateTime" || index.type == "Date/Time string") {
    const auto time = util::parse_timestamp(text);
    if (!time || !time->has_zone)
      return msg::failure("Invalid time: " + text);
    return filter_value(instant{time->seconds, time->nanoseconds});
  }
  return filter_value(index.path == "HardwareAddrs" ? normal_hardware_address(text) : text);
}

/// A param's argument is JSON when it reads as JSON, else text.
filter_value loose(const std::string& text) {
  const auto doc = json::parse(text, {.bytes = 4096, .depth = 32});
  if (doc && !doc->IsNull())
    return param_value(*doc);
  return text;
}

msg::result<filter> build_filter(const index_desc* index, std::string_view name, std::string_view text) {
  auto call = parse_filter_value(text);
  filter out;
  out.index = index;
  out.op = call.op;
  if (!index)
    out.param = name;
  if (call.op == filter_op::re) {
    if (index && !index->regex)
      return msg::failure("Cannot use Re with index " + std::string(name));
    auto made = text_pattern::compile(call.args.front());
    if (!made)
      return msg::failure("Invalid regular expression for " + std::string(name) + ": " + made.error());
    out.pattern = std::move(*made);
    return out;
  }
  if ((call.op == filter_op::between || call.op == filter_op::except) && call.args.size() != 2)
    return msg::failure(std::string(name) + (call.op == filter_op::between ? ": Between" : ": Except") +
                        " needs two values");
  if (index && index->type == "list" && (call.op == filter_op::eq || call.op == filter_op::ne))
    call.args = split(call.args.front(), ',');
  for (const auto& arg : call.args) {
    if (!index) {
      out.args.push_back(loose(arg));
      const auto* unquoted = arg.starts_with('"') ? std::get_if<std::string>(&out.args.back()) : nullptr;
      out.texts.push_back(unquoted ? *unquoted : arg);
      continue;
    }
    auto one = typed(*index, arg);
    if (!one)
      return msg::failure(one.error());
    out.args.push_back(std::move(*one));
  }
  return out;
}

std::optional<std::int64_t> whole_number(std::string_view text) {
  std::int64_t out = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(out) : std::nullopt;
}

void add_query_warning(list_query& query, std::string text) {
  constexpr std::size_t most_warnings = 4; // proxies limit the size of headers
  if (query.warnings.size() < most_warnings)
    query.warnings.push_back(std::move(text));
}

/// Fills `out` from a key that is a meta-filter. False when the key is none; a refusal goes to `why`.
bool read_meta(const kind& desc, std::string_view key, std::string_view wanted, list_query& out,
               std::string& why) {
  if (key == "sort" || key == "group-by") {
    out.sort = desc.index(wanted);
    if (!out.sort)
      why = "Not an index: " + std::string(wanted);
    else if (key == "sort" ? out.sort->unordered : out.sort->type == "list")
      why = "Not sortable: " + std::string(wanted);
  } else if (key == "reverse" || key == "reduced" || key == "range-only") {
    const auto flag = util::parse_bool(wanted);
    if (!flag && !wanted.empty())
      add_query_warning(out, std::string(key) + " must be true or false, and was read as false");
    (key == "reverse"   ? out.reverse
     : key == "reduced" ? out.reduced
                        : out.counts_only) = flag.value_or(false);
  } else if (key == "offset" || key == "limit") {
    const bool limit = key == "limit";
    const auto n = whole_number(wanted);
    if (!n)
      why = std::string(limit ? "Limit" : "Offset") + " must be a number";
    else if (*n < 0)
      why = std::string(limit ? "Limit" : "Offset") + " cannot be negative";
    else if (limit)
      out.limit = static_cast<std::size_t>(*n);
    else
      out.offset = static_cast<std::size_t>(*n);
  } else if (key == "slim") {
    for (const auto& entry : split(util::to_lower(wanted), ',')) {
      const auto part = util::trim(entry);
      if (!part.empty() && part != "meta" && part != "params")
        add_query_warning(out, "slim takes Meta and Params, and ignores " + entry);
      out.slim_meta = out.slim_meta || part == "meta";
      out.slim_params = out.slim_params || part == "params";
    }
  } else if (key == "params") {
    out.only_params = desc.has_params;
    out.params = split(wanted, ',');
  } else {
    return false;
  }
  return true;
}

bool is_transport_key(std::string_view key) {
  constexpr std::array<std::string_view, 8> keys = {"decode", "consistency", "force",     "aggregate",
                                                    "token",  "expand",      "commented", "exclude-self"};
  return std::find(keys.begin(), keys.end(), key) != keys.end();
}

const json::value* at_path(const json::value& object, std::string_view path) {
  const json::value* at = &object;
  while (at && !path.empty()) {
    const auto end = std::min(path.find('/'), path.size());
    at = json::member(*at, path.substr(0, end));
    path.remove_prefix(std::min(end + 1, path.size()));
  }
  return at;
}

bool ordered_match(filter_op op, const std::vector<filter_value>& args, const filter_value& v) {
  const auto same = [&](const filter_value& a) { return !less_value(a, v) && !less_value(v, a); };
  switch (op) {
  case filter_op::eq:
    return same(args[0]);
  case filter_op::ne:
    return !same(args[0]);
  case filter_op::lt:
    return less_value(v, args[0]);
  case filter_op::lte:
    return !less_value(args[0], v);
  case filter_op::gt:
    return less_value(args[0], v);
  case filter_op::gte:
    return !less_value(v, args[0]);
  case filter_op::between:
    return !less_value(v, args[0]) && !less_value(args[1], v);
  case filter_op::except:
    return less_value(v, args[0]) || less_value(args[1], v);
  case filter_op::in:
    return std::any_of(args.begin(), args.end(), same);
  case filter_op::nin:
    return std::none_of(args.begin(), args.end(), same);
  case filter_op::re:
    return false;
  }
  return false;
}

bool negative(filter_op op) {
  return op == filter_op::ne || op == filter_op::nin || op == filter_op::except;
}

filter_op positive(filter_op op) {
  return op == filter_op::ne ? filter_op::eq : op == filter_op::nin ? filter_op::in : filter_op::between;
}

bool matches_one(const filter& f, filter_op op, const filter_value& v) {
  if (op != filter_op::re)
    return ordered_match(op, f.args, v);
  const auto* text = std::get_if<std::string>(&v);
  return text && f.pattern->found_in(*text);
}

/// A list matches when any element does; Eq wants all of its values there (API-12). Negative operators say the
/// opposite. Maps stand for their keys.
bool matches_list(const filter& f, const json::value* found) {
  const bool inverted = negative(f.op);
  const filter_op op = inverted ? positive(f.op) : f.op;
  std::vector<filter_value> elements;
  if (found && found->IsArray())
    for (const auto& item : found->GetArray())
      elements.emplace_back(f.index && f.index->path == "HardwareAddrs"
                                ? normal_hardware_address(json::text(item))
                                : std::string(json::text(item)));
  if (found && found->IsObject())
    for (auto m = found->MemberBegin(); m != found->MemberEnd(); ++m)
      elements.emplace_back(std::string(json::text(m->name)));
  msg::work_meter::spend(elements.size() * f.args.size());
  const auto is_there = [&](const filter_value& v) {
    return std::ranges::find(elements, v) != elements.end();
  };
  const auto fits = [&](const filter_value& v) { return matches_one(f, op, v); };
  return (op == filter_op::eq ? std::ranges::all_of(f.args, is_there)
                              : std::ranges::any_of(elements, fits)) != inverted;
}

/// A range of addresses equals each address in it. Requirement: API-28.
bool matches_range(const filter& f, const json::value& object) {
  const auto start = json::text_at(object, f.index->path);
  auto first = address_key(start);
  auto last = address_key(json::text_at(object, f.index->range_end));
  if (const auto network = parse_ipv4_network(start)) {
    first = fmt::format("{:08X}", network->first);
    last = fmt::format("{:08X}", network->last);
  }
  if (!first || !last)
    return negative(f.op);
  const auto inside = std::ranges::find_if(f.args, [&](const filter_value& v) {
    const auto& key = std::get<std::string>(v);
    return key.size() == first->size() && *first <= key && key <= *last;
  });
  return matches_one(f, f.op, inside == f.args.end() ? filter_value(*first) : *inside);
}

/// The arguments are read as the type of the stored value. Values of different types are unequal and have no order.
bool matches_by_stored_type(const filter& f, const json::value& stored) {
  const auto v = param_value(stored);
  if (f.op == filter_op::re)
    return matches_one(f, f.op, v);
  msg::work_meter::spend(f.args.size());
  std::vector<filter_value> args;
  for (std::size_t at = 0; at < f.args.size(); ++at) {
    if (stored.IsString())
      args.emplace_back(f.texts[at]);
    else if (const auto flag = stored.IsBool() ? util::parse_bool(f.texts[at]) : std::nullopt)
      args.emplace_back(*flag);
    else if (f.args[at].index() == v.index())
      args.push_back(f.args[at]);
    else if (f.op != filter_op::in && f.op != filter_op::nin)
      return negative(f.op);
  }
  return ordered_match(f.op, args, v);
}

/// The path of the field that a filter names, or an empty string. A filter on Secret would let clients guess it.
std::string filtered_field(const kind& desc, const std::string& name) {
  if (name.starts_with("Meta."))
    return "Meta/" + name.substr(name.find('.') + 1);
  const bool own =
      name != "Secret" && std::ranges::find(desc.fields, name, &field::name) != desc.fields.end();
  return own || name == "Validated" || name == "Errors" ? name : std::string();
}

bool matches(const filter& f, const json::value& object) {
  if (!f.index) {
    bool is_field = false;
    const auto* found = param_or_field(f, object, is_field);
    if (found && is_field && found->IsArray())
      return matches_list(f, found);
    return found ? matches_by_stored_type(f, *found) : negative(f.op);
  }
  if (!f.index->range_end.empty())
    return matches_range(f, object);
  if (f.index->type == "list")
    return matches_list(f, at_path(object, f.index->path));
  return matches_one(f, f.op, index_value(*f.index, object));
}

} // namespace

filter_call parse_filter_value(std::string_view text) {
  const auto open = text.find('(');
  if (open != std::string_view::npos && text.back() == ')') {
    if (const auto op = op_named(text.substr(0, open))) {
      const auto inner = text.substr(open + 1, text.size() - open - 2);
      if (takes_list(*op))
        return {*op, split(inner, ',')};
      return {*op, {std::string(inner)}};
    }
  }
  return {filter_op::eq, {std::string(text)}};
}

msg::result<list_query, error_body> parse_list_query(const kind& desc, query_pairs query,
                                                     std::string_view method) {
  list_query out;
  std::size_t patterns = 0;
  for (const auto& [key, value] : query) {
    std::string why;
    const auto* index = desc.index(key);
    // An index comes before a meta-filter of the same name.
    if (!index && read_meta(desc, key, value, out, why)) {
      if (!why.empty())
        return refused(desc, method, why);
      continue;
    }
    if (!index && is_transport_key(key))
      continue;
    if (!index && !desc.has_params)
      return refused(desc, method, "Filter not found: " + key);
    constexpr std::string_view of_params = "Params.";
    auto made = build_filter(index, key.starts_with(of_params) ? key.substr(of_params.size()) : key, value);
    if (!made)
      return refused(desc, method, made.error());
    if (!index && !key.starts_with(of_params)) {
      made->field = filtered_field(desc, key);
      made->may_be_misspelled = made->field.empty();
    }
    out.filters.push_back(std::move(*made));
    const auto most = msg::limit_of::pattern_filters;
    if (out.filters.back().pattern && ++patterns > most)
      return refused(desc, method, "At most " + std::to_string(most) + " filters may use Re");
  }
  return out;
}

bool names_nothing(const filter& f, const msg::object_view& view) {
  const auto stop = [](const kind&, std::string_view, json::document&) { return false; };
  return f.may_be_misspelled && !installed_model().params.is_defined(view, f.param) &&
         each_param_holder(view, f.param, stop);
}

void warn_of_misspelled_filter(list_query& query, const msg::object_view& view) {
  const auto unknown = std::ranges::find_if(
      query.filters, [&](const filter& one) { return negative(one.op) && names_nothing(one, view); });
  if (unknown != query.filters.end())
    query.warnings.push_back(fmt::format("no field or param is named {0}, so its filter matches every "
                                         "object. Check its spelling, or write Params.{0}",
                                         unknown->param));
}

bool passes(const std::vector<filter>& filters, const json::value& object) {
  msg::work_meter::spend(filters.size());
  return std::all_of(filters.begin(), filters.end(), [&](const filter& f) { return matches(f, object); });
}

filter_value param_value(const json::value& v) {
  if (v.IsBool())
    return v.GetBool();
  if (v.IsNumber())
    return json::exact_number(v);
  if (v.IsString())
    return std::string(json::text(v));
  return json::compact(v);
}

const json::value* param_or_field(const filter& f, const json::value& object, bool& is_field) {
  const auto* params = json::member(object, "Params");
  const auto* found = params ? json::member(*params, f.param) : nullptr;
  is_field = !found && !f.field.empty();
  if (!is_field)
    return found;
  const auto* meta = f.field.starts_with("Meta/") ? json::member(object, "Meta") : &object;
  return meta ? json::member(*meta, std::string_view(f.field).substr(f.field.find('/') + 1)) : nullptr;
}

filter_value index_value(const index_desc& index, const json::value& object) {
  const auto* found = at_path(object, index.path);
  if (index.type == "boolean")
    return found && (found->IsTrue() || (found->IsArray() && !found->Empty()));
  if (!found)
    return std::string();
  if (found->IsNumber())
    return json::exact_number(*found);
  const std::string text(json::text(*found));
  if (index.type == "dateTime" || index.type == "Date/Time string")
    return parse_time(text).value_or(*parse_time(zero_time));
  if (index.type == "IP Address")
    return address_key(text).value_or(text);
  return text;
}

bool less_value(const filter_value& a, const filter_value& b) {
  return a < b;
}

void reshape(const list_query& query, const kind& desc, json::value& object, json::allocator& memory) {
  bool touched = false;
  if (query.slim_meta && desc.has(meta_group)) {
    json::set_member(object, "Meta", json::value(rapidjson::kObjectType), memory);
    touched = true;
  }
  if (desc.has_params && query.only_params) {
    json::value kept(rapidjson::kObjectType);
    auto* params = json::member(object, "Params");
    for (const auto& name : query.params)
      if (auto* found = params ? json::member(*params, name) : nullptr)
        if (!json::member(kept, name))
          kept.AddMember(json::make_text(name, memory), *found, memory);
    json::set_member(object, "Params", std::move(kept), memory);
    touched = true;
  } else if (desc.has_params && query.slim_params) {
    json::set_member(object, "Params", json::value(rapidjson::kObjectType), memory);
    touched = true;
  }
  if (touched && desc.has(partialed))
    json::set_member(object, "Partial", json::value(true), memory);
  if (query.decode)
    query.decode(object, memory);
  if (query.reduced)
    for (const char* name : {"Validated", "Available", "Errors", "ReadOnly", "Endpoint", "Bundle"})
      object.EraseMember(name);
}

} // namespace holdfast::api
