// Which scripts the guard runs, and what these may do (VIP-10): real files and processes, as root.
#include "actors/vip/guard/script_file.hpp"
#include "store/file_path.hpp"
#include "tests/unit/vip/script_fixture.hpp"

#include <unistd.h>

using namespace holdfast::vip;
using namespace holdfast::vip::test;

namespace {

constexpr uid_t nobody = 65534;

/// Signals every process of the script that wrote its pid there.
void signal_script(const own_folder& folder, int number) {
  ::kill(-std::stoi(folder.read("pid")), number);
}

/// The example of the HA chapter of dr-provision's manual, word for word.
const std::string chapters_example = R"(#/usr/bin/env bash
# $1 is the action to perform.  "add" and "remove" are the only ones supported for now.
# $2 is the network interface to operate on.  It will be set to the value of --ha-interface.
# $3 is the address to add or remove.  It will be set to the value of --ha-address.
case $1 in
   add)    sudo ip addr add "$3" dev "$2";;
   remove) sudo ip addr del "$3" dev "$2";;
   *) echo "Unknown action $1"; exit 1;;
esac
)";

} // namespace

TEST_CASE("a script that others than root can change is refused, and so is one below such a folder") {
  const own_folder folder;
  const std::string text = "#!/bin/sh\n";
  const auto good = folder.write("good", text);
  CHECK(script_defect(good).empty());
  CHECK(script_defect("/bin/true").empty()); // /bin is a symbolic link
  const auto refused = [](const std::string& path, const std::string& word) {
    const auto why = script_defect(path);
    INFO(path, ": ", why);
    CHECK(why.find(word) != std::string::npos);
  };
  refused(folder.write("everybodys", text, 0777), "is writable by non-root users");
  refused(folder.write("groups", text, 0775), "is writable by non-root users");
  const auto foreign = folder.write("foreign", text);
  REQUIRE(::chown(foreign.c_str(), nobody, 0) == 0);
  refused(foreign, "belongs to user 65534");

  const own_folder plugins; // a client of the API uploads these, and the daemon may be root
  plugins.write(holdfast::msg::plugin_list_file, "", 0600);
  refused(plugins.write("provider", text, 0555), "that clients upload");

  const own_folder open("/tmp/guard-script-XXXXXX"); // others could put a folder of that name there first
  refused(open.write("run", text), "/tmp is writable by non-root users");
  const own_folder theirs;
  REQUIRE(::chown(theirs.file("").c_str(), nobody, 0) == 0);
  std::filesystem::create_symlink(good, theirs.file("link"));
  refused(theirs.file("link"), "belongs to user 65534"); // it could lead elsewhere tomorrow
  refused(theirs.file("../") / std::filesystem::path(good).parent_path().filename() / "good",
          "belongs to user");
}

TEST_CASE("a script that cannot run is refused with the reason before anything depends on it") {
  const own_folder folder;
  const std::vector<std::pair<std::string, std::string>> rows{
      {"relative", "full path"},
      {folder.file("missing"), "No such file"},
      {folder.file(""), "it is not a regular file"},
      {folder.write("plain", "#!/bin/sh\n", 0644), "chmod 755"},
      {folder.write("empty", ""), "it is empty"},
      {folder.write("interpreter", "#!/no/such/shell -e\n"), "/no/such/shell: No such file"},
      {folder.write("windows", "#!/bin/sh\r\n"), "Windows line endings"},
      {folder.write("binary", std::string("\1\2\0\3", 4)), "neither a script nor a program"},
      {folder.write("chapter", chapters_example), ""},
  };
  for (const auto& [script, word] : rows) {
    const auto& path = script; // clang 14 lets no closure hold a binding
    const auto why = script_defect(path);
    INFO(path, ": ", why);
    CHECK(why.empty() == word.empty());
    CHECK(why.find(word) != std::string::npos);
  }
}

TEST_CASE(
    "a script has the guard's two capabilities, no way to others, and nothing of the daemon's surroundings") {
  ::setenv("RS_SECRET", "x", 1);
  const operator_script script{put_on, "cat /proc/self/status >status; env >env; touch looked"};
  {
    guarded guard;
    guard.tell(script.configure());
    until([&] { return script.has("looked"); }, 3000 * ms, "the script to have looked");
  }
  ::unsetenv("RS_SECRET");
  const auto status = script.read("status");
  for (const std::string row : {"CapPrm", "CapEff", "CapBnd"})
    CHECK_MESSAGE(status.find(row + ":\t0000000000003000") != std::string::npos, status);
  CHECK(status.find("NoNewPrivs:\t1") != std::string::npos);
  CHECK(script.read("env").find("RS_SECRET") == std::string::npos);
}

TEST_CASE(
    "a script that others can change since it was enrolled is not run, and the address goes all the same") {
  const operator_script script{put_on, take_off};
  guarded guard;
  guard.tell(script.configure());
  guard.tell(long_hold());
  until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
  std::filesystem::permissions(script.file("run"), std::filesystem::perms{0777});
  guard.notes.clear();
  guard.tell(to_guard::release{});
  until([&] { return guard.heard(guard_note::remove_failed); }, 3000 * ms, "the refusal to be told");
  CHECK_FALSE(standing());
  CHECK_FALSE(guard.heard(guard_note::released)); // what else the script does for a release is still owed
  CHECK(script.calls(std::string{"remove "} + vip_text) == 1);
  std::filesystem::permissions(script.file("run"), std::filesystem::perms{0755});
  until([&] { return guard.heard(guard_note::released); }, 3000 * ms, "the script to be run again");
}

TEST_CASE(
    "the service manager's clean-up after the daemon does not keep the script from removing the address") {
  const operator_script script{put_on, "echo $$ >pid; touch removing; sleep 0.5; " + take_off};
  const ticket_target member;
  guarded guard;
  guard.tell(script.configure());
  guard.tell(member.tickets());
  guard.tell(long_hold());
  until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
  std::filesystem::remove(script.file("removing"));
  guard.die();
  until([&] { return script.has("removing"); }, 3000 * ms, "the script to begin");
  for (const int number : {SIGTERM, SIGINT, SIGHUP})
    signal_script(script, number);
  until([&] { return member.heard(); }, 3000 * ms, "the ticket");
  CHECK_FALSE(standing());
  CHECK(script.calls(std::string{"remove "} + vip_text) == 2); // the one when it was configured, and this
}

TEST_CASE("a remove that was killed after the daemon's end is repeated") {
  const operator_script script{
      put_on, "echo $$ >pid; [ ! -e slow ] || { rm slow; touch removing; sleep 5; }; " + take_off};
  const ticket_target member;
  guarded guard;
  guard.tell(script.configure());
  guard.tell(member.tickets());
  guard.tell(long_hold());
  until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
  script.write("slow", "");
  guard.die();
  until([&] { return script.has("removing"); }, 3000 * ms, "the script to begin");
  signal_script(script, SIGKILL);
  until([&] { return member.heard(); }, 1500 * ms, "the ticket");
  CHECK_FALSE(standing());
}

TEST_CASE("a remove that was killed is not repeated once a successor has put the address on") {
  const operator_script script{put_on, "echo $$ >pid; " + take_off +
                                           "; [ ! -e slow ] || { rm slow; touch removing; sleep 5; }"};
  guarded guard;
  guard.tell(script.configure());
  guard.tell(long_hold());
  until([&] { return guard.heard(guard_note::held); }, 3000 * ms, "the address to be held");
  script.write("slow", "");
  guard.die();
  until([&] { return script.has("removing"); }, 3000 * ms, "the script to have removed it");
  shell(std::string{"ip addr add "} + vip_text + " dev v0");
  signal_script(script, SIGKILL);
  until([&] { return guard.ended(); }, 3000 * ms, "the guard to end");
  CHECK(standing());
  shell("ip addr flush dev v0 to 10.99.0.9");
}

TEST_CASE(
    "the HA chapter's example works word for word: taken once, on until it is released, no failure told") {
  const own_folder folder;
  for (const bool mended : {false, true}) { // also with the first line it was meant to have
    const auto path = folder.write("chapter", mended ? "#!" + chapters_example.substr(1) : chapters_example);
    guarded guard;
    guard.tell(to_guard::configure{vip_text, "v0", path});
    guard.tell(long_hold()); // while `remove` still runs, which has nothing to remove
    until(standing, 3000 * ms, "the address to be put on");
    never([] { return !standing(); }, 1500 * ms, "the address was off again");
    CHECK_FALSE((guard.heard(guard_note::failed) || guard.heard(guard_note::remove_failed)));
    // Asked to add what is there: `ip addr add` fails.
    shell("ip link set v0 down && ip link set v0 up");
    until([&] { return guard.heard(guard_note::restored); }, 3000 * ms, "the link to be back");
    CHECK_FALSE((guard.heard(guard_note::failed) || guard.heard(guard_note::remove_failed)));
    guard.tell(to_guard::release{});
    until([&] { return guard.heard(guard_note::released); }, 3000 * ms, "the release");
    CHECK_FALSE(standing());
  }
}

TEST_CASE("a script whose programs are missing has failed, also where there was nothing to remove") {
  const operator_script script{"no-such-program", "no-such-program"};
  guarded guard;
  guard.tell(script.configure());
  until([&] { return guard.heard(guard_note::remove_failed); }, 3000 * ms, "the failure to be told");
}
