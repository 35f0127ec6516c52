#include "rebar/content/missing_content.hpp"

#include "objects/file_lists.hpp"
#include "objects/object_defaults.hpp"
#include "objects/query/projection.hpp"
#include "rebar/content/content_layers.hpp"
#include "store/api_ca.hpp"
#include "store/derived/outline.hpp"
#include "store/file_records.hpp"
#include "util/shell_word.hpp"
#include "util/values.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>

#include <map>

namespace holdfast::api {
namespace {

constexpr std::string_view community_pack = "drp-community-content";
constexpr std::string_view community_remedy = "get github.com/digitalrebar/provision-content, and run in its "
                                              "folder content: holdfast contents bundle ../community.yaml "
                                              "&& holdfast contents upload ../community.yaml";

/// Calls `visit` with the trimmed, non-empty items.
void each_listed(std::string_view list, const std::function<void(std::string_view)>& visit) {
  while (!list.empty()) {
    const auto item = list.substr(0, list.find(','));
    list.remove_prefix(std::min(item.size() + 1, list.size()));
    if (const auto name = util::trim(item); !name.empty())
      visit(name);
  }
}

class content_survey {
public:
  explicit content_survey(const msg::object_view& view) : view_(view) {}

  /// `text` is as it stands in JSON.
  void check_text(std::string_view text, bool present, std::string_view needed, std::string_view remedy) {
    for (const std::string_view kind : {"bootenvs", "tasks", "templates"})
      if (!present)
        view_.scan(kind, "", [&](std::string_view key, const msg::object_ref& stored) {
          msg::work_meter::spend(stored->json.size() / 16);
          const auto body = msg::field_text(*stored, kind == "templates" ? "Contents" : "Templates");
          present = body.find(text) != std::string_view::npos;
          if (present)
            add(fmt::format("{}/{}", kind, key), std::string(needed), std::string(remedy));
          return !present;
        });
  }

  void check_prerequisites() {
    view_.scan(contents_prefix, "", [this](std::string_view pack, const msg::object_ref& stored) {
      if (const auto meta = json::parse(msg::field_text(*stored, "meta")))
        each_listed(json::text_at(*meta, "Prerequisites"), [&](std::string_view entry) {
          if (const auto name = util::trim(entry.substr(0, entry.find(':')));
              !view_.get(contents_prefix, name))
            add(fmt::format("the pack {}", pack), fmt::format("the pack {}", name),
                std::string(name == community_pack ? community_remedy
                                                   : "install it with holdfast contents upload"));
        });
      return true;
    });
  }

  void check_discovery_images() {
    const auto chosen = pref_value(view_, "unknownBootEnv", "ignore");
    view_.scan("bootenvs", "", [&](std::string_view key, const msg::object_ref& stored) {
      if (msg::field_text(*stored, "OnlyUnknown") == "true" && (chosen == key || chosen == "ignore"))
        check_discovery_image(key, projection({"OS", "Errors"}).parse(*stored));
      return true;
    });
  }

  [[nodiscard]] bool has_upload_named(std::string_view start) const {
    bool found = false;
    view_.scan(msg::files_prefix, start, [&](std::string_view key, const msg::object_ref&) {
      found = key.starts_with(start);
      return false;
    });
    return found;
  }

  [[nodiscard]] std::vector<provisioning_finding> findings() const {
    std::vector<provisioning_finding> out;
    out.reserve(found_.size());
    for (const auto& [needed, finding] : found_)
      out.push_back(finding);
    return out;
  }

private:
  void add(const std::string& user, const std::string& needed, std::string remedy) {
    constexpr std::size_t most_named = 20;
    if (found_.size() < most_named)
      found_.try_emplace(
          needed, provisioning_finding{"content-incomplete", user + " needs " + needed, std::move(remedy)});
  }

  void check_discovery_image(std::string_view key, const json::value& env) {
    const auto user = fmt::format("bootenvs/{}", key);
    const auto* os = json::object_at(env, "OS");
    if (os == nullptr || json::array_at(env, "Errors").empty())
      return;
    const auto* architectures = json::object_at(*os, "SupportedArchitectures");
    for (const auto* name : {"amd64", "x86_64"})
      if (const auto* own = architectures != nullptr ? json::object_at(*architectures, name) : nullptr;
          own != nullptr && !json::text_at(*own, "IsoFile").empty())
        os = own;
    const auto file = json::text_at(*os, "IsoFile");
    const auto url = json::text_at(*os, "IsoUrl");
    if (file.empty())
      add(user, "its discovery image: " + std::string(json::text(json::array_at(env, "Errors").front())),
          key == "starter-unknown" ? "run: /usr/share/holdfast/starter/build-image.sh image && holdfast "
                                     "files upload image as starter"
                                   : "upload it with holdfast files upload");
    else if (!find_file(view_, "isos", file))
      add(user, fmt::format("its discovery image {}", file),
          fmt::format("{}run: holdfast isos upload {} as {}",
                      url.empty() ? "" : fmt::format("download {}, and ", url), util::shell_operand(file),
                      util::shell_word(file)));
  }

  const msg::object_view& view_;
  std::map<std::string, provisioning_finding> found_; ///< by what is needed
};

} // namespace

std::vector<provisioning_finding> missing_content(const msg::object_view& view, bool serves_boot_files) {
  content_survey survey(view);
  survey.check_prerequisites();
  survey.check_text(R"(template \"setup.tmpl\")", view.get("templates", "setup.tmpl") != nullptr,
                    fmt::format("the pack {}", community_pack), community_remedy);
  survey.check_text("drpcli", survey.has_upload_named("drpcli."), "the program drpcli",
                    "build cmds/drpcli of github.com/digitalrebar/provision with CGO_ENABLED=0, and run: "
                    "holdfast files upload "
                    "drpcli as drpcli.amd64.linux");
  survey.check_text(
      "files/jq", find_file(view, "files", "jq").has_value(), "the program jq",
      "upload a static jq. drpcli acts as one under that name: holdfast files upload drpcli as jq");
  survey.check_text("/holdfast-agent", serves_boot_files, "the boot port",
                    "set RS_BOOT_PORT on every member");
  const auto global = view.get("profiles", "global");
  const auto ca = msg::read_api_ca(view);
  survey.check_text(".ApiCA",
                    !ca || ca->is_issuing() || (global && msg::find_param(*global, "holdfast/api-ca")),
                    "an API CA, by which agents verify the cluster", "run: holdfast system certs ca --use");
  survey.check_discovery_images();
  return survey.findings();
}

} // namespace holdfast::api
