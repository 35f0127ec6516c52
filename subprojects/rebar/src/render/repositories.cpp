// The entries of the param `package-repositories` and the repository of an unpacked ISO, with their lines for installers and package managers.
#include "objects/model/caller.hpp"
#include "rebar/boot/images.hpp"
#include "rebar/render/objects.hpp"
#include "rebar/render/text_forms.hpp"
#include "util/json_text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::api::rendering {
namespace {

class repository final : public gt::object {
public:
  repository(session& owner, gt::value entry, std::string_view os)
      : scope(owner), target(os), entry_(entry) {}

  [[nodiscard]] std::string_view type_name() const override { return "Repo"; }
  [[nodiscard]] std::optional<gt::value> member(gt::context&, std::string_view name,
                                                gt::arguments args) const override;
  [[nodiscard]] std::optional<gt::value> contents(gt::context&) const override { return entry_; }

  [[nodiscard]] std::string_view string_at(std::string_view key) const {
    const auto found = find(key);
    return found.is_nil() ? "" : found.as_string();
  }
  [[nodiscard]] bool flag_at(std::string_view key) const {
    return !find(key).is_nil() && find(key).as_bool();
  }
  [[nodiscard]] gt::arguments list_at(std::string_view key) const {
    const auto items = find(key).is_nil() ? gt::arguments() : find(key).as_list();
    scope.context().charge(items.size());
    return items;
  }
  [[nodiscard]] std::string_view distribution_name() const { return target.substr(0, target.find('-')); }

  session& scope;
  std::string_view target; ///< the OS, such as debian-12

private:
  [[nodiscard]] gt::value find(std::string_view key) const {
    return scope.context().find(entry_, key).value_or(gt::value());
  }

  gt::value entry_;
};

bool is_apt_system(std::string_view os) {
  const auto name = os.substr(0, os.find('-'));
  return name == "debian" || name == "ubuntu";
}

/// Whether the repository is for apt; otherwise it is for yum.
bool uses_apt(const repository& repo) {
  constexpr std::string_view with_yum[] = {"almalinux", "alma", "centos", "fedora",         "oracle",
                                           "redhat",    "rhel", "rocky",  "scientificlinux"};
  const auto type = repo.string_at("repoType");
  const auto name = repo.distribution_name();
  if (type == "apt" || (type.empty() && is_apt_system(name)))
    return true;
  if (type == "yum" || (type.empty() && std::ranges::count(with_yum, name) != 0))
    return false;
  throw gt::error("the repository's type is unknown; set its repoType to apt or yum");
}

std::string component_url(const repository& repo, std::string_view component) {
  const auto url = repo.string_at("url");
  const auto release = repo.string_at("distribution");
  repo.scope.context().charge(url.size() + release.size() + component.size());
  if (repo.flag_at("installSource") || release.empty() || component.empty())
    return std::string(url);
  if (repo.distribution_name() == "centos")
    return fmt::format("{}/{}/{}/$basearch", url, release, component);
  if (repo.distribution_name() == "scientificlinux")
    return fmt::format("{}/{}/$basearch/{}", url, release, component);
  return std::string(url);
}

/// Builds a text within the budget of the request.
class metered_text {
public:
  explicit metered_text(session& scope) : scope_(scope) {}
  void add(std::string_view part) {
    scope_.context().charge(part.size());
    text_ += part;
  }
  [[nodiscard]] gt::value finish() const { return scope_.text(text_); }

private:
  session& scope_;
  std::string text_;
};

gt::value joined_components(const repository& repo, gt::arguments) {
  metered_text out(repo.scope);
  std::string_view separator;
  for (const auto component : repo.list_at("components")) {
    out.add(std::exchange(separator, " "));
    out.add(component.as_string());
  }
  return out.finish();
}

gt::value kickstart_lines(const repository& repo) {
  auto& scope = repo.scope;
  std::string proxy;
  if (scope.has_param("proxy-servers"))
    if (const auto servers = scope.param("proxy-servers", false).value.as_list(); !servers.empty())
      proxy = fmt::format(" --proxy=\"{}\"", scope.context().to_string(servers.front()).as_string());
  metered_text out(scope);
  const auto add = [&](std::string_view component, int cost) {
    out.add(fmt::format("repo --name=\"{}{}{}\" --baseurl={} --cost={}{}\n", repo.string_at("tag"),
                        component.empty() ? "" : "-", component, component_url(repo, component), cost,
                        proxy));
  };
  if (repo.flag_at("installSource")) {
    out.add(fmt::format("install\nurl --url {}\n", repo.string_at("url")));
    add("", 100);
  } else if (repo.list_at("components").empty()) {
    add("", 200);
  } else {
    for (const auto component : repo.list_at("components"))
      add(component.as_string(), 200);
  }
  return out.finish();
}

gt::value preseed_lines(const repository& repo) {
  auto& scope = repo.scope;
  const auto url = split_url(repo.string_at("url"));
  if (repo.flag_at("installSource"))
    return scope.text(fmt::format("d-i mirror/protocol string {}\nd-i mirror/http/hostname string {}\n"
                                  "d-i mirror/http/directory string {}\n",
                                  url.scheme, url.host, url.path));
  const auto* os = json::object_at(current_boot_env(scope), "OS");
  if (os && json::text_at(*os, "Family") == "debian")
    return scope.text(fmt::format("\nd-i apt-setup/security_host string {}\n\n", repo.string_at("url")));
  return scope.text(
      fmt::format("\nd-i apt-setup/security_host string {}\nd-i apt-setup/security_path string {}\n\n",
                  url.host, url.path));
}

gt::value package_manager_lines(const repository& repo, gt::arguments) {
  if (uses_apt(repo))
    return repo.scope.text(fmt::format("deb {} {} {}\n", repo.string_at("url"),
                                       repo.string_at("distribution"),
                                       joined_components(repo, {}).as_string()));
  metered_text out(repo.scope);
  const auto tag = repo.string_at("tag");
  const auto add = [&](std::string_view id, std::string_view title, std::string_view component) {
    out.add(
        fmt::format("\n[{}]\nname={}\nbaseurl={}\ngpgcheck=0\n", id, title, component_url(repo, component)));
  };
  if (repo.list_at("components").empty())
    add(tag, fmt::format("{} - {}", repo.target, tag), "");
  for (const auto item : repo.list_at("components"))
    add(fmt::format("{}-{}", tag, item.as_string()), fmt::format("{} - {}", tag, item.as_string()),
        item.as_string());
  return out.finish();
}

constexpr method<const repository> repository_methods[] = {
    {"Install", 0,
     [](const repository& r, gt::arguments) { return uses_apt(r) ? preseed_lines(r) : kickstart_lines(r); }},
    {"Lines", 0, package_manager_lines},
    {"JoinedComponents", 0, joined_components},
    {"UrlFor", 1,
     [](const repository& r, gt::arguments a) { return r.scope.text(component_url(r, a[0].as_string())); }},
    {"R", 0, [](const repository& r, gt::arguments) { return r.scope.root; }},
    {"Target", 0, [](const repository& r, gt::arguments) { return gt::value::of_string(r.target); }},
    {"InstallSource", 0,
     [](const repository& r, gt::arguments) { return gt::value::of_bool(r.flag_at("installSource")); }},
    {"SecuritySource", 0,
     [](const repository& r, gt::arguments) { return gt::value::of_bool(r.flag_at("securitySource")); }},
    {"OS", 0, [](const repository& r, gt::arguments) { return gt::value::of_list(r.list_at("os")); }},
    {"Components", 0,
     [](const repository& r, gt::arguments) { return gt::value::of_list(r.list_at("components")); }}};

std::optional<gt::value> repository::member(gt::context&, std::string_view name, gt::arguments args) const {
  constexpr std::pair<std::string_view, std::string_view> text_fields[] = {
      {"Tag", "tag"},           {"URL", "url"},
      {"Arch", "arch"},         {"PackageType", "packageType"},
      {"RepoType", "repoType"}, {"Distribution", "distribution"},
      {"BootLoc", "bootloc"}};
  for (const auto& [field_name, key] : text_fields) {
    if (field_name == name) {
      gt::expect_arguments(args, 0);
      return gt::value::of_string(string_at(key));
    }
  }
  return call_method(repository_methods, *this, name, args);
}

/// An installer's bootenv decides the OS, because the machine's field still names the previous one.
std::string_view target_os(session& scope) {
  const auto own = json::text_at(scope.machine(), "OS");
  const auto& env = current_boot_env(scope);
  const auto* os = json::object_at(env, "OS");
  return os && (own.empty() || json::text_at(env, "Name").ends_with("-install")) ? json::text_at(*os, "Name")
                                                                                 : own;
}

bool supports_os(const repository& repo, std::string_view os) {
  return std::ranges::any_of(repo.list_at("os"), [os](gt::value one) { return one.as_string() == os; });
}

gt::value select_repositories(session& scope, const std::function<bool(const repository&)>& wanted) {
  std::vector<gt::value> out;
  const auto all =
      scope.has_param(repositories_param) ? scope.param(repositories_param, false).value : gt::value();
  if (!all.is_nil() && !(all.is_list() && std::ranges::all_of(all.as_list(), &gt::value::is_dict)))
    throw gt::error("the param package-repositories must be a list of objects");
  const auto os = target_os(scope);
  for (const auto entry : all.is_nil() ? gt::arguments() : all.as_list()) {
    const repository candidate(scope, entry, os);
    if (!wanted(candidate))
      continue;
    const auto systems = candidate.list_at("os");
    const auto target = systems.empty() || supports_os(candidate, os) ? os : systems.front().as_string();
    out.push_back(scope.context().memory().make<repository>(scope, entry, target));
  }
  return scope.context().memory().list(out);
}

/// The entry for the installer's unpacked ISO; nil if it has none with packages.
gt::value iso_entry(session& scope, const json::value& env, std::string_view os) {
  const auto* system = json::object_at(env, "OS");
  if (!json::text_at(env, "Name").ends_with("-install") || !system || json::text_at(*system, "Name") != os)
    return {};
  const transaction_draft store(msg::view_ptr(msg::view_ptr(), &scope.asked().view));
  const auto arch = canonical_arch(json::text_at(scope.machine(), "Arch"));
  for (const auto& image : images_of(env)) {
    const auto iso = image.arch == arch ? status_of_iso(store, image) : iso_status();
    if (iso.state != iso_state::unpacked ||
        (is_apt_system(os) && !find_unpacked(store, iso, "dists/stable/Release")))
      continue;
    msg::json_object entry;
    entry.text("tag", image.boot_env)
        .text("url", provisioner_url(scope) + image.root)
        .raw("installSource", "true")
        .raw("os", msg::json_list({msg::json_string(os)}));
    if (is_apt_system(os))
      entry.text("distribution", "stable").raw("components", R"(["main","restricted"])");
    return scope.context().from_json(entry.take());
  }
  return {};
}

/// That of the machine's own bootenv, or else of the first one that installs its OS. Nil if there is none.
gt::value iso_repository(session& scope) {
  if (scope.asked().server.boot_port == 0 || scope.asked().view.count(unpacked_prefix) == 0)
    return {};
  const auto os = target_os(scope);
  auto entry = iso_entry(scope, current_boot_env(scope), os);
  scope.asked().view.scan("bootenvs", "", [&](std::string_view key, const msg::object_ref& stored) {
    scope.context().charge(8 + stored->json.size() / 64);
    if (entry.is_nil() && key.ends_with("-install") &&
        stored->json.find(json::quoted(os)) != std::string_view::npos &&
        scope.asked().caller.may("bootenvs", "get", key) && !scope.asked().caller.hidden("bootenvs", key))
      entry = iso_entry(scope, scope.load("bootenvs", key), os);
    return entry.is_nil();
  });
  return entry.is_nil() ? entry : scope.context().memory().make<repository>(scope, entry, os);
}

/// With an ISO, other install sources are left out.
std::vector<gt::value> repositories_with(session& scope, gt::value iso) {
  const auto arch = json::text_at(scope.machine(), "Arch");
  const auto found = select_repositories(scope, [arch, iso](const repository& repo) {
    const auto own = canonical_arch(repo.string_at("arch"));
    const bool installs = repo.flag_at("installSource");
    // An install source is for one architecture, even where its packages are not.
    const bool fits = own.empty() || own == canonical_arch(arch) || (own == "any" && !installs);
    return fits && supports_os(repo, repo.target) && (!installs || iso.is_nil());
  });
  std::vector<gt::value> out(found.as_list().begin(), found.as_list().end());
  if (!iso.is_nil())
    out.insert(out.begin(), iso);
  return out;
}

} // namespace

gt::value tagged_repositories(session& scope, gt::arguments tags) {
  return select_repositories(scope, [&](const repository& repo) {
    scope.context().charge(tags.size());
    const auto own = repo.string_at("tag");
    return std::ranges::any_of(tags, [own](gt::value tag) { return tag.as_string() == own; });
  });
}

gt::value machine_repositories(session& scope) {
  const auto iso = iso_repository(scope);
  auto all = repositories_with(scope, iso);
  // As in Digital Rebar: the packages on an ISO for apt are good only for the installation.
  if (!iso.is_nil() && is_apt_system(target_os(scope)))
    all.erase(all.begin());
  return scope.context().memory().list(all);
}

gt::value install_repositories(session& scope) {
  const auto all = repositories_with(scope, iso_repository(scope));
  std::vector<gt::value> out;
  for (const std::string_view flag : {"installSource", "securitySource"}) {
    const auto found = std::ranges::find_if(
        all, [flag](gt::value one) { return static_cast<const repository&>(one.as_object()).flag_at(flag); });
    if (found == all.end())
      break;
    out.push_back(*found);
  }
  return scope.context().memory().list(out);
}

} // namespace holdfast::api::rendering
