// Headers of resumable uploads.
#include "actors/api/files/resumable.hpp"

#include "objects/error_body.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace holdfast::api;

namespace {

upload_headers read_from(std::vector<std::pair<std::string, std::string>> fields) {
  net::http_head head;
  head.method_name = "POST";
  head.headers = std::move(fields);
  return read_upload_headers(head);
}

} // namespace

TEST_CASE("an ordinary request says nothing of resuming, one of the draft does") {
  const auto plain = read_from({});
  CHECK_FALSE(plain.complete);
  CHECK_FALSE(plain.speaks_draft);
  const auto draft =
      read_from({{"upload-complete", "?0"}, {"upload-offset", "17"}, {"upload-draft-interop-version", "8"}});
  CHECK(draft.complete == false);
  CHECK(draft.offset == 17);
  CHECK(draft.speaks_draft);
  CHECK_FALSE(read_from({{"upload-draft-interop-version", "3"}}).speaks_draft);
  for (const char* name : {"upload-complete", "upload-offset", "x-drp-sha256sum"})
    CHECK_THROWS_AS(read_from({{name, "-1"}}), api_error);
}

TEST_CASE("a digest is taken in both spellings") {
  const std::string empty = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
  const auto wanted = msg::parse_blob_id(empty);
  REQUIRE(wanted);
  CHECK(read_from({{"x-drp-sha256sum", empty}}).expected == wanted);
  CHECK(read_from({{"repr-digest", "sha-256=:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=:"}}).expected ==
        wanted);
  CHECK_THROWS_AS(read_from({{"repr-digest", "sha-256=:short:"}}), api_error);
}
