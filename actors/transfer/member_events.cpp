#include "actors/transfer/member_events.hpp"

#include "store/file_path.hpp"
#include "util/json_text.hpp"
#include "util/wall_clock.hpp"

#include <memory>
#include <utility>
#include <vector>

namespace holdfast::transfer {

namespace {

void tell_watchers(const msg::notice_sink_actor& watchers, const char* action, const std::string& key,
                   msg::notice_fields object) {
  if (!watchers)
    return;
  msg::notice out;
  out.time = {msg::wall_ms()};
  out.type = "files";
  out.action = action;
  out.key = key;
  out.object = std::move(object);
  caf::anon_send(watchers, msg::notice_atom::value, std::make_shared<const msg::notice>(std::move(out)));
}

} // namespace

void tell_full(const msg::notice_sink_actor& watchers, const std::string& member,
               const msg::files_state& now) {
  tell_watchers(
      watchers, "full", member,
      {{"ConsensusID", member}, {"FreeBytes", now.free_bytes}, {"MissingBytes", now.missing_bytes}});
}

void tell_complete(const msg::notice_sink_actor& watchers, const std::string& member,
                   const msg::files_state& now) {
  tell_watchers(watchers, "complete", member,
                {{"ConsensusID", member}, {"Names", now.names}, {"Bytes", now.bytes}});
}

void tell_bad(const msg::notice_sink_actor& watchers, const std::string& member, const msg::blob_id& id,
              const file_table& names) {
  std::vector<std::string> paths;
  for (const auto& name : names.names_of(id)) {
    const auto shown = msg::public_name(name.prefix);
    paths.push_back(std::string(shown.empty() ? name.prefix : shown) + "/" + name.key);
  }
  const auto hex = to_string(id);
  tell_watchers(watchers, "bad", hex, {{"ConsensusID", member}, {"Sha256", hex}, {"Paths", paths}});
}

void tell_tree_change(const msg::notice_sink_actor& watchers, const std::string& member,
                      const std::string& path, const std::optional<msg::blob>& content) {
  const auto slash = path.find('/');
  if (!watchers || slash == std::string::npos ||
      msg::is_unpacked_name(msg::store_prefix(path.substr(0, slash)), path.substr(slash + 1)))
    return;
  msg::notice_fields object{{"ConsensusID", member}, {"Path", path.substr(slash)}};
  if (content)
    object.insert(object.end(), {{"Size", content->size}, {"Sha256", to_string(content->id)}});
  msg::notice out{{msg::wall_ms()},   path.substr(0, slash), content ? "placed" : "removed",
                  path.substr(slash), std::move(object),     true};
  caf::anon_send(watchers, msg::notice_atom::value, std::make_shared<const msg::notice>(std::move(out)));
}

} // namespace holdfast::transfer
