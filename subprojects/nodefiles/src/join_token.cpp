#include "nodefiles/join_token.hpp"

#include "crypto/digest.hpp"
#include "util/base64.hpp"
#include "util/comment_lines.hpp"

#include <cctype>
#include <iterator>
#include <sstream>

namespace holdfast::cluster {

std::string encode_join_token(const join_token& token) {
  auto body = token.secret + " " + token.cluster_id + " " + token.root;
  for (const auto& url : token.urls)
    body += " " + url;
  const auto text = std::string(join_token_prefix) + token.id + "." + net::to_base64url(body) + ".";
  return text + net::sha256_hex(text).substr(0, 8);
}

msg::result<join_token> parse_join_token(std::string_view text) {
  auto compact = util::without_comment_lines(text.substr(0, max_join_token_bytes));
  std::erase_if(compact, [](unsigned char c) { return std::isspace(c) != 0; });
  if (!compact.starts_with(join_token_prefix))
    return msg::failure("this is not a join token: run holdfast ha join-token on a member");
  join_token out;
  std::string body;
  std::istringstream parts(compact.substr(join_token_prefix.size()));
  std::getline(std::getline(parts, out.id, '.'), body, '.');
  std::istringstream words(net::from_base64url(body).value_or(""));
  words >> out.secret >> out.cluster_id >> out.root;
  out.urls.assign(std::istream_iterator<std::string>(words), {});
  if (out.urls.empty() || encode_join_token(out) != compact)
    return msg::failure("the join token is incomplete or altered: copy it again, and nothing else");
  return out;
}

} // namespace holdfast::cluster
