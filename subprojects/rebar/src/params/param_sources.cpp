#include "rebar/params/param_sources.hpp"

#include "objects/error_body.hpp"
#include "objects/query/projection.hpp"
#include "util/limit_values.hpp"

#include <set>

namespace holdfast::api {
namespace {

class source_collector {
public:
  explicit source_collector(const msg::object_view& view) : view_(view) {}

  std::span<const json::value> counted_profiles(const json::value& object) {
    const auto most = msg::limit_of::merged_profiles;
    const auto profiles = json::array_at(object, "Profiles");
    references_ += profiles.size();
    if (references_ > most)
      throw api_error({"profiles",
                       "",
                       "GET",
                       {"More than " + std::to_string(most) +
                        " references to profiles, those of profiles included: too many to merge"},
                       http_status::unprocessable_content});
    return profiles;
  }

  /// Depth first, without recursion: profiles may form a chain of any length.
  void add(const object_name& root) {
    for (std::vector<object_name> pending{root}; !pending.empty();) {
      auto next = std::move(pending.back());
      pending.pop_back();
      auto stored = view_.get(next.prefix, next.key);
      if (!stored || !seen_.emplace(next.prefix, next.key).second)
        continue;
      json::small_memory memory;
      const auto doc = projection({"Profiles"}).parse(*stored, &memory.get());
      const auto profiles = counted_profiles(doc);
      for (auto name = profiles.rbegin(); name != profiles.rend(); ++name)
        pending.push_back({"profiles", std::string(json::text(*name))});
      sources_.push_back({std::move(next), std::move(stored), root});
    }
  }

  std::vector<param_source> take() { return std::move(sources_); }

private:
  const msg::object_view& view_;
  std::vector<param_source> sources_;
  std::set<std::pair<std::string, std::string>> seen_;
  std::uint64_t references_ = 0;
};

} // namespace

std::vector<param_source> inherited_param_sources(const msg::object_view& view, std::string_view prefix,
                                                  const json::value& object) {
  source_collector collector(view);
  for (const auto& profile : collector.counted_profiles(object))
    collector.add({"profiles", std::string(json::text(profile))});
  if (prefix == "machines")
    collector.add({"stages", json::string_at(object, "Stage")});
  collector.add({"profiles", "global"});
  return collector.take();
}

} // namespace holdfast::api
