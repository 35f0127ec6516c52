#include "tools/agent/token_rotation.hpp"

#include "tools/agent/host.hpp"

namespace holdfast::agent {
namespace {

std::string rotation_file(const std::filesystem::path& token_file) {
  return token_file.string() + ".next";
}

void adopt_token(api_client& client, const agent_options& options, std::string token) {
  client.use_token(token);
  replace_text(options.token_file, token.append("\n"), 0600);
  std::filesystem::remove(rotation_file(options.token_file));
  report("all earlier tokens of the machine have ended");
}

} // namespace

void schedule_token_rotation(const std::filesystem::path& token_file, bool wanted) {
  if (wanted)
    replace_text(rotation_file(token_file), "", 0600);
  else
    std::filesystem::remove(rotation_file(token_file));
}

bool resume_token_rotation(api_client& client, const agent_options& options) {
  const auto saved = read_line(rotation_file(options.token_file));
  if (saved.empty())
    return false;
  auto server = client.options();
  server.token = saved.substr(saved.find(' ') + 1);
  try {
    std::ignore = api_client(server).get("machines/" + options.machine);
  } catch (const token_refused&) {
    return false;
  }
  adopt_token(client, options, server.token);
  return true;
}

void rotate_token_if_due(api_client& client, const agent_options& options) {
  const auto file = rotation_file(options.token_file);
  if (!std::filesystem::exists(file))
    return;
  // An earlier attempt may still take effect, so its Secret stays.
  auto secret = read_line(file);
  secret = secret.empty() ? random_id() : secret.substr(0, secret.find(' '));
  const auto path = "machines/" + options.machine;
  const auto next = client.send({"POST", path + "/next-token", R"({"Secret":)" + json::quoted(secret) + '}'});
  auto token = json::string_at(document_of(next), "Token");
  replace_text(file, secret + ' ' + token + '\n', 0600);
  try {
    api_client fresh(client.options()); // which takes the first refusal for final
    std::ignore = document_of(fresh.patch(path, {{"add", "/Secret", json::quoted(secret)}}));
    adopt_token(client, options, std::move(token));
  } catch (const token_refused&) { // the response to the change was lost
    if (!resume_token_rotation(client, options))
      throw;
  }
}

} // namespace holdfast::agent
