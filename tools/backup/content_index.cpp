#include "tools/backup/content_index.hpp"

#include "util/base64.hpp"

#include <algorithm>

namespace holdfast::cli {

namespace {

std::string content_name(std::string_view prefix, std::string_view key) {
  return std::string(prefix.substr(1)) + "/" + std::string(key);
}

std::optional<std::string> logged_body(const replay::store_state& state, const msg::blob& what) {
  if (what.size == 0)
    return std::string();
  const auto* body = state.find(msg::bodies_prefix, to_string(what.id));
  return body != nullptr ? decode_body((*body)->json) : std::nullopt;
}

} // namespace

std::optional<std::string> decode_body(std::string_view json) {
  return json.size() < 2 ? std::nullopt : net::from_base64(json.substr(1, json.size() - 2));
}

run_content scan_content(const std::string& folder, const backup_run& run, const body_handler& on_body,
                         replay_watch watch) {
  run_content out;
  watch.name = [&](const replay::store_state& state, std::string_view prefix, std::string_view key,
                   std::string_view before, std::string_view after) {
    const auto index = state.applied_index;
    out.times[index] = static_cast<std::uint64_t>(std::max<std::int64_t>(state.time.ms, 0));
    for (const auto& what : msg::blobs_named_by(prefix, after)) {
      auto& use = out.uses[what.id];
      use.what = what;
      use.name = content_name(prefix, key);
      if (use.names++ == 0)
        use.ranges.push_back({std::max(index, run.first), run.last});
      const auto body = use.in_log || index < run.first ? std::nullopt : logged_body(state, what);
      use.in_log = use.in_log || body.has_value();
      if (body && on_body)
        on_body(what, *body);
    }
    for (const auto& what : msg::blobs_named_by(prefix, before)) {
      auto& use = out.uses.at(what.id);
      if (--use.names != 0)
        continue;
      use.ranges.back().to = index - 1;
      if (use.ranges.back().from >= index) // expired, or named and unnamed by one entry
        use.ranges.pop_back();
      if (use.ranges.empty())
        out.uses.erase(what.id);
    }
  };
  out.log = replay_run(run_path(folder, run.number), {run.last, std::nullopt}, watch);
  if (out.log.error.empty() && out.log.index < run.last)
    out.log.error = run_path(folder, run.number) + " ends at index " + std::to_string(out.log.index) +
                    " but must reach " + std::to_string(run.last);
  return out;
}

std::map<msg::blob, std::vector<std::string>> named_content(const msg::object_view& state) {
  std::map<msg::blob, std::vector<std::string>> out;
  for (const auto prefix : msg::naming_prefixes)
    state.scan(prefix, {}, [&](std::string_view key, const msg::object_ref& object) {
      if (names_needed_content(prefix, key))
        for (const auto& what : msg::blobs_named_by(prefix, object->json))
          out[what].push_back(content_name(prefix, key));
      return true;
    });
  return out;
}

} // namespace holdfast::cli
