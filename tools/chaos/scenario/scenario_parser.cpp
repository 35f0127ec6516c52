#include "tools/chaos/scenario/scenario_parser.hpp"

#include "tools/chaos/scenario/scenario_lexer.hpp"
#include "tools/chaos/scenario/scenario_rules.hpp"
#include "tools/chaos/scenario/scenario_words.hpp"

#include <algorithm>

namespace holdfast::chaos {

namespace {

constexpr std::size_t most_bytes = std::size_t{1} << 20;
constexpr unsigned most_lines = 10'000;
constexpr std::size_t deepest = 8;

class parser {
public:
  explicit parser(const std::string& file) { out_.file = file; }

  scenario run(std::string_view text) {
    if (text.size() > most_bytes)
      throw scenario_error(out_.file + ":1:1: expected at most 1 MiB of text");
    blocks_.push_back(&out_.steps);
    unsigned number = 0;
    while (!text.empty()) {
      const auto end = std::min(text.find('\n'), text.size());
      auto line = text.substr(0, end);
      text.remove_prefix(std::min(end + 1, text.size()));
      if (!line.empty() && line.back() == '\r')
        line.remove_suffix(1);
      if (++number > most_lines)
        throw scenario_error(out_.file + ":" + std::to_string(number) + ":1: expected at most 10000 lines");
      line_reader words(split_line(line, out_.file, number, variables_), out_.file, number);
      if (!words.done())
        take_line(words);
    }
    if (blocks_.size() > 1)
      throw scenario_error(out_.file + ":" + std::to_string(number + 1) +
                           ":1: expected 'end' of the repeat in line " + std::to_string(opened_.back()) +
                           ", found the end of the file");
    if (out_.story.empty())
      throw scenario_error(out_.file + ":1:1: expected a line: scenario \"its story\"");
    check_statements_fit(out_);
    return std::move(out_);
  }

private:
  void take_line(line_reader& words) {
    struct directive {
      std::string_view word;
      void (parser::*take)(line_reader&);
    };
    static constexpr directive directives[] = {
        {"scenario", &parser::take_scenario}, {"cluster", &parser::take_cluster},
        {"timing", &parser::take_timing},     {"workload", &parser::take_workload},
        {"set", &parser::take_set},           {"append", &parser::take_append},
        {"files", &parser::take_files},       {"patience", &parser::take_patience},
        {"let", &parser::take_let},           {"at", &parser::take_at},
        {"wait", &parser::take_wait},         {"repeat", &parser::take_repeat},
        {"end", &parser::take_end},           {"swarm", &parser::take_swarm},
        {"expect", &parser::take_expect},     {"admin", &parser::take_admin},
        {"etcd", &parser::take_etcd},         {"liveness", &parser::take_liveness},
        {"options", &parser::take_options},   {"locks", &parser::take_locks},
        {"run", &parser::take_run},           {"client", &parser::take_client}};
    for (const auto& [word, take] : directives) {
      if (words.next_is(word)) {
        words.take_exactly(word);
        (this->*take)(words);
        words.end();
        return;
      }
    }
    // Every other first word is an action.
    take_act(words);
    words.end();
  }

  step& add(step_kind kind, const line_reader& words) {
    auto& fresh = blocks_.back()->emplace_back();
    fresh.kind = kind;
    fresh.line = words.number();
    return fresh;
  }

  void take_scenario(line_reader& words) { out_.story = words.take("the story in quotes"); }

  void take_cluster(line_reader& words) {
    auto& c = out_.cluster;
    while (!words.done()) {
      const auto what = words.take_one_of("standby|members|observers|place|address|disk|log-limit|unsafe|peers");
      if (what == "standby")
        c.standby = true;
      else if (what == "peers")
        c.peers = true;
      else if (what == "members")
        c.members = words.take_number(1, 7);
      else if (what == "observers")
        c.observers = words.take_number(0, 6);
      else if (what == "place")
        c.place = words.take_one_of("loopback|namespaces") == "loopback" ? place_kind::loopback
                                                                         : place_kind::namespaces;
      else if (what == "address") {
        const auto form = words.take_one_of("virtual|load-balanced|several");
        c.virtual_ip = form != "load-balanced";
        c.several_ips = form == "several";
      } else if (what == "log-limit")
        c.log_limit_kib = words.take_size(64, 1024 * 1024);
      else if (what == "unsafe")
        c.unsafe =
            words.take_one_of("skip-fsync|stale-read|lone-vote|endless-lease|address-stays|address-missing|"
                              "skip-spread|skip-file-sync|sweep-at-once|wrong-active|"
                              "etcd-stale-read|etcd-early-expiry|etcd-lost-event|"
                              "wrong-blame|silent-loss|split-diagnosis|blind-permission|harmful-remedy");
      else
        take_disk(words);
    }
    if (c.observers >= c.members)
      words.fail_at_last("fewer observers than members");
    if (c.member_disk_mib.size() > c.members)
      words.fail_at_last("at most one size of disk for each member");
    if (c.peers && (c.standby || c.several_ips))
      words.fail_at_last("'peers' without 'standby' and 'address several'");
  }

  void take_disk(line_reader& words) {
    auto& c = out_.cluster;
    const auto kind = words.take_one_of("plain|small|image");
    c.disk = kind == "plain" ? disk_kind::plain : kind == "small" ? disk_kind::small : disk_kind::image;
    c.member_disk_mib.clear();
    if (c.disk == disk_kind::plain)
      return;
    do
      c.member_disk_mib.push_back(words.take_number(16, 1024, "MiB"));
    while (c.disk == disk_kind::small && words.next_is_number());
    c.disk_mib = std::ranges::max(c.member_disk_mib);
  }

  void take_timing(line_reader& words) {
    while (!words.done()) {
      const auto what = words.take_one_of("heartbeat|election|lease");
      auto& into = what == "heartbeat"  ? out_.cluster.heartbeat
                   : what == "election" ? out_.cluster.election
                                        : out_.cluster.lease;
      into = words.take_time();
    }
  }

  void take_workload(line_reader& words) {
    auto& w = out_.workload;
    w.clients = 8;
    while (!words.done()) {
      const auto what = words.take_one_of("clients|keys|rate|put|conditional|get|list|delete|kv");
      if (what == "kv")
        w.kv = true;
      else if (what == "clients")
        w.clients = words.take_number(1, 256);
      else if (what == "keys")
        w.keys = words.take_number(1, 1000);
      else if (what == "rate")
        w.rate = words.take_number(0, 100'000);
      else
        (what == "put"           ? w.put
         : what == "conditional" ? w.conditional
         : what == "get"         ? w.get
         : what == "list"        ? w.list
                                 : w.remove) = words.take_number(0, 100);
    }
    if (w.put + w.conditional + w.get + w.list + w.remove == 0)
      words.fail("a share of put, conditional, get, list or delete");
  }

  void take_adders(line_reader& words, adders_spec& into) {
    into.clients = 1;
    while (!words.done()) {
      const auto what = words.take_one_of(&into == &out_.set ? "clients|rate|size" : "clients|rate");
      if (what == "clients")
        into.clients = words.take_number(1, 64);
      else if (what == "size")
        into.size_kib = words.take_size(1, 512);
      else
        into.rate = words.take_number(0, 10'000);
    }
  }
  void take_set(line_reader& words) { take_adders(words, out_.set); }
  void take_append(line_reader& words) { take_adders(words, out_.append); }

  void take_files(line_reader& words) {
    auto& f = out_.files;
    f.clients = 1;
    while (!words.done()) {
      const auto what = words.take_one_of("clients|rate|small|large|get|delete|size");
      if (what == "clients")
        f.clients = words.take_number(1, 64);
      else if (what == "rate")
        f.rate = words.take_number(0, 10'000);
      else if (what == "size")
        f.largest_kib = words.take_size(1, 64 * 1024);
      else
        (what == "small"   ? f.small
         : what == "large" ? f.large
         : what == "get"   ? f.get
                           : f.remove) = words.take_number(0, 100);
    }
    if (f.small + f.large == 0)
      words.fail("a share of small or large uploads");
  }

  void take_etcd(line_reader& words) {
    auto& etcd = out_.etcd;
    out_.cluster.etcd = true;
    etcd.clients = 4;
    while (!words.done()) {
      const auto what = words.take_one_of("clients|keys|rate|leases|watchers|ballast");
      if (what == "rate")
        etcd.rate = words.take_number(1, 10'000);
      else if (what == "ballast")
        etcd.ballast_kib = words.take_size(1, 1024);
      else if (what == "watchers")
        etcd.watchers = words.take_number(2, 64); // they are compared with each other
      else
        (what == "clients" ? etcd.clients : what == "keys" ? etcd.keys : etcd.leases) = words.take_number(1, 64);
    }
  }

  void take_admin(line_reader& words) {
    auto& admin = out_.admin;
    if (const auto kind = words.take_one_of("clients|permitted|remedies"); kind != "clients")
      return take_trusting_admin(words, kind == "remedies");
    admin.clients = words.take_number(1, 8);
    words.take_exactly("pause");
    admin.longest_pause = words.take_time();
    words.take_exactly("of");
    const auto all = admin_commands();
    do {
      const auto word = words.take_one_of(alternatives(all));
      const auto command = static_cast<admin_command>(std::ranges::find(all, word) - all.begin());
      const bool of_pairs = command == admin_command::promote || command == admin_command::yield;
      if (command != admin_command::kill_actor && of_pairs != out_.cluster.standby)
        words.fail_at_last(of_pairs ? "'cluster standby …' in a line before" : "promote, yield or kill-actor in a pair");
      if (command == admin_command::renumber && out_.cluster.place != place_kind::loopback)
        words.fail_at_last("'cluster … place loopback' for renumber");
      admin.commands.push_back(command);
    } while (!words.done());
  }

  void take_trusting_admin(line_reader& words, bool runs_remedies) {
    auto& admin = out_.trusting;
    words.take_exactly("pause");
    if (runs_remedies) {
      admin.remedy_pause = words.take_time();
      return;
    }
    admin.permission_pause = words.take_time();
    words.take_exactly("of");
    do
      admin.wipes.push_back(words.take_one_of("stop|wipe") == "wipe");
    while (!words.done());
  }

  static std::string alternatives(std::span<const std::string_view> words) {
    std::string out;
    for (const auto word : words)
      out += (out.empty() ? "" : "|") + std::string(word);
    return out;
  }

  void take_options(line_reader& words) {
    auto& options = out_.cluster.options;
    do {
      options.push_back(words.take("an option of holdfastd"));
      if (const auto why = why_option_is_refused(options); !why.empty())
        words.fail_at_last("another option (" + why + ")");
    } while (!words.done());
  }

  void take_locks(line_reader& words) {
    words.take_exactly("clients");
    out_.lock_clients = words.take_number(2, 64); // they compete with each other
    out_.cluster.etcd = true;
  }

  void take_program(line_reader& words, step_kind kind) {
    auto& command = add(kind, words).command;
    do
      command.push_back(words.take("a program"));
    while (!words.done());
    out_.cluster.etcd = true;
  }
  void take_run(line_reader& words) { take_program(words, step_kind::run); }
  void take_client(line_reader& words) { take_program(words, step_kind::client); }

  void take_patience(line_reader& words) { out_.patience = words.take_time(); }

  void take_let(line_reader& words) {
    const auto name = words.take("the variable's name");
    const bool plain = !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
    });
    if (!plain)
      words.fail_at_last("a name of letters, digits and _");
    words.take_exactly("=");
    variables_[name] = words.take("the variable's value");
  }

  void take_at(line_reader& words) {
    auto& fresh = add(step_kind::at, words);
    fresh.time = words.take_time();
    if (!words.done())
      take_act(words);
  }

  void take_wait(line_reader& words) {
    if (!words.next_is("for")) {
      add(step_kind::wait, words).time = words.take_time();
      return;
    }
    words.take_exactly("for");
    const auto what = words.take_one_of(condition_words());
    words.take_exactly("within");
    auto& fresh = add(step_kind::until, words);
    fresh.condition = find_condition(what);
    fresh.time = words.take_time();
  }

  void take_repeat(line_reader& words) {
    if (blocks_.size() > deepest)
      words.fail_at_last("repeats at most 8 deep");
    auto& fresh = add(step_kind::repeat, words);
    fresh.times = words.take_number(1, 10'000);
    blocks_.push_back(&fresh.body);
    opened_.push_back(words.number());
  }

  void take_end(line_reader& words) {
    if (blocks_.size() == 1)
      words.fail_at_last("a repeat before this");
    blocks_.pop_back();
    opened_.pop_back();
  }

  void take_swarm(line_reader& words) {
    auto& fresh = add(step_kind::swarm, words);
    words.take_exactly("for");
    fresh.swarm.length = words.take_time();
    words.take_exactly("every");
    fresh.swarm.shortest = words.take_time();
    words.take_exactly("to");
    fresh.swarm.longest = words.take_time();
    if (fresh.swarm.longest < fresh.swarm.shortest || fresh.swarm.longest < milliseconds{10})
      words.fail_at_last("a longest time of 10ms at least and not below the shortest");
    take_faults(words, fresh);
  }

  void take_liveness(line_reader& words) {
    auto& fresh = add(step_kind::liveness, words);
    words.take_exactly("within");
    fresh.time = words.take_time();
    if (!words.done())
      take_faults(words, fresh);
    out_.cluster.etcd = out_.cluster.boot = true;
  }

  static void take_faults(line_reader& words, step& fresh) {
    words.take_exactly("of");
    do
      fresh.swarm.faults.push_back(words.take_one_of(alternatives(swarm_faults())));
    while (!words.done());
  }

  void take_expect(line_reader& words) {
    expectation fresh;
    fresh.line = words.number();
    const auto what =
        words.take_one_of("failover|address-gap|acknowledged|no-failed-request|moved|never-moved|violation|true-reports");
    if (what == "failover" || what == "address-gap") {
      fresh.kind =
          what == "failover" ? expectation_kind::failover_below : expectation_kind::address_gap_below;
      words.take_exactly("below");
      fresh.time = words.take_time();
    } else if (what == "acknowledged") {
      words.take_exactly("at-least");
      fresh.number = words.take_number(1, 100'000'000);
    } else if (what == "moved") {
      fresh.kind = expectation_kind::moved;
      words.take_exactly("by");
      fresh.word = words.take_one_of("R1|R2|R3|R4|R5|R6|R7|R8|R9|R10|R11|R12|R13|R14");
      if (!words.done()) {
        words.take_exactly("to");
        fresh.number = words.take_number(1, 7);
      }
    } else if (what == "never-moved") {
      fresh.kind = expectation_kind::never_moved;
    } else if (what == "true-reports") {
      fresh.kind = expectation_kind::true_reports;
    } else if (what == "violation") {
      fresh.kind = expectation_kind::violation;
      words.take_exactly("of");
      fresh.word = words.take_one_of(
          "linearizable|no-lost-write|one-writer|one-leader|one-holder|no-holder|no-lost-file|"
          "right-bytes|equal-trees|whole-files|etcd-serializable|etcd-leases|etcd-watches|"
          "one-lock-holder|growing-tokens|no-false-blame|no-silence|agreement|true-permission|safe-advice|any");
    } else {
      fresh.kind = expectation_kind::no_failed;
    }
    if (fresh.kind == expectation_kind::address_gap_below && !out_.cluster.virtual_ip)
      words.fail_at_last("'cluster … address virtual' in a line before");
    out_.expectations.push_back(fresh);
  }

  void take_act(line_reader& words) {
    auto name = words.take("an action");
    // "fill files of 2" is another action than "fill 2".
    if (words.next_is("files") && find_action(name + " files"))
      name += " " + words.take("files");
    const auto* row = find_action(name);
    if (!row)
      words.fail_at_last("an action or a setting ('holdfast-chaos words' lists them)");
    action act;
    act.what = row->what;
    act.line = words.number();
    std::size_t from = 0;
    while (from < row->form.size()) {
      const auto end = std::min(row->form.find(' ', from), row->form.size());
      take_argument(words, row->form.substr(from, end - from), act);
      from = end + 1;
    }
    add(step_kind::act, words).act = act;
  }

  static void take_argument(line_reader& words, std::string_view part, action& act) {
    if (part == "WHO")
      act.who = words.take_target();
    else if (part == "OTHER")
      act.other = words.take_target();
    else if (part == "TIME")
      act.time = words.take_time();
    else if (part == "SIGNED-TIME")
      act.time = words.take_time(true);
    else if (part == "PERCENT")
      act.amount = words.take_number(1, 100, "%");
    else if (part == "KBIT")
      act.amount = words.take_number(1, 10'000'000, "kbit");
    else if (part == "BYTES")
      act.amount = words.take_number(1, 1499);
    else if (part == "NAME")
      act.name = words.take("an actor's name");
    else if (part.find('|') != std::string_view::npos)
      act.word = words.take_one_of(part);
    else if (part.starts_with('['))
      act.word = words.done() ? "" : words.take_one_of(part.substr(1, part.size() - 2));
    else
      words.take_exactly(part);
  }

  scenario out_;
  variables variables_;
  std::vector<std::vector<step>*> blocks_;
  std::vector<unsigned> opened_;
};

} // namespace

scenario parse_scenario(std::string_view text, const std::string& file) {
  return parser{file}.run(text);
}

} // namespace holdfast::chaos
