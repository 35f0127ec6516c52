#include "tools/chaos/diagnosis/remedies.hpp"

#include <algorithm>
#include <regex>
#include <sstream>

namespace holdfast::chaos {

namespace {

bool matches(const std::string& text, const char* pattern) {
  return std::regex_search(text, std::regex(pattern, std::regex::icase));
}

bool calls_lost(const reported_finding& found) {
  return found.rule == "member-away" && found.what.find("unknown from here") == std::string::npos &&
         found.what.find("is running") == std::string::npos;
}

/// `lead`: the text of the sentence before the command.
bool is_supported(const std::string& lead, const member_report& report, std::size_t members) {
  if (matches(lead, "if (a majority|the cluster) is permanently"))
    return static_cast<std::size_t>(std::ranges::count_if(report.findings, calls_lost)) * 2 >= members;
  if (matches(lead, "if (the member|it) is permanently lost|if this persists"))
    return true;
  return !matches(lead, R"(\b(if|when|once|otherwise|then|to use|to make)\b)");
}

bool needs_value(const std::vector<std::string>& words) {
  const auto is_placeholder = [](const std::string& word) {
    return std::ranges::all_of(word, [](char letter) { return letter >= 'A' && letter <= 'Z'; });
  };
  return std::ranges::any_of(words, is_placeholder) || std::ranges::count(words, "password") > 0;
}

} // namespace

std::vector<remedy_command> advised_commands(const member_report& report, std::size_t members) {
  static const std::regex command(R"(holdfast ([a-z][^`;,()]*))");
  std::vector<remedy_command> out;
  for (const auto& found : report.findings) {
    const std::sregex_iterator end;
    for (std::sregex_iterator match(found.remedy.begin(), found.remedy.end(), command); match != end;
         ++match) {
      auto lead = match->prefix().str();
      lead.erase(0, lead.rfind(';') + 1);
      remedy_command one;
      std::istringstream words(match->str(1));
      for (std::string word; words >> word;)
        one.words.push_back(word);
      if (matches(lead, "stop (its daemon|the remaining members)"))
        one.stopped_member = found.member != 0 ? found.member : report.at;
      if (!needs_value(one.words) && is_supported(lead, report, members) && std::ranges::count(out, one) == 0)
        out.push_back(std::move(one));
    }
  }
  return out;
}

} // namespace holdfast::chaos
