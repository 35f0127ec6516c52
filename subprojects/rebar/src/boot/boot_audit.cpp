#include "rebar/boot/boot_audit.hpp"

#include "objects/object_defaults.hpp"
#include "objects/object_records.hpp"
#include "objects/query/index_range.hpp"
#include "rebar/boot/images.hpp"
#include "rebar/machines/machine_terms.hpp"
#include "util/json_texts.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>

namespace holdfast::api {
namespace {

constexpr std::size_t most_boot_problems = 20;

class boot_auditor {
public:
  explicit boot_auditor(const msg::view_ptr& view)
      : view_(*view), store_(view), unknown_(pref_value(*view, "unknownBootEnv", "ignore")) {}

  std::vector<boot_problem> run() {
    view_.scan("bootenvs", "", [this](std::string_view key, const msg::object_ref& stored) {
      const auto env =
          projection({"Name", "OS", "Kernel", "Initrds", "OnlyUnknown", "Errors"}).parse(*stored);
      check_use(key, env);
      check_roots(env);
      return found_.size() < most_boot_problems;
    });
    for (const auto& [address, machines] : shared_hardware_addresses(view_, most_boot_problems))
      found_.push_back(
          {fmt::format("the machines {} and {} both have the hardware address {}, so neither boots from it",
                       name_of(machines.first), name_of(machines.second), address),
           "remove it from the HardwareAddrs of one of them"});
    return std::move(found_);
  }

private:
  [[nodiscard]] std::string name_of(const std::string& machine) const {
    const auto stored = view_.get("machines", machine);
    return stored ? json::string_at(projection({"Name"}).parse(*stored), "Name") : machine;
  }

  /// Most bootenvs of a content pack lack their ISOs, which matters only once machines use them.
  void check_use(std::string_view key, const json::value& env) {
    const auto machines =
        index_range{refs_prefix, ref_head("bootenvs", key) + "machines\n"}.bounds(view_).second;
    const auto errors = json::texts_at(env, "Errors");
    if (key == unknown_ && !json::flag_at(env, "OnlyUnknown"))
      found_.push_back({fmt::format("the unknownBootEnv {} is made for known machines", key),
                        "set the preference unknownBootEnv to a bootenv with OnlyUnknown"});
    const bool blocks = !errors.empty() && (machines > 0 || key == unknown_);
    if (blocks)
      found_.push_back(
          {fmt::format("the bootenv of {} is not available: {}",
                       machines > 0 ? fmt::format("{} machine(s)", machines) : "unknown machines",
                       errors.front()),
           "upload what it lacks, or choose another bootenv"});
    if (machines > 0)
      check_uploads(env);
    // An ISO was uploaded to be used, even if no machine has its bootenv yet or another architecture works.
    if (!blocks)
      for (const auto& defect : defects_of_isos(env, store_))
        found_.push_back({fmt::format("bootenvs/{}: {}", key, defect), "correct or delete that ISO"});
  }

  void check_uploads(const json::value& env) {
    for (const auto& image : images_of(env))
      for (const auto& file : image.files) {
        const auto shared = uploaded_file(file);
        const auto own = own_uploaded_file(image, file);
        if (file.starts_with("../") || image.iso.empty() || !store_.exists(shared.prefix, shared.path) ||
            store_.exists(own.prefix, own.path) || find_unpacked(store_, status_of_iso(store_, image), file))
          continue;
        if (const auto& first = uploads_.try_emplace(shared.path, image.os).first->second; first != image.os)
          found_.push_back(
              {fmt::format("{} and {} both boot from the upload {}", first, image.os, shared.path),
               fmt::format("upload one for each, such as files/{}", own.path)});
      }
  }

  void check_roots(const json::value& env) {
    for (const auto& image : images_of(env)) {
      const auto iso = status_of_iso(store_, image);
      if (iso.state != iso_state::unpacked)
        continue;
      const auto& [content, first] =
          roots_.try_emplace(image.root, iso.content, image.boot_env).first->second;
      if (content != iso.content)
        found_.push_back(
            {fmt::format("the bootenvs {} and {} have different ISOs at {}/, where files that differ "
                         "are not served",
                         first, image.boot_env, image.root),
             "give them different OS names, or delete one of the ISOs"});
    }
  }

  const msg::object_view& view_;
  transaction_draft store_;
  std::string unknown_;
  std::map<std::string, std::pair<msg::blob, std::string>> roots_; ///< the first ISO and bootenv of each
  std::map<std::string, std::string> uploads_;                     ///< the first OS that uses each
  std::vector<boot_problem> found_;
};

} // namespace

std::vector<boot_problem> boot_problems(const msg::view_ptr& view) {
  return boot_auditor(view).run();
}

} // namespace holdfast::api
