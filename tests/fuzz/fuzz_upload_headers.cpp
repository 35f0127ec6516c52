// What clients send about uploads and downloads: offsets, digests, ranges, dates. Nothing crashes, and no plan reaches
// behind the end of a file.
#include "actors/api/files/resumable.hpp"
#include "actors/serving/download_rules.hpp"
#include "objects/error_body.hpp"
#include "tests/fuzz/seeds.hpp"

#include <string>
#include <string_view>

using namespace holdfast;
using namespace holdfast::api;
using holdfast::fuzz::require;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  constexpr std::uint64_t length = 100;
  const msg::file_record file{{{}, length}, {784'111'777'000}};
  for (const char* name :
       {"range", "if-range", "if-none-match", "if-modified-since", "if-unmodified-since"}) {
    net::http_head head;
    head.method = net::http_method::get;
    head.headers = {{name, text}, {"range", "bytes=1-"}};
    const auto plan = plan_download(head, file);
    require(plan.from <= length && plan.length <= length - plan.from);
  }
  if (const auto time = parse_http_date(text))
    require(http_date_of(*time) == text);
  for (const char* name : {"upload-complete", "upload-offset", "x-drp-sha256sum", "repr-digest",
                           "upload-draft-interop-version"}) {
    net::http_head head;
    head.headers = {{name, text}};
    try {
      static_cast<void>(read_upload_headers(head));
    } catch (const api_error& refused) {
      require(refused.body().code == 400);
    }
  }
  return 0;
}

std::vector<std::vector<std::uint8_t>> holdfast::fuzz::seeds() {
  std::vector<std::vector<std::uint8_t>> all;
  for (const std::string_view text :
       {"bytes=0-9", "bytes=-5", "bytes=99-", "?1", "17", "8", "Sun, 06 Nov 1994 08:49:37 GMT",
        "sha-256=:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=:",
        "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"})
    all.emplace_back(text.begin(), text.end());
  return all;
}
