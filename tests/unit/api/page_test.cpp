// The web page as it is served, and who from elsewhere may call the API.
#include "actors/api/web/page.hpp"
#include "actors/api/web/page_files.hpp"
#include "actors/api/web/portal.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

namespace {

holdfast::net::http_head browser_get(std::string path,
                                     std::vector<std::pair<std::string, std::string>> headers = {}) {
  holdfast::net::http_head head;
  head.method = holdfast::net::http_method::get;
  head.method_name = "GET";
  head.path = std::move(path);
  head.headers = std::move(headers);
  return head;
}

std::string sent_header(const holdfast::net::http_response& answer, const std::string& name) {
  for (const auto& [key, value] : answer.headers) {
    if (key == name)
      return value;
  }
  return {};
}

} // namespace

TEST_CASE("C-23 browsers are led to the page; every other request is the router's") {
  using holdfast::api::page_answer;
  CHECK(sent_header(page_answer(browser_get("/", {{"accept", "text/html,*/*"}})).value(), "Location") ==
        "/ui/");
  CHECK(page_answer(browser_get("/ui")).value().status == 302);
  CHECK(page_answer(browser_get("/ui/")).value().body.starts_with("<!DOCTYPE html>"));
  CHECK(page_answer(browser_get("/ui/embed.py")).value().status == 404);
  CHECK_FALSE(page_answer(browser_get("/", {{"accept", "*/*"}})));
  CHECK_FALSE(page_answer(browser_get("/uix")));
  CHECK_FALSE(page_answer(browser_get("/api/v3/ui/")));
  auto post = browser_get("/ui/");
  post.method = holdfast::net::http_method::post;
  CHECK_FALSE(page_answer(post));
}

TEST_CASE("each file of the page comes with its policy, gzipped for who takes that, and not twice") {
  using holdfast::api::page_answer;
  REQUIRE(holdfast::api::page_files().size() > 3);
  for (const auto& file : holdfast::api::page_files()) {
    const auto path = "/ui/" + std::string(file.name);
    CAPTURE(path);
    const auto packed = page_answer(browser_get(path, {{"accept-encoding", "gzip, br"}})).value();
    CHECK(packed.body.starts_with("\x1f\x8b"));
    CHECK(sent_header(packed, "Content-Encoding") == "gzip");
    CHECK(
        sent_header(packed, "Content-Security-Policy").starts_with("default-src 'none'; script-src 'self';"));
    CHECK(sent_header(packed, "X-Content-Type-Options") == "nosniff");
    CHECK(page_answer(browser_get(path, {{"accept-encoding", "gzip;q=0"}})).value().body == file.plain);
    CHECK(page_answer(browser_get(path, {{"if-none-match", sent_header(packed, "ETag")}})).value().status ==
          304);
    CHECK(page_answer(browser_get(path, {{"if-none-match", "W/\"older\""}})).value().status == 200);
  }
}

TEST_CASE("the portal alone is told what it may send, and never that remembered credentials count") {
  using holdfast::api::comes_from_portal;
  auto head =
      browser_get("/api/v3/info", {{"origin", "https://portal"}, {"access-control-request-method", "PUT"}});
  CHECK(comes_from_portal(head, "https://portal"));
  CHECK_FALSE(comes_from_portal(head, "https://portal.example"));
  CHECK_FALSE(comes_from_portal(browser_get("/api/v3/info"), ""));
  CHECK_FALSE(holdfast::api::preflight_answer(head));
  head.method_name = "OPTIONS";
  const auto answer = holdfast::api::preflight_answer(head).value();
  CHECK(sent_header(answer, "Access-Control-Allow-Headers").starts_with("Authorization"));
  CHECK(sent_header(answer, "Access-Control-Allow-Credentials").empty());
  head.peer_node = "a member that passes it on";
  CHECK_FALSE(comes_from_portal(head, "https://portal"));
}
