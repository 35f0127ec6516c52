#include "objects/file_lists.hpp"

#include "store/file_path.hpp"
#include "util/json_text.hpp"
#include "util/json_value.hpp"
#include "util/work_meter.hpp"

#include <utility>

namespace holdfast::api {

namespace {

constexpr char after_slash = '/' + 1;

class name_list {
public:
  name_list(std::string_view prefix, std::string_view directory,
            const std::function<bool(std::string_view)>& readable)
      : prefix_(prefix), directory_(directory), readable_(readable) {}

  /// `stored` is the record of `path`, unless that is a directory.
  void add(std::string_view path, const msg::object_ref& stored) {
    const auto name = path.substr(directory_.size());
    text_ += text_.size() > 1 ? "," : "";
    if (!readable_) {
      text_ += json::quoted(name);
      return;
    }
    msg::json_object entry;
    entry.text("Name", name);
    const bool described = !path.ends_with('/') && readable_(shown_key(prefix_, path));
    if (const auto file = described ? msg::parse_file_record(stored->json) : std::nullopt)
      entry.number("Size", file->content.size).raw("ModifiedMs", std::to_string(file->time.ms));
    text_ += entry.take();
  }
  [[nodiscard]] std::string take() { return std::move(text_) + "]"; }

private:
  std::string_view prefix_;
  std::string_view directory_;
  const std::function<bool(std::string_view)>& readable_;
  std::string text_ = "[";
};

std::string list_below(const msg::object_view& view, std::string_view prefix, std::string_view directory,
                       const std::function<bool(std::string_view)>& visible, name_list& out) {
  const auto store = msg::store_prefix(prefix);
  std::string next;
  const auto visit = [&](std::string_view key, const msg::object_ref& stored) {
    msg::work_meter::spend();
    if (!key.starts_with(directory))
      return false;
    if (msg::is_unpacked_name(store, key) && key.starts_with(msg::unpacked_directory)) {
      next = msg::unpacked_directory;
      next.back() = after_slash;
      return false;
    }
    if (key != directory && visible(shown_key(prefix, key)))
      out.add(key, stored);
    return true;
  };
  view.scan(store, directory, visit);
  if (!next.empty())
    view.scan(store, std::string(next), visit);
  return out.take();
}

} // namespace

std::string list_files(const msg::object_view& view, std::string_view prefix, std::string_view directory,
                       bool all, const std::function<bool(std::string_view key)>& visible,
                       const std::function<bool(std::string_view key)>& readable) {
  name_list out(prefix, directory, readable);
  if (all)
    return list_below(view, prefix, directory, visible, out);
  const auto store = msg::store_prefix(prefix);
  for (std::string from(directory), next;; from = std::exchange(next, {})) {
    view.scan(store, from, [&](std::string_view key, const msg::object_ref& stored) {
      msg::work_meter::spend();
      if (!key.starts_with(directory))
        return false;
      const auto slash = key.find('/', directory.size());
      const auto entry = key.substr(0, slash == std::string_view::npos ? slash : slash + 1);
      if (key != directory && !msg::is_unpacked_name(store, key) && visible(shown_key(prefix, entry)))
        out.add(entry, stored);
      if (slash == std::string_view::npos)
        return true;
      next.assign(entry); // what is below a directory is passed over, however much it is
      next.back() = after_slash;
      return false;
    });
    if (next.empty())
      break;
  }
  return out.take();
}

std::optional<msg::file_record> find_file(const msg::object_view& view, std::string_view prefix,
                                          std::string_view path) {
  const auto object = view.get(msg::store_prefix(prefix), path);
  return object ? msg::parse_file_record(object->json) : std::nullopt;
}

std::string describe_file(std::string_view prefix, std::string_view path, const msg::blob& content) {
  return msg::json_object()
      .text("Path", shown_key(prefix, path))
      .number("Size", content.size)
      .text("Sha256", to_string(content.id))
      .take();
}

std::string describe_provider(std::string_view name) {
  constexpr std::uint64_t plugin_version = 4;
  return msg::json_object()
      .text("Name", name)
      .text("Version", "")
      .number("PluginVersion", plugin_version)
      .flag("AutoStart", false)
      .flag("HasPublish", false)
      .raw("AvailableActions", "[]")
      .raw("RequiredParams", "[]")
      .raw("OptionalParams", "[]")
      .raw("StoreObjects", "{}")
      .text("Documentation", "")
      .text("Content", "")
      .raw("Meta", "{}")
      .take();
}

std::string shown_key(std::string_view prefix, std::string_view path) {
  const bool provider = msg::store_prefix(prefix) == msg::providers_prefix;
  return (provider ? "" : "/") + std::string(path);
}

} // namespace holdfast::api
