// holdfast kv.
#include "tools/holdfast/keys/key_commands.hpp"
#include "store/key_records.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/client/documents/source_file.hpp"
#include "tools/holdfast/commands/command_output.hpp"
#include "tools/holdfast/keys/key_transfer.hpp"
#include "tools/holdfast/services/service_reports.hpp"
#include "tools/runner/member_client.hpp"
#include "util/base64.hpp"
#include "util/http_status.hpp"
#include "util/json_fields.hpp"
#include "util/json_text.hpp"
#include "util/limit_values.hpp"
#include "util/utf8.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fnmatch.h>
#include <unistd.h>

#include <filesystem>
#include <thread>

namespace holdfast::cli {

namespace {

struct key_arguments {
  std::string key;
  std::optional<std::string> content;
  std::string file;
  std::optional<std::string> revision;
  bool if_absent = false;
  bool if_exists = false;
  std::optional<std::string> ttl;
  bool sealed = false;
  std::vector<std::string> seal_patterns;
  bool only_revision = false;
  bool decode = false;
  bool skip_sealed = false;
  bool skip_ttl = false;
  bool text_values = false;
  bool base64_values = false;
  std::string cursor;
  bool wait = false;
  std::string timeout = "60s";
};

const std::string& checked_key(const std::string& key) {
  if (const auto defect = msg::key_name_defect(key); !defect.empty())
    throw failure{fmt::format("invalid name '{}': {}", key, defect)};
  return key;
}

request key_request(const char* method, const key_arguments& given, query parameters = {}) {
  auto what = make_request(method, "kv/" + checked_key(given.key), std::move(parameters));
  if (given.revision &&
      (given.revision->empty() || given.revision->find_first_not_of("0123456789") != std::string::npos))
    throw failure{"--if-rev takes a revision, as `holdfast kv get --revision` prints it"};
  if (given.if_absent || given.revision == "0")
    what.headers.emplace_back("If-None-Match", "*");
  else if (given.revision)
    what.headers.emplace_back("If-Match", '"' + *given.revision + '"');
  return what;
}

/// The server words a failed --if-rev for clients that send an ETag themselves.
reply call_for_key(context& c, const key_arguments& given, const request& what) {
  reply answer = c.server().call_any(what);
  if (!http_status::is_error(answer.status))
    return answer;
  if (given.if_exists && answer.status == http_status::not_found &&
      answer.body.find(R"("Model":"kv")") != std::string::npos)
    return {http_status::ok, {}, R"({"Revision":0})"};
  if (given.revision && cause_of(answer) == error_cause::stale_etag) {
    auto body = parse_json(answer.body, "the response");
    const auto advice =
        fmt::format("If-Match failed: the key is not at revision {}. Nothing was changed", *given.revision);
    if (auto* messages = json::member(body, "Messages"))
      messages->SetArray().PushBack(string_value(advice, body.GetAllocator()), body.GetAllocator());
    answer.body = to_compact(body);
  }
  throw error_answer(answer);
}

std::string read_key_value(context& c, const std::string& file) {
  try {
    return read_source_file(file, msg::limit_of::key_value, c.warnings());
  } catch (const source_too_large&) {
    throw failure{fmt::format("{}: a value has at most {} bytes: use `holdfast files upload` for more",
                              file == "-" ? "standard input" : printable(file), msg::limit_of::key_value)};
  }
}

void put_key(context& c, const key_arguments& given) {
  if (given.content.has_value() != given.file.empty())
    throw failure{"give either a VALUE or --file FILE; - is standard input"};
  auto what = key_request("PUT", given);
  const auto file = given.content == "-" ? "-" : given.file;
  what.body = file.empty() ? *given.content : read_key_value(c, file);
  what.content_type = "application/octet-stream";
  if (given.ttl)
    what.parameters.emplace_back("ttl", *given.ttl);
  if (given.sealed)
    what.parameters.emplace_back("sealed", "true");
  c.print(parse_json(call_for_key(c, given, what).body, "the response"));
}

void flush_output(context& c) {
  if (!c.result_stream().flush())
    throw failure{"cannot write to standard output"};
}

void get_key(context& c, const key_arguments& given) {
  const auto response = c.server().call(key_request("GET", given));
  if (given.only_revision)
    c.result_stream() << revision_in(response) << '\n';
  else if (::isatty(STDOUT_FILENO) == 1 && (!c.config.output.wants_json() || json::parse(response.body)))
    c.result_stream() << printable_lines(response.body) << (response.body.ends_with('\n') ? "" : "\n");
  else
    c.print_text(response.body);
  flush_output(c);
}

/// Adds the other pages to `first`, and decodes the values that are text.
void complete_listing(member_client& client, const query& parameters, const std::string& cursor,
                      document& first) {
  auto& memory = first.GetAllocator();
  auto* keys = json::member(first, "Keys");
  if (keys == nullptr || !keys->IsArray())
    throw failure{"the server does not support keys"};
  for (auto next = text(first, "Next"); !next.empty();) {
    auto more = parameters;
    more.insert(more.end(), {{"from", next}, {"after", flag(first, "Reset") ? "" : cursor}});
    const auto page = client.get("kv", more);
    for (const auto& one : json::array_at(page, "Keys"))
      keys->PushBack(value(one, memory), memory);
    next = text(page, "Next");
  }
  for (auto& one : keys->GetArray()) {
    const auto field = one.FindMember("Value");
    if (field == one.MemberEnd())
      continue;
    if (const auto bytes = net::from_base64(json::text(field->value)); bytes && msg::valid_utf8(*bytes))
      field->value = json::make_text(*bytes, memory);
    else
      field->name = json::make_text("Base64", memory);
  }
  first.RemoveMember("Next");
}

query listing_options(const key_arguments& given) {
  return {{"prefix", given.key}, {"decode", given.decode ? "true" : "false"}};
}

void list_keys(context& c, const key_arguments& given) {
  member_client client({c.config, c.make_transport}, std::chrono::seconds(60));
  auto listing = client.get("kv", listing_options(given));
  complete_listing(client, listing_options(given), "", listing);
  c.print(listing["Keys"]);
}

void watch_keys(context& c, const key_arguments& given) {
  warn_of_ignored_format(c, {});
  member_client client({c.config, c.make_transport}, std::chrono::seconds(5));
  std::optional<bool> connected;
  for (auto cursor = given.cursor;;) {
    try {
      auto changes =
          client.poll_keys(listing_options(given), cursor, std::chrono::seconds(connected ? 2 : 0));
      complete_listing(client, listing_options(given), cursor, changes);
      connected = true;
      cursor = text(changes, "Cursor");
      if (flag(changes, "Reset") || !changes["Keys"].Empty() || !json::array_at(changes, "Deleted").empty())
        c.result_stream() << to_compact(changes) << '\n';
      flush_output(c);
    } catch (const cluster_unavailable& error) {
      if (!connected)
        throw;
      if (std::exchange(*connected, false))
        c.warnings()(fmt::format("{}; retrying", error.what()));
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
  }
}

std::string directory_changes(context& c, const key_arguments& given, const std::string& prefix) {
  namespace fs = std::filesystem;
  constexpr std::size_t most_bytes = std::size_t{5} << 20; // fits one log entry as base64
  if (!fs::is_directory(given.file))
    throw failure{given.file + " is not a directory"};
  std::set<std::string> unmatched(given.seal_patterns.begin(), given.seal_patterns.end());
  std::vector<std::string> changes;
  std::size_t bytes = 0;
  for (fs::recursive_directory_iterator at(given.file, fs::directory_options::follow_directory_symlink), end;
       at != end; ++at) {
    const std::string path = at->path().lexically_relative(given.file);
    const auto key = checked_key(prefix + path);
    if (at->path().filename() == ".git")
      at.disable_recursion_pending();
    if (at->is_directory() || at->path().filename() == ".git")
      continue;
    if (!at->is_regular_file())
      throw failure{at->path().string() + " is not a regular file; nothing was changed"};
    const auto content = read_key_value(c, at->path());
    bytes += content.size();
    if (bytes > most_bytes || changes.size() == msg::limit_of::key_changes)
      throw failure{fmt::format("{} has more than {} files or 5 MiB; nothing was changed", given.file,
                                msg::limit_of::key_changes)};
    const auto matches = [&path](const std::string& pattern) {
      return ::fnmatch(pattern.c_str(), path.c_str(), 0) == 0;
    };
    std::erase_if(unmatched, matches);
    const bool sealed = std::ranges::any_of(given.seal_patterns, matches) ||
                        content.find("PRIVATE KEY-----") != std::string::npos;
    changes.push_back(msg::json_object()
                          .text("Key", key)
                          .text("Value", net::to_base64(content))
                          .flag("Sealed", sealed)
                          .take());
  }
  if (changes.empty())
    throw failure{given.file + " has no files; nothing was changed"};
  if (!unmatched.empty())
    throw failure{"--seal " + *unmatched.begin() + " matches no file; nothing was changed"};
  return msg::json_list(changes);
}

void push_keys(context& c, const key_arguments& given) {
  const auto prefix =
      checked_key(given.key.substr(0, given.key.size() - (given.key.ends_with('/') ? 1 : 0))) + '/';
  const std::chrono::milliseconds limit(duration_ms(given.timeout));
  const auto result = c.server().send("POST", "kv",
                                      msg::json_object()
                                          .text("ReplacePrefix", prefix)
                                          .raw("Changes", directory_changes(c, given, prefix))
                                          .take());
  if (given.wait && number(result, "Revision") == 0)
    throw failure{"the keys were stored, but another write has replaced them"};
  if (given.wait)
    await_delivery(c, prefix, number(result, "Revision"), limit);
  c.print(result);
}

void delete_key(context& c, const key_arguments& given) {
  c.print(parse_json(call_for_key(c, given, key_request("DELETE", given)).body, "the response"));
}

void renew_key(context& c, const key_arguments& given) {
  c.server().call(key_request("POST", given, {{"renew", "true"}}));
}

void revoke_key(context& c, const key_arguments& given) {
  c.server().call(key_request("POST", given, {{"revoke", "true"}}));
}

void send_key_transaction(context& c, const key_arguments& given) {
  auto transaction = parse_argument(read_input(given.file), c.warnings(), {});
  encode_transaction_values(transaction,
                            given.text_values     ? value_encoding::text
                            : given.base64_values ? value_encoding::base64
                                                  : value_encoding::unspecified,
                            c.warnings());
  c.print(c.server().send("POST", "kv", to_compact(transaction)));
}

void skip_keys(const key_arguments& given, std::map<std::string, key_entry>& keys) {
  std::erase_if(keys, [&given](const auto& one) {
    return (given.skip_sealed && one.second.sealed) || (given.skip_ttl && one.second.ttl_ms != 0);
  });
}

void export_keys(context& c, const key_arguments& given) {
  auto snapshot = read_key_snapshot(c.server(), given.key, given.decode);
  skip_keys(given, snapshot.keys);
  for (const auto& [key, entry] : snapshot.keys) {
    if (!entry.bytes)
      throw failure{printable(key) +
                    (entry.sealed && !given.decode
                         ? " is sealed: add --decode to export sealed values in plain text, or --skip-sealed"
                         : " cannot be exported without the permission get")};
  }
  write_key_export(c.result_stream(), snapshot);
  flush_output(c);
}

void import_key_file(context& c, const key_arguments& given) {
  std::map<std::string, key_entry> keys;
  try {
    keys = parse_key_export(parse_argument(read_input(given.file), c.warnings(), {}));
  } catch (const failure& error) {
    throw failure{std::string(error.what()) + "\nNothing was imported"};
  }
  skip_keys(given, keys);
  c.print(parse_json(json::encode(import_keys(c.server(), keys, c.warnings())), "the summary"));
}

/// The verbs that take or print a document with several keys.
void add_key_document_commands(CLI::App& group, context& c, const std::shared_ptr<key_arguments>& given) {
  auto* txn = group.add_subcommand("txn", "apply changes under conditions, all or nothing");
  txn->add_option("transaction", given->file, "JSON, YAML, a file or -")->required();
  txn->add_flag("--text", given->text_values, "Value is text and Base64 is other data, as list prints them");
  txn->add_flag("--base64", given->base64_values, "Value is base64; the default, but without a warning")
      ->excludes("--text");
  txn->callback([&c, given] { send_key_transaction(c, *given); });

  auto* write = group.add_subcommand("export", "print the keys of a prefix as of one revision, for import");
  write->add_option("prefix", given->key);
  write->add_flag("--decode", given->decode, "include sealed values, in plain text");
  write->add_flag("--skip-sealed", given->skip_sealed, "leave out sealed keys")->excludes("--decode");
  write->callback([&c, given] { export_keys(c, *given); });

  auto* read = group.add_subcommand("import", "store the keys of an export; other keys stay");
  read->add_option("file", given->file, "the output of export or list: a file or -")->required();
  read->callback([&c, given] { import_key_file(c, *given); });
  for (auto* command : {write, read})
    command->add_flag("--skip-ttl", given->skip_ttl, "leave out keys that have a lifetime, such as locks");
}

} // namespace

void add_key_commands(CLI::App& app, context& c) {
  auto* group = app.add_subcommand("kv", "store, read and watch keys")->require_subcommand(1);
  const auto given = std::make_shared<key_arguments>();
  const auto add = [&](const char* name, const char* help, void (*run)(context&, const key_arguments&)) {
    return group->add_subcommand(name, help)->callback([&c, given, run] { run(c, *given); });
  };
  // CLI11 would turn an empty word into an empty optional, and so drop a condition.
  const auto optional = [](CLI::App* command, const char* name, std::optional<std::string>& into,
                           const char* help) {
    return command->add_option_function<std::string>(
        name, [&into](const std::string& word) { into = word; }, help);
  };
  auto* put = add("put", "create or replace a key", put_key);
  auto* get = add("get", "print the value of a key", get_key);
  auto* remove = add("delete", "delete a key", delete_key);
  auto* renew = add("renew", "restart the lifetime of a key", renew_key);
  auto* revoke = add("revoke", "refuse further renewals, so that the key expires", revoke_key);
  for (auto* command : {put, get, remove, renew, revoke})
    command->add_option("key", given->key)->required();
  for (auto* command : {put, remove, renew, revoke})
    optional(command, "--if-rev", given->revision, "only if the key is at this revision")
        ->required(command == renew);
  optional(put, "value", given->content, "the value itself, or - for standard input");
  optional(put, "--ttl", given->ttl, "delete the key unless it is renewed within this time");
  put->add_option("--file", given->file, "read the value from this file");
  put->add_flag("--if-absent", given->if_absent, "only if the key does not exist")->excludes("--if-rev");
  remove
      ->add_flag("--if-exists", given->if_exists,
                 "print the Revision 0 instead of failing if there is no such key")
      ->excludes("--if-rev");
  put->add_flag("--seal,--sealed", given->sealed, "encrypt the value in the log and in backups");
  get->add_flag("--revision", given->only_revision, "print the revision instead");

  auto* watch =
      add("watch", "print the keys of a prefix, then one JSON line for each set of changes", watch_keys);
  watch->add_option("--after", given->cursor, "resume from this Cursor");
  for (auto* command : {add("list", "list the keys of a prefix", list_keys), watch}) {
    command->add_option("prefix", given->key);
    command->add_flag("--decode", given->decode, "include sealed values");
  }
  auto* push = add("push", "replace a prefix with the files of a directory, in one transaction", push_keys);
  push->add_option("directory", given->file)->required();
  push->add_option("prefix", given->key)->required();
  push->add_option("--seal", given->seal_patterns,
                   "seal the files that match this pattern; PEM private keys always are")
      ->allow_extra_args(false);
  push->add_flag("--wait", given->wait, "exit 1 unless the service accepts it on every member");
  push->add_option("--timeout", given->timeout, "for --wait")->capture_default_str();
  add_key_document_commands(*group, c, given);
}

} // namespace holdfast::cli
