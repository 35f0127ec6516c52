// Scripts of an operator for the tests of the guard. They stand below /run: where others may write too, such
// as /tmp, the guard runs none.
#pragma once

#include "tests/unit/vip/guard_fixture.hpp"
#include "util/unique_fd.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <filesystem>
#include <fstream>

namespace holdfast::vip::test {

inline const std::string put_on = "ip addr replace $3 dev $2";
inline const std::string take_off = "ip addr del $3 dev $2 2>/dev/null || true";

/// A folder that goes with the test.
class own_folder {
public:
  explicit own_folder(std::string name = "/run/guard-script-XXXXXX") {
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    path_ = name;
    std::filesystem::permissions(path_, std::filesystem::perms{0755});
  }
  ~own_folder() { std::filesystem::remove_all(path_); }
  own_folder(const own_folder&) = delete;
  own_folder& operator=(const own_folder&) = delete;
  [[nodiscard]] std::filesystem::path file(const std::string& name) const { return path_ / name; }
  [[nodiscard]] bool has(const std::string& name) const { return std::filesystem::exists(file(name)); }
  /// The full path of a file with this text.
  std::string write(const std::string& name, const std::string& text, unsigned mode = 0755) const {
    std::ofstream{file(name), std::ios::binary} << text;
    std::filesystem::permissions(file(name), std::filesystem::perms{mode});
    return file(name).string();
  }
  [[nodiscard]] std::string read(const std::string& name) const {
    std::ifstream in{file(name)};
    return {std::istreambuf_iterator<char>{in}, {}};
  }

private:
  std::filesystem::path path_;
};

/// A script that notes its calls in its folder, which is also where it works.
class operator_script : public own_folder {
public:
  operator_script(const std::string& add, const std::string& remove) {
    write("run", "#!/bin/sh\ncd " + file("").string() + "\necho \"$1 $3\" >>calls\ncase $1 in\n add) " + add +
                     " ;;\n remove) " + remove + " ;;\nesac\n");
  }
  [[nodiscard]] to_guard::configure configure(const char* cidr = vip_text) const {
    return {cidr, "v0", file("run").string()};
  }
  [[nodiscard]] int calls(const std::string& wanted) const {
    std::ifstream in{file("calls")};
    int count = 0;
    for (std::string line; std::getline(in, line);)
      count += line == wanted ? 1 : 0;
    return count;
  }
};

/// Another member, as far as a release ticket is concerned.
class ticket_target {
public:
  ticket_target() : socket_(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof at;
    REQUIRE(::bind(socket_.get(), reinterpret_cast<const sockaddr*>(&at), size) == 0);
    REQUIRE(::getsockname(socket_.get(), reinterpret_cast<sockaddr*>(&at), &size) == 0);
    at_ = "127.0.0.1:" + std::to_string(ntohs(at.sin_port));
  }
  [[nodiscard]] to_guard::tickets tickets() const { return {1, "proof", "127.0.0.1", {at_}}; }
  [[nodiscard]] bool heard() const {
    char byte = 0;
    return ::recv(socket_.get(), &byte, 1, MSG_DONTWAIT) == 1;
  }

private:
  net::unique_fd socket_;
  std::string at_;
};

inline to_guard::hold long_hold() {
  return {mono_now() + long_lease, 1};
}

inline to_guard::hold for_ms(mono_ns count) {
  return {mono_now() + count * ms, 1};
}

} // namespace holdfast::vip::test
