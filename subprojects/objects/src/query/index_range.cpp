#include "objects/query/index_range.hpp"

#include "objects/model/model.hpp"
#include "objects/object_records.hpp"
#include "store/derived/term_index.hpp"
#include "util/work_meter.hpp"

#include <algorithm>

namespace holdfast::api {

namespace {

std::size_t rows_before(const msg::object_view& view, const index_range& index, std::string_view row) {
  std::size_t low = 0;
  for (auto high = index.prefix.empty() ? index.rows.size() : view.count(index.prefix); low < high;) {
    const auto middle = low + (high - low) / 2;
    if (index.row_at(view, middle) < row)
      low = middle + 1;
    else
      high = middle;
  }
  return low;
}

} // namespace

std::pair<std::size_t, std::size_t> index_range::bounds(const msg::object_view& view) const {
  auto end = start;
  ++end.back();
  const auto first = rows_before(view, *this, start);
  return {first, rows_before(view, *this, end) - first};
}

std::string index_range::row_at(const msg::object_view& view, std::size_t position) const {
  msg::work_meter::spend(8);
  if (!prefix.empty())
    return view.key_at(prefix, position);
  const auto* row = rows.key_at(position);
  return row == nullptr ? std::string() : std::string(row->view());
}

void index_range::each_key(const msg::object_view& view, std::string_view from,
                           const std::function<bool(std::string_view key)>& visit) const {
  const auto each = [&](std::string_view row, const msg::object_ref& stored) {
    msg::work_meter::spend(32);
    return row.starts_with(start) &&
           visit(prefix == unique_prefix ? json::unquoted(stored->json) : row.substr(start.size()));
  };
  const auto first = start + std::string(from);
  if (!prefix.empty())
    return view.scan(prefix, first, each);
  rows.visit_from(first, [&each](const pmap::shared_string& row, const msg::object_ref& stored) {
    return each(row.view(), stored);
  });
}

void filter_rows::add(const msg::object_view& view, index_range range, bool all_pass) {
  const auto size = range.bounds(view).second;
  if (size == 0)
    return;
  count += size;
  exact = exact && all_pass;
  ranges.push_back(std::move(range));
}

std::vector<std::string> filter_rows::sorted_keys(const msg::object_view& view) const {
  std::vector<std::string> keys;
  for (const auto& range : ranges)
    range.each_key(view, "", [&keys](std::string_view key) {
      keys.emplace_back(key);
      return true;
    });
  if (ranges.size() > 1) {
    msg::work_meter::spend(keys.size() * 32);
    std::ranges::sort(keys);
  }
  return keys;
}

std::string index_term(std::string_view name, std::string_view escaped) {
  return std::string(name).append(1, '\0').append(escaped).append(1, '\0');
}

index_range term_range(std::string_view name, std::string_view text) {
  return {replay::term_index_prefix, index_term(name, json_escaped(text))};
}

std::optional<index_range> filter_range(const kind& desc, const filter& wanted) {
  if (!wanted.index || wanted.op != filter_op::eq ||
      (wanted.index->type != "string" && wanted.index->type != "boolean"))
    return std::nullopt;
  const auto path = wanted.index->path;
  const auto* flag = std::get_if<bool>(&wanted.args.front());
  const std::string text = flag ? (*flag ? "true" : "false") : std::get<std::string>(wanted.args.front());
  const auto& agents = installed_model().agents;
  if (desc.name == agents.kind && std::ranges::count(agents.indexed_fields, path) != 0)
    return term_range(path, text);
  const auto ref = std::ranges::find(desc.references, path, &reference::path);
  // Other kinds may refer to any text, including one that contains the separator.
  if (!desc.strict || ref == desc.references.end() || text.empty() || text.find('\n') != std::string::npos)
    return std::nullopt;
  return index_range{refs_prefix, ref_head(ref->target, text) + std::string(desc.name) + '\n'};
}

std::optional<index_range> sort_range(const kind& desc, const index_desc& sort,
                                      const msg::object_view& view) {
  if (!sort.unique || sort.type != "string" || desc.rule != key_rule::uuid) // a UUID needs no unescaping
    return std::nullopt;
  const index_range range{unique_prefix, unique_key(desc.name, sort.name, "")};
  // Empty values have no row.
  return range.bounds(view).second == view.count(desc.name) ? std::optional(range) : std::nullopt;
}

projection filtered_parts(std::span<const filter> filters) {
  projection out;
  for (const auto& one : filters) {
    if (!one.index) {
      out.add_param(one.param);
      out.add_field(one.field);
      if (one.field == "Params")
        out.add_all_params();
    } else if (one.index->path != "Params") {
      out.add_field(one.index->path);
      out.add_field(one.index->range_end);
    } else if (one.op == filter_op::eq || one.op == filter_op::ne || one.op == filter_op::in ||
               one.op == filter_op::nin) {
      for (const auto& name : one.args)
        out.add_param_name(std::get<std::string>(name));
    } else {
      out.add_all_param_names();
    }
  }
  return out;
}

} // namespace holdfast::api
