#include "objects/validation.hpp"

#include "objects/dependants/availability.hpp"
#include "objects/kind_rules.hpp"
#include "objects/model/model.hpp"
#include "objects/name_rules.hpp"
#include "objects/object_records.hpp"
#include "objects/query/projection.hpp"
#include "objects/scopes.hpp"
#include "objects/text/stored_json.hpp"
#include "store/file_records.hpp"
#include "util/json_texts.hpp"
#include "util/work_meter.hpp"

#include <map>
#include <set>

namespace holdfast::api {
namespace {

using json::value;

std::string prefixed(std::string_view key, std::string text) {
  return std::string(key) + ": " + std::move(text);
}

const value* list_at(const value& object, std::string_view name) {
  const auto* found = json::member(object, name);
  return found && found->IsArray() ? found : nullptr;
}

/// An order to the agent ("stage:x", "action:y") where the name of an object may stand.
bool is_directive(std::string_view entry) {
  return entry.find(':') != std::string_view::npos;
}

class judge {
public:
  judge(const kind& desc, std::string_view key, const value& object, const transaction_draft& draft)
      : desc_(desc), key_(key), object_(object), draft_(draft) {}

  verdict run() {
    check_key();
    // Without a valid key no other text could name the object.
    if (!out_.refused.empty())
      return std::move(out_);
    for (auto& text : installed_model().defects(desc_, object_))
      refuse(std::move(text));
    check_claims();
    if (desc_.rules->defects)
      for (auto& text : desc_.rules->defects(key_, object_, draft_))
        refuse(std::move(text));
    check_references();
    check_files();
    if (desc_.never_run)
      missing("This server keeps " + std::string(desc_.name) + " and does not act on them", true);
    return std::move(out_);
  }

private:
  void refuse(std::string text) {
    out_.refused.push_back(prefixed(key_, std::move(text)));
    out_.rule_violations.push_back(out_.refused.back());
  }

  void check_key() {
    const bool named = !desc_.name_field.empty();
    const auto field = named ? desc_.name_field : desc_.key_field;
    const auto name = json::text_at(object_, field);
    const auto check = [this](std::string_view what, key_rule rule, std::string_view text) {
      const bool valid = valid_name(rule, text);
      if (!valid)
        refuse("Invalid " + std::string(what) + " `" + std::string(text) + "`");
      return valid;
    };
    if (check(field, named ? key_rule::number_name : desc_.rule, name) && named)
      check(desc_.key_field, desc_.rule, key_);
  }

  void check_claims() {
    for (const std::string_view field : {"Claims", "ExtraClaims"}) {
      const auto* claims = list_at(object_, field);
      if (!claims)
        continue;
      for (const auto& claim : claims->GetArray()) {
        constexpr std::uint64_t a_claim = 1000; // compared with every scope and its actions
        msg::work_meter::spend(a_claim);
        for (auto& text : claim_defects(json::text_at(claim, "scope"), json::text_at(claim, "action")))
          refuse(std::move(text));
      }
    }
  }

  void missing(std::string text, bool with_key) {
    auto& list = desc_.strict ? out_.refused : out_.errors;
    list.push_back(with_key ? prefixed(key_, std::move(text)) : std::move(text));
  }

  void check_references() {
    for (const auto& ref : desc_.references) {
      const auto* found = json::member(object_, ref.path);
      if (found && found->IsArray())
        check_list(ref);
      else
        check_scalar(ref, json::text_at(object_, ref.path));
    }
  }

  void check_files() {
    if (!desc_.rules->files)
      return;
    std::vector<std::string> lacking;
    bool one_is_whole = false;
    // A deletion that has not reached this object yet must not pass for a defect that an earlier release tolerated.
    bool deletion_pending = false;
    for (auto& set : desc_.rules->files(object_)) {
      bool whole = true;
      for (auto& file : set) {
        msg::work_meter::spend();
        const bool exists = draft_.exists(file.prefix, file.path);
        const bool reads_content = exists && file.defect;
        std::string defect = exists || file.may_be_absent ? "" : "does not exist";
        if (reads_content)
          defect = file.defect(draft_, out_.relied);
        if (!defect.empty()) {
          whole = false;
          if (file.reported)
            lacking.push_back(std::string(msg::public_name(file.prefix)) + "/" + file.path + " " + defect);
          deletion_pending |= draft_.exists(revalidation_prefix, ref_head(file.prefix, file.path));
        }
        out_.relied.push_back({file.prefix, std::move(file.path), reads_content});
      }
      one_is_whole = one_is_whole || whole;
    }
    if (!one_is_whole)
      for (std::set<std::string> told; auto& text : lacking) {
        if (!told.insert(text).second)
          continue;
        if (!deletion_pending)
          out_.rule_violations.push_back(prefixed(key_, text));
        missing(std::move(text), true);
      }
  }

  void check_list(const reference& ref) {
    std::map<std::string, std::size_t> seen;
    std::size_t at = 0;
    for (const auto& name : referred(ref, object_)) {
      msg::work_meter::spend();
      const auto [first, fresh] = seen.try_emplace(name, at);
      if (ref.distinct && !fresh)
        out_.refused.push_back(prefixed(key_, "Duplicate profile " + name + ": at " +
                                                  std::to_string(first->second) + " and " +
                                                  std::to_string(at)));
      const auto target = draft_.get(ref.target, name);
      const bool meant = target || !ref.directives || !is_directive(name);
      // The verdict depends on the target, so the write fails when the target is another by then.
      if (!name.empty() && meant)
        out_.relied.push_back({ref.target, name, target && !desc_.strict});
      if (!target && meant)
        missing(std::string(ref.label) + " " + name + " (at " + std::to_string(at) + ") does not exist",
                true);
      else if (target && !desc_.strict && !is_available(*target))
        missing(std::string(ref.label) + " " + name + " (at " + std::to_string(at) + ") is not available",
                true);
      ++at;
    }
  }

  void check_scalar(const reference& ref, std::string_view name) {
    if (name.empty())
      return;
    const auto target = draft_.get(ref.target, name);
    out_.relied.push_back({ref.target, std::string(name), target.has_value()});
    if (!target) {
      missing(std::string(desc_.strict ? ref.strict_label : ref.label) + " " + std::string(name) +
                  " does not exist",
              !desc_.strict);
      return;
    }
    const auto tolerates = desc_.rules->tolerates;
    if (!is_available(*target) && !(tolerates && tolerates(object_, ref.target, name, draft_)))
      missing(std::string(ref.label) + " " + std::string(name) + " is not available", !desc_.strict);
    if (is_barred(ref, *target))
      missing(std::string(ref.label) + " " + std::string(name) + " does not allow " +
                  std::string(desc_.singular) + " assignments, it has the " + std::string(ref.barred_by) +
                  " flag.",
              false);
  }

  const kind& desc_;
  std::string_view key_;
  const value& object_;
  const transaction_draft& draft_;
  verdict out_;
};

} // namespace

bool is_available(std::string_view stored) {
  // Stored objects are compact and carry the field exactly once at the top level, ahead of all free text.
  return stored.substr(0, 64).find("\"Available\":false") == std::string_view::npos;
}

bool is_barred(const reference& ref, std::string_view target) {
  return !ref.barred_by.empty() &&
         target.find(json::quoted(ref.barred_by) + ":true") != std::string_view::npos;
}

verdict validate(const kind& desc, std::string_view key, const value& object,
                 const transaction_draft& draft) {
  return judge(desc, key, object, draft).run();
}

void subtract_texts(std::vector<std::string>& texts, const std::vector<std::string>& known) {
  std::multiset<std::string> left(known.begin(), known.end());
  std::erase_if(texts, [&left](const std::string& text) { return !left.extract(text).empty(); });
}

std::vector<std::string> tolerated_defects(const kind& desc, std::string_view key, const value& stored,
                                           const transaction_draft& draft) {
  auto found = validate(desc, key, stored, draft).rule_violations;
  subtract_texts(found, json::texts_at(stored, "Errors"));
  return found;
}

verdict validate_change(const kind& desc, std::string_view key, const value& object,
                        const transaction_draft& draft) {
  auto out = validate(desc, key, object, draft);
  if (out.refused.empty() && out.rule_violations.empty())
    return out;
  const auto record = draft.base().get(desc.name, key);
  if (!record)
    return out;
  const auto stored = projection::all_fields().parse(*record); // no rule reads params
  if (!out.rule_violations.empty()) {
    const auto tolerated = tolerated_defects(desc, key, stored, draft.without_changes());
    subtract_texts(out.refused, tolerated);
    subtract_texts(out.errors, tolerated);
  }
  auto added = out.refused;
  subtract_texts(added, json::texts_at(stored, "Errors"));
  if (!added.empty() && (desc.rules->tolerates || revalidation_pending(draft.base())))
    subtract_texts(added, validate(desc, key, stored, draft.without_changes()).refused);
  out.refusals_inherited = added.empty();
  return out;
}

verdict validate_stored(const kind& desc, std::string_view key, const value& object,
                        const transaction_draft& draft) {
  auto out = validate(desc, key, object, draft);
  return out.rule_violations.empty() ? std::move(out) : validate_change(desc, key, object, draft);
}

std::vector<std::string> referred(const reference& ref, const value& object) {
  std::vector<std::string> names;
  const auto* found = json::member(object, ref.path);
  if (!found)
    return names;
  if (found->IsString() && found->GetStringLength() != 0)
    names.emplace_back(json::text(*found));
  if (!found->IsArray())
    return names;
  for (const auto& item : found->GetArray()) {
    if (item.IsString())
      names.emplace_back(json::text(item));
    else if (const auto id = json::text_at(item, "ID"); !id.empty())
      names.emplace_back(id);
  }
  return names;
}

} // namespace holdfast::api
