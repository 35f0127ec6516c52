#include "tools/console/condition.hpp"

#include "tools/client/documents/document.hpp"
#include "tools/console/verdict.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>

namespace holdfast::cli::console {

struct condition::term {
  std::string sign; ///< empty: a name or a constant
  std::string name;
  std::optional<fact> constant;
  std::shared_ptr<const term> left;
  std::shared_ptr<const term> right;
};

namespace {

using term_ptr = std::shared_ptr<const condition::term>;
using named_facts = std::map<std::string, std::optional<fact>>;

/// It bounds the depth of the tree too.
constexpr std::size_t longest_condition = 1000;

named_facts cluster_facts(const model& seen) {
  const auto whole_cluster = judge(seen);
  const auto* active = whole_cluster.active;
  named_facts out{{"cluster.Members", static_cast<double>(whole_cluster.members)},
                  {"cluster.Answering", static_cast<double>(whole_cluster.answering)},
                  {"cluster.MayFail", static_cast<double>(whole_cluster.may_fail)},
                  {"cluster.Findings", static_cast<double>(whole_cluster.needing_attention)},
                  {"cluster.Writable", whole_cluster.stands.empty() && active != nullptr},
                  {"cluster.Active", active != nullptr ? active->name : std::string{}},
                  {"cluster.ActiveID", active != nullptr ? active->id : std::string{}}};
  for (const char* key : {"Term", "Last", "Commit", "Applied"}) {
    double highest = 0;
    for (const auto& one : seen.members())
      highest = std::max(highest, seen.answers(one) ? or_empty(one.node).number(key) : 0);
    out[std::string{"cluster."} + key] = highest;
  }
  return out;
}

std::optional<fact> member_fact(const model& seen, const member& of, const std::string& name) {
  if (name == "node.Away")
    return !seen.answers(of);
  if (name == "node.Name" || name == "node.Node")
    return name == "node.Name" ? of.name : of.id;
  if (!seen.answers(of))
    return std::nullopt;
  const std::string key = name.substr(name.find('.') + 1);
  const fact* found = name.starts_with("node.")   ? or_empty(of.node).find(key)
                      : name.starts_with("vip.")  ? or_empty(of.vip).find("Vip." + key)
                      : name.starts_with("file.") ? or_empty(of.files).find("Files." + key)
                                                  : nullptr;
  for (const auto& actor : of.actors) {
    if (const auto prefix = "actor." + actor->text("Actor") + "."; name.starts_with(prefix))
      found = actor->find(name.substr(prefix.size()));
  }
  return found != nullptr ? std::optional{*found} : std::nullopt;
}

class condition_reader {
public:
  condition_reader(std::string_view source, std::set<std::string>& names) : rest_{source}, names_{names} {}

  term_ptr read() {
    auto out = any();
    if (rest_.find_first_not_of(' ') != std::string_view::npos)
      refuse("==, !=, <, <=, >, >=, && or ||");
    return out;
  }

private:
  [[noreturn]] void refuse(const std::string& expected) const {
    throw failure{fmt::format("--until: expected {} {}; an example: 'node.Applied == cluster.Commit'",
                              expected, rest_.empty() ? "at the end" : fmt::format("at '{}'", rest_))};
  }

  bool takes(std::string_view sign) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(' '), rest_.size()));
    if (!rest_.starts_with(sign))
      return false;
    rest_.remove_prefix(sign.size());
    return true;
  }

  static term_ptr joined(const char* sign, term_ptr left, term_ptr right) {
    return std::make_shared<condition::term>(
        condition::term{sign, "", {}, std::move(left), std::move(right)});
  }

  static term_ptr leaf(std::string name, std::optional<fact> constant) {
    return std::make_shared<condition::term>(
        condition::term{"", std::move(name), std::move(constant), {}, {}});
  }

  term_ptr any() {
    auto out = all();
    while (takes("||"))
      out = joined("||", out, all());
    return out;
  }

  term_ptr all() {
    auto out = comparison();
    while (takes("&&"))
      out = joined("&&", out, comparison());
    return out;
  }

  term_ptr comparison() {
    const auto left = operand();
    for (const char* sign : {"==", "!=", "<=", ">=", "<", ">"}) {
      if (takes(sign))
        return joined(sign, left, operand());
    }
    return left;
  }

  term_ptr operand() {
    if (takes("!"))
      return joined("!", operand(), nullptr);
    if (takes("(")) {
      auto inner = any();
      if (!takes(")"))
        refuse(")");
      return inner;
    }
    for (const char* quote : {"\"", "'"}) {
      if (!takes(quote))
        continue;
      const auto end = rest_.find(quote);
      if (end == std::string_view::npos)
        refuse("a closing quote");
      const std::string quoted{rest_.substr(0, end)};
      rest_.remove_prefix(end + 1);
      return leaf("", quoted);
    }
    return word();
  }

  term_ptr word() {
    const std::string found{rest_.substr(0, rest_.find_first_of(" =!<>&|()\"'"))};
    double amount = 0;
    const auto read = std::from_chars(found.data(), found.data() + found.size(), amount);
    const bool is_number = read.ec == std::errc{} && read.ptr == found.data() + found.size();
    const bool is_flag = found == "true" || found == "false";
    if (!is_number && !is_flag)
      check_name(found);
    rest_.remove_prefix(found.size());
    if (is_number || is_flag)
      return leaf("", is_number ? fact{amount} : fact{found == "true"});
    names_.insert(found);
    return leaf(found, std::nullopt);
  }

  void check_name(const std::string& name) const {
    std::string known = "node.KEY, vip.KEY, file.KEY, actor.NAME.KEY";
    for (const char* prefix : {"node.", "vip.", "file.", "actor."}) {
      if (name.starts_with(prefix))
        return;
    }
    for (const auto& [of_cluster, ignored] : cluster_facts(model{})) {
      if (name == of_cluster)
        return;
      known += ", " + of_cluster;
    }
    refuse("a number, a quoted string, or one of " + known);
  }

  std::string_view rest_;
  std::set<std::string>& names_;
};

bool is_true(const std::optional<fact>& one) {
  return one && *one != fact{false} && *one != fact{0.0} && *one != fact{std::string{}};
}

std::optional<fact> evaluate(const condition::term& of, const named_facts& facts) {
  if (of.sign.empty())
    return of.constant ? of.constant : facts.at(of.name);
  const auto left = evaluate(*of.left, facts);
  if (of.sign == "!")
    return !is_true(left);
  const auto right = evaluate(*of.right, facts);
  if (of.sign == "&&" || of.sign == "||")
    return of.sign == "&&" ? is_true(left) && is_true(right) : is_true(left) || is_true(right);
  if (!left || !right || left->index() != right->index())
    return false;
  if (*left == *right)
    return of.sign == "==" || of.sign == "<=" || of.sign == ">=";
  return of.sign == "!=" || of.sign.starts_with(*left < *right ? '<' : '>');
}

std::string spelled(const std::optional<fact>& one) {
  if (!one)
    return "not known";
  if (const auto* words = std::get_if<std::string>(&*one))
    return '"' + *words + '"';
  return std::visit([](const auto& plain) { return fmt::format("{}", plain); }, *one);
}

} // namespace

condition::condition(std::string_view source) {
  if (source.size() > longest_condition)
    throw failure{fmt::format("--until: a condition has {} characters at most", longest_condition)};
  root_ = condition_reader{source, names_}.read();
}

bool condition::asks_of_actors() const {
  return std::any_of(names_.begin(), names_.end(),
                     [](const std::string& one) { return one.starts_with("actor."); });
}

std::string condition::unmet(const model& seen) const {
  if (!seen.lost().empty())
    return "there is no stream: " + seen.lost();
  if (!seen.watching() || !seen.complete())
    return "not all members have responded";
  auto facts = cluster_facts(seen);
  std::string out;
  for (const auto& one : seen.members()) {
    std::string told = seen.answers(one) ? "" : ", it does not respond";
    for (const auto& name : names_) {
      if (!name.starts_with("cluster."))
        facts[name] = member_fact(seen, one, name);
      told += fmt::format(", {} is {}", name, spelled(facts[name]));
    }
    if (!is_true(evaluate(*root_, facts)))
      out += fmt::format("{}on {}{}", out.empty() ? "" : "; ", one.name, told);
  }
  return out;
}

} // namespace holdfast::cli::console
