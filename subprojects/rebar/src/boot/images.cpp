#include "rebar/boot/images.hpp"

#include "objects/dependants/revalidation.hpp"
#include "objects/query/projection.hpp"
#include "objects/text/stored_json.hpp"
#include "objects/validation.hpp"
#include "rebar/render/text_forms.hpp"
#include "store/file_path.hpp"
#include "util/json_texts.hpp"
#include "util/values.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::api {
namespace {

bool is_on_other_server(std::string_view file) {
  return file.find("://") != std::string_view::npos;
}

/// Empty if it is too long to be served.
std::string cleaned_or_empty(const std::function<std::string()>& clean) {
  try {
    return clean();
  } catch (const gotemplate::error&) {
    return {};
  }
}

/// `entry` is the architecture's own, and overrides the fields that it sets.
boot_image image_for(const json::value& env, std::string_view arch, const json::value& entry) {
  const auto& os = *json::member(env, "OS");
  boot_image out;
  out.boot_env = json::text_at(env, "Name");
  out.os = json::text_at(os, "Name");
  out.arch = rendering::canonical_arch(arch);
  out.root = cleaned_or_empty([&] { return image_path(env, arch, ""); });
  if (out.root == "/")
    out.root.clear();
  const bool inherits_iso = out.arch == "amd64" && json::text_at(entry, "IsoFile").empty();
  out.iso = json::text_at(inherits_iso ? os : entry, "IsoFile");
  out.sha256 = json::text_at(entry, "Sha256");
  if (out.sha256.empty() && out.iso == json::text_at(os, "IsoFile"))
    out.sha256 = json::text_at(os, "IsoSha256");
  out.files = json::texts_at(json::array_at(entry, "Initrds").empty() ? env : entry, "Initrds");
  out.files.emplace(out.files.begin(),
                    json::text_at(json::text_at(entry, "Kernel").empty() ? env : entry, "Kernel"));
  std::erase(out.files, "");
  return out;
}

/// Accepts `HEX`, `sha256:HEX`, and a line of a checksum file: `HEX  name`, `HEX *name` or `SHA256 (name) = HEX`.
std::string stated_digest(std::string_view checksum) {
  if (constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF"; checksum.starts_with(byte_order_mark))
    checksum.remove_prefix(byte_order_mark.size());
  const auto lower = util::to_lower(util::trim(checksum));
  std::string_view text = lower;
  if (text.starts_with("sha256") || text.starts_with("sha-256") || text.starts_with("sha2-256")) {
    const auto label_end = text.find_first_of("(:=");
    const bool has_name = label_end != std::string_view::npos && text[label_end] == '(';
    text = util::trim(text.substr((has_name ? text.rfind('=') : label_end) + 1));
  }
  return std::string(text.substr(0, text.find_first_of(" \t")));
}

/// Empty if the checksum states this digest.
std::string checksum_defect(std::string_view checksum, std::string_view digest) {
  const auto stated = stated_digest(checksum);
  if (stated == digest)
    return {};
  const bool is_sha256 =
      stated.size() == digest.size() && stated.find_first_not_of("0123456789abcdef") == std::string::npos;
  return fmt::format("has the SHA-256 {}, not {}: {}", digest, checksum,
                     is_sha256 ? "upload the right ISO, or correct the checksum"
                               : "that checksum is not a SHA-256; use the vendor's one with 64 hex digits");
}

/// The name of the unpacked file that a mounted image has at `path`.
std::string stored_path(const json::value& layout, std::string_view path) {
  const bool upper_case = json::flag_at(layout, "UpperCase");
  const auto* links = json::object_at(layout, "Links");
  std::string out;
  for (const char c : path) {
    out += upper_case && c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    if (const auto* target = c == '/' && links ? json::member(*links, out) : nullptr)
      out = json::text(*target);
  }
  return out;
}

/// The value of the profile `global`, or else the param's default, as JSON.
std::string site_repositories(const transaction_draft& store) {
  const msg::object_ref global(store.get("profiles", "global").value_or("{}"), {});
  if (auto found = msg::find_param(*global, repositories_param))
    return std::string(found->take_value());
  const auto param = json::parse_stored(store.get("params", repositories_param));
  const auto* schema = param ? json::object_at(*param, "Schema") : nullptr;
  const auto* fallback = schema ? json::member(*schema, "default") : nullptr;
  return fallback ? json::compact(*fallback) : "[]";
}

std::string iso_defect(const transaction_draft& store, const boot_image& image,
                       std::vector<reliance>& relied) {
  const auto iso = status_of_iso(store, image);
  if (iso.state != iso_state::absent)
    relied.push_back({unpacked_prefix, to_string(iso.content.id), iso.state != iso_state::pending});
  if (iso.state != iso_state::unpacked)
    return iso.defect;
  for (const auto& file : image.files) {
    // Only pxelinux loads a .c32 module, and it brings its own.
    const bool outside = file.starts_with("../");
    if ((outside && file.ends_with(".c32")) || !lacks_boot_file(store, image, file))
      continue;
    if (outside)
      return fmt::format("needs {}, which is outside any ISO: upload it as files/{}", file,
                         uploaded_file(file).path);
    if (const auto repositories = json::parse(site_repositories(store));
        !repositories || boot_location_in(*repositories, image).empty())
      return fmt::format("does not contain {}: upload it as files/{}, or correct Kernel and Initrds, which "
                         "are paths inside the ISO",
                         file, own_uploaded_file(image, file).path);
  }
  return {};
}

} // namespace

std::string image_path(const json::value& env, std::string_view arch, std::string_view file) {
  const auto* os = json::object_at(env, "OS");
  const auto known = rendering::canonical_arch(arch);
  return rendering::clean_path(
      fmt::format("/{}/{}/{}/{}", os ? json::text_at(*os, "Name") : "", known == "amd64" ? "" : known,
                  json::text_at(env, "Name").ends_with("-install") ? "install" : "", file));
}

std::vector<boot_image> images_of(const json::value& env) {
  std::vector<boot_image> out;
  const auto* os = json::object_at(env, "OS");
  if (!os)
    return out;
  if (const auto* all = json::object_at(*os, "SupportedArchitectures"))
    for (const auto& [arch, entry] : all->GetObject())
      if (!json::text_at(entry, "IsoFile").empty() || !json::text_at(entry, "Kernel").empty() ||
          !json::array_at(entry, "Initrds").empty() || rendering::canonical_arch(json::text(arch)) == "amd64")
        out.push_back(image_for(env, json::text(arch), entry));
  if (std::ranges::count(out, "amd64", &boot_image::arch) == 0)
    out.insert(out.begin(), image_for(env, "amd64", json::value(rapidjson::kObjectType)));
  std::erase_if(out, [](const boot_image& one) { return one.iso.empty() && one.files.empty(); });
  return out;
}

needed_file uploaded_file(std::string_view file) {
  file.remove_prefix(std::min(file.find_first_not_of("./"), file.size()));
  const bool among_isos = file.starts_with("isos/");
  if (among_isos || file.starts_with("files/"))
    file.remove_prefix(file.find('/') + 1);
  return {among_isos ? msg::isos_prefix : msg::files_prefix, std::string(file)};
}

needed_file own_uploaded_file(const boot_image& image, std::string_view file) {
  return {.prefix = msg::files_prefix,
          .path = fmt::format("{}/{}{}", image.os, image.arch == "amd64" ? "" : image.arch + "/",
                              uploaded_file(file).path),
          .reported = false};
}

std::string boot_location_in(const json::value& repositories, const boot_image& image) {
  if (!repositories.IsArray() || !image.boot_env.ends_with("-install"))
    return {};
  for (const auto& entry : repositories.GetArray()) {
    const auto arch = rendering::canonical_arch(json::text_at(entry, "arch"));
    if (json::flag_at(entry, "installSource") && (arch.empty() || arch == image.arch) &&
        std::ranges::count(json::texts_at(entry, "os"), image.os) != 0)
      return json::string_at(entry, "bootloc");
  }
  return {};
}

bool lacks_boot_file(const transaction_draft& store, const boot_image& image, std::string_view file) {
  const auto exists = [&store](const needed_file& one) { return store.exists(one.prefix, one.path); };
  const auto path = cleaned_or_empty([&] { return rendering::clean_path("/" + std::string(file)); });
  return !is_on_other_server(file) && !find_unpacked(store, status_of_iso(store, image), path) &&
         !exists(own_uploaded_file(image, file)) && !exists(uploaded_file(file));
}

void follow_repositories(transaction_draft& draft) {
  if ((!draft.is_changed("profiles", "global") && !draft.is_changed("params", repositories_param)) ||
      site_repositories(draft) == site_repositories(draft.without_changes()))
    return;
  draft.base().scan("bootenvs", "", [&draft](std::string_view, const msg::object_ref& stored) {
    for (const auto& image : images_of(projection({"Name", "OS"}).parse(*stored)))
      if (draft.exists(msg::isos_prefix, image.iso))
        settle_references_to(draft, msg::isos_prefix, image.iso);
    return true;
  });
}

iso_status status_of_iso(const transaction_draft& store, const boot_image& image) {
  const auto text = image.iso.empty() ? std::nullopt : store.get(msg::isos_prefix, image.iso);
  const auto file = text ? msg::parse_file_record(*text) : std::nullopt;
  if (!file)
    return {};
  const auto digest = to_string(file->content.id);
  if (auto defect = image.sha256.empty() ? "" : checksum_defect(image.sha256, digest); !defect.empty())
    return {iso_state::wrong_checksum, file->content, std::move(defect)};
  const auto record = json::parse(store.get(unpacked_prefix, digest).value_or(""));
  if (!record)
    return {iso_state::pending, file->content};
  const auto error = json::string_at(*record, "Error");
  if (error.empty())
    return {iso_state::unpacked, file->content};
  return {iso_state::failed, file->content, "cannot be unpacked: " + error};
}

std::string unpacked_directory_of(std::string_view sha256) {
  return fmt::format("{}{}/", msg::unpacked_directory, sha256);
}

std::optional<msg::file_record> find_unpacked(const transaction_draft& store, const iso_status& iso,
                                              std::string_view path) {
  if (path.starts_with('/'))
    path.remove_prefix(1);
  const auto digest = to_string(iso.content.id);
  const auto directory = unpacked_directory_of(digest);
  auto text = store.get(msg::isos_prefix, directory + std::string(path));
  if (const auto layout = json::parse(text ? "" : store.get(layouts_prefix, digest).value_or("")))
    text = store.get(msg::isos_prefix, directory + stored_path(*layout, path));
  return text ? msg::parse_file_record(*text) : std::nullopt;
}

bool has_unpacked_directory(const transaction_draft& store, const iso_status& iso, std::string_view path) {
  const auto digest = to_string(iso.content.id);
  const auto has_files_below = [&](const std::string& inner) {
    const auto start = unpacked_directory_of(digest) + inner;
    bool found = false;
    store.base().scan(msg::isos_prefix, start, [&](std::string_view key, const msg::object_ref&) {
      found = key.starts_with(start);
      return false;
    });
    return found;
  };
  const auto inner = std::string(path.substr(1));
  if (has_files_below(inner))
    return true;
  const auto layout = json::parse(store.get(layouts_prefix, digest).value_or(""));
  return layout && has_files_below(stored_path(*layout, inner));
}

std::vector<std::vector<needed_file>> boot_env_files(const json::value& env) {
  std::vector<std::vector<needed_file>> sets;
  auto images = images_of(env);
  // An architecture without a kernel needs nothing, and must not make the others count as available.
  if (const auto lacks_kernel = [](const boot_image& one) { return one.files.empty(); };
      !std::ranges::all_of(images, lacks_kernel))
    std::erase_if(images, lacks_kernel);
  for (auto& image : images) {
    auto& uploads = sets.emplace_back();
    for (const auto& file : image.files)
      if (!is_on_other_server(file))
        uploads.push_back(uploaded_file(file));
    // Uploaded files can stand in for an ISO that is missing, but not for a wrong one.
    if (!image.iso.empty() && !image.sha256.empty()) {
      auto checksum = [image](const transaction_draft& store, std::vector<reliance>&) {
        const auto status = status_of_iso(store, image);
        return status.state == iso_state::wrong_checksum ? status.defect : "";
      };
      uploads.push_back({msg::isos_prefix, image.iso, std::move(checksum), true});
    }
    auto own = uploads;
    for (std::size_t at = 0; at < own.size(); ++at) {
      if (own[at].may_be_absent) {
        own[at].reported = false;
        continue;
      }
      own[at] = own_uploaded_file(image, own[at].path);
      // Paths inside ISOs repeat between systems, so the error names the upload that only this one uses.
      if (!image.iso.empty() && !image.os.empty())
        std::swap(own[at].reported, uploads[at].reported);
    }
    sets.insert(std::prev(sets.end()), std::move(own));
    if (image.iso.empty() || image.files.empty())
      continue;
    needed_file iso{msg::isos_prefix, image.iso};
    iso.defect = [image = std::move(image)](const transaction_draft& store, std::vector<reliance>& relied) {
      return iso_defect(store, image, relied);
    };
    sets.insert(std::prev(sets.end(), 2), {std::move(iso)}); // its error is the one that users expect first
  }
  return sets;
}

std::vector<std::string> defects_of_isos(const json::value& env, const transaction_draft& store) {
  std::vector<std::string> out;
  std::vector<reliance> unused;
  for (const auto& image : images_of(env))
    if (const auto defect = iso_defect(store, image, unused); !defect.empty())
      out.push_back(fmt::format("isos/{} {}", image.iso, defect));
  return out;
}

bool lacks_only_iso_contents(const transaction_draft& store, std::string_view kind, std::string_view name) {
  const auto object = json::parse_stored(store.get(kind, name));
  if (!object || (kind != "bootenvs" && kind != "stages" && kind != "workflows"))
    return false;
  for (const auto& ref : find_kind(kind)->references)
    for (const auto& target : referred(ref, *object)) {
      const auto text = store.get(ref.target, target);
      if (text ? !is_available(*text) && !lacks_only_iso_contents(store, ref.target, target)
               : !ref.directives || target.find(':') == std::string::npos)
        return false;
    }
  return kind != "bootenvs" || std::ranges::any_of(images_of(*object), [&store](const boot_image& image) {
           const auto state = status_of_iso(store, image).state;
           return state == iso_state::failed || state == iso_state::unpacked;
         });
}

} // namespace holdfast::api
