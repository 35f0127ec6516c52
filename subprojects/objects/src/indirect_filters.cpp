#include "objects/indirect_filters.hpp"

#include "objects/model/caller.hpp"
#include "objects/text/stored_json.hpp"
#include "objects/text/text_trim.hpp"
#include "util/work_meter.hpp"

namespace holdfast::api {
namespace {

/// Of all stored filters that one query names: about what a client could have written into it by himself.
constexpr std::size_t longest_named_filters = std::size_t{16} << 10U;

[[noreturn]] void refuse_query(const kind& desc, std::string text,
                               unsigned code = http_status::not_acceptable) {
  throw api_error({std::string(desc.name), "", "GET", {std::move(text)}, code});
}

void add_named_filter(const kind& desc, const std::string& name, const msg::object_view& view,
                      const identity& asker, std::size_t& bytes, owned_query& out) {
  const bool shown = asker.may("filters", "get", name) && !asker.hidden("filters", name);
  const auto named = json::parse_stored(shown ? view.get("filters", name) : nullptr);
  if (!named)
    refuse_query(desc, "Filter " + name + " does not exist");
  for (const auto& one : json::member(*named, "Queries")->GetArray()) {
    msg::work_meter::spend(8);
    const auto op = json::text_at(one, "Op");
    out.emplace_back(json::text_at(one, "Name"), std::string(op.empty() ? "Eq" : op) + '(' +
                                                     std::string(json::text_at(one, "Value")) + ')');
    bytes += out.back().first.size() + out.back().second.size();
    if (bytes > longest_named_filters)
      refuse_query(desc, "The filters that this query names are longer than 16 KiB in all");
  }
}

} // namespace

void add_filter_text(const kind& desc, std::string_view text, owned_query& out) {
  const auto equals = text.find('=');
  if (equals == std::string_view::npos)
    refuse_query(desc, "`" + std::string(text) + "` is not a valid filter: write it as Name=Eq(value)");
  out.emplace_back(text.substr(0, equals), text.substr(equals + 1));
}

owned_query spelled_out(const kind& desc, query_pairs query, const msg::object_view& view,
                        const identity& asker) {
  owned_query out;
  std::size_t bytes = 0;
  for (const auto& [key, text] : query) {
    if (key == "filter") {
      if (!text.empty())
        add_named_filter(desc, text, view, asker, bytes, out);
    } else if (key != "raw") {
      out.emplace_back(key, text);
    } else if (text.find("{{") != std::string::npos) {
      refuse_query(desc, "The filter `raw` must be rendered, and this server does not render filters",
                   http_status::not_implemented);
    } else {
      for (const auto one : parts_of(text, ' '))
        add_filter_text(desc, one, out);
    }
  }
  return out;
}

} // namespace holdfast::api
