#include "tools/console/line.hpp"

#include "tools/client/documents/printable.hpp"

#include <rapidjson/document.h>

#include <algorithm>

namespace holdfast::cli::console {

struct line::reader {
  static constexpr int deepest = 6;
  static constexpr double largest = 9007199254740992.0;

  static std::string text_of(const rapidjson::Value& from) {
    return printable({from.GetString(), from.GetStringLength()});
  }

  static void read(const rapidjson::Value& from, const std::string& key, int depth, line& into) {
    if (from.IsBool()) {
      into.facts_[key] = from.GetBool();
    } else if (from.IsNumber()) {
      into.facts_[key] = std::clamp(from.GetDouble(), -largest, largest);
    } else if (from.IsString()) {
      into.facts_[key] = text_of(from);
    } else if (from.IsObject() && depth < deepest) {
      for (const auto& inner : from.GetObject())
        read(inner.value, (key.empty() ? "" : key + ".") + text_of(inner.name), depth + 1, into);
    } else if (from.IsArray() && depth < deepest) {
      for (const auto& item : from.GetArray())
        read(item, "", depth + 1, into.lists_[key].emplace_back());
    }
  }
};

line_ptr line::parse(std::string_view json) {
  rapidjson::Document tree;
  if (tree.Parse<rapidjson::kParseIterativeFlag>(json.data(), json.size()).HasParseError() ||
      !tree.IsObject())
    return nullptr;
  auto out = std::make_shared<line>();
  reader::read(tree, "", 0, *out);
  return out;
}

const fact* line::find(std::string_view key) const {
  const auto found = facts_.find(key);
  return found == facts_.end() ? nullptr : &found->second;
}

const std::string& line::text(std::string_view key) const {
  static const std::string none;
  const auto* found = std::get_if<std::string>(find(key));
  return found != nullptr ? *found : none;
}

double line::number(std::string_view key) const {
  const auto* found = std::get_if<double>(find(key));
  return found != nullptr ? *found : 0;
}

bool line::flag(std::string_view key) const {
  const auto* found = std::get_if<bool>(find(key));
  return found != nullptr && *found;
}

std::map<std::string, double> line::numbers_in(const std::string& key) const {
  std::map<std::string, double> out;
  const std::string prefix = key + ".";
  for (auto at = facts_.lower_bound(prefix); at != facts_.end() && at->first.starts_with(prefix); ++at)
    out[at->first.substr(prefix.size())] = number(at->first);
  return out;
}

const std::vector<line>& line::list(std::string_view key) const {
  static const std::vector<line> none;
  const auto found = lists_.find(key);
  return found == lists_.end() ? none : found->second;
}

std::string line::joined(std::string_view key) const {
  std::string out;
  for (const auto& item : list(key))
    out += (out.empty() ? "" : ", ") + item.text("");
  return out;
}

line_ptr line::with(const std::string& key, std::string words) const {
  auto out = std::make_shared<line>(*this);
  out->facts_[key] = std::move(words);
  return out;
}

const line& or_empty(const line_ptr& maybe) {
  static const line none;
  return maybe ? *maybe : none;
}

} // namespace holdfast::cli::console
