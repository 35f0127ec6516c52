#include "nodefiles/local_access.hpp"

#include "util/ip_text.hpp"
#include "util/json_fields.hpp"

#include <filesystem>

namespace holdfast::cluster {

namespace {

constexpr const char* api_url_file = "api-url";
constexpr const char* owner_token_file = "owner-token.json";

std::string read_access_file(const std::string& root, const char* name) {
  constexpr std::size_t limit = 1024;
  io_error ignored;
  return read_state_file(real_files(), root + "/" + name, limit, ignored).value_or("");
}

} // namespace

io_error save_local_access(const std::string& root, const std::string& api_url,
                           const owner_credential& owner) {
  io_error error;
  if (load_owner_credential(root) != owner)
    error = write_atomically(real_files(), root, owner_token_file, json::encode(owner));
  if (error.empty() && load_local_api_url(root) != api_url)
    error = write_atomically(real_files(), root, api_url_file, api_url + "\n");
  if (!error.empty())
    return error;
  const auto path = root + "/" + api_url_file;
  std::error_code failed;
  std::filesystem::permissions(path, std::filesystem::perms{0644}, failed);
  return failed ? "chmod " + path + ": " + failed.message() : io_error();
}

std::string load_local_api_url(const std::string& root) {
  auto url = read_access_file(root, api_url_file);
  if (url.ends_with('\n'))
    url.pop_back();
  return net::parse_https_url(url) ? url : std::string();
}

owner_credential load_owner_credential(const std::string& root) {
  return json::decode<owner_credential>(read_access_file(root, owner_token_file))
      .value_or(owner_credential{});
}

} // namespace holdfast::cluster
