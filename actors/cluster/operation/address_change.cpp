#include "actors/cluster/operation/address_change.hpp"

#include "actors/cluster/own_record.hpp"
#include "nodefiles/vip_interface.hpp"
#include "util/ip_text.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"

#include <fmt/ranges.h>

namespace holdfast::cluster {

using boost::asio::awaitable;

namespace {

constexpr std::chrono::seconds carry_answer_limit{3};
constexpr std::chrono::seconds address_change_limit{45}; ///< what the active may take

/// The virtual IPs after `call`. Adding one that is there changes nothing.
std::vector<std::string> addresses_after(msg::global_record global, const msg::change_address& call) {
  const std::vector<std::string> none;
  global.extra_virt_addrs = call.extra.value_or(global.extra_virt_addrs);
  if (!call.address.empty())
    global.virt_addr = call.address;
  auto out = msg::all_virt_addrs(global);
  for (auto& address : out)
    address = msg::virtual_ip::parse(address).text();
  for (const auto& address : call.remove.value_or(none))
    std::erase_if(out, [&address](const std::string& one) {
      return net::same_ip(net::without_prefix(one), net::without_prefix(address));
    });
  for (const auto& address : call.add.value_or(none)) {
    if (const auto text = msg::virtual_ip::parse(address).text(); std::ranges::count(out, text) == 0)
      out.push_back(text);
  }
  return out;
}

/// VirtAddr names no interface, because each member keeps that in its own VirtInterface.
std::vector<std::string> as_stored(std::vector<std::string> addresses, bool load_balanced) {
  if (!addresses.empty() && !load_balanced)
    addresses.front() = msg::virtual_ip::parse(addresses.front()).cidr;
  return addresses;
}

std::vector<std::string> refuse_address_call(const msg::global_record& global,
                                             const msg::change_address& call) {
  if (call.address.empty() && !call.extra && !call.add && !call.remove)
    return refuse_address_form({}, global.load_balanced);
  for (const auto& address : call.remove.value_or(std::vector<std::string>())) {
    const auto is_it = [&address](const std::string& one) {
      return net::same_ip(net::without_prefix(one), net::without_prefix(address));
    };
    if (std::ranges::none_of(msg::all_virt_addrs(global), is_it))
      return {"'" + address + "' is not a virtual IP of this cluster: holdfast vip status lists them"};
  }
  return refuse_address_list(as_stored(addresses_after(global, call), global.load_balanced),
                             global.load_balanced);
}

command_step plan_address_change(const cluster_view& now, const msg::change_address& call) {
  if (!now.state->consensus_enabled || !now.records.global)
    return refused(outcome::conflict,
                   now.name + " is not in a cluster: set the virtual IP when you enroll it");
  if (auto why = needs_setup_format(*now.state, now.records, "several virtual IPs");
      !why.empty() && (call.extra || call.add || call.remove))
    return refused(outcome::conflict, std::move(why));
  if (!now.is_active())
    return step::relay{};
  if (now.records.has_standbys)
    return refused(outcome::conflict,
                   "Standbys follow this cluster at its address: enroll or remove them first");
  auto reasons = refuse_address_call(*now.records.global, call);
  return reasons.empty() ? command_step(step::proceed{}) : refused(outcome::invalid, std::move(reasons));
}

} // namespace

awaitable<msg::cluster_answer> address_change::judge(std::string address, bool extra) {
  const auto here = co_await enrols_.ground();
  auto reasons = extra ? refuse_extra_address(address, here) : refuse_address(address, here);
  co_return reasons.empty() ? msg::cluster_answer{} : refused(outcome::invalid, std::move(reasons));
}

/// Members without a vote are asked too: a guard takes the address off its host, also when that is the host's own.
awaitable<std::vector<std::string>> address_change::objections(std::string address, bool extra, bool force) {
  std::vector<std::string> out;
  const msg::member_request request = msg::check_address{address, extra};
  const auto members = known_.records().members;
  for (const auto& [id, record] : members) {
    msg::cluster_answer told;
    if (id == known_.state->consensus_id)
      told = co_await judge(address, extra);
    else
      told = co_await others_.ask(record, request, carry_answer_limit);
    if (told.status == outcome::invalid) {
      for (const auto& reason : told.messages)
        out.push_back(name_of_member(id, known_, config_) + " cannot hold the address: " + reason);
    } else if (!told.ok()) {
      out.push_back(
          name_of_member(id, known_, config_) +
          " did not confirm that it can hold the address: start it, upgrade it, or remove it first");
    }
  }
  auto wanted = *known_.state;
  const bool same_host = std::ranges::any_of(msg::all_virt_addrs(wanted), [&address](const std::string& one) {
    return net::same_ip(net::without_prefix(one), net::without_prefix(address));
  });
  if (!out.empty() || force || same_host)
    co_return out;
  if (!extra) {
    address = msg::virtual_ip::parse(address).cidr;
    const auto here = co_await enrols_.ground();
    if (const auto link = interface_of_first(here.host, wanted, address))
      wanted.virt_interface = *link;
    wanted.virt_addr = address;
  }
  const auto used = co_await enrols_.in_use(wanted, address);
  if (!used.empty())
    out.push_back(used + ". Choose a free address, or repeat with ?force=true to use it anyway");
  co_return out;
}

awaitable<msg::cluster_answer> address_change::change(msg::change_address call) {
  call.address = net::canonical_address(call.address);
  const auto plan = [&call](const cluster_view& now) { return plan_address_change(now, call); };
  const command what{call,
                     plan,
                     "changing its virtual IPs",
                     command_kind::settings,
                     msg::consistency::local,
                     address_change_limit};
  const auto begun = co_await runner_.run(what);
  const auto& present = begun.view.records.global;
  if (!begun.proceeds || !present)
    co_return begun.answer;
  std::vector<std::string> reasons;
  const auto before = addresses_after(*present, {});
  const auto asked = addresses_after(*present, call);
  const auto after = as_stored(asked, present->load_balanced);
  for (std::size_t i = 0; i < after.size() && reasons.empty(); ++i) {
    if (i == 0 ? asked[0] != before[0] : std::ranges::count(present->extra_virt_addrs, asked[i]) == 0)
      reasons = co_await objections(asked[i], i > 0, call.force);
  }
  if (!reasons.empty())
    co_return refused(outcome::invalid, std::move(reasons));
  msg::changed_address changed{after.front(), present->virt_addr};
  if (after.size() > 1)
    changed.extra.emplace(after.begin() + 1, after.end());
  auto out = msg::cluster_answer::of(changed);
  if (after == before)
    co_return out;
  std::function<void(msg::global_record&)> move_it = [&after](msg::global_record& global) {
    msg::set_virt_addrs(global, after);
  };
  const auto written = co_await gate_.change_global(std::move(move_it), call.principal);
  if (written.status != msg::write_status::applied)
    co_return not_written(written);
  const auto from = fmt::format("{}", fmt::join(before, ", "));
  const auto to = fmt::format("{}", fmt::join(after, ", "));
  msg::log_line("address_changed")
      .with("from", from)
      .with("to", to)
      .with("principal", call.principal)
      .with("index", written.index)
      .journal("The virtual IP is " + to + " now; it was " + from + ".")
      .info();
  co_return out;
}

} // namespace holdfast::cluster
