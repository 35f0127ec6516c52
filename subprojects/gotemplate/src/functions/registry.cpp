// Finds functions by name.
#include "function.hpp"

#include <algorithm>
#include <cassert>

namespace holdfast::gotemplate {
namespace {

using function_index = std::map<std::string_view, const function*>;

function_index index_functions() {
  function_index index;
  for (const function_table table :
       {builtin_functions(), case_functions(), dictionary_functions(), encoding_functions(),
        escaping_functions(), list_functions(), number_functions(), path_functions(), regex_functions(),
        string_functions(), type_functions()}) {
    for (const function& entry : table) {
      assert(!index.contains(entry.name) && !index.contains(entry.alias));
      index.emplace(entry.name, &entry);
      if (!entry.alias.empty())
        index.emplace(entry.alias, &entry);
    }
  }
  return index;
}

const function_index& all_functions() {
  static const function_index index = index_functions();
  return index;
}

/// Sprig's functions that depend on the environment, the network, the clock, time zones or random numbers, or
/// that generate keys.
constexpr std::string_view impure_functions[] = {"ago",
                                                 "buildCustomCert",
                                                 "date",
                                                 "dateInZone",
                                                 "dateModify",
                                                 "date_in_zone",
                                                 "date_modify",
                                                 "derivePassword",
                                                 "durationRound",
                                                 "encryptAES",
                                                 "env",
                                                 "expandenv",
                                                 "genCA",
                                                 "genPrivateKey",
                                                 "genSelfSignedCert",
                                                 "genSignedCert",
                                                 "getHostByName",
                                                 "htmlDate",
                                                 "htmlDateInZone",
                                                 "htpasswd",
                                                 "mustDateModify",
                                                 "mustToDate",
                                                 "must_date_modify",
                                                 "now",
                                                 "randAlpha",
                                                 "randAlphaNum",
                                                 "randAscii",
                                                 "randNumeric",
                                                 "shuffle",
                                                 "toDate",
                                                 "unixEpoch",
                                                 "uuidv4"};

constexpr std::string_view unimplemented_functions[] = {"decryptAES",    "duration", "hello",   "semver",
                                                        "semverCompare", "urlJoin",  "urlParse"};

} // namespace

const function* find_function(std::string_view name) {
  const auto found = all_functions().find(name);
  return found == all_functions().end() ? nullptr : found->second;
}

const char* reason_for_unavailable_function(std::string_view name) {
  if (std::ranges::count(impure_functions, name) != 0)
    return "function is not available, because templates cannot use the environment, network, clock, random "
           "numbers or key generation";
  return std::ranges::count(unimplemented_functions, name) != 0 ? "function is not available" : nullptr;
}

std::vector<std::string_view> function_names() {
  std::vector<std::string_view> names;
  for (const auto& entry : all_functions())
    names.push_back(entry.first);
  return names;
}

} // namespace holdfast::gotemplate
