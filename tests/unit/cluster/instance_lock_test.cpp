// The lock of a base root, and what tells a copy of it from the original (PRE-17).
#include "nodefiles/instance_lock.hpp"

#include <doctest/doctest.h>

#include <stdlib.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <sstream>

using holdfast::cluster::instance_lock;
namespace fs = std::filesystem;

namespace {

struct roots {
  roots() {
    std::string pattern = (fs::temp_directory_path() / "holdfast-lock-XXXXXX").string();
    top = mkdtemp(pattern.data());
    fs::create_directory(top / "original");
  }
  ~roots() { fs::remove_all(top); }
  roots(const roots&) = delete;
  roots& operator=(const roots&) = delete;

  [[nodiscard]] instance_lock take(const char* name) const {
    std::string error;
    auto lock = instance_lock::take((top / name).string(), error);
    CHECK(error.empty());
    CHECK(lock.held());
    return lock;
  }
  fs::path top;
};

} // namespace

TEST_CASE("PRE-17 a copied base root is a copy until what that calls for is done") {
  const roots all;
  CHECK_FALSE(all.take("original").copied());
  CHECK_FALSE(all.take("original").copied());
  fs::copy(all.top / "original", all.top / "copy", fs::copy_options::recursive);
  CHECK(all.take("copy").copied());
  auto second = all.take("copy"); // the first start was cut short
  CHECK(second.copied());
  CHECK(second.settle().empty());
  second = {};
  CHECK_FALSE(all.take("copy").copied());
  CHECK_FALSE(all.take("original").copied());
}

TEST_CASE("PRE-17 a base root whose disk got another device number is no copy") {
  const roots all;
  const auto file = all.top / "original" / "instance.lock";
  std::ofstream(file) << "";
  struct stat facts {};
  REQUIRE(::stat(file.c_str(), &facts) == 0);
  // As version 0.1.0 wrote it, when the disk was another device.
  std::ofstream(file) << "instance 11111111-2222-4333-8444-555555555555\ninode " << facts.st_dev + 1 << ":"
                      << facts.st_ino << "\npid 1\n";
  const auto lock = all.take("original");
  CHECK_FALSE(lock.copied());
  CHECK(lock.instance_id() == "11111111-2222-4333-8444-555555555555");
  std::ostringstream now;
  now << std::ifstream(file).rdbuf();
  CHECK(now.str().find(std::to_string(facts.st_dev) + ":" + std::to_string(facts.st_ino) + "\n") ==
        std::string::npos); // it says nothing of the device
}
