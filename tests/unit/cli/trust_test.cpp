// Whom the CLI speaks to: certificates remembered and refused, members vouching for one another, tokens that
// stay with the cluster that gave them, another member in the place of one that does not answer.
#include "tools/client/known_node.hpp"
#include "tools/holdfast/run.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <filesystem>
#include <map>
#include <sstream>
#include <unistd.h>

namespace holdfast::cli::trust_test {

namespace {

struct server {
  std::string certificate; ///< its SHA-256
  bool up = true;
  std::string authority = "self-signed certificate";
  bool breaks_off = false; ///< after it got a write
  bool heeds_keys = false; ///< says that it is holdfast
  int refuses = 0;         ///< so many connections, then it is back
  std::string own{};       ///< SHA-256 of its node's certificate, where it shows the cluster's to others
  std::deque<std::string> earlier{}; ///< each is presented to one connection, before `certificate`
};

std::string print_of(char digit) {
  return std::string(64, digit);
}

/// Servers by endpoint, and whoever speaks to them from one home folder.
struct net_world {
  std::map<std::string, server> servers;
  std::string peers = "[]";
  std::vector<std::string> got; ///< "ENDPOINT METHOD PATH AUTHORIZATION" of every request that was sent
  int pauses = 0;
  std::filesystem::path home =
      std::filesystem::temp_directory_path() / ("holdfast-cli-" + std::to_string(::getpid()));

  net_world() { std::filesystem::remove_all(home); }
  ~net_world() { std::filesystem::remove_all(home); }
  net_world(const net_world&) = delete;
  net_world& operator=(const net_world&) = delete;

  struct outcome {
    int code;
    std::string out;
    std::string err;
  };
  outcome cli(const std::string& endpoint, std::vector<std::string> words,
              const std::map<std::string, std::string>& variables = {}, person who = {});
  /// Requests that reached an endpoint since the last look.
  int reached(const std::string& endpoint) {
    int count = 0;
    for (const auto& line : got) {
      count += line.rfind(endpoint + " ", 0) == 0 ? 1 : 0;
    }
    got.clear();
    return count;
  }
  bool saw(const std::string& words) const {
    return std::any_of(got.begin(), got.end(),
                       [&](const std::string& line) { return line.find(words) != std::string::npos; });
  }
};

class net_transport final : public transport {
public:
  explicit net_transport(net_world& world) : world_{world} {}
  void check_servers(const std::string& ca_file, judge says) override {
    says_ = std::move(says);
    ca_ = !ca_file.empty();
  }
  void pause(std::chrono::milliseconds) override { ++world_.pauses; }
  reply perform(const std::string& endpoint, const request& what) override {
    auto& there = world_.servers.at(endpoint);
    if (!there.up || there.refuses-- > 0) {
      throw no_answer{"connection refused", false};
    }
    auto shown = what.own_certificate && !there.own.empty() ? there.own : there.certificate;
    if (!what.own_certificate && !there.earlier.empty()) {
      shown = there.earlier.front();
      there.earlier.pop_front();
    }
    if (const auto why = says_(shown, ca_ ? there.authority : "no authority"); !why.empty()) {
      throw no_answer{why, false};
    }
    std::string authorization;
    for (const auto& [name, content] : what.headers) {
      authorization = name == "Authorization" ? content : authorization;
    }
    world_.got.push_back(endpoint + " " + what.method + " " + what.path + " " + authorization);
    if (there.breaks_off && what.method != "GET") {
      throw no_answer{"closed", true};
    }
    const header_list headers{{"server", there.heeds_keys ? "holdfast/1" : "other"}};
    if (what.path.find("/token") != std::string::npos) {
      return {200, headers, R"({"Token":"token-of-)" + there.certificate.substr(0, 1) + "\"}"};
    }
    return {200, headers, what.path.find("/peers") != std::string::npos ? world_.peers : "{}"};
  }
  reply download(const std::string& e, const request& what, const answer_sink&) override {
    return perform(e, what);
  }
  reply upload(const std::string& e, const request& what, const body_source&) override {
    return perform(e, what);
  }
  void watch(const std::string&, const request&, const std::string&,
             const std::function<bool(const std::string&)>&) override {}

private:
  net_world& world_;
  judge says_;
  bool ca_ = false;
};

net_world::outcome net_world::cli(const std::string& endpoint, std::vector<std::string> words,
                                  const std::map<std::string, std::string>& variables, person who) {
  std::ostringstream out;
  std::ostringstream err;
  auto all = variables;
  all.try_emplace("HOME", home.string());
  all.try_emplace("RS_ENDPOINT", endpoint);
  const auto env = [&all](const char* name) {
    const auto found = all.find(name);
    return found == all.end() ? std::string{} : found->second;
  };
  if (!who.ask) {
    who.tell = [&err](const std::string& line) { err << line << "\n"; };
  }
  const int code = run(
      words, env, out, err, [this] { return std::make_shared<net_transport>(*this); }, who);
  return {code, out.str(), err.str()};
}

const std::vector<std::string> read_prefs{"prefs", "list"};

std::string member(const std::string& url, char digit) {
  return R"({"ConsensusID":")" + std::string(1, digit) + R"(","ApiUrl":")" + url + R"(","ApiFingerprint":")" +
         print_of(digit) + "\"}";
}

/// Members a and b behind the address v, and a stranger's certificate.
void cluster(net_world& w) {
  w.servers = {
      {"https://a:1", {print_of('a')}}, {"https://b:1", {print_of('b')}}, {"https://v:1", {print_of('a')}}};
  w.peers = "[" + member("https://a:1", 'a') + "," + member("https://b:1", 'b') + "]";
}

} // namespace

TEST_CASE("a server is believed at first sight and remembered; another certificate gets nothing, and the "
          "text says how to go on") {
  net_world w;
  w.servers = {{"https://a:1", {print_of('a')}}};
  CHECK(w.cli("https://a:1", read_prefs).err.empty()); // no question, no warning: scripts go on
  w.servers["https://a:1"].certificate = print_of('e');
  w.got.clear();
  const auto refused = w.cli("https://a:1", read_prefs);
  CHECK(refused.code == 1);
  CHECK(refused.err.find("presented a different certificate") != std::string::npos);
  CHECK(refused.err.find("--fingerprint " + print_of('e')) != std::string::npos);
  CHECK(w.reached("https://a:1") == 0); // neither token nor password
  CHECK(w.cli("https://a:1", {"--fingerprint", print_of('b'), "prefs", "list"}).code == 1);
  CHECK(w.reached("https://a:1") == 0);
  CHECK(w.cli("https://a:1", {"--fingerprint", print_of('E'), "prefs", "list"}).code == 0);
  CHECK_FALSE(w.saw("token-of-a")); // the old server's token is not for the new one
  CHECK(w.cli("https://a:1", read_prefs).code == 0);
}

TEST_CASE("tokens: used again where they were given, sent to no other endpoint") {
  net_world w;
  w.servers = {{"https://a:1", {print_of('a')}}, {"https://evil:1", {print_of('e')}}};
  w.cli("https://a:1", read_prefs);
  w.got.clear();
  w.cli("https://a:1", read_prefs);
  CHECK(w.saw("/prefs Bearer token-of-a"));
  CHECK_FALSE(w.saw("Basic"));
  w.got.clear();
  CHECK(w.cli("https://evil:1", read_prefs).code == 0);
  CHECK_FALSE(w.saw("token-of-a"));
  for (const auto& file : std::filesystem::recursive_directory_iterator(w.home / ".cache/holdfast")) {
    CHECK((file.status().permissions() & std::filesystem::perms(077)) == std::filesystem::perms::none);
  }
}

TEST_CASE("members vouch for one another: behind a virtual address any of them is right, a stranger is not") {
  net_world w;
  cluster(w);
  CHECK(w.cli("https://v:1", read_prefs).code == 0);
  w.servers["https://v:1"].certificate = print_of('b'); // the address moved
  CHECK(w.cli("https://v:1", read_prefs).code == 0);
  w.servers["https://v:1"].certificate = print_of('e');
  CHECK(w.cli("https://v:1", read_prefs).code == 1);

  // c joined since; nobody told us yet.
  w.servers["https://v:1"].certificate = print_of('c');
  w.servers["https://c:1"].certificate = print_of('c');
  w.peers = "[" + member("https://b:1", 'b') + "," + member("https://c:1", 'c') + "]";
  CHECK(w.cli("https://v:1", read_prefs).code == 0);
  // a was removed: what it still has of keys is worth nothing at the cluster's address.
  w.servers["https://v:1"].certificate = print_of('a');
  w.got.clear();
  CHECK(w.cli("https://v:1", read_prefs).code == 1);
  CHECK(w.reached("https://v:1") == 0);
  // First contact with a member that the cluster named: a stranger in its place is seen.
  w.servers["https://b:1"].certificate = print_of('e');
  CHECK(w.cli("https://b:1", read_prefs).code == 1);
  CHECK(w.reached("https://b:1") == 0);
}

TEST_CASE("a certificate that is replaced while it is being checked is not taken for an impostor's") {
  net_world w;
  cluster(w);
  CHECK(w.cli("https://v:1", read_prefs).code == 0);
  auto& server = w.servers["https://v:1"];
  server.earlier = {print_of('1'), print_of('2')};
  server.certificate = print_of('c');
  w.peers = "[" + member("https://b:1", 'b') + "," + member("https://c:1", 'c') + "]";
  CHECK(w.cli("https://v:1", read_prefs).code == 0);

  // An impostor gains nothing from changing its certificate, and cannot keep the command busy.
  server.certificate = print_of('e');
  for (const char digit : std::string("123456789"))
    server.earlier.push_back(print_of(digit));
  w.got.clear();
  CHECK(w.cli("https://v:1", read_prefs).code == 1);
  CHECK(w.reached("https://v:1") == 0);
  CHECK_FALSE(server.earlier.empty());
}

TEST_CASE("a node that shows its cluster's certificate since it joined tells so under its own") {
  net_world w;
  w.servers = {{"https://a:1", {print_of('a')}}};
  CHECK(w.cli("https://a:1", read_prefs).code == 0);
  auto& node = w.servers["https://a:1"];
  node.own = print_of('a');
  node.certificate = print_of('c');
  w.peers = R"([{"ConsensusID":"a","ApiUrl":"https://a:1","ApiFingerprint":")" + print_of('c') +
            R"(","ClusterFingerprint":")" + print_of('c') + "\"}]";
  CHECK(w.cli("https://a:1", read_prefs).code == 0);
  node.own.clear(); // known by now
  CHECK(w.cli("https://a:1", read_prefs).code == 0);
  node.own = node.certificate = print_of('e');
  CHECK(w.cli("https://a:1", read_prefs).code == 1);
}

TEST_CASE("the cluster's certificate is believed at its address from the first contact with a member on") {
  net_world w;
  cluster(w);
  auto row = member("https://a:1", 'a');
  row.insert(row.size() - 1, R"(,"ClusterFingerprint":")" + print_of('c') + "\"");
  w.peers = "[" + row + "]";
  CHECK(w.cli("https://v:1", read_prefs).code == 0);
  w.servers["https://v:1"].certificate = print_of('c');
  CHECK(w.cli("https://v:1", read_prefs).code == 0);
}

TEST_CASE(
    "a member that was removed is met for the first time again: it comes back with another certificate") {
  net_world w;
  cluster(w);
  w.cli("https://a:1", read_prefs);
  w.servers["https://b:1"].certificate = print_of('f'); // installed anew
  CHECK(w.cli("https://b:1", read_prefs).code == 1);
  CHECK(w.cli("https://a:1", {"ha", "remove", "b"}).code == 0);
  CHECK(w.cli("https://b:1", read_prefs).code == 0);
}

TEST_CASE("one server cannot speak for another: its list of members changes no record but its own") {
  net_world w;
  cluster(w);
  w.cli("https://a:1", read_prefs);
  w.servers["https://evil:1"] = {print_of('e')};
  w.peers = "[" + member("https://evil:1", 'e') + "," + member("https://a:1", 'e') + "]";
  w.cli("https://evil:1", read_prefs);
  w.peers = "[" + member("https://a:1", 'a') + "," + member("https://b:1", 'b') + "]";
  w.servers["https://a:1"].certificate = print_of('e');
  w.got.clear();
  CHECK(w.cli("https://a:1", read_prefs).code == 1);
  CHECK(w.reached("https://a:1") == 0);
}

TEST_CASE(
    "a member that does not answer is replaced by the next one at once, but not where it was meant itself") {
  net_world w;
  cluster(w);
  w.cli("https://a:1", read_prefs);
  w.servers["https://a:1"].up = false;
  const auto got = w.cli("https://a:1", read_prefs);
  CHECK(got.code == 0);
  CHECK(w.pauses == 0);
  CHECK(got.err == "https://a:1 does not respond; using https://b:1 instead\n");
  w.got.clear();
  CHECK(w.cli("https://a:1", {"ha", "state"}).code == 1);
  CHECK(w.cli("https://a:1", {"system", "passive"}).code == 1);
  CHECK(w.cli("https://a:1", {"--consistency", "local", "prefs", "list"}).code == 1);
  CHECK_FALSE(w.saw("/state"));
  CHECK_FALSE(w.saw("/passive"));
  CHECK(w.cli("https://a:1", {"ha", "peers"}).code == 0);
  w.servers["https://b:1"].up = false;
  const auto lost = w.cli("https://a:1", read_prefs);
  CHECK(lost.err.find("cannot reach https://a:1: connection refused; nor https://b:1: connection refused") !=
        std::string::npos);
  CHECK(lost.err.find("--endpoint to try another member") != std::string::npos);
}

TEST_CASE(
    "ha enroll speaks to two servers: a fingerprint that was given is demanded of those not met before") {
  net_world w;
  cluster(w);
  w.servers["https://new:1"] = {print_of('f')};
  const std::vector<std::string> line{"ha", "enroll", "https://new:1", "rocketskates", "p", "ConsensusAddr",
                                      "1:1"};
  const auto with = [&line](const std::string& prints) {
    auto out = line;
    out.insert(out.begin(), {"--fingerprint", prints});
    return out;
  };
  CHECK(w.cli("https://a:1", with(print_of('0'))).code == 1);
  CHECK(w.got.empty());
  CHECK(w.cli("https://a:1", with(print_of('1'))).code == 1); // a is not known yet either
  CHECK(w.cli("https://a:1", with(print_of('a') + "," + print_of('b'))).code == 1);
  CHECK(w.got.empty());
  w.cli("https://a:1", read_prefs);
  w.servers["https://new:1"].certificate = print_of('c');
  CHECK(w.cli("https://a:1", with(print_of('c'))).code == 0);
  CHECK(w.cli("https://a:1", line).code == 0);
}

TEST_CASE("a write that may have arrived is not sent to another member") {
  net_world w;
  cluster(w);
  w.servers["https://a:1"].breaks_off = true;
  const auto got = w.cli("https://a:1", {"profiles", "create", "bob"}, {{"RS_TOKEN", "t"}});
  CHECK(got.err.find("whether the request took effect is unknown") != std::string::npos);
  CHECK(w.got.size() == 1);
}

TEST_CASE("a broken connection: a write that is known again by its key goes to the next member, a change of "
          "roles or members goes to none") {
  net_world w;
  cluster(w);
  w.servers["https://a:1"].breaks_off = w.servers["https://a:1"].heeds_keys = true;
  CHECK(w.cli("https://a:1", {"prefs", "set", "debugDhcp", "1"}).code == 0);
  CHECK(w.saw("https://b:1 POST /api/v3/prefs"));
  for (const std::vector<std::string>& words : {std::vector<std::string>{"ha", "transfer"},
                                                {"ha", "transfer", "b"},
                                                {"ha", "remove", "b"},
                                                {"system", "passive"},
                                                {"actors", "kill", "api"}}) {
    w.got.clear();
    const auto got = w.cli("https://a:1", words);
    CHECK(got.code == 1);
    CHECK(got.err.find("whether the request took effect is unknown") != std::string::npos);
    CHECK(std::count_if(w.got.begin(), w.got.end(), [](const std::string& line) {
            return line.find(" GET ") == std::string::npos;
          }) == 1);
  }
}

TEST_CASE("C-23 a command that looks goes on at the next member at once, and to no stranger there") {
  net_world w;
  cluster(w);
  w.cli("https://a:1", read_prefs);
  w.servers["https://a:1"].refuses = 1; // a second try would reach it
  w.got.clear();
  const auto got = w.cli("https://a:1", {"actors"});
  CHECK(got.code == 0);
  CHECK(got.err == "https://a:1 does not respond; using https://b:1 instead\n");
  CHECK(w.saw("https://b:1 GET /api/v3/system/actors"));
  CHECK(w.reached("https://a:1") == 0);
  w.servers["https://a:1"].up = false;
  w.servers["https://b:1"].certificate = print_of('e');
  CHECK(w.cli("https://a:1", {"actors"}).code == 1);
  CHECK(w.reached("https://b:1") == 0);
  CHECK(w.pauses == 0);
}

TEST_CASE("the server that was named is back: nobody says that it does not answer") {
  net_world w;
  cluster(w);
  w.cli("https://a:1", read_prefs);
  w.servers["https://a:1"].refuses = 1;
  const auto got = w.cli("https://a:1", {"ha", "state"}); // after a look at whether the token is still good
  CHECK(got.code == 0);
  CHECK(w.saw("https://a:1 GET /api/v3/system/consensus/state"));
  CHECK(got.err == "https://a:1 does not respond; using https://b:1 instead\n");
}

TEST_CASE("--ca: an authority's word instead of the memory; --insecure: anybody, and nothing is kept") {
  net_world w;
  w.servers = {{"https://a:1", {print_of('a')}}};
  CHECK(w.cli("https://a:1", {"--ca", "ca.pem", "prefs", "list"}).err.find("(self-signed certificate)") !=
        std::string::npos);
  CHECK(w.reached("https://a:1") == 0);
  w.servers["https://a:1"].authority.clear();
  CHECK(w.cli("https://a:1", {"--ca", "ca.pem", "prefs", "list"}).code == 0);
  w.servers["https://a:1"] = {print_of('e')};
  CHECK(w.cli("https://a:1", read_prefs).code == 1);
  w.got.clear();
  CHECK(w.cli("https://a:1", read_prefs, {{"RS_INSECURE", "true"}}).code == 0);
  CHECK_FALSE(w.saw("token-of-a"));
  CHECK(w.cli("https://a:1", read_prefs).code == 1);
}

TEST_CASE("passwords: asked for at a terminal alone, and only when none was given") {
  net_world w;
  w.servers = {{"https://a:1", {print_of('a')}}};
  int asked = 0;
  person who;
  who.ask = [&asked](const std::string&, bool) {
    ++asked;
    return std::string{"typed"};
  };
  CHECK(w.cli("https://a:1", {"-U", "anna", "prefs", "list"}, {}, who).code == 0);
  CHECK(asked == 1);
  CHECK(w.saw("Basic YW5uYTp0eXBlZA==")); // anna:typed
  CHECK(w.cli("https://a:1", {"-U", "berta", "-P", "x", "prefs", "list"}, {}, who).code == 0);
  CHECK(w.cli("https://a:1", read_prefs, {}, who).code == 0); // the well-known first password is tried
  CHECK(asked == 1);
  CHECK(w.cli("https://a:1", {"users", "password", "anna"}, {}, who).code == 0);
  CHECK(asked == 2);
  CHECK(w.cli("https://a:1", {"users", "password", "anna"}).err.find("no password given") !=
        std::string::npos);
  CHECK(w.cli("https://a:1", {"ha", "enroll", "https://a:1", "rocketskates", "ConsensusAddr", "1:1"}, {}, who)
            .code == 0);
  CHECK(asked == 3);
}

TEST_CASE("fingerprints are taken as people copy them, and nothing else is") {
  std::string spaced = "SHA256:";
  for (int i = 0; i < 32; ++i) {
    spaced += i == 0 ? "AB" : ":AB";
  }
  std::string plain;
  for (int i = 0; i < 32; ++i) {
    plain += "ab";
  }
  CHECK(plain_fingerprint(spaced) == plain);
  CHECK_THROWS_AS((void)plain_fingerprint("ab"), failure);
  CHECK_THROWS_AS((void)plain_fingerprint(print_of('x')), failure);
}

} // namespace holdfast::cli::trust_test
