// Machines, bootenvs, stages and tasks as templates see them: their fields with Go's types, and their methods.
#include "objects/kinds.hpp"
#include "objects/name_rules.hpp"
#include "objects/text/ipv4_range.hpp"
#include "rebar/boot/images.hpp"
#include "rebar/render/objects.hpp"
#include "rebar/render/text_forms.hpp"
#include "store/derived/outline.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::api::rendering {
namespace {

struct record;
using record_methods = std::optional<gt::value> (*)(const record& self, std::string_view name,
                                                    gt::arguments args);

/// Fields that the tables of the kinds leave out.
constexpr field common_fields[] = {{"Meta", field_kind::text_map},
                                   {"Errors", field_kind::text_list},
                                   {"Available", field_kind::boolean},
                                   {"Validated", field_kind::boolean},
                                   {"ReadOnly", field_kind::boolean},
                                   {"Endpoint"},
                                   {"Bundle"}};

/// Go's net.IP or uuid.UUID. Templates call their String method, and compare an unset address with "<nil>".
class identifier final : public gt::object {
public:
  identifier(bool is_address, std::string_view content) : is_address_(is_address), content_(content) {}
  [[nodiscard]] std::string_view type_name() const override { return is_address_ ? "net.IP" : "uuid.UUID"; }
  [[nodiscard]] std::optional<gt::value> member(gt::context& context, std::string_view name,
                                                gt::arguments args) const override {
    return name == "String" && args.empty() ? text(context) : std::nullopt;
  }
  [[nodiscard]] std::optional<gt::value> text(gt::context&) const override {
    return gt::value::of_string(content_.empty() && is_address_ ? "<nil>" : content_);
  }
  [[nodiscard]] std::optional<gt::value> json(gt::context& context) const override {
    return context.to_json(gt::value::of_string(content_));
  }
  [[nodiscard]] bool truth(gt::context&) const override { return !content_.empty(); }

private:
  bool is_address_;
  std::string_view content_;
};

/// A stored object, or a structure within one.
struct record final : gt::object {
  record(session& owner, std::string_view label, std::span<const field> known, const json::value& content,
         record_methods callable = nullptr, msg::object_ref whole = nullptr)
      : scope(owner), type(label), fields(known), data(content), methods(callable), stored(std::move(whole)) {
  }

  [[nodiscard]] std::string_view type_name() const override { return type; }
  [[nodiscard]] std::optional<gt::value> member(gt::context&, std::string_view name,
                                                gt::arguments args) const override;
  [[nodiscard]] std::optional<gt::value> json(gt::context& context) const override;
  [[nodiscard]] std::optional<gt::value> contents(gt::context& context) const override {
    return context.from_json(json(context).value_or(gt::value()).as_string());
  }
  [[nodiscard]] std::string_view text_at(std::string_view name) const {
    return holdfast::json::text_at(data, name);
  }

  session& scope;
  std::string_view type;
  std::span<const field> fields;
  const holdfast::json::value& data;
  record_methods methods;
  msg::object_ref stored; ///< null for a structure; `data` lacks the params
  mutable std::map<std::string_view, gt::value> converted;
};

std::string_view family_name(const record& os) {
  const auto family = os.text_at("Family");
  return family.empty() ? os.text_at("Name").substr(0, os.text_at("Name").find('-')) : family;
}

std::string_view family_version(const record& os) {
  const auto name = os.text_at("Name");
  if (!os.text_at("Version").empty() || name.find('-') == std::string_view::npos)
    return os.text_at("Version");
  const auto rest = name.substr(name.find('-') + 1);
  return rest.substr(0, rest.find('-'));
}

gt::value family_type(const record& os, gt::arguments) {
  const auto name = family_name(os);
  if (name == "centos" || name == "redhat" || name == "fedora" || name == "scientificlinux")
    return gt::value::of_string("rhel");
  return gt::value::of_string(name == "ubuntu" ? "debian" : name);
}

/// Whether the version begins with the given parts, which are compared without leading zeros.
gt::value version_matches(const record& os, gt::arguments args) {
  const auto next_part = [](std::optional<std::string_view>& rest) {
    const auto text = rest.value_or("");
    const auto dot = text.find('.');
    auto part = text.substr(0, dot);
    rest = dot == std::string_view::npos ? std::nullopt : std::optional(text.substr(dot + 1));
    while (part.size() > 1 && part.front() == '0')
      part.remove_prefix(1);
    return part;
  };
  std::optional<std::string_view> have = family_version(os);
  std::optional<std::string_view> want = args[0].as_string();
  os.scope.context().charge_bytes(args[0].as_string().size());
  while (want)
    if (!have || next_part(have) != next_part(want))
      return gt::value::of_bool(false);
  return gt::value::of_bool(true);
}

constexpr method<const record> os_methods[] = {
    {"FamilyName", 0, [](const record& r, gt::arguments) { return gt::value::of_string(family_name(r)); }},
    {"FamilyVersion", 0,
     [](const record& r, gt::arguments) { return gt::value::of_string(family_version(r)); }},
    {"FamilyType", 0, family_type},
    {"VersionEq", 1, version_matches}};

template <const auto& Table>
std::optional<gt::value> from_table(const record& self, std::string_view name, gt::arguments args) {
  return call_method(Table, self, name, args);
}

gt::value convert_field(session& scope, const field& desc, const json::value& item) {
  auto& memory = scope.context().memory();
  const auto element = [&](const json::value& one) {
    scope.context().charge(4);
    return desc.nested.empty() ? gt::value::of_string(json::text(one))
                               : memory.make<record>(scope, desc.name, desc.nested, one);
  };
  switch (desc.kind) {
  case field_kind::boolean:
    return gt::value::of_bool(item.IsTrue());
  case field_kind::integer:
    return gt::value::of_int(item.IsInt64() ? item.GetInt64() : 0);
  case field_kind::address:
  case field_kind::uuid:
    return memory.make<identifier>(desc.kind == field_kind::address, json::text(item));
  case field_kind::record:
    return memory.make<record>(scope, desc.name, desc.nested, item,
                               desc.name == "OS" ? from_table<os_methods> : nullptr);
  case field_kind::text_list:
  case field_kind::record_list: {
    std::vector<gt::value> items;
    if (item.IsArray())
      for (const auto& one : item.GetArray())
        items.push_back(element(one));
    return memory.list(items, desc.nested.empty() ? gt::type::string_list : gt::type::list);
  }
  case field_kind::text_map:
  case field_kind::record_map: {
    const auto out = memory.dict(desc.nested.empty() ? gt::type::string_dict : gt::type::dict);
    if (item.IsObject())
      for (const auto& [key, one] : item.GetObject())
        memory.set(out, json::text(key), element(one));
    return out;
  }
  default:
    return element(item);
  }
}

std::optional<gt::value> record::member(gt::context& context, std::string_view name,
                                        gt::arguments args) const {
  context.charge(steps_per_lookup);
  scope.used_address = scope.used_address || name == "Address" || name == "HexAddress";
  if (auto result = methods ? methods(*this, name, args) : std::nullopt)
    return result;
  const auto find_in = [name](std::span<const field> table) {
    const auto found = std::ranges::find(table, name, &field::name);
    return found == table.end() ? nullptr : &*found;
  };
  const auto* desc = find_in(fields);
  if (!desc && stored)
    desc = find_in(common_fields);
  if (!desc)
    return std::nullopt;
  gt::expect_arguments(args, 0);
  if (std::ranges::count(identity_fields, name) == 0 && &data == &scope.machine_unchecked())
    scope.read_machine_state = true;
  if (const auto known = converted.find(name); known != converted.end())
    return known->second;
  static const holdfast::json::value none;
  const auto* item = name == "Secret" ? nullptr : holdfast::json::member(data, name);
  const auto params = name == "Params" && stored ? msg::params_text(*stored) : std::string_view();
  context.memory().reserve(64);
  const auto result =
      params.empty() ? convert_field(scope, *desc, item ? *item : none) : context.from_json(params);
  return converted.emplace(desc->name, result).first->second;
}

// As Go encodes its structures: fields in their order, with Meta after ReadOnly, and maps sorted by key.
std::optional<gt::value> record::json(gt::context& context) const {
  if (!stored)
    return scope.text(holdfast::json::compact(data));
  context.charge(stored->json.size());
  scope.read_machine_state = true;
  std::vector<holdfast::json::raw_member> members;
  msg::each_field(*stored, [&members](const holdfast::json::raw_member& one) {
    members.push_back(one);
    return true;
  });
  const auto position = [&members](std::string_view name) {
    return std::ranges::find(members, name, &holdfast::json::raw_member::name);
  };
  if (const auto meta = position("Meta"); meta != members.end() && position("ReadOnly") < meta)
    std::rotate(position("ReadOnly") + 1, meta, meta + 1);
  std::string out;
  for (const auto& [name, raw] : members) {
    const auto desc = std::ranges::find(fields, name, &field::name);
    const bool is_structure = desc != fields.end() && !desc->nested.empty();
    const auto encoded = name == "Secret" ? R"("")"
                         : is_structure   ? raw
                                          : context.to_json(context.from_json(raw)).as_string();
    out.append(out.empty() ? "{\"" : ",\"").append(name).append("\":").append(encoded);
  }
  return scope.text(out + "}");
}

std::string machine_path(const record& machine) {
  return "machines/" + std::string(machine.text_at("Uuid"));
}

gt::value hex_address(const record& machine, gt::arguments) {
  const auto number = ipv4_number(machine.text_at("Address"));
  machine.scope.used_missing_address |= !number;
  return machine.scope.text(number ? fmt::format("{:08X}", *number) : "");
}

gt::value mac_address(const record& machine, gt::arguments args) {
  if (args.size() > 1)
    gt::expect_arguments(args, 1);
  auto& scope = machine.scope;
  scope.used_mac = true;
  const auto all = json::array_at(machine.data, "HardwareAddrs");
  // Boot loaders ask for the address in lower case, however it was stored.
  auto address = parse_hardware_address(scope.mac_index < all.size() ? json::text(all[scope.mac_index]) : "")
                     .value_or("");
  scope.used_missing_address |= address.empty();
  const auto format = args.empty() ? "" : args[0].as_string();
  if (format == "pxelinux" || format == "rpi4")
    std::ranges::replace(address, ':', '-');
  return scope.text(format == "pxelinux" ? "01-" + address : address);
}

gt::value has_profile(const record& machine, gt::arguments args) {
  const auto all = json::array_at(machine.data, "Profiles");
  machine.scope.context().charge(all.size());
  const auto name = args[0].as_string();
  return gt::value::of_bool(
      std::ranges::any_of(all, [name](const json::value& one) { return json::text(one) == name; }));
}

constexpr method<const record> machine_methods[] = {
    {"UUID", 0, [](const record& r, gt::arguments) { return gt::value::of_string(r.text_at("Uuid")); }},
    {"Key", 0, [](const record& r, gt::arguments) { return gt::value::of_string(r.text_at("Uuid")); }},
    {"ShortName", 0,
     [](const record& r, gt::arguments) {
       return gt::value::of_string(r.text_at("Name").substr(0, r.text_at("Name").find('.')));
     }},
    {"Path", 0, [](const record& r, gt::arguments) { return r.scope.text(machine_path(r)); }},
    {"Url", 0,
     [](const record& r, gt::arguments) {
       return r.scope.text(provisioner_url(r.scope) + "/" + machine_path(r));
     }},
    {"HexAddress", 0, hex_address},
    {"MacAddr", any_arity, mac_address},
    {"HasProfile", 1, has_profile}};

std::string_view machine_arch(const record& env) {
  return json::text_at(env.scope.machine(), "Arch");
}

/// The architecture's own entry if it sets this field, and otherwise the bootenv.
const json::value& holder_for_arch(const record& env, std::string_view arch, std::string_view name) {
  const auto* os = json::object_at(env.data, "OS");
  if (const auto* all = os ? json::object_at(*os, "SupportedArchitectures") : nullptr) {
    env.scope.context().charge(16 * std::uint64_t{all->MemberCount()});
    for (const auto& [key, entry] : all->GetObject())
      if (canonical_arch(json::text(key)) == canonical_arch(arch) &&
          (!json::text_at(entry, name).empty() || !json::array_at(entry, name).empty()))
        return entry;
  }
  return env.data;
}

gt::value kernel_for(const record& env, std::string_view arch) {
  return gt::value::of_string(json::text_at(holder_for_arch(env, arch, "Kernel"), "Kernel"));
}

gt::value initrds_for(const record& env, std::string_view arch) {
  const auto* list = json::member(holder_for_arch(env, arch, "Initrds"), "Initrds");
  return list ? convert_field(env.scope, {"Initrds", field_kind::text_list}, *list)
              : gt::value::typed_nil(gt::type::string_list);
}

/// The URL at the repository's `bootloc` of a kernel or initrd that this server lacks; otherwise empty.
std::string mirrored_url(const record& env, std::string_view file, std::string_view arch) {
  auto& scope = env.scope;
  if (!env.text_at("Name").ends_with("-install") || file.starts_with("../"))
    return {};
  const transaction_draft store(msg::view_ptr(msg::view_ptr(), &scope.asked().view));
  for (const auto& image : images_of(env.data)) {
    if (image.arch != canonical_arch(arch) || std::ranges::count(image.files, file) == 0 ||
        status_of_iso(store, image).state != iso_state::unpacked || !lacks_boot_file(store, image, file) ||
        !scope.has_param(repositories_param))
      continue;
    const auto repositories =
        json::parse(scope.context().to_json(scope.param(repositories_param, false).value).as_string());
    if (const auto url = repositories ? boot_location_in(*repositories, image) : ""; !url.empty())
      return fmt::format("{}{}{}", url, url.ends_with('/') ? "" : "/", file.substr(file.rfind('/') + 1));
  }
  return {};
}

gt::value path_for(const record& env, std::string_view protocol, std::string_view file,
                   std::string_view arch) {
  if (protocol != "http" && protocol != "tftp")
    throw gt::error("the protocol must be http or tftp");
  env.scope.context().charge(200 + 8 * file.size());
  if (const auto url = protocol == "http" ? mirrored_url(env, file, arch) : ""; !url.empty())
    return env.scope.text(url);
  const auto path = image_path(env.data, arch, file);
  return env.scope.text(protocol == "http" ? provisioner_url(env.scope) + path : path.substr(1));
}

gt::value join_initrds(const record& env, std::string_view protocol, std::string_view arch) {
  std::string out;
  const auto initrds = initrds_for(env, arch);
  for (const auto initrd : initrds.as_list())
    out.append(out.empty() ? "" : " ").append(path_for(env, protocol, initrd.as_string(), arch).as_string());
  return env.scope.text(out);
}

gt::value boot_params_for(const record& env, std::string_view arch) {
  auto& scope = env.scope;
  const auto source = json::text_at(holder_for_arch(env, arch, "BootParams"), "BootParams");
  const auto text = scope.context().evaluate(scope.context().parse("BootParams", source), scope.root);
  const auto initrds = initrds_for(env, arch).as_list();
  if (!scope.path.ends_with(".ipxe") || initrds.empty())
    return text;
  // Under UEFI, the kernel loads only an initrd that its command line names.
  const auto first = initrds.front().as_string();
  return scope.text(fmt::format("initrd={} {}", first.substr(first.rfind('/') + 1), text.as_string()));
}

gt::value install_url(const record& env, gt::arguments) {
  const auto repositories = install_repositories(env.scope).as_list();
  if (repositories.empty())
    throw gt::error(
        "there is no install source for the machine's OS and architecture: upload the bootenv's ISO, or add "
        "one to the param package-repositories");
  return repositories.front().as_object().member(env.scope.context(), "URL", {}).value_or(gt::value());
}

constexpr method<const record> boot_env_methods[] = {
    {"Kernel", 0, [](const record& r, gt::arguments) { return kernel_for(r, machine_arch(r)); }},
    {"KernelFor", 1, [](const record& r, gt::arguments a) { return kernel_for(r, a[0].as_string()); }},
    {"Initrds", 0, [](const record& r, gt::arguments) { return initrds_for(r, machine_arch(r)); }},
    {"InitrdsFor", 1, [](const record& r, gt::arguments a) { return initrds_for(r, a[0].as_string()); }},
    {"JoinInitrds", 1,
     [](const record& r, gt::arguments a) { return join_initrds(r, a[0].as_string(), machine_arch(r)); }},
    {"JoinInitrdsFor", 2,
     [](const record& r, gt::arguments a) { return join_initrds(r, a[0].as_string(), a[1].as_string()); }},
    {"PathFor", 2,
     [](const record& r, gt::arguments a) {
       return path_for(r, a[0].as_string(), a[1].as_string(), machine_arch(r));
     }},
    {"PathForArch", 3,
     [](const record& r, gt::arguments a) {
       return path_for(r, a[0].as_string(), a[1].as_string(), a[2].as_string());
     }},
    {"BootParams", 0, [](const record& r, gt::arguments) { return boot_params_for(r, machine_arch(r)); }},
    {"BootParamsFor", 1,
     [](const record& r, gt::arguments a) { return boot_params_for(r, a[0].as_string()); }},
    {"InstallUrl", 0, install_url}};

constexpr method<const record> task_methods[] = {
    {"TargetOS", 0, [](const record& r, gt::arguments) {
       return r.scope.text(r.scope.asked().os.empty() ? "linux" : r.scope.asked().os);
     }}};

gt::value make_record(session& scope, std::string_view prefix, std::string_view key, record_methods methods) {
  scope.require_get(prefix, key);
  const auto& desc = *find_kind(prefix);
  const auto& data = scope.load(prefix, key);
  return scope.context().memory().make<record>(scope, desc.singular, desc.fields, data, methods,
                                               scope.asked().view.get(prefix, key));
}

/// The object that is rendered if it is of this kind, and otherwise the one that the machine's field names.
std::string_view current_key(session& scope, std::string_view prefix, std::string_view field_name) {
  return scope.owner().prefix == prefix ? scope.owner().key : json::text_at(scope.machine(), field_name);
}

} // namespace

gt::value make_machine(session& scope) {
  if (scope.asked().machine.empty() && scope.owner().prefix == "bootenvs")
    return {};
  return make_record(scope, "machines", scope.asked().machine, from_table<machine_methods>);
}

gt::value make_boot_env(session& scope) {
  return make_record(scope, "bootenvs", current_key(scope, "bootenvs", "BootEnv"),
                     from_table<boot_env_methods>);
}

gt::value make_stage(session& scope) {
  if (scope.asked().machine.empty() && scope.owner().prefix == "bootenvs")
    return {};
  return make_record(scope, "stages", current_key(scope, "stages", "Stage"), nullptr);
}

gt::value make_task(session& scope) {
  return scope.owner().prefix == "tasks"
             ? make_record(scope, "tasks", scope.owner().key, from_table<task_methods>)
             : gt::value();
}

const json::value& current_boot_env(session& scope) {
  return scope.load("bootenvs", current_key(scope, "bootenvs", "BootEnv"));
}

} // namespace holdfast::api::rendering
