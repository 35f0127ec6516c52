#include "objects/query/value_index.hpp"

#include "objects/query/filter_terms.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <cassert>

namespace holdfast::api {

namespace {

/// Memory of a map entry beside its text: the allocation's header and rounding, and a share of a partly filled node.
constexpr std::size_t entry_overhead_bytes = 64;
/// Charged for each index, with its name, which also bounds their number.
constexpr std::size_t index_overhead_bytes = std::size_t{64} << 10U;

} // namespace

/// A copy takes O(1) and shares the maps, so an update that is cancelled half-way changes nothing.
class value_indexes::index {
public:
  index(std::uint64_t of_lineage, std::size_t name_bytes)
      : lineage(of_lineage), bytes(index_overhead_bytes + name_bytes) {}

  /// Indexes up to `allowance` changed objects of a view that is not older than `newest`.
  void update(const msg::object_view& view, const kind& desc, const filter& wanted, std::size_t& allowance) {
    const auto compared = filtered_parts({&wanted, 1});
    newest = view.last_change(desc.name);
    while (complete != newest && allowance > 0) {
      if (resume_at_.empty())
        pass_began_ = newest;
      const auto from = std::exchange(resume_at_, {});
      view.scan_newer(desc.name, from, complete, [&](std::string_view key, const msg::object_ref& object) {
        if (allowance == 0) {
          resume_at_ = key;
          return false;
        }
        --allowance;
        json::small_memory trees;
        put(key, object_term(wanted, compared.parse(*object, &trees.get())));
        return true;
      });
      if (resume_at_.empty())
        complete = pass_began_;
    }
    if (complete == newest)
      remove_deleted(view, desc);
  }

  /// Frees the rows but remembers their number, so that the index is not built again in vain.
  void give_up() {
    too_many = row_of_.size();
    rows = {};
    row_of_ = {};
    bytes -= std::exchange(entry_bytes_, 0);
  }

  std::uint64_t lineage;
  std::size_t bytes;
  msg::revision complete;   ///< all puts up to this revision are indexed
  msg::revision newest;     ///< the last change of the newest view that was read
  std::size_t too_many = 0; ///< if not 0, this many objects exceeded the memory limit
  replay::object_map rows;  ///< a term followed by the key of its object

private:
  void put(std::string_view key, const std::string& term) {
    msg::work_meter::spend(128);
    const auto row = term.empty() ? term : term + std::string(key);
    if (const auto* old = row_of_.find(key); old != nullptr && old->view() == row)
      return;
    remove(key);
    const pmap::shared_string shared_row{row};
    row_of_.insert_new(pmap::shared_string{key}, shared_row);
    if (!row.empty())
      rows.insert_new(shared_row, nullptr);
    const auto added = size_of(key, row);
    bytes += added;
    entry_bytes_ += added;
  }

  void remove(std::string_view key) {
    const auto* found = row_of_.find(key);
    if (found == nullptr)
      return;
    const auto removed = size_of(key, found->view());
    bytes -= removed;
    entry_bytes_ -= removed;
    rows.erase(*found);
    row_of_.erase(key);
  }

  /// The store keeps no record of deletions. But the index now has all keys of the view, so the first position at which
  /// the two differ holds a deleted key.
  void remove_deleted(const msg::object_view& view, const kind& desc) {
    const auto count = view.count(desc.name);
    assert(row_of_.size() >= count);
    for (std::size_t low = 0; row_of_.size() > count;) {
      const auto differs = [&](std::size_t at) {
        msg::work_meter::spend(32);
        return at == count || row_of_.key_at(at)->view() != view.key_at(desc.name, at);
      };
      // Steps that double find a near position quickly, so many deletions cost no more than one walk.
      auto high = low;
      for (std::size_t step = 1; !differs(high); step *= 2) {
        low = high + 1;
        high = std::min(high + step, count);
      }
      while (low < high) {
        const auto middle = low + (high - low) / 2;
        if (differs(middle))
          high = middle;
        else
          low = middle + 1;
      }
      remove(std::string(row_of_.key_at(low)->view()));
    }
  }

  static std::size_t size_of(std::string_view key, std::string_view row) {
    return key.size() + entry_overhead_bytes + (row.empty() ? 0 : row.size() + entry_overhead_bytes);
  }

  pmap::map<pmap::shared_string, pmap::shared_string> row_of_; ///< of every object; empty if it has no value
  std::size_t entry_bytes_ = 0;
  std::string resume_at_; ///< the next key of a pass over the changes that is not finished
  msg::revision
      pass_began_; ///< that pass has seen all puts up to this revision, for the keys before `resume_at_`
};

std::optional<filter_rows> value_indexes::find(const msg::object_view& view, const kind& desc,
                                               const filter& wanted, std::size_t& allowance) {
  const auto count = view.count(desc.name);
  if (!is_equality(wanted) || view.lineage() == 0 || count < min_objects)
    return std::nullopt;
  const auto name = std::string(desc.name) + ' ' +
                    (wanted.index ? "index " + std::string(wanted.index->name)
                                  : (wanted.field.empty() ? "param " : "field ") + wanted.param);
  const auto last_change = view.last_change(desc.name);
  auto known = use(name);
  if (known && (known->lineage < view.lineage() || count < known->too_many / 2))
    known = nullptr;
  if (known && (known->lineage != view.lineage() || known->newest > last_change || known->too_many != 0))
    return std::nullopt;
  if (!known || known->complete != last_change) {
    if (allowance == 0)
      return std::nullopt;
    auto updated =
        known ? std::make_shared<index>(*known) : std::make_shared<index>(view.lineage(), name.size());
    updated->update(view, desc, wanted, allowance);
    if (updated->bytes > max_bytes_) {
      msg::work_meter::spend(updated->bytes / 16);
      updated->give_up();
    }
    keep(name, updated);
    known = std::move(updated);
  }
  if (known->complete != last_change || known->too_many != 0)
    return std::nullopt;
  filter_rows found;
  for (const auto& term : argument_terms(wanted))
    found.add(view, {{}, term, known->rows}, is_exact_term(term));
  return found;
}

std::size_t value_indexes::bytes() const {
  const std::lock_guard lock(mutex_);
  return bytes_;
}

std::shared_ptr<const value_indexes::index> value_indexes::use(const std::string& name) {
  const std::lock_guard lock(mutex_);
  const auto found = slots_.find(name);
  if (found == slots_.end())
    return nullptr;
  found->second.last_use = ++uses_;
  return found->second.current;
}

void value_indexes::keep(const std::string& name, std::shared_ptr<const index> updated) {
  std::vector<std::shared_ptr<const index>> dropped; // freed after the mutex is released
  const std::lock_guard lock(mutex_);
  const auto own = slots_.find(name);
  const auto* old = own == slots_.end() ? nullptr : own->second.current.get();
  if (old != nullptr && std::pair(old->lineage, old->newest) > std::pair(updated->lineage, updated->newest))
    return; // another request was faster
  if (old != nullptr && old->lineage != updated->lineage)
    msg::work_meter::spend(old->bytes / 16);
  while (bytes_ - (old == nullptr ? 0 : old->bytes) + updated->bytes > max_bytes_) {
    const auto oldest = std::ranges::min_element(slots_, {}, [&name](const auto& one) {
      return one.first == name ? UINT64_MAX : one.second.last_use;
    });
    if (oldest == slots_.end() || oldest == own)
      return;
    msg::work_meter::spend(oldest->second.current->bytes / 16); // a large index is freed on a worker
    bytes_ -= oldest->second.current->bytes;
    dropped.push_back(std::move(slots_.extract(oldest).mapped().current));
  }
  auto& kept = slots_[name];
  bytes_ = bytes_ - (old == nullptr ? 0 : old->bytes) + updated->bytes;
  kept.last_use = ++uses_;
  dropped.push_back(std::exchange(kept.current, std::move(updated)));
}

} // namespace holdfast::api
