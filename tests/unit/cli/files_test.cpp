// Uploads and downloads that go on where they broke off, against members that die on the way.
#include "crypto/digest.hpp"
#include "tests/unit/cli/cli_world.hpp"
#include "tools/client/progress_bar.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <unistd.h>

using namespace holdfast::cli;
using namespace holdfast::cli::test;

namespace {

namespace fs = std::filesystem;

/// A folder that goes with the test.
struct folder {
  fs::path path;
  folder() {
    std::string pattern = (fs::temp_directory_path() / "holdfast-cli-XXXXXX").string();
    REQUIRE(::mkdtemp(pattern.data()) != nullptr);
    path = pattern;
  }
  ~folder() { fs::remove_all(path); }
  folder(const folder&) = delete;
  folder& operator=(const folder&) = delete;
};

void write(const fs::path& to, const std::string& bytes) {
  std::ofstream{to, std::ios::binary} << bytes;
}

std::string read(const fs::path& from) {
  std::ifstream in{from, std::ios::binary};
  return {std::istreambuf_iterator<char>{in}, {}};
}

std::string varied(std::size_t size) {
  std::string out(size, '\0');
  std::uint32_t state = 7;
  for (auto& c : out) {
    state = state * 1664525U + 1013904223U;
    c = static_cast<char>(state >> 24U);
  }
  return out;
}

std::string tag_of(const std::string& bytes) {
  return "\"SHA256:" + holdfast::net::sha256_hex(bytes) + "\"";
}

/// Keeps one file and one resumable upload. `breaks`: after how many bytes each transfer in turn ends.
struct file_server final : transport {
  std::string stored;
  std::string part;
  bool has_part = false;
  bool forgets_part = false; ///< once: the member that took it is gone, and no other one knows of it
  bool loses_answer = false; ///< once: the file is stored and nobody is told
  std::string roomy;         ///< the one address that has room; empty: all have
  std::deque<std::size_t> breaks;
  std::vector<std::string> seen;
  std::size_t received = 0;

  void check_servers(const std::string&, judge) override {}
  void pause(std::chrono::milliseconds) override {}

  static std::string header(const request& what, const std::string& name) {
    const auto found = std::find_if(what.headers.begin(), what.headers.end(),
                                    [&name](const auto& one) { return one.first == name; });
    return found == what.headers.end() ? "" : found->second;
  }
  [[nodiscard]] reply about(unsigned status, const std::string& bytes, const std::string& body = "") const {
    return {
        status,
        {{"server", "holdfast/1"}, {"etag", tag_of(bytes)}, {"content-length", std::to_string(bytes.size())}},
        body};
  }

  [[nodiscard]] bool refuses(const std::string& address) const { return !roomy.empty() && address != roomy; }

  reply perform(const std::string& address, const request& what) override {
    seen.push_back(what.method + " " + what.path + " " + header(what, "Upload-Complete"));
    if (what.path == "/api/v3/system/consensus/peers")
      return {200,
              {{"server", "holdfast/1"}},
              R"([{"ApiUrl":"https://b","ApiFingerprint":")" + std::string(64, 'b') +
                  R"("},{"ApiUrl":"https://c","ApiFingerprint":")" + std::string(64, 'c') + R"("}])"};
    if (what.method == "POST" && refuses(address))
      return {507, {{"server", "holdfast/1"}}, R"({"Messages":["no room"]})"};
    if (what.path == "/api/v3/info")
      return {200, {{"server", "holdfast/1"}}, "{}"};
    if (what.method == "POST") {
      has_part = true;
      part.clear();
      return {201, {{"server", "holdfast/1"}, {"location", "/api/v3/uploads/u1"}}, ""};
    }
    if (what.path == "/api/v3/uploads/u1") {
      if (std::exchange(forgets_part, false) || !has_part)
        return {404, {{"server", "holdfast/1"}}, ""};
      return {204, {{"server", "holdfast/1"}, {"upload-offset", std::to_string(part.size())}}, ""};
    }
    return stored.empty() ? reply{404, {{"server", "holdfast/1"}}, ""} : about(200, stored);
  }

  reply upload(const std::string& address, const request& what, const body_source& body) override {
    seen.push_back(what.method + " " + what.path + " " + header(what, "Upload-Complete"));
    if (refuses(address))
      return {507, {{"server", "holdfast/1"}}, R"({"Messages":["no room"]})"};
    const bool resumes = what.method == "PATCH";
    if (resumes && header(what, "Upload-Offset") != std::to_string(part.size()))
      return {409, {{"server", "holdfast/1"}, {"upload-offset", std::to_string(part.size())}}, ""};
    std::string got;
    for (auto piece = body.next(); !piece.empty(); piece = body.next()) {
      received += piece.size();
      got += piece;
      if (!breaks.empty() && got.size() >= breaks.front()) {
        part += got.substr(0, breaks.front());
        breaks.pop_front();
        throw no_answer{"closed", true};
      }
    }
    CHECK((!body.length || *body.length == got.size()));
    stored = resumes ? part + got : got;
    has_part = false;
    if (std::exchange(loses_answer, false))
      throw no_answer{"closed", true};
    return about(201, stored, R"({"Path":"/big.iso","Size":)" + std::to_string(stored.size()) + "}");
  }

  reply download(const std::string&, const request& what, const answer_sink& sink) override {
    const auto range = header(what, "Range");
    seen.push_back("GET " + range);
    const bool same = header(what, "If-Range") == tag_of(stored);
    const std::size_t from = range.empty() || !same ? 0 : std::stoull(range.substr(6));
    reply head = about(from > 0 ? 206 : 200, stored);
    head.headers.back().second = std::to_string(stored.size() - from);
    if (from > 0)
      head.headers.emplace_back("content-range", "bytes " + std::to_string(from) + "-" +
                                                     std::to_string(stored.size() - 1) + "/" +
                                                     std::to_string(stored.size()));
    if (sink.begin)
      sink.begin(head);
    if (breaks.empty()) {
      sink.take(std::string_view{stored}.substr(from));
      return head;
    }
    sink.take(std::string_view{stored}.substr(from, breaks.front()));
    breaks.pop_front();
    if (changes_to)
      stored = *std::exchange(changes_to, std::nullopt);
    throw broken_off{"it broke off"};
  }
  std::optional<std::string> changes_to; ///< once, when a transfer broke off

  void watch(const std::string&, const request&, const std::string&,
             const std::function<bool(const std::string&)>&) override {}

  [[nodiscard]] std::size_t count(const std::string& words) const {
    return static_cast<std::size_t>(std::count_if(
        seen.begin(), seen.end(), [&](const auto& line) { return line.find(words) != std::string::npos; }));
  }
};

struct run_result {
  int code;
  std::string out;
  std::string err;
};

run_result call(const std::shared_ptr<file_server>& server, const std::vector<std::string>& words) {
  std::ostringstream out;
  std::ostringstream err;
  const auto env = [](const char* name) {
    return std::string{std::string_view{name} == "RS_TOKEN" ? "t" : ""};
  };
  const int code = run(words, env, out, err, [server] { return server; });
  return {code, out.str(), err.str()};
}

constexpr std::size_t mib = 1 << 20;

} // namespace

TEST_CASE("a long upload goes on from the last byte that arrived") {
  const folder here;
  const auto server = std::make_shared<file_server>();
  const auto bytes = varied(12 * mib + 17);
  write(here.path / "big.iso", bytes);
  server->breaks = {9 * mib, 2 * mib};
  const auto got = call(server, {"files", "upload", (here.path / "big.iso").string()});
  CHECK(got.err.empty());
  CHECK(got.code == 0);
  CHECK(got.out.find("\"Path\": \"/big.iso\"") != std::string::npos);
  CHECK(server->stored == bytes);
  CHECK(server->received <= bytes.size() + mib);
}

TEST_CASE("an upload that no other member knows begins anew") {
  const folder here;
  const auto server = std::make_shared<file_server>();
  const auto bytes = varied(9 * mib);
  write(here.path / "a", bytes);
  server->breaks = {2 * mib};
  server->forgets_part = true;
  CHECK(call(server, {"isos", "upload", (here.path / "a").string(), "as", "b"}).code == 0);
  CHECK(server->stored == bytes);
  CHECK(server->count("POST /api/v3/isos/b ?0") == 2);
}

TEST_CASE("an upload whose last answer was lost is not sent again") {
  const folder here;
  const auto server = std::make_shared<file_server>();
  const auto bytes = varied(9 * mib);
  write(here.path / "a.iso", bytes);
  server->loses_answer = true;
  const auto got = call(server, {"files", "upload", (here.path / "a.iso").string(), "as", "x/a.iso"});
  CHECK(got.code == 0);
  CHECK(got.out == "{\n  \"Path\": \"/x/a.iso\",\n  \"Size\": 9437184\n}\n");
  CHECK(server->received == bytes.size());
}

TEST_CASE("a short file is sent whole, and again when the answer was lost") {
  const folder here;
  const auto server = std::make_shared<file_server>();
  write(here.path / "a", "abc");
  server->loses_answer = true;
  CHECK(call(server, {"files", "upload", (here.path / "a").string()}).code == 0);
  CHECK(server->stored == "abc");
  CHECK(server->received == 6);
  CHECK(server->count("uploads/") == 0);
}

TEST_CASE("a member without room is no reason to fail while another one takes the file") {
  const folder here;
  const auto server = std::make_shared<file_server>();
  for (const auto size : {std::size_t{3}, 9 * mib}) {
    const auto bytes = varied(size);
    write(here.path / "a", bytes);
    server->roomy = "https://c";
    CHECK(call(server, {"files", "upload", (here.path / "a").string()}).code == 0);
    CHECK(server->stored == bytes);
    server->roomy = "nobody";
    const auto refused = call(server, {"files", "upload", (here.path / "a").string()});
    CHECK(refused.code == 1);
    CHECK(refused.err.find("no room") != std::string::npos);
  }
}

TEST_CASE("a download goes on at the byte where it broke off, and the file appears whole") {
  const folder here;
  const auto server = std::make_shared<file_server>();
  server->stored = varied(3 * mib);
  server->breaks = {mib, 5};
  const auto to = (here.path / "out").string();
  CHECK(call(server, {"files", "download", "big.iso", "to", to}).code == 0);
  CHECK(read(to) == server->stored);
  CHECK(server->seen == std::vector<std::string>{"GET ", "GET bytes=1048576-", "GET bytes=1048581-"});
  CHECK(!fs::exists(to + ".part"));
}

TEST_CASE("a file that changes while it is downloaded is fetched anew, to a stream it is an error") {
  const folder here;
  const auto server = std::make_shared<file_server>();
  const auto to = (here.path / "out").string();
  server->stored = "the old bytes";
  server->breaks = {4};
  server->changes_to = "new ones";
  CHECK(call(server, {"files", "download", "a", "to", to}).code == 0);
  CHECK(read(to) == "new ones");
  server->breaks = {4};
  server->changes_to = "newer ones";
  const auto printed = call(server, {"files", "show", "a"});
  CHECK(printed.code == 1);
  CHECK(printed.err.find("changed while it was read") != std::string::npos);
}

TEST_CASE("wrong bytes are no file: the old one stays") {
  const folder here;
  write(here.path / "out", "old");
  const auto got = cli({"files", "download", "a", "to", (here.path / "out").string()},
                       {{"GET /api/v3/files/a", {200, {{"etag", tag_of("right")}}, "wrong"}}});
  CHECK(got.code == 1);
  CHECK(got.err.find("download it again") != std::string::npos);
  CHECK(read(here.path / "out") == "old");
  CHECK(!fs::exists(here.path / "out.part"));
}

TEST_CASE("contract 9: exists prints the digest, whichever header tells it") {
  const std::string digest(64, 'a');
  const std::string line = "HEAD /api/v3/files/x";
  CHECK(cli({"files", "exists", "x"}, {{line, {200, {{"x-drp-sha256sum", digest}}, ""}}}).out ==
        "x: " + digest + "\n");
  CHECK(cli({"files", "exists", "x"}, {{line, {200, {{"etag", "\"SHA256:" + digest + "\""}}, ""}}}).out ==
        "x: " + digest + "\n");
  CHECK(cli({"files", "exists", "x"}, {{line, {404, {}, ""}}}).err == "Error: files:x does not exist\n");
  CHECK(cli({"files", "exists", "x"}, {{line, {503, {}, ""}}}).err.find("unknown") != std::string::npos);
}

TEST_CASE("files status is a row a member, with the time that is left; wait ends when nothing is missing") {
  const std::string line = "GET /api/v3/system/consensus/files";
  const auto told = [](int missing) {
    return R"({"Members":[{"Id":"a","Self":true,"Heard":true,"Missing":0,"MissingBytes":0},)"
           R"({"Id":"b","Heard":true,"Missing":)" +
           std::to_string(missing) + R"(,"MissingBytes":1000,"Rate":300}]})";
  };
  const auto table =
      cli({"-F", "table", "-J", "Id,Missing,SecondsLeft", "files", "status"}, {{line, {200, {}, told(2)}}});
  CHECK(table.out == "Id | Missing | SecondsLeft\na  | 0       | 0\nb  | 2       | 4\n");
  const auto named =
      cli({"-F", "table", "files", "status"},
          {{line, {200, {}, told(2)}},
           {"GET /api/v3/system/consensus/peers", {200, {}, R"([{"ConsensusID":"b","Name":"server-2"}])"}}});
  CHECK(named.out.find("\nserver-2 | b ") != std::string::npos);
  CHECK(cli({"files", "wait"}, {{line, {200, {}, told(2)}}}).code == 0);
  CHECK(cli({"files", "wait", "--all"}, {{line, {200, {}, told(2)}}, {line, {200, {}, told(0)}}}).code == 0);
}

TEST_CASE("files wait ends when content is lost, and names it") {
  const std::string told = R"({"Members":[{"Id":"a","Self":true,"Missing":1}],"Lost":["files/x"]})";
  const std::string line = "GET /api/v3/system/consensus/files";
  const reply lost{200, {}, told};
  const auto got = cli({"files", "wait"}, {{line, lost}, {line, lost}, {line, lost}, {line, lost}, {line, lost}});
  CHECK(got.code == 1);
  CHECK(got.err.find("files/x") != std::string::npos);
}

TEST_CASE("files wait gives the members time to notice that a lost file was uploaded again") {
  const std::string line = "GET /api/v3/system/consensus/files";
  const std::string lost = R"({"Members":[{"Id":"a","Self":true,"Missing":1}],"Lost":["files/x"]})";
  const std::string found = R"({"Members":[{"Id":"a","Self":true,"Missing":0}],"Lost":[]})";
  const auto got = cli({"files", "wait"}, {{line, {200, {}, lost}}, {line, {200, {}, lost}}, {line, {200, {}, found}}});
  CHECK(got.code == 0);
}

TEST_CASE("files adopt goes to the active member, files verify to all") {
  const std::string peers =
      R"([{"ConsensusID":"a","ApiUrl":"https://a"},{"ConsensusID":"b","ApiUrl":"https://b"}])";
  const std::string post = "POST /api/v3/system/consensus/files ";
  CHECK(cli({"files", "adopt", "x/y"}, {{"GET /api/v3/system/consensus/active", {200, {}, "\"b\""}},
                                        {"GET /api/v3/system/consensus/peers", {200, {}, peers}},
                                        {post + R"({"Verb":"adopt","Path":"files/x/y"})", {204, {}, ""}}})
            .code == 0);
  CHECK(cli({"isos", "verify"}, {{"GET /api/v3/system/consensus/peers", {200, {}, peers}},
                                 {post + R"({"Verb":"verify","Path":""})", {204, {}, ""}},
                                 {post + R"({"Verb":"verify","Path":""})", {204, {}, ""}},
                                 {"GET /api/v3/system/consensus/files", {200, {}, "{}"}}})
            .code == 0);
}

TEST_CASE("a member that goes on verifying has not failed") {
  const auto got =
      cli({"files", "verify"},
          {{"GET /api/v3/system/consensus/peers", {200, {}, R"([{"ConsensusID":"a","ApiUrl":"https://a"}])"}},
           {R"(POST /api/v3/system/consensus/files {"Verb":"verify","Path":""})",
            {202, {}, R"("The work goes on")"}},
           {"GET /api/v3/system/consensus/files", {200, {}, "{}"}}});
  CHECK(got.code == 0);
  CHECK(got.out == "a: The work goes on\n");
}

TEST_CASE("the line of a transfer tells size, rate and the time that is left") {
  CHECK(progress_line("big.iso", 3'100'000'000, 4'700'000'000, 112'000'000) ==
        "big.iso  3.1 of 4.7 GB  112 MB/s  15 s left");
  CHECK(progress_line("a", 1000, 3000, 1000, "held by 2 of 3") ==
        "a  1.0 of 3.0 KB  1.0 KB/s  held by 2 of 3  2 s left");
  CHECK(progress_line("a", 512, std::nullopt, 0) == "a  512 bytes");
  std::vector<std::string> lines;
  using namespace std::chrono_literals;
  const progress_bar::clock::time_point start{1h};
  {
    progress_bar bar{[&lines](const std::string& line) { lines.push_back(line); }, "a", 10'000'000};
    bar.at(0, start);
    bar.at(1, start + 10ms);
    bar.at(4'000'000, start + 2s);
  }
  CHECK(lines == std::vector<std::string>{"a  0.0 of 10 MB", "a  4.0 of 10 MB  2.0 MB/s  3 s left", ""});
}
