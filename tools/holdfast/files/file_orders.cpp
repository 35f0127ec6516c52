// `files verify` and `files adopt`, which members carry out on their own disks.
#include "store/file_path.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "tools/holdfast/files/file_commands.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"

#include <chrono>
#include <ostream>

namespace holdfast::cli {

namespace {

std::string order_text(const std::string& verb, const std::string& path) {
  document out{rapidjson::kObjectType};
  auto& alloc = out.GetAllocator();
  out.AddMember("Verb", value{verb.c_str(), alloc}, alloc);
  out.AddMember("Path", value{path.c_str(), alloc}, alloc);
  return to_compact(out);
}

/// Has one member do it. One that is still at work after ten minutes says so, which is no error.
void send_file_order(context& c, const value& peer, const std::string& verb, const std::string& path) {
  const document answer =
      session_with(c, peer, std::chrono::seconds(0))->send("POST", files_status_path, order_text(verb, path));
  if (answer.IsString())
    *c.out << text(peer, "ConsensusID") << ": " << answer.GetString() << "\n";
}

/// A line for each file at or below `path` that is lost, or that no member supplies for some seconds.
std::string lost_files(context& c, const std::string& path) {
  constexpr int most_looks = 20;
  const auto unpacked = "isos/" + std::string(msg::unpacked_directory);
  for (int look = 1;; ++look) {
    const document status = c.server().get(files_status_path);
    const auto lines = [&](const char* list, const char* state, const std::string& reported) {
      std::string out;
      for_each_in(status, list, [&](const value& one) {
        const std::string name = one.IsString() ? one.GetString() : "";
        const auto head = "\nthe content of " + name + " is ";
        if ((path.empty() || name == path || name.starts_with(path + '/')) && !name.starts_with(unpacked) &&
            reported.find(head) == std::string::npos)
          out += head + state;
      });
      return out;
    };
    auto out = lines("Lost", "lost: no copy is left. Upload it again, or delete it", "");
    const auto missing = lines(
        "MissingNames",
        "missing, and no member has supplied a copy. Check holdfast files status, or upload it again", out);
    if (missing.empty() || look == most_looks) {
      out += number(status, "PullRate") == 0 ? missing : "";
      return out.empty() ? out : out.substr(1);
    }
    c.server().pause(std::chrono::milliseconds(500));
  }
}

/// Asks for the names in its directory, because a request for the file itself depends on its content.
bool is_missing(context& c, const std::string& prefix, const std::string& item) {
  auto parts = split_words(item, "/");
  if (parts.empty())
    return false;
  const auto& name = parts.back();
  request what;
  what.path = prefix;
  what.parameters = {{"path", item.substr(0, item.rfind(name))}};
  reply response = c.server().call_any(what);
  if (response.status != http_status::ok &&
      response.status != http_status::not_found) { // as on a pair's standby
    what.parameters.emplace_back("consistency", "local");
    response = c.server().call_any(std::move(what));
  }
  if (response.status != http_status::ok)
    return response.status == http_status::not_found;
  bool listed = false;
  for (const document names = parse_json(response.body, "the response"); const auto& one : names.GetArray())
    listed = listed || json::text(one) == name || json::text(one) == name + "/";
  return !listed;
}

/// Each member looks at its own copy.
void verify_files(context& c, const std::string& path) {
  std::string failed;
  const document peers = c.server().members();
  for (const auto& peer : peers.GetArray()) {
    try {
      send_file_order(c, peer, "verify", path);
    } catch (const failure& why) {
      failed += (failed.empty() ? "" : "\n") + text(peer, "Name") + " (" + text(peer, "ConsensusID") +
                "): " + why.what();
    }
  }
  try { // members report only how many copies were corrupt
    if (const auto lost = lost_files(c, path); !lost.empty())
      failed += (failed.empty() ? "" : "\n") + lost;
  } catch (const failure&) {
    if (failed.empty())
      throw;
  }
  if (!failed.empty())
    throw failure{failed};
}

/// The active member alone takes files in.
void adopt_file(context& c, const std::string& path) {
  const document active = c.server().get("system/consensus/active");
  const document peers = c.server().members();
  for (const auto& peer : peers.GetArray()) {
    if (!active.IsString() || text(peer, "ConsensusID") != active.GetString())
      continue;
    send_file_order(c, peer, "adopt", path);
    return;
  }
  throw failure{"no member is active now; try again"};
}

} // namespace

void add_file_orders(CLI::App& group, const std::string& prefix, context& c) {
  const auto item = std::make_shared<std::string>();
  auto* verify =
      group.add_subcommand("verify", "verify the checksums on all members and repair corrupt copies");
  verify->add_option("item", *item, "verify only this file or directory");
  verify->callback([item, prefix, &c] {
    check_format(c.config.output.format); // or each member would seem to fail
    verify_files(c, item->empty() ? "" : join(prefix, *item));
    if (is_missing(c, prefix, *item))
      throw failure{prefix + ":" + *item + " does not exist, so nothing was verified"};
  });
  auto* adopt =
      group.add_subcommand("adopt", "replicate an untracked file from the active member's file root");
  adopt->add_option("item", *item, "a file, or a directory with everything in it")->required();
  adopt->callback([item, prefix, &c] { adopt_file(c, join(prefix, *item)); });
}

} // namespace holdfast::cli
