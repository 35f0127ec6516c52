#include "objects/dependants/revalidation.hpp"

#include "objects/dependants/availability.hpp"
#include "objects/model/write_size.hpp"
#include "objects/object_records.hpp"
#include "objects/query/index_range.hpp"
#include "store/cluster_records.hpp"
#include "store/entry_kinds.hpp"
#include "store/file_records.hpp"
#include "util/work_meter.hpp"

#include <deque>
#include <map>

namespace holdfast::api {

namespace {

/// What rewriting dependants may add to a transaction.
struct rewrite_budget {
  std::size_t objects; ///< that are validated
  std::size_t bytes;
};

/// Small, because the events of one write must fit into a stream's buffer, and any agent's write can conflict with it.
constexpr rewrite_budget batch_budget{256, std::size_t{512} << 10U};
/// For objects that others refer to. Readers correct only one level of references, so these should not be deferred.
constexpr rewrite_budget referenced_budget{4000, std::size_t{4} << 20U};
constexpr std::size_t max_added_operations = 8000;
/// Ends the propagation in a cycle of profiles.
constexpr std::size_t max_changes_per_object = 16;

/// All that the validation of a dependant reads of an object.
struct standing {
  bool exists = false;
  bool available = false;
  bool barred = false; ///< see reference::barred_by
  std::string image{}; ///< the record of an ISO, whose content is checked

  bool operator==(const standing&) const = default;
};

standing standing_of(std::string_view prefix, std::optional<std::string_view> text) {
  if (!text)
    return {};
  standing out{.exists = true, .available = is_available(*text)};
  if (prefix == msg::isos_prefix)
    out.image = *text;
  for (const auto& desc : all_kinds())
    for (const auto& ref : desc.references)
      out.barred = out.barred || (ref.target == prefix && is_barred(ref, *text));
  return out;
}

standing standing_before(const transaction_draft& draft, std::string_view prefix, std::string_view key) {
  const auto stored = draft.base().get(prefix, key);
  return stored ? standing_of(prefix, stored->json) : standing{};
}

name_pair dependant_named(std::string_view row) {
  const auto at = row.find('\n');
  return {std::string(row.substr(0, at)), std::string(row.substr(at + 1))};
}

struct revalidated_object {
  std::string text;
  verdict result;
};

/// Nothing if the object is up to date, unless `always`.
std::optional<revalidated_object> revalidate(const transaction_draft& draft, const name_pair& name,
                                             bool always = false) {
  const auto* desc = find_kind(name.prefix);
  const auto text = draft.get(name.prefix, name.key);
  if (!desc || !text)
    return std::nullopt;
  const auto record = draft.is_changed(name.prefix, name.key) ? msg::object_ref(*text, {})
                                                              : draft.base().get(name.prefix, name.key);
  json::small_memory trees;
  auto object = projection::all_fields().parse(*record, &trees.get());
  auto result = validate_stored(*desc, name.key, object, draft);
  const auto before = get_server_fields(object);
  auto after = with_verdict(before, result);
  if (!always && before.errors == after.errors && before.available == after.available &&
      before.validated == after.validated)
    return std::nullopt;
  const auto written = [&] {
    put_server_fields(*desc, object, after, object.GetAllocator());
    return with_params_of(*record, json::compact(object));
  };
  auto changed = written();
  if (changed.size() > most_written && after.errors.size() > 1) { // it must still fit into a log entry
    after.errors.resize(1);
    changed = written();
  }
  return revalidated_object{std::move(changed), std::move(result)};
}

/// True if this changes the object's availability.
bool put_revalidated(transaction_draft& draft, const name_pair& name, revalidated_object object) {
  const bool changed =
      is_available(draft.get(name.prefix, name.key).value_or("")) != is_available(object.text);
  draft.put(name.prefix, name.key, std::move(object.text));
  rely(draft, object.result);
  return changed;
}

/// An active member of an earlier release would never rewrite the deferred objects.
bool format_allows_deferral(const msg::object_view& view) {
  const auto facts = msg::read_cluster_facts(view);
  return facts.members.size() < 2 || facts.format() >= msg::setup_format;
}

class propagation {
public:
  explicit propagation(transaction_draft& draft)
      : draft_(draft), max_operations_(draft.operations() + max_added_operations) {}

  /// Objects of strict kinds, which are the machines, come last: nothing refers to them, and each is then validated once.
  void run(std::deque<name_pair> changed) {
    work_ = std::move(changed);
    std::map<std::string, std::size_t> seen; // number of changes by ref_head()
    for (; current_ < work_.size(); ++current_) {
      msg::work_meter::spend(32);
      const auto& [prefix, key] = work_[current_];
      const auto target = ref_head(prefix, key);
      // Also if the change was undone meanwhile, because a dependant may have been validated in between.
      if (++seen[target] <= max_changes_per_object)
        update_dependants(target, false);
    }
    left_ = batch_budget;
    for (const auto& entry : seen) {
      update_dependants(entry.first, true);
      if (draft_.base().get(revalidation_prefix, entry.first))
        defer(entry.first, revalidation_mode::all);
    }
  }

private:
  void defer(const std::string& target, revalidation_mode mode) {
    draft_.put(revalidation_prefix, target, std::to_string(static_cast<int>(mode)));
  }

  void update_dependants(const std::string& target, bool strict) {
    std::vector<name_pair> added;
    draft_.each_put(refs_prefix, target, [&](std::string_view row) {
      added.push_back(dependant_named(row.substr(target.size())));
    });
    for (const auto& name : added)
      if (const auto* desc = find_kind(name.prefix); desc && desc->strict == strict && !update(name, strict))
        defer(target, revalidation_mode::changed);
    const index_range stored{refs_prefix, target};
    for (std::optional<std::string> from = ""; from;)
      stored.each_key(draft_.base(), std::exchange(from, std::nullopt).value_or(""),
                      [&](std::string_view row) {
                        const auto name = dependant_named(row);
                        if (const auto* desc = find_kind(name.prefix); !desc || desc->strict != strict)
                          from = name.prefix + static_cast<char>('\n' + 1); // the next kind
                        else if (update(name, strict))
                          return true;
                        else
                          defer(target, revalidation_mode::changed);
                        return false;
                      });
  }

  /// False if the object does not fit. One that the transaction writes anyway costs nothing.
  bool update(const name_pair& name, bool strict) {
    auto& changes_seen = validated_[ref_head(name.prefix, name.key)];
    if (changes_seen > (strict ? 0 : current_))
      return true;
    const bool counts = !draft_.is_changed(name.prefix, name.key);
    if (counts && left_.objects == 0 && may_defer())
      return false;
    left_.objects -= counts && left_.objects > 0 ? 1 : 0;
    const auto changes = work_.size();
    if (auto next = revalidate(draft_, name)) {
      if (counts && !fits(*next) && may_defer()) {
        left_.objects = 0;
        return false;
      }
      left_.bytes -= counts ? std::min(left_.bytes, next->text.size()) : 0;
      if (put_revalidated(draft_, name, std::move(*next)))
        work_.push_back(name);
    }
    changes_seen = changes;
    return true;
  }

  [[nodiscard]] bool fits(const revalidated_object& next) const {
    // The margin is for the rows of deferred objects and for the content of a small file.
    return next.text.size() <= left_.bytes &&
           draft_.bytes() + next.text.size() + batch_budget.bytes <= most_written &&
           draft_.operations() + next.result.relied.size() <= max_operations_;
  }

  bool may_defer() {
    if (!may_defer_)
      may_defer_ = format_allows_deferral(draft_.base());
    return *may_defer_;
  }

  transaction_draft& draft_;
  std::size_t max_operations_;
  rewrite_budget left_ = referenced_budget;
  std::deque<name_pair> work_; ///< every change of a standing, in order
  std::size_t current_ = 0;    ///< index into work_
  /// By ref_head(): the size of work_ when the object was last validated.
  std::map<std::string, std::size_t> validated_;
  std::optional<bool> may_defer_;
};

} // namespace

void revalidate_written(transaction_draft& draft) {
  struct written_object {
    name_pair name;
    std::size_t changes = 0;
    bool queued = false;
  };
  std::deque<written_object> objects;
  std::deque<written_object*> queue;
  const auto enqueue = [&queue](written_object* object) {
    if (!std::exchange(object->queued, true))
      queue.push_back(object);
  };
  std::map<std::string, std::vector<written_object*>> dependants; // by ref_head()
  draft.each_change([&](std::string_view prefix, std::string_view key, bool) {
    const auto* desc = find_kind(prefix);
    const auto text = draft.get(prefix, key);
    if (!desc || desc->references.empty() || !text)
      return;
    objects.push_back({.name = {std::string(prefix), std::string(key)}});
    const auto fields = projection::all_fields().parse(*msg::object_ref(*text, {}));
    for (const auto& ref : desc->references)
      for (const auto& target : referred(ref, fields)) {
        dependants[ref_head(ref.target, target)].push_back(&objects.back());
        enqueue(&objects.back());
      }
  });
  for (; !queue.empty(); queue.pop_front()) {
    msg::work_meter::spend(32);
    auto& [name, changes, queued] = *queue.front();
    queued = false;
    auto next = revalidate(draft, name);
    if (next && put_revalidated(draft, name, std::move(*next)) && ++changes <= max_changes_per_object)
      for (auto* dependant : dependants[ref_head(name.prefix, name.key)])
        enqueue(dependant);
  }
}

void settle_references(transaction_draft& draft) {
  std::vector<name_pair> changed;
  draft.each_change([&](std::string_view prefix, std::string_view key, bool) {
    const bool can_be_target = !is_hidden_prefix(prefix) || !msg::public_name(prefix).empty();
    if (can_be_target && standing_of(prefix, draft.get(prefix, key)) != standing_before(draft, prefix, key))
      changed.push_back({std::string(prefix), std::string(key)});
  });
  if (!changed.empty())
    propagation(draft).run({changed.begin(), changed.end()});
}

void settle_references_to(transaction_draft& draft, std::string_view prefix, std::string_view key) {
  propagation(draft).run({{std::string(prefix), std::string(key)}});
}

revalidation_batch plan_revalidation(const msg::view_ptr& view, const revalidation_cursor& cursor) {
  const auto target = view->key_at(revalidation_prefix, 0);
  const auto row = view->get(revalidation_prefix, target);
  if (!row)
    return {};
  const bool rewrite_all = msg::number_of(*row) == static_cast<std::uint64_t>(revalidation_mode::all);
  revalidation_cursor next{target, row->rev, {}};
  transaction_draft draft(view);
  std::size_t validated = 0;
  const index_range dependants{refs_prefix, target};
  dependants.each_key(
      *view, cursor.target == target && cursor.rev == row->rev ? cursor.from : "", [&](std::string_view key) {
        const auto name = dependant_named(key);
        const auto stored = view->get(name.prefix, name.key);
        auto object = revalidate(draft, name, rewrite_all && stored && stored->rev < row->rev);
        const bool full =
            object && draft.changes() > 0 && draft.bytes() + object->text.size() > batch_budget.bytes;
        if (full || validated++ == batch_budget.objects) {
          next.from = key;
          return false;
        }
        if (object) {
          draft.put(name.prefix, name.key, std::move(object->text));
          if (draft.bytes() >
              most_written - batch_budget.bytes) // the preconditions might not fit into the entry
            object->result.relied.resize(std::min(object->result.relied.size(), batch_budget.objects));
          rely(draft, object->result);
        }
        return true;
      });
  if (next.from.empty())
    draft.remove(revalidation_prefix, target);
  settle_references(draft);
  return {draft.take(), std::move(next)};
}

} // namespace holdfast::api
