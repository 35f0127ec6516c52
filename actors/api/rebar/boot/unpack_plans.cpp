#include "actors/api/rebar/boot/unpack_plans.hpp"

#include "actors/api/files/commit_batch.hpp"
#include "objects/dependants/revalidation.hpp"
#include "objects/query/index_range.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/boot/images.hpp"
#include "util/json_text.hpp"

namespace holdfast::api {
namespace {

/// Later writes wait while every member applies a transaction.
constexpr std::size_t unpacked_names_a_write = 2000;

std::size_t names_below(const msg::object_view& view, std::string directory) {
  return index_range{msg::isos_prefix, std::move(directory)}.bounds(view).second;
}

std::string complete_record(const msg::object_view& view, const std::string& digest) {
  return msg::json_object().number("Names", names_below(view, unpacked_directory_of(digest))).take();
}

/// Plain ISO 9660 has only upper case, which Linux shows as lower case.
std::string layout_record(const msg::unpacked& content) {
  const auto has_lower_case = [](const msg::unpacked_file& file) {
    return std::ranges::any_of(file.path, [](char c) { return c >= 'a' && c <= 'z'; });
  };
  msg::json_object links;
  for (const auto& [link, target] : content.parent_links)
    links.text(link, target);
  return msg::json_object()
      .flag("UpperCase", std::ranges::none_of(content.files, has_lower_case))
      .raw("Links", links.take())
      .take();
}

/// The ISOs that bootenvs name and whose checksums match, by digest.
std::map<std::string, wanted_iso> wanted_isos(const msg::view_ptr& view) {
  std::map<std::string, wanted_iso> out;
  const transaction_draft store(view);
  view->scan("bootenvs", "", [&](std::string_view, const msg::object_ref& stored) {
    for (const auto& image : images_of(projection({"Name", "OS"}).parse(*stored))) {
      const auto iso = status_of_iso(store, image);
      if (iso.state == iso_state::absent || iso.state == iso_state::wrong_checksum)
        continue;
      auto& wanted = out[to_string(iso.content.id)];
      wanted.content = iso.content;
      wanted.names.insert(image.iso);
      wanted.failed = iso.state == iso_state::failed;
    }
    return true;
  });
  return out;
}

/// The digests that have a record or any file.
std::set<std::string> stored_digests(const msg::object_view& view) {
  std::set<std::string> out;
  view.scan(unpacked_prefix, "", [&out](std::string_view key, const msg::object_ref&) {
    out.emplace(key);
    return true;
  });
  for (std::string from(msg::unpacked_directory); !from.empty();)
    view.scan(msg::isos_prefix, std::exchange(from, {}), [&](std::string_view key, const msg::object_ref&) {
      if (!key.starts_with(msg::unpacked_directory))
        return false;
      key.remove_prefix(msg::unpacked_directory.size());
      const auto digest = key.substr(0, key.find('/'));
      if (digest == key || !msg::parse_blob_id(digest))
        return true;
      from = unpacked_directory_of(*out.emplace(digest).first);
      ++from.back();
      return false;
    });
  return out;
}

} // namespace

unpack_survey survey_isos(const msg::view_ptr& view, const std::set<std::string>& damaged) {
  unpack_survey out{wanted_isos(view), stored_digests(*view)};
  std::erase_if(out.unneeded, [&out](const std::string& digest) { return out.incomplete.contains(digest); });
  // A member of an earlier release lets users delete the files, so the record alone is no proof.
  std::erase_if(out.incomplete, [&](const auto& row) {
    const auto record = view->get(unpacked_prefix, row.first);
    return !damaged.contains(row.first) && record && record->json == complete_record(*view, row.first) &&
           view->get(layouts_prefix, row.first);
  });
  return out;
}

msg::transaction plan_unpacked_removal(const msg::view_ptr& view, const std::string& digest) {
  transaction_draft draft(view);
  if (draft.exists(unpacked_prefix, digest))
    draft.remove(unpacked_prefix, digest);
  else
    draft.expect_unchanged(unpacked_prefix, digest);
  if (draft.exists(layouts_prefix, digest))
    draft.remove(layouts_prefix, digest);
  // From the end, so that no directory goes before its files.
  const auto [first, count] = index_range{msg::isos_prefix, unpacked_directory_of(digest)}.bounds(*view);
  const auto removed = std::min(count, unpacked_names_a_write);
  for (auto at = first + count - removed; at < first + count; ++at)
    draft.remove(msg::isos_prefix, view->key_at(msg::isos_prefix, at));
  if (removed > 0 && names_below(*view, std::string(msg::unpacked_directory)) == removed + 1)
    draft.remove(msg::isos_prefix, msg::unpacked_directory);
  return draft.take();
}

std::vector<file_commit> commits_of_iso(const msg::blob& iso, const msg::unpacked& content) {
  const auto directory = unpacked_directory_of(to_string(iso.id));
  file_commit first;
  first.prefix = msg::public_name(msg::isos_prefix);
  first.holders = content.holders;
  commit_batch batch(std::move(first));
  batch.add(directory, {});
  std::vector<file_commit> out;
  for (const auto& file : content.files) {
    if (file.path.ends_with('/') || !msg::path_defect(directory + file.path).empty())
      continue;
    if (batch.full() || batch.commit().names.size() == unpacked_names_a_write) {
      out.push_back(batch.commit());
      batch.clear();
    }
    batch.add(directory + file.path, file.content);
  }
  out.push_back(batch.commit());
  return out;
}

msg::transaction plan_unpack_outcome(const msg::view_ptr& view, const msg::blob& iso,
                                     const msg::unpacked& content, const std::vector<file_commit>& commits,
                                     std::string_view error) {
  for (const auto& commit : commits)
    for (const auto& name : commit.names)
      if (!view->get(msg::isos_prefix, name.path))
        throw std::runtime_error("its files were deleted meanwhile");
  const auto digest = to_string(iso.id);
  transaction_draft draft(view);
  draft.put(unpacked_prefix, digest,
            error.empty() ? complete_record(*view, digest) : msg::json_object().text("Error", error).take());
  draft.forget_if_unchanged(unpacked_prefix, digest);
  draft.put(layouts_prefix, digest, layout_record(content));
  draft.forget_if_unchanged(layouts_prefix, digest);
  auto wanted = wanted_isos(view);
  for (const auto& name : wanted[digest].names)
    settle_references_to(draft, msg::isos_prefix, name);
  return draft.take();
}

} // namespace holdfast::api
