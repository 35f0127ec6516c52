// ha roots, rotate, showHa: the trust between the members.
// Requirements: TLS-04, B-16.
#include "tools/holdfast/cluster/cluster_commands.hpp"

#include "crypto/trust_roots.hpp"
#include "store/ha_state.hpp"
#include "tools/holdfast/certificates/certificate_commands.hpp"
#include "util/json_text.hpp"

#include <iostream>

namespace holdfast::cli {

namespace {

struct rotate_words {
  bool now = false;
  bool tokens = false;
  bool yes = false;
};

void rotate(context& c, const rotate_words& words) {
  if (words.tokens && !words.yes) {
    std::cerr << "This revokes every user and machine token; passwords do not change. A cluster also gets a new\n"
                 "API CA and certificate, which clients must be given (holdfast system certs export). Type yes to continue: ";
    std::string typed;
    std::getline(std::cin, typed);
    if (typed != "yes")
      throw failure{"nothing was changed"};
  }
  const auto order = msg::json_object().flag("Now", words.now).flag("Tokens", words.tokens).take();
  const document answer = c.server().send("POST", "system/consensus/rotate", order);
  follow_rotation(c, answer);
  c.print(answer);
  if (const auto done = answer.FindMember("Done"); done != answer.MemberEnd() && done->value.IsTrue())
    return;
  const auto behind = answer.FindMember("Behind");
  const bool waits_for_members = behind != answer.MemberEnd() && behind->value.IsArray() && !behind->value.Empty();
  throw failure{std::string("the rotation is still in progress: ") +
                (waits_for_members ? "members listed as Behind do not have the new root yet"
                                   : "no member is behind, but the active member has not completed its last step") +
                ". Check with `holdfast system ha roots`"};
}

/// The roots in a saved ha-state.json.
void show_state(context& c, const std::string& file) {
  const auto parsed = msg::parse_ha_state(read_bytes(file));
  if (const auto* wrong = std::get_if<std::string>(&parsed))
    throw failure{file + " is not a valid ha-state.json: " + *wrong};
  const auto& state = std::get<msg::parsed_ha_state>(parsed).state;
  try {
    c.print(parse_json(to_json(net::describe(net::to_certificates(state.roots))), file));
  } catch (const net::identity_error& error) {
    throw failure{"a root in " + file + " cannot be read: " + error.what()};
  }
}

} // namespace

void add_trust_commands(CLI::App& ha, context& c) {
  ha.add_subcommand(
        "roots", "list the cluster's trust roots (CAs): validity, which one signs, which members trust them")
      ->callback([&c] { c.print(c.server().get("system/consensus/roots")); });

  auto words = std::make_shared<rotate_words>();
  auto* rotation = ha.add_subcommand(
      "rotate", "rotate the trust root (CA) now; earlier roots stay trusted until they expire");
  rotation->add_flag("--now", words->now, "revoke earlier roots immediately, as after a compromise");
  rotation->add_flag("--tokens", words->tokens,
                     "revoke all API tokens, including those of users and machines, and replace the API CA");
  rotation->add_flag("--yes", words->yes, "do not ask for confirmation");
  rotation->callback([words, &c] { rotate(c, *words); });

  auto file = std::make_shared<std::string>();
  auto* show = ha.add_subcommand("showHa", "the trust roots in a saved ha-state.json");
  show->add_option("file", *file, "the file, or - for standard input")->required();
  show->callback([file, &c] { show_state(c, *file); });
}

} // namespace holdfast::cli
