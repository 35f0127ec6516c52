#include "actors/api/files/multipart.hpp"

#include <doctest/doctest.h>

#include <random>

TEST_CASE(
    "a form gives its file, wherever the body is split and however close the file comes to the boundary") {
  std::mt19937 next(1);
  const char* parts[] = {"\r", "\n", "-", "\r\n--", "\r\n--edg", "\r\n--edgex", "x--edge--", "\r\n\r\n"};
  for (int round = 0; round < 1000; ++round) {
    std::string file;
    for (auto count = next() % 12; count > 0; --count)
      file += parts[next() % std::size(parts)];
    const auto body = "--edge\r\n\r\nother\r\n--edge \r\nCONTENT-DISPOSITION: form-data; name=file\r\n\r\n" +
                      file + "\r\n--edge--\r\n";
    holdfast::api::multipart_decoder form("edge");
    std::string decoded;
    for (std::size_t at = 0, size = 0; at < body.size(); at += size) {
      size = next() % 20;
      decoded += form.feed(body.substr(at, size));
    }
    form.finish();
    REQUIRE(decoded == file);
  }
}
