#include "tools/client/settings.hpp"

#include "tools/client/known_node.hpp"
#include "tools/client/local_member.hpp"
#include "util/text_input.hpp"
#include "util/values.hpp"

#include <algorithm>
#include <limits>
#include <sstream>
#include <unistd.h>

namespace holdfast::cli {

namespace {

void apply(settings& s, const environment& get) {
  const auto text = [&](const char* name, std::string& into) {
    if (auto v = get(name); !v.empty())
      into = std::move(v);
  };
  const auto flag = [&](const char* name, bool& into) {
    const auto v = get(name);
    if (v.empty())
      return;
    const auto parsed = util::parse_bool(v);
    if (!parsed)
      s.warnings.push_back(std::string(name) + " must be true or false; '" + v + "' is read as false");
    into = parsed.value_or(false);
  };
  if (const auto v = get("RS_ENDPOINT"); !v.empty())
    s.endpoints = {v};
  else if (const auto many = get("RS_ENDPOINTS"); !many.empty())
    s.endpoints = split_words(many, " ");
  if (const auto v = get("RS_KEY"); !v.empty())
    set_key(s, v);
  text("RS_USERNAME", s.username);
  if (auto v = get("RS_PASSWORD"); !v.empty()) {
    s.password = std::move(v);
    s.password_given = true;
  }
  text("RS_TOKEN", s.token);
  text("RS_FORMAT", s.output.format);
  s.output.format_given = s.output.format_given || !get("RS_FORMAT").empty();
  s.output.format = util::to_lower(s.output.format);
  if (const auto v = get("RS_PRINT_FIELDS"); !v.empty())
    s.output.print_fields = split_words(v, ",");
  flag("RS_NO_HEADER", s.output.no_header);
  flag("RS_NO_COLOR", s.output.no_color);
  if (const auto v = get("RS_TRUNCATE_LENGTH"); !v.empty()) {
    try {
      s.output.truncate_length = std::stoul(v);
      if (util::trim(v).find_first_not_of("0123456789-+") != std::string::npos)
        s.warnings.push_back("RS_TRUNCATE_LENGTH must be a number; '" + v + "' is read as " +
                             std::to_string(s.output.truncate_length));
    } catch (const std::exception&) {
      throw failure{"RS_TRUNCATE_LENGTH must be a number, not '" + v + "'"};
    }
  }
  text("RS_URL_PROXY", s.url_proxy);
  flag("RS_OBJECT_ERRORS_ARE_FATAL", s.object_errors_fatal);
  text("RS_TOKEN_CACHE", s.memory);
  if (const auto v = get("RS_FINGERPRINT"); !v.empty())
    set_fingerprints(s, v);
  text("RS_CA", s.ca_file);
  text("RS_BASE_ROOT", s.base_root);
  flag("RS_INSECURE", s.insecure);
  flag("RS_STRICT_TEMPLATES", s.strict_templates);
  if (const auto v = get("RS_NULL"); !v.empty())
    s.nulls = read_null_meaning("RS_NULL", v);
  flag("RS_ALLOW_OPEN_FILES", s.allow_open_files);
  if (const auto v = util::to_lower(util::trim(get("RS_VALUES"))); !v.empty()) {
    if (v != "yaml" && v != "json")
      throw failure{"RS_VALUES must be yaml or json, not '" + v + "'"};
    s.types = v == "yaml" ? value_types::yaml : value_types::json;
  }
}

} // namespace

null_meaning read_null_meaning(const std::string& name, const std::string& text) {
  const auto word = util::to_lower(util::trim(text));
  if (word != "clear" && word != "keep")
    throw failure{name + " must be clear or keep, not '" + text + "'"};
  return word == "clear" ? null_meaning::clear : null_meaning::keep;
}

bool read_bool(const std::string& name, const std::string& text) {
  const auto flag = util::parse_bool(text);
  if (!flag)
    throw failure{name + " must be true or false, not '" + text + "'"};
  return *flag;
}

std::vector<std::string> split_words(const std::string& text, const char* separators) {
  std::vector<std::string> words;
  std::size_t at = 0;
  while (at < text.size()) {
    const auto end = std::min(text.find_first_of(separators, at), text.size());
    if (end > at)
      words.push_back(text.substr(at, end - at));
    at = end + 1;
  }
  return words;
}

void set_key(settings& s, const std::string& key) {
  const auto colon = key.find(':');
  if (colon == std::string::npos)
    throw failure{"RS_KEY must have the form user:password"};
  s.username = key.substr(0, colon);
  s.password = key.substr(colon + 1);
  s.password_given = true;
}

void set_fingerprints(settings& s, const std::string& list) {
  s.fingerprints.clear();
  for (const auto& one : split_words(list, ","))
    s.fingerprints.insert(plain_fingerprint(one));
}

std::map<std::string, std::string> parse_rc(const std::string& text, const std::string& name) {
  std::map<std::string, std::string> found;
  std::istringstream lines{util::decode_text(text, name)};
  std::string line;
  for (int number = 1; std::getline(lines, line); ++number) {
    const auto first = line.find_first_not_of(" \t");
    if (first == std::string::npos || line[first] == '#')
      continue;
    line.erase(0, first);
    if (line.rfind("export ", 0) == 0)
      line.erase(0, 7);
    const auto equals = line.find('=');
    if (equals == std::string::npos || equals == 0)
      throw failure{name + ", line " + std::to_string(number) + ": expected KEY=VALUE"};
    auto key = line.substr(0, equals);
    std::string content = line.substr(equals + 1);
    content.erase(content.find_last_not_of(" \t") + 1);
    if (key != "RS_PASSWORD") // written without spaces around =, a password may begin with one
      content = std::string(util::trim(content));
    std::ranges::transform(key, key.begin(),
                           [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    if (content.size() >= 2 && (content.front() == '"' || content.front() == '\'') &&
        content.back() == content.front())
      content = content.substr(1, content.size() - 2);
    found[std::string(util::trim(key))] = content;
  }
  return found;
}

settings load_settings(const environment& env) {
  settings s;
  const std::vector<std::string> unset{""};
  s.endpoints = unset;
  const std::string home = env("HOME");
  s.memory = home.empty() ? "" : home + "/.cache/holdfast";
  s.base_root = "/var/lib/dr-provision";
  apply(s, env);
  if (!home.empty()) {
    const std::string path = home + "/.drpclirc";
    if (::access(path.c_str(), R_OK) == 0) {
      const auto rc = parse_rc(util::read_file(path, std::numeric_limits<std::size_t>::max()), path);
      apply(s, [&rc](const char* name) {
        const auto found = rc.find(name);
        return found == rc.end() ? std::string{} : found->second;
      });
    }
  }
  if (s.endpoints == unset)
    s.endpoints = {local_endpoint(s.base_root, env("RS_API_PORT"))};
  return s;
}

} // namespace holdfast::cli
