#include "actors/transfer/transfer_names.hpp"

#include "actors/transfer/tree/tree_copies.hpp"
#include "crypto/digest.hpp"
#include "store/comparable_view.hpp"
#include "store/file_path.hpp"
#include "util/base64.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

namespace {

constexpr std::size_t most_shown = 16;
constexpr std::size_t most_looked_at = 1000;

bool prefix_moved(const msg::object_view* before, const msg::object_view& now, std::string_view prefix) {
  return before == nullptr || before->last_change(prefix) != now.last_change(prefix);
}

} // namespace

bool names_moved(const msg::object_view* before, const msg::object_view& now) {
  return std::ranges::any_of(msg::naming_prefixes,
                             [&](std::string_view prefix) { return prefix_moved(before, now, prefix); });
}

names_between compare_names(const msg::object_view* before, const msg::object_view& now) {
  names_between out;
  for (const auto prefix : msg::naming_prefixes) {
    if (!prefix_moved(before, now, prefix))
      continue;
    const auto note = [&](std::string_view key, const msg::object_record* old,
                          const msg::object_record* fresh) {
      if (!msg::may_name_blobs(prefix, key))
        return;
      name_change one;
      one.gone = fresh == nullptr;
      one.what = {std::string(prefix), std::string(key), fresh != nullptr ? fresh->rev : old->rev};
      if (fresh != nullptr)
        one.blobs = msg::blobs_named_by(prefix, fresh->json);
      for (const auto& [id, size] : one.blobs) {
        if (size <= msg::small_body && now.get(msg::bodies_prefix, to_string(id)))
          out.bodies.push_back(id);
      }
      for (const auto* version : {old, fresh}) {
        const auto record = version != nullptr ? msg::parse_file_record(version->json) : std::nullopt;
        if (record && record->content.size > largest_separate_copy)
          out.retimed.insert(record->content.id);
      }
      out.names.push_back(std::move(one));
    };
    dynamic_cast<const msg::comparable_view&>(now).scan_changes(before, prefix, note);
  }
  return out;
}

void add_shown_names(const file_table& table, const msg::blob_id& id, std::vector<std::string>& out) {
  for (const auto& name : table.names_of(id)) {
    const auto shown = msg::public_name(name.prefix);
    if (out.size() < most_shown)
      out.push_back((shown.empty() ? "log of job" : std::string(shown)) + "/" + name.key);
    else if (msg::is_unpacked_name(name.prefix, name.key)) // its ISO is unpacked again only if it is listed
      out.back() = std::string(shown) + "/" + name.key;
  }
}

std::vector<std::string> names_without_content(const file_table& table, const msg::object_view& view,
                                               const std::function<bool(const msg::blob_id&)>& may_exist) {
  std::vector<std::string> out;
  for (const auto& [what, first] : table.missing(most_looked_at)) {
    if (may_exist && may_exist(what.id))
      continue;
    if (what.size > msg::small_body || !view.get(msg::bodies_prefix, to_string(what.id)))
      add_shown_names(table, what.id, out);
  }
  return out;
}

std::optional<std::string> unchecked_body_of(const msg::object_view& view, const msg::blob_id& id) {
  const auto object = view.get(msg::bodies_prefix, to_string(id));
  const std::string_view text = object ? std::string_view(object->json) : std::string_view();
  if (text.size() < 2 || !text.starts_with('"') || !text.ends_with('"'))
    return std::nullopt;
  return net::from_base64(text.substr(1, text.size() - 2)); // JSON escapes nothing of base64
}

std::optional<small_content> small_body_of(const msg::object_view& view, const msg::blob_id& id) {
  auto bytes = unchecked_body_of(view, id);
  if (!bytes || net::sha256(*bytes) != id.sha256)
    return std::nullopt;
  return small_content{id, std::move(*bytes)};
}

} // namespace holdfast::transfer
