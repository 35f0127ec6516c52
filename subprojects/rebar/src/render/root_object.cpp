// The value of dot in a template: Digital Rebar's RenderData.
#include "objects/object_defaults.hpp"
#include "objects/text/ipv4_range.hpp"
#include "rebar/content/features.hpp"
#include "rebar/render/objects.hpp"
#include "rebar/render/text_forms.hpp"
#include "rebar/tokens/machine_tokens.hpp"
#include "store/api_ca.hpp"
#include "util/ip_text.hpp"

#include <bit>
#include <charconv>

namespace holdfast::api::rendering {
namespace {

constexpr std::string_view api_url_param = "holdfast/api-url";
constexpr std::string_view provisioner_url_param = "holdfast/provisioner-url";

std::uint16_t file_port(const session& scope) {
  constexpr std::uint16_t of_shipped_nginx = 8091; // as in dr-provision
  return scope.asked().server.boot_port != 0 ? scope.asked().server.boot_port : of_shipped_nginx;
}

/// Among several virtual IPs: the one that was reached, one in the machine's subnet, one of its family, the first.
std::string server_address(session& scope) {
  const auto& server = scope.asked().server;
  if (server.virtual_ips.size() <= 1)
    return std::string(server.virtual_ips.empty() ? server.reached_at
                                                  : net::without_prefix(server.virtual_ips.front()));
  const auto own = json::string_at(scope.machine(), "Address");
  const auto rank = [&](const std::string& cidr) {
    const auto ip = net::without_prefix(cidr);
    const bool same_family = net::is_ip(own) && net::is_ip(ip) && net::same_family(ip, own);
    return std::tuple(net::same_ip(ip, server.reached_at),
                      same_family && net::same_network(cidr, own + "/32"), same_family);
  };
  return std::string(net::without_prefix(*std::ranges::max_element(server.virtual_ips, {}, rank)));
}

std::string server_url(session& scope, std::string_view param, bool by_name) {
  if (scope.has_param(param)) {
    const auto given = scope.param(param, false).value;
    auto url = given.is_string() ? given.as_string() : std::string_view();
    if (!url.starts_with("http://") && !url.starts_with("https://"))
      throw gt::error("the param " + std::string(param) + " must begin with http:// or https://");
    return std::string(url.substr(0, url.find_last_not_of('/') + 1));
  }
  const auto& server = scope.asked().server;
  const auto host =
      net::url_host(by_name && !server.hostname.empty() ? server.hostname : server_address(scope));
  return param == api_url_param ? "https://" + host + ":" + std::to_string(server.api_port)
                                : "http://" + host + ":" + std::to_string(file_port(scope));
}

gt::value secure_provisioner_url(session& scope, gt::arguments) {
  const auto url = provisioner_url(scope);
  if (!url.starts_with("https://"))
    throw gt::error("there is no file server with TLS; set the param " + std::string(provisioner_url_param) +
                    " to one");
  return scope.text(url);
}

/// Only a CA will do, because a machine keeps the file for years, through renewals and changes of the active node.
gt::value api_ca(session& scope, gt::arguments) {
  if (constexpr std::string_view param = "holdfast/api-ca"; scope.has_param(param))
    return scope.param(param, false).value;
  const auto ca = msg::read_api_ca(scope.asked().view);
  if (!ca || !ca->is_issuing())
    throw gt::error("this cluster has no API CA; run: holdfast system certs ca --use");
  return scope.text(ca->cert + ca->successor_cert + ca->kept);
}

gt::value param_as_is(session& scope, gt::arguments args) {
  return scope.param(args[0].as_string(), false).value;
}

/// With a final newline, as from the json.Encoder that Digital Rebar uses.
gt::value param_as_json(session& scope, gt::arguments args) {
  return scope.text(std::string(scope.context().to_json(param_as_is(scope, args)).as_string()) + '\n');
}

gt::value param_composed(session& scope, gt::arguments args) {
  return scope.param(args[0].as_string(), true).value;
}

gt::value param_expanded(session& scope, std::string_view name, bool compose) {
  const auto found = scope.param(name, compose);
  return scope.expand("param " + std::string(name), found.value, !found.set_on_machine);
}

gt::value parse_url(session& scope, gt::arguments args) {
  scope.context().charge_bytes(args[1].as_string().size());
  const auto part = args[0].as_string();
  const auto url = split_url(args[1].as_string());
  if (part != "scheme" && part != "host" && part != "path")
    throw gt::error("the part of the URL must be scheme, host or path");
  return gt::value::of_string(part == "scheme" ? url.scheme : part == "host" ? url.host : url.path);
}

gt::value netmask_bits(session&, gt::arguments args) {
  const auto mask = ipv4_number(args[0].as_string());
  if (!mask || std::countl_one(*mask) != std::popcount(*mask))
    throw gt::error("the argument is not an IPv4 netmask");
  return gt::value::of_int(std::popcount(*mask));
}

gt::value generate_token(session& scope, gt::arguments) {
  const bool known = !scope.asked().machine.empty();
  const auto pref = pref_value(scope.asked().view, known ? "knownTokenTimeout" : "unknownTokenTimeout", "");
  std::int64_t seconds = known ? 3600 : 600;
  std::from_chars(pref.data(), pref.data() + pref.size(), seconds);
  return scope.machine_token(std::chrono::seconds(seconds));
}

gt::value generate_profile_token(session& scope, gt::arguments args) {
  constexpr std::int64_t longest_s = 2'000'000'000; // also what zero stands for
  const auto seconds = args[1].as_int();
  return scope.profile_token(args[0].as_string(),
                             std::chrono::seconds(seconds <= 0 ? longest_s : std::min(seconds, longest_s)));
}

gt::value env_member(session& scope, std::string_view name, gt::arguments args) {
  const auto env = scope.root.as_object().member(scope.context(), "Env", {}).value_or(gt::value());
  return env.as_object().member(scope.context(), name, args).value_or(gt::value());
}

constexpr method<session> root_methods[] = {
    {"Param", 1, param_as_is},
    {"ParamExists", 1,
     [](session& s, gt::arguments a) { return gt::value::of_bool(s.has_param(a[0].as_string())); }},
    {"ParamExpand", 1,
     [](session& s, gt::arguments a) { return param_expanded(s, a[0].as_string(), false); }},
    {"ParamComposeExpand", 1,
     [](session& s, gt::arguments a) { return param_expanded(s, a[0].as_string(), true); }},
    {"ParamCompose", 1, param_composed},
    {"ComposeParam", 1, param_composed},
    {"ParamAsJSON", 1, param_as_json},
    {"ParamAsYAML", 1, [](session& s, gt::arguments a) { return to_yaml(s.context(), param_as_is(s, a)); }},
    {"StringExpand", 1,
     [](session& s, gt::arguments a) {
       return s.expand("expanded text", gt::value::of_string(a[0].as_string()), false);
     }},
    {"ObjectExpand", 1, [](session& s, gt::arguments a) { return s.expand("expanded text", a[0], false); }},
    {"CallTemplate", 2,
     [](session& s, gt::arguments a) { return s.context().include(a[0].as_string(), a[1]); }},
    {"ApiURL", 0, [](session& s, gt::arguments) { return s.text(server_url(s, api_url_param, false)); }},
    {"ApiHostURL", 0, [](session& s, gt::arguments) { return s.text(server_url(s, api_url_param, true)); }},
    {"ApiCA", 0, api_ca},
    {"ProvisionerAddress", 0, [](session& s, gt::arguments) { return s.text(server_address(s)); }},
    {"ProvisionerURL", 0, [](session& s, gt::arguments) { return s.text(provisioner_url(s)); }},
    {"ProvisionerHostURL", 0,
     [](session& s, gt::arguments) { return s.text(server_url(s, provisioner_url_param, true)); }},
    {"SecureProvisionerURL", 0, secure_provisioner_url},
    {"SecureProvisionerHostURL", 0, secure_provisioner_url},
    {"GenerateToken", 0, generate_token},
    {"GenerateInfiniteToken", 0,
     [](session& s, gt::arguments) {
       return s.asked().machine.empty() ? s.text("") : s.machine_token(long_token_lifetime);
     }},
    {"GenerateProfileToken", 2, generate_profile_token},
    {"BootParams", 0, [](session& s, gt::arguments a) { return env_member(s, "BootParams", a); }},
    {"BootParamsFor", 1, [](session& s, gt::arguments a) { return env_member(s, "BootParamsFor", a); }},
    {"Repos", any_arity, tagged_repositories},
    {"MachineRepos", 0, [](session& s, gt::arguments) { return machine_repositories(s); }},
    {"InstallRepos", 0, [](session& s, gt::arguments) { return install_repositories(s); }},
    {"ParseURL", 2, parse_url},
    {"ParseUrl", 2, parse_url},
    {"NetmaskToCIDR", 1, netmask_bits},
};

gt::value info_features(session& scope, gt::arguments) {
  std::vector<gt::value> names;
  for (const auto name : claimed_features())
    names.push_back(gt::value::of_string(name));
  return scope.context().memory().list(names, gt::type::string_list);
}

constexpr method<session> info_methods[] = {
    {"Id", 0, [](session& s, gt::arguments) { return s.text(s.asked().server.id); }},
    {"HaId", 0, [](session& s, gt::arguments) { return s.text(s.asked().server.ha_id); }},
    {"Version", 0, [](session& s, gt::arguments) { return s.text(s.asked().server.version); }},
    {"ServerHostname", 0, [](session& s, gt::arguments) { return s.text(s.asked().server.hostname); }},
    {"Address", 0, [](session& s, gt::arguments) { return s.text(server_address(s)); }},
    {"ApiPort", 0, [](session& s, gt::arguments) { return gt::value::of_int(s.asked().server.api_port); }},
    {"FilePort", 0, [](session& s, gt::arguments) { return gt::value::of_int(file_port(s)); }},
    {"Features", 0, info_features},
    {"HasFeature", 1,
     [](session&, gt::arguments a) {
       return gt::value::of_bool(std::ranges::count(claimed_features(), a[0].as_string()) != 0);
     }},
};

class info_object final : public gt::object {
public:
  explicit info_object(session& scope) : scope_(scope) {}
  [[nodiscard]] std::string_view type_name() const override { return "Info"; }
  [[nodiscard]] std::optional<gt::value> member(gt::context&, std::string_view name,
                                                gt::arguments args) const override {
    return call_method(info_methods, scope_, name, args);
  }

private:
  session& scope_;
};

constexpr std::pair<std::string_view, gt::value (*)(session&)> root_fields[] = {
    {"Machine", make_machine},
    {"Env", make_boot_env},
    {"Stage", make_stage},
    {"Task", make_task},
    {"Info", [](session& scope) { return scope.context().memory().make<info_object>(scope); }}};

class root_object final : public gt::object {
public:
  explicit root_object(session& scope) : scope_(scope) {}
  [[nodiscard]] std::string_view type_name() const override { return "RenderData"; }

  [[nodiscard]] std::optional<gt::value> member(gt::context& context, std::string_view name,
                                                gt::arguments args) const override {
    context.charge(steps_per_lookup);
    for (std::size_t at = 0; at < fields_.size(); ++at) {
      if (root_fields[at].first != name)
        continue;
      gt::expect_arguments(args, 0);
      if (!fields_[at])
        fields_[at] = root_fields[at].second(scope_);
      return fields_[at];
    }
    return call_method(root_methods, scope_, name, args);
  }

private:
  session& scope_;
  mutable std::array<std::optional<gt::value>, std::size(root_fields)> fields_; ///< read on first use
};

} // namespace

gt::value make_root(session& scope) {
  return scope.context().memory().make<root_object>(scope);
}

std::string provisioner_url(session& scope) {
  return server_url(scope, provisioner_url_param, false);
}

} // namespace holdfast::api::rendering
