#include "tools/holdfast/etcd/etcd_commands.hpp"

#include "tools/holdfast/etcd/etcd_import.hpp"
#include "util/json_fields.hpp"
#include "util/text_input.hpp"

namespace holdfast::cli {

namespace {

struct etcd_import_arguments {
  etcd_source_options source;
  std::string password_file;
  bool accounts_only = false;
  bool renumber = false;
};

etcd_source_options with_source_password(const etcd_import_arguments& given, const person& who) {
  auto source = given.source;
  if (const auto colon = source.user.find(':'); colon != std::string::npos && given.password_file.empty()) {
    source.password = source.user.substr(colon + 1); // as etcdctl's --user
    source.user.resize(colon);
  } else if (!given.password_file.empty() && given.password_file != "-") {
    source.password = util::decode_secret(util::read_file(given.password_file), given.password_file);
  } else if (!source.user.empty()) {
    if (given.password_file.empty() && !who.ask)
      throw failure{"--source-user needs a password, and there is no terminal to prompt at: give "
                    "--source-password-file FILE, or - for standard input"};
    source.password =
        password_from(given.password_file, who, "Password of " + source.user + " in the source: ");
  }
  return source;
}

void add_etcd_import_command(CLI::App& group, context& c) {
  auto given = std::make_shared<etcd_import_arguments>();
  auto& source = given->source;
  auto* verb = group.add_subcommand("import", "copy the keys and leases of an etcd into the empty keyspace");
  verb->add_option("url", source.url, "the client URL of one member, such as https://10.0.0.5:2379")
      ->required();
  verb->add_option("--source-ca", source.tls.ca, "CA certificates of the source; default: the system's")
      ->type_name("FILE");
  auto* cert = verb->add_option("--source-cert", source.tls.cert, "client certificate for the source")
                   ->type_name("FILE");
  verb->add_option("--source-key", source.tls.key, "its private key, unless it is in the same file")
      ->type_name("FILE")
      ->needs(cert);
  auto* user = verb->add_option("--source-user", source.user, "a user of the source that may read all keys")
                   ->type_name("NAME");
  verb->add_option("--source-password-file", given->password_file,
                   "that user's password; - is standard input; default: prompt")
      ->type_name("FILE")
      ->needs(user);
  auto* only = verb->add_flag("--accounts-only", given->accounts_only,
                              "copy nothing; print the commands that recreate users and roles");
  verb->add_flag("--renumber", given->renumber, "give the keys revisions below 10^14, in the same order")
      ->excludes(only);
  verb->callback([given, &c] {
    check_format(c.config.output.format);
    c.config.read_locally = false; // a stale copy cannot show that the keyspace is empty
    const auto options = with_source_password(*given, c.config.person);
    if (given->accounts_only) {
      etcd_source from{options, [] {}};
      return c.print(parse_json(json::encode(report_etcd_accounts(c.server(), from)), "the result"));
    }
    const auto result = import_etcd(c.server(), options, given->renumber, c.warnings());
    c.print(parse_json(json::encode(result), "the result"));
  });
}

} // namespace

void add_etcd_commands(CLI::App& app, context& c) {
  auto* group = app.add_subcommand("etcd", "the keyspace of etcd clients: status and import");
  group->require_subcommand(1);
  group->add_subcommand("status", "show its revision, keys, leases and size")->callback([&c] {
    c.print(read_etcd_status(c.server()));
  });
  add_etcd_import_command(*group, c);
}

} // namespace holdfast::cli
