// users password|token|passwordhash, and the jobs verbs.
#include "crypto/random.hpp"
#include "tools/holdfast/commands/names.hpp"
#include "tools/holdfast/objects/object_commands.hpp"
#include "util/hex.hpp"
#include "util/http_status.hpp"
#include "util/unicode.hpp"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <unistd.h>

#include <array>
#include <iostream>
#include <optional>
#include <ostream>

namespace holdfast::cli {

namespace {

/// `N$r$p$salthex$keyhex` with the client's defaults (contract §1.2); made here, nothing is sent.
std::string password_hash(const std::string& password) {
  constexpr std::uint64_t n = 16384;
  constexpr std::uint64_t r = 8;
  constexpr std::uint64_t p = 1;
  constexpr std::uint64_t memory = 64ULL * 1024 * 1024;
  const auto salt = net::random_bytes(16);
  std::array<unsigned char, 32> key{};
  if (EVP_PBE_scrypt(password.data(), password.size(), reinterpret_cast<const unsigned char*>(salt.data()),
                     salt.size(), n, r, p, memory, key.data(), key.size()) != 1)
    throw failure{"cannot compute the hash: OpenSSL refused"};
  return fmt::format("{}${}${}${}${}", n, r, p, msg::to_hex(salt), msg::to_hex(key));
}

} // namespace

void add_user_commands(CLI::App& group, context& c) {
  struct user_words {
    std::string id;
    std::string password;
    bool if_changed = false;
  };
  auto p = std::make_shared<user_words>();
  auto* password = group.add_subcommand("password", "set a user's password and revoke the user's tokens");
  password->add_option("id", p->id, "the user's name")->required();
  password->add_option("password", p->password,
                       "the new password; - reads standard input; prompts if omitted");
  password->add_flag("--if-changed", p->if_changed, "if it is the current password, change and revoke nothing");
  password->callback([p, &c] {
    p->password = password_from(p->password, c.config.person, "New password of " + p->id + ": ", true);
    document body{rapidjson::kObjectType};
    body.AddMember("Password", value{p->password.c_str(), body.GetAllocator()}, body.GetAllocator());
    request what;
    what.method = p->if_changed ? "POST" : "PUT";
    what.path = join("users", join(p->id, "password"));
    what.body = to_compact(body);
    const auto response = c.server().call_any(std::move(what));
    if (p->if_changed && response.status == http_status::method_not_allowed)
      throw failure{"the active member runs a release without --if-changed; nothing was changed. Upgrade it, or "
                    "omit the option, which revokes the user's tokens"};
    if (http_status::is_error(response.status))
      throw_error(response);
    c.print(parse_json(response.body, "the response"));
  });

  auto h = std::make_shared<user_words>();
  auto* hash = group.add_subcommand("passwordhash", "print the hash of a password, for content packs");
  hash->add_option("password", h->password, "- reads standard input; prompts if omitted");
  hash->callback([h, &c] {
    c.print_text(password_hash(password_from(h->password, c.config.person, "Password: ", true)), "\n");
  });
  add_token_command(group, c);
}

void add_token_command(CLI::App& group, context& c) {
  struct token_words {
    std::string id;
    std::vector<std::string> rest;
  };
  const std::string prefix = group.get_name();
  const bool of_user = prefix == "users";
  auto t = std::make_shared<token_words>();
  auto* token = group.add_subcommand("token", std::string("get a token: ") + (of_user ? "USER" : "ID") +
                                                  " [ttl T] [scope S] [action A] [specific X]");
  token->add_option("id", t->id, "the user's name")->required();
  token->add_option("words", t->rest,
                    std::string("pairs of ttl, scope, action, specific") + (of_user ? ", roles" : "") +
                        " and a value");
  token->callback([t, prefix, of_user, &c] {
    query q;
    if (t->rest.size() % 2 != 0)
      throw CLI::ValidationError("words", "expected pairs such as: ttl 1h");
    for (std::size_t i = 0; i < t->rest.size(); i += 2) {
      const std::string& name = t->rest[i];
      if (name != "ttl" && name != "scope" && name != "action" && name != "specific" && name != "roles")
        throw CLI::ValidationError("words", "unknown word " + name);
      if (name == "roles" && !of_user) // the server would return an unrestricted token
        throw CLI::ValidationError("words", "a machine has no roles; use scope, action and specific");
      q.emplace_back(name, t->rest[i + 1]);
    }
    c.config.output.show_secrets = true;
    c.config.needs_user = true; // a token that the cluster's token grants would end with the next removal
    c.print(c.server().get(join(prefix, join(t->id, "token")), std::move(q)));
  });
}

void add_grant_commands(CLI::App& machines, context& c) {
  auto id = std::make_shared<std::string>();
  auto* grants = machines.add_subcommand("grants", "show who approved the machine's tasks, stages and profiles");
  auto* approve = machines.add_subcommand("approve", "give the machine's tasks their claims and secure values");
  for (auto* command : {grants, approve})
    command->add_option("id", *id)->required();
  grants->callback([id, &c] { c.print(c.server().get(join("machines", join(*id, "grants")))); });
  approve->callback([id, &c] { c.print(c.server().send("POST", join("machines", join(*id, "approve")), "{}")); });
}

/// A machine writes the log, so a terminal gets its control characters as text.
static void print_job_log(context& c, request what) {
  if (c.config.output.wants_json()) {
    std::string log;
    c.server().download(std::move(what), {nullptr, [&log](std::string_view bytes) { log += bytes; }});
    return c.print_text(log);
  }
  const bool on_terminal = c.out == &std::cout && ::isatty(STDOUT_FILENO) == 1;
  std::string rest; // may be the start of a character
  const auto print = [&](std::string_view bytes) {
    rest += bytes;
    auto whole = rest.size();
    while (whole > 0 && static_cast<unsigned char>(rest[whole - 1]) >= 0x80 && !bytes.empty())
      --whole;
    const auto text = std::string_view(rest).substr(0, whole);
    *c.out << (on_terminal ? util::escape_controls(text, "\t\r\n") : std::string(text));
    rest.erase(0, whole);
  };
  c.server().download(std::move(what), {nullptr, print});
  print({});
}

/// The server responds after a few seconds, however many jobs remain.
static void purge_all_jobs(context& c, const std::optional<std::string>& keep) {
  query options{{"all", "true"}};
  if (keep)
    options.emplace_back("keep", *keep);
  std::uint64_t deleted = 0;
  for (bool more = true; more;) {
    const auto answer = c.server().send("DELETE", "jobs", "", options);
    if (keep && json::member(answer, "Keep") == nullptr)
      throw failure{"the active member runs a release without --keep. Run `holdfast prefs set jobsToKeep " + *keep +
                    "`, then `holdfast jobs purge --all`"};
    deleted += json::number_at(answer, "Deleted");
    more = json::number_at(answer, "Remaining") > 0;
  }
  c.print(parse_json(fmt::format(R"({{"Deleted":{},"Remaining":0}})", deleted), "the result"));
}

static void add_purge_command(CLI::App& group, context& c) {
  auto* purge = group.add_subcommand("purge", "delete up to 500 old jobs according to the preferences");
  auto count = std::make_shared<std::string>();
  auto all = std::make_shared<bool>(false);
  purge->add_flag("--all", *all, "continue until no such job remains");
  auto* keep = purge->add_option("--keep", *count,
                                 "keep N ended jobs of each machine besides its current one; implies --all");
  keep->type_name("N");
  purge->callback([&c, all, keep, count] {
    if (keep->count() > 0)
      purge_all_jobs(c, *count);
    else if (*all)
      purge_all_jobs(c, std::nullopt);
    else
      c.print(c.server().send("DELETE", "jobs", ""));
  });
}

void add_job_commands(CLI::App& group, context& c) {
  struct job_words {
    std::string id;
    std::string log;
    std::string os;
  };
  auto n = std::make_shared<job_words>();
  auto* create = group.add_subcommand("create", "create a job from JSON or YAML");
  create->add_option("job", n->id, "JSON, YAML, a file or -")->required();
  create->callback([n, &c] {
    auto job = c.read_object("jobs", n->id);
    if (auto* machine = json::member(job, "Machine"); machine != nullptr && machine->IsString())
      *machine = string_value(machine_uuid(c, string_of(*machine)), job.GetAllocator());
    c.print(c.server().send("POST", "jobs", to_compact(job)));
  });

  auto l = std::make_shared<job_words>();
  auto* log = group.add_subcommand("log", "print a job's log, or append a file (or -) to it");
  log->add_option("id", l->id)->required();
  log->add_option("file", l->log);
  log->callback([l, &c] {
    request what;
    what.path = join("jobs", join(l->id, "log"));
    if (l->log.empty())
      return print_job_log(c, std::move(what));
    what.method = "PUT";
    what.content_type = "application/octet-stream";
    constexpr std::size_t largest_append = std::size_t{1} << 20;
    const auto bytes = read_bytes(l->log);
    for (std::size_t at = 0; at == 0 || at < bytes.size(); at += largest_append) {
      what.body = bytes.substr(at, largest_append);
      try {
        c.server().call(what);
      } catch (const failure& error) {
        throw failure{error.what() +
                      (at == 0 ? "" : "\nThe first " + std::to_string(at) + " bytes were appended")};
      }
    }
    *c.out << "Success\n";
  });

  auto a = std::make_shared<job_words>();
  auto* actions = group.add_subcommand("actions", "the task list of a job");
  actions->add_option("id", a->id)->required();
  actions->add_option("os", a->os, "only for this operating system");
  actions->callback([a, &c] {
    query q;
    if (!a->os.empty())
      q.emplace_back("os", a->os);
    c.print(c.server().get(join("jobs", join(a->id, "actions")), std::move(q)));
  });

  add_purge_command(group, c);
}

} // namespace holdfast::cli
