// Stored availability must follow from the stored objects, whatever the order in which they were written.
#include "tests/unit/api/api_world.hpp"

#include "objects/dependants/availability.hpp"
#include "objects/dependants/revalidation.hpp"
#include "objects/object_records.hpp"
#include "store/file_records.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <random>

using namespace holdfast::api;
using namespace holdfast::api::test;

namespace {

struct availability_world : world {
  void upload(const std::string& name, const std::string& sections) {
    const auto body = fmt::format(R"({{"meta":{{"Name":"{}"}},"sections":{{{}}}}})", name, sections);
    const auto path = "contents/" + name;
    const auto response = get(path).status == 200 ? put(path, body) : post("contents", body);
    REQUIRE_MESSAGE(response.status < 300, response.body);
  }

  std::size_t unavailable(const std::string& prefix) {
    return parsed(get(prefix + "?Available=false").body).Size();
  }

  /// Finishes the deferred work, then validates every object again.
  void require_consistent() {
    for (revalidation_cursor cursor; revalidation_pending(*storage.store.view());) {
      auto batch = plan_revalidation(storage.store.view(), cursor);
      REQUIRE(storage.apply(batch.tx).status == msg::write_status::applied);
      cursor = std::move(batch.next);
    }
    const transaction_draft stored(storage.store.view());
    for (const auto& desc : all_kinds())
      if (!desc.references.empty())
        stored.scan(desc.name, [&](std::string_view key, std::string_view text) {
          const auto object = parsed(std::string(text));
          INFO(desc.name, "/", key, ": ", text.substr(0, 200));
          REQUIRE(get_server_fields(object).errors ==
                  with_verdict({}, validate(desc, key, object, stored)).errors);
        });
  }
};

/// Of the names n0 to n5, pack 0 has the even ones and pack 1 the odd ones. References cross packs but form no cycle.
std::string random_sections(std::mt19937& dice, unsigned pack) {
  constexpr unsigned names = 6;
  const headers kinds{{"templates", R"("ID":"n{0}","Contents":"x")"},
                      {"tasks", R"("Name":"n{0}","Templates":[{{"Name":"t","ID":"n{1}"}}])"},
                      {"bootenvs", R"("Name":"n{0}","OnlyUnknown":{4})"},
                      {"profiles", R"("Name":"n{0}","Profiles":[{3}])"},
                      {"stages", R"("Name":"n{0}","BootEnv":"n{1}","Tasks":["n{2}"],"Profiles":[{3}])"},
                      {"workflows", R"("Name":"n{0}","Stages":["n{1}","n{2}"])"}};
  std::vector<std::string> sections;
  for (const auto& [prefix, fields] : kinds) {
    std::vector<std::string> objects;
    for (unsigned n = pack; n < names; n += 2) {
      const std::array rolls{dice() % names, dice() % names, dice() % 6, dice() % 6};
      std::vector<std::string> earlier;
      for (unsigned other = 0; other < n; ++other)
        if (dice() % 2 == 0)
          earlier.push_back(fmt::format(R"("n{}")", other));
      if (rolls[3] != 0)
        objects.push_back(fmt::format(fmt::runtime(R"("n{0}":{{)" + fields + "}}"), n, rolls[0], rolls[1],
                                      fmt::join(earlier, ","), rolls[2] == 0));
    }
    std::ranges::shuffle(objects, dice);
    sections.push_back(fmt::format(R"("{}":{{{}}})", prefix, fmt::join(objects, ",")));
  }
  std::ranges::shuffle(sections, dice);
  return fmt::to_string(fmt::join(sections, ","));
}

/// In alphabetical order, as drpcli sends them.
constexpr auto deploy_sections = R"("stages":{"install":{"Name":"install","Tasks":["report"]}},)"
                                 R"("tasks":{"report":{"Name":"report"}},)"
                                 R"("workflows":{"deploy":{"Name":"deploy","Stages":["install"]}})";

} // namespace

TEST_CASE("availability: uploading a pack again changes nothing for its dependants") {
  availability_world w;
  w.upload("os", deploy_sections);
  REQUIRE(w.post("machines", R"({"Name":"m1","Workflow":"deploy"})").status == 201);
  const auto revision = header_of(w.get("machines/Name:m1"), "ETag");
  w.upload("os", deploy_sections);
  CHECK(w.unavailable("stages") + w.unavailable("workflows") + w.unavailable("machines") == 0);
  CHECK(header_of(w.get("machines/Name:m1"), "ETag") == revision);
}

TEST_CASE("availability: a pack's machine may precede the objects that it refers to") {
  availability_world w;
  w.upload("os",
           fmt::format(
               R"("machines":{{"{0}":{{"Uuid":"{0}","Arch":"amd64","Name":"m1","Workflow":"deploy"}}}},{1})",
               "00000000-0000-4000-8000-000000000001", deploy_sections));
  CHECK(parsed(w.get("machines?Available=true").body).Size() == 1);
}

TEST_CASE("availability: OnlyUnknown reaches the machines that use the bootenv") {
  availability_world w;
  REQUIRE(w.post("bootenvs", R"({"Name":"os"})").status == 201);
  REQUIRE(w.post("machines", R"({"Name":"m1","BootEnv":"os"})").status == 201);
  for (const bool barred : {true, false}) {
    REQUIRE(w.put("bootenvs/os", fmt::format(R"({{"OnlyUnknown":{}}})", barred)).status == 200);
    CHECK(w.unavailable("machines") == (barred ? 1 : 0));
  }
}

TEST_CASE("availability: deleting an ISO reaches bootenvs that do not fit into the write") {
  availability_world w;
  transaction_draft upload(w.storage.store.view());
  upload.put(msg::isos_prefix, "os.iso", "{}");
  w.storage.apply(upload.take());
  for (int n = 0; n < 3; ++n)
    w.post("bootenvs", fmt::format(R"({{"Name":"b{}","Kernel":"k","OS":{{"Name":"os","IsoFile":"os.iso"}},)"
                                   R"("Documentation":"{}"}})",
                                   n, std::string(1'500'000, 'x')));
  REQUIRE(w.unavailable("bootenvs") == 0);
  transaction_draft deletion(w.storage.store.view());
  deletion.remove(msg::isos_prefix, "os.iso");
  settle_references(deletion);
  w.storage.apply(deletion.take());
  REQUIRE(revalidation_pending(*w.storage.store.view()));
  CHECK(w.unavailable("bootenvs") == 3);
  w.require_consistent();
}

TEST_CASE("availability: random replacements of packs that refer to each other") {
  availability_world w;
  std::mt19937 dice(1);
  for (int round = 0; round < 500; ++round) {
    CAPTURE(round);
    const auto pack = static_cast<unsigned>(dice() % 2);
    if (dice() % 12 == 0)
      w.del(fmt::format("contents/p{}", pack));
    else
      w.upload(fmt::format("p{}", pack), random_sections(dice, pack));
    // Refused if the machine exists or its workflow is unavailable.
    w.post("machines", fmt::format(R"({{"Name":"m{0}","Workflow":"n{0}"}})", dice() % 6));
    w.require_consistent();
  }
  CHECK(parsed(w.get("machines").body).Size() == 6);
}
