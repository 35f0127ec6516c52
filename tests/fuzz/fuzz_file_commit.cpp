// The commit of files that a member asks the active node for. Nothing crashes; what is taken means the same when it is
// said again, and no path in it leaves the tree.
#include "actors/api/files/commit_rules.hpp"
#include "store/file_path.hpp"
#include "tests/fuzz/seeds.hpp"

#include <string_view>

using namespace holdfast;
using namespace holdfast::api;
using holdfast::fuzz::require;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  try {
    const auto commit = decode_commit(text);
    require(!commit.names.empty());
    for (const auto& one : commit.names)
      require(one.path.ends_with('/') ? msg::directory_defect(one.path).empty()
                                      : msg::path_defect(one.path).empty());
    require(decode_commit(encode_commit(commit)) == commit);
  } catch (const api_error& refused) {
    require(refused.body().code == 400 || refused.body().code == 422);
  }
  return 0;
}

std::vector<std::vector<std::uint8_t>> holdfast::fuzz::seeds() {
  std::vector<std::vector<std::uint8_t>> all;
  constexpr std::string_view nothing = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
  const auto name = R"({"Path":"a/b","Sha256":")" + std::string(nothing) + R"(","Size":0})";
  for (const std::string& text :
       {R"({"Prefix":"files","Names":[)" + name + R"(],"Holders":["x"],"IfMatch":"*"})",
        R"({"Prefix":"isos","Names":[)" + name + R"(],"Body":""})",
        R"({"Prefix":"files","Names":[{"Path":"d/"},)" + name + "]}",
        std::string(R"({"Prefix":"files","Names":[{"Path":"b"}],"From":"a","Move":true})")})
    all.emplace_back(text.begin(), text.end());
  return all;
}
