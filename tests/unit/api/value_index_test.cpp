// Equality filters give the same lists with a value index as with a scan, and read only what changed.
#include "tests/unit/api/api_world.hpp"

#include "objects/object_list.hpp"

#include <random>

using namespace holdfast::api;
using namespace holdfast::api::test;

namespace {

/// The counts and the body.
std::string listed_with(world& w, std::string_view prefix, const headers& query, value_indexes* indexes) {
  auto asked = parse_list_query(*find_kind(prefix), query, "GET");
  REQUIRE(asked);
  list_maker maker(w.storage.store.view(), *find_kind(prefix), std::move(*asked), {}, false, indexes);
  while (!maker.step(100)) {
  }
  auto list = maker.take();
  return std::to_string(list.matched) + ' ' + std::to_string(list.total) + list.body.next(list.body.size());
}

msg::mutation profile_with(std::size_t number, const std::string& fields) {
  const auto name = "p" + std::to_string(number);
  return {"profiles", name, R"({"Name":")" + name + "\"," + fields + "}"};
}

msg::mutation profile_in_rack(std::size_t number, std::size_t rack) {
  return profile_with(number, R"("Params":{"rack":)" + std::to_string(rack) + "}");
}

void put_racked_profiles(world& w, std::size_t count) {
  msg::transaction all;
  for (std::size_t number = 0; number < count; ++number)
    all.mutations.push_back(profile_in_rack(number, number % 10));
  w.storage.apply(all);
}

struct index_lookup {
  std::optional<std::size_t> matches; ///< nothing: the caller has to scan
  std::size_t objects_read = 0;
};

index_lookup look_up_in(value_indexes& indexes, const msg::object_view& view,
                        const std::string& param = "rack", std::size_t allowance = 10'000) {
  const auto& profiles = *find_kind("profiles");
  const auto query = parse_list_query(profiles, headers{{param, "7"}}, "GET");
  auto left = allowance;
  const auto rows = indexes.find(view, profiles, query->filters.front(), left);
  return {rows ? std::optional(rows->count) : std::nullopt, allowance - left};
}

} // namespace

TEST_CASE("an indexed list equals a scanned one, for values of all types and through changes") {
  const std::string long_text(200, 'x');
  const std::vector<std::string> stored{"7",
                                        "7.0",
                                        "70e-1",
                                        R"("7")",
                                        R"("7.0")",
                                        "0",
                                        "-0.0",
                                        "1",
                                        "true",
                                        "false",
                                        R"("true")",
                                        "null",
                                        R"("null")",
                                        R"("")",
                                        R"("a\u0000b")",
                                        R"("a")",
                                        "[7]",
                                        R"("[7]")",
                                        R"({"a":1})",
                                        "9007199254740993",
                                        "9007199254740992",
                                        '"' + long_text + "a\"",
                                        '"' + long_text + "b\""};
  const std::vector<std::string> asked{"7",
                                       "7.0",
                                       R"("7")",
                                       "0",
                                       "-0",
                                       "1",
                                       "true",
                                       " true",
                                       "T",
                                       "false",
                                       "null",
                                       "",
                                       "a",
                                       std::string("a\0b", 3),
                                       "[7]",
                                       "[ 7 ]",
                                       R"("[7]")",
                                       R"({"a":1})",
                                       "9007199254740993",
                                       long_text,
                                       long_text + "a",
                                       "In(7,a,true)",
                                       "In(7,7.0)",
                                       "none",
                                       "Ne(7)"};
  const std::vector<std::string> names{"rack",        "Params.rack", "Meta.color",
                                       "Description", "Profiles",    "Params.Profiles"};
  world w;
  value_indexes indexes;
  std::mt19937 random(3);
  const auto any_of = [&random](const auto& all) { return all[random() % all.size()]; };
  const auto any_profile = [&](std::size_t number) {
    const std::vector<std::string> params{"rack", "rack", "other", "Description", "Meta.color"};
    const std::vector<std::string> lists{"[]", R"(["a"])", R"(["7","b"])"};
    auto fields = R"("Description":"a","Profiles":)" + any_of(lists);
    fields += R"(,"Meta":{"color":)" + std::string(random() % 2 == 0 ? R"("7")" : R"("")");
    fields += R"(},"Params":{")" + any_of(params);
    return profile_with(number, fields + "\":" + any_of(stored) + "}");
  };
  for (int round = 0; round < 8; ++round) {
    msg::transaction changes;
    for (std::size_t number = 0; number < 400; ++number) {
      if (round == 0 || random() % 10 == 0)
        changes.mutations.push_back(any_profile(number));
      else if (random() % 15 == 0)
        changes.mutations.push_back({"profiles", "p" + std::to_string(number), std::nullopt});
    }
    w.storage.apply(changes);
    for (const auto& value : asked) {
      headers query{{random() % 2 == 0 ? "rack" : any_of(names), value}};
      const std::vector<headers> more{{},
                                      {},
                                      {{"offset", "2"}, {"limit", "3"}},
                                      {{"reverse", "true"}, {"limit", "2"}},
                                      {{"Meta.color", "7"}},
                                      {{"sort", "Name"}}};
      std::ranges::copy(any_of(more), std::back_inserter(query));
      INFO(query.front().first << '=' << value);
      REQUIRE(listed_with(w, "profiles", query, &indexes) == listed_with(w, "profiles", query, nullptr));
    }
  }
  CHECK(indexes.bytes() > 0);
}

TEST_CASE("the fields of jobs are indexed as well") {
  world w;
  const auto uuid = [](int number) {
    return "00000000-0000-4000-8000-00000000a" + std::to_string(100 + number);
  };
  msg::transaction all;
  for (int number = 0; number < 300; ++number)
    all.mutations.push_back({"jobs", uuid(number),
                             R"({"Machine":")" + uuid(number % 30) + R"(","Current":)" +
                                 (number < 30 ? "true" : "false") + R"(,"StartTime":"2024-01-01T00:00:0)" +
                                 std::to_string(number % 10) + R"(Z"})"});
  w.storage.apply(all);
  for (const auto& [name, value, matches] :
       {std::tuple("Machine", uuid(7), "10 "), std::tuple("Current", std::string("true"), "30 "),
        std::tuple("StartTime", std::string("2024-01-01T01:00:03+01:00"), "30 ")}) {
    value_indexes indexes;
    const auto list = listed_with(w, "jobs", {{name, value}}, &indexes);
    CHECK(list.starts_with(matches));
    CHECK(list == listed_with(w, "jobs", {{name, value}}, nullptr));
    CHECK(indexes.bytes() > 0);
  }
}

TEST_CASE("an index reads only the objects that changed, and an older view is scanned") {
  world w;
  value_indexes indexes;
  put_racked_profiles(w, 1000);
  const auto before = w.storage.store.view();
  CHECK(look_up_in(indexes, *before).matches == 100);
  CHECK(look_up_in(indexes, *before).objects_read == 0);
  msg::transaction changes;
  changes.mutations = {
      profile_in_rack(1, 7), {"profiles", "p7", std::nullopt}, {"profiles", "p997", std::nullopt}};
  w.storage.apply(changes);
  const auto after = look_up_in(indexes, *w.storage.store.view());
  CHECK(after.matches == 99);
  CHECK(after.objects_read == 1);
  CHECK_FALSE(look_up_in(indexes, *before).matches);
}

TEST_CASE("several requests build a large index, while its objects change") {
  world w;
  value_indexes indexes;
  put_racked_profiles(w, 1000);
  std::size_t moved = 0;
  for (; !look_up_in(indexes, *w.storage.store.view(), "rack", 300).matches; ++moved) {
    REQUIRE(moved < 10);
    msg::transaction change;
    change.mutations = {profile_in_rack(100 + moved, 7)};
    w.storage.apply(change);
  }
  CHECK(moved == 3);
  CHECK(look_up_in(indexes, *w.storage.store.view()).matches == 100 + moved);
}

TEST_CASE("an index is built again after the store was loaded with other objects at the same revisions") {
  world w;
  world other;
  value_indexes indexes;
  put_racked_profiles(w, 1000);
  put_racked_profiles(other, 500);
  CHECK(look_up_in(indexes, *w.storage.store.view()).matches == 100);
  w.storage.store.load(other.storage.store.state());
  CHECK(look_up_in(indexes, *w.storage.store.view()).matches == 50);
}

TEST_CASE("the indexes stay within their memory, and the one in use is kept") {
  constexpr std::size_t limit = std::size_t{1} << 20U;
  world w;
  value_indexes indexes(limit);
  put_racked_profiles(w, 1000);
  const auto view = w.storage.store.view();
  for (int number = 0; number < 20; ++number) {
    CHECK((look_up_in(indexes, *view).objects_read == 0) == (number > 0));
    CHECK(look_up_in(indexes, *view, "other" + std::to_string(number)).matches == 0);
    CHECK(indexes.bytes() <= limit);
  }
  CHECK(look_up_in(indexes, *view, "other0").objects_read > 0);

  value_indexes small(limit / 8);
  CHECK_FALSE(look_up_in(small, *view).matches);
  CHECK(look_up_in(small, *view).objects_read == 0);
  CHECK(small.bytes() <= limit / 8);
}
