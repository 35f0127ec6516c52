#include "actors/transfer/file_table.hpp"

#include <algorithm>
#include <set>
#include <unordered_map>
#include <unordered_set>
#include <utility>

namespace holdfast::transfer {

namespace {

struct content_entry;
using content_row = std::pair<const msg::blob_id, content_entry>;

/// One place where a name refers to content: of a file the only one, of a job's log one for each part.
struct reference {
  std::string key;
  std::uint32_t part = 0;
  std::uint8_t prefix = 0; ///< position in msg::naming_prefixes
  msg::revision rev;
  content_row* to = nullptr;
};

struct reference_place {
  std::string_view key;
  std::uint32_t part;
  std::uint8_t prefix;

  reference_place(std::string_view of, std::uint32_t number, std::uint8_t in)
      : key(of), part(number), prefix(in) {}
  /// Without noexcept the set would keep a hash beside each reference.
  reference_place(const reference& one) noexcept : key(one.key), part(one.part), prefix(one.prefix) {}
  bool operator==(const reference_place&) const = default;
};
struct reference_hash {
  using is_transparent = void;
  std::size_t operator()(const reference_place& one) const noexcept {
    return std::hash<std::string_view>()(one.key) + one.part * 31U + one.prefix;
  }
};
struct reference_equal {
  using is_transparent = void;
  bool operator()(const reference_place& a, const reference_place& b) const noexcept { return a == b; }
};
using reference_set = std::unordered_set<reference, reference_hash, reference_equal>;

/// Nearly all content has one name, so that one costs no list.
struct content_entry {
  std::uint64_t size : 63 = 0; ///< shares its word, so that a row fits an allocation of 64 bytes
  bool held : 1 = false;
  const reference* only = nullptr;
  std::unique_ptr<std::set<std::pair<msg::revision, const reference*>>> several; ///< lowest revision first

  [[nodiscard]] bool is_named() const { return only != nullptr || several != nullptr; }
  [[nodiscard]] msg::revision first() const { return only != nullptr ? only->rev : several->begin()->first; }

  void add(const reference* one) {
    if (!is_named()) {
      only = one;
      return;
    }
    if (!several) {
      several = std::make_unique<std::set<std::pair<msg::revision, const reference*>>>();
      const auto* first = std::exchange(only, nullptr);
      several->emplace(first->rev, first);
    }
    several->emplace(one->rev, one);
  }

  void drop(const reference* one) {
    if (!several) {
      only = nullptr;
      return;
    }
    several->erase({one->rev, one});
    if (several->size() == 1) {
      only = several->begin()->second;
      several.reset();
    }
  }
};

/// Beyond the last one: names under that prefix refer to nothing.
std::uint8_t position_of(std::string_view prefix) {
  return static_cast<std::uint8_t>(std::ranges::find(msg::naming_prefixes, prefix) -
                                   msg::naming_prefixes.begin());
}

} // namespace

struct file_table::state {
  reference_set references;
  std::unordered_map<msg::blob_id, content_entry> contents; ///< that has a name
  std::unordered_set<msg::blob_id> nameless;                ///< held
  std::unordered_set<msg::blob_id> lost;
  std::set<std::pair<msg::revision, msg::blob_id>> missing; ///< by the lowest revision of its names
  std::uint64_t names = 0;
  std::uint64_t bytes = 0;
  std::uint64_t missing_bytes = 0;

  void refer(std::string_view key, std::uint32_t part, std::uint8_t prefix, msg::revision rev,
             const msg::blob& what) {
    const auto [row, fresh] = contents.try_emplace(what.id);
    auto& content = row->second;
    if (fresh)
      content.held = nameless.erase(what.id) > 0;
    else
      leave_sums(*row);
    content.size = what.size & (~std::uint64_t{0} >> 1U);
    content.add(&*references.emplace(reference{std::string(key), part, prefix, rev, &*row}).first);
    enter_sums(*row);
  }

  void forget(reference_set::iterator one) {
    auto& row = *one->to;
    leave_sums(row);
    row.second.drop(&*one);
    references.erase(one);
    if (row.second.is_named()) {
      enter_sums(row);
      return;
    }
    if (row.second.held)
      nameless.insert(row.first);
    contents.erase(contents.find(row.first));
  }

  void note(const msg::blob_id& id, bool held) {
    const auto row = contents.find(id);
    if (row != contents.end()) {
      leave_sums(*row);
      row->second.held = held;
      enter_sums(*row);
    } else if (held) {
      nameless.insert(id);
    } else {
      nameless.erase(id);
    }
  }

private:
  void leave_sums(const content_row& row) {
    bytes -= row.second.size;
    if (row.second.held)
      return;
    missing_bytes -= row.second.size;
    missing.erase({row.second.first(), row.first});
  }
  void enter_sums(const content_row& row) {
    bytes += row.second.size;
    if (row.second.held)
      return;
    missing_bytes += row.second.size;
    missing.emplace(row.second.first(), row.first);
  }
};

file_table::file_table() : state_(std::make_unique<state>()) {}
file_table::~file_table() = default;
file_table::file_table(file_table&&) noexcept = default;
file_table& file_table::operator=(file_table&&) noexcept = default;

void file_table::read(const msg::object_view& view) {
  auto fresh = std::make_unique<state>();
  fresh->nameless = std::move(state_->nameless);
  for (const auto& [id, content] : state_->contents) {
    if (content.held)
      fresh->nameless.insert(id);
  }
  state_ = std::move(fresh);
  for (const auto prefix : msg::naming_prefixes) {
    view.scan(prefix, "", [&](std::string_view key, const msg::object_ref& object) {
      put({std::string(prefix), std::string(key), object->rev}, msg::blobs_named_by(prefix, object->json));
      return true;
    });
  }
}

void file_table::put(name one, std::vector<msg::blob> blobs) {
  remove(one.prefix, one.key);
  const auto prefix = position_of(one.prefix);
  if (blobs.empty() || prefix == msg::naming_prefixes.size())
    return;
  // The list of a log's parts is written anew with each of them. The others are older than any change of votes that could
  // lose them.
  std::uint32_t part = 0;
  for (const auto& what : blobs) {
    const bool is_last = ++part == blobs.size();
    state_->refer(one.key, part - 1, prefix, is_last ? one.rev : msg::revision{1}, what);
  }
  ++state_->names;
}

void file_table::remove(std::string_view prefix, std::string_view key) {
  for (std::uint32_t part = 0;; ++part) {
    const auto one = state_->references.find(reference_place(key, part, position_of(prefix)));
    if (one == state_->references.end())
      return;
    state_->forget(one);
    if (part == 0)
      --state_->names;
  }
}

void file_table::note_held(const msg::blob_id& id) {
  state_->note(id, true);
}

void file_table::note_absent(const msg::blob_id& id) {
  state_->note(id, false);
}

bool file_table::is_held(const msg::blob_id& id) const {
  const auto row = state_->contents.find(id);
  return row == state_->contents.end() ? state_->nameless.contains(id) : row->second.held;
}

bool file_table::is_named(const msg::blob_id& id) const {
  return state_->contents.contains(id);
}

std::vector<file_table::name> file_table::names_of(const msg::blob_id& id) const {
  std::vector<name> out;
  const auto row = state_->contents.find(id);
  if (row == state_->contents.end())
    return out;
  const auto take = [&out](const reference& one) {
    out.push_back({std::string(msg::naming_prefixes.at(one.prefix)), one.key, one.rev});
  };
  if (row->second.only != nullptr) {
    take(*row->second.only);
  } else {
    for (const auto& [rev, one] : *row->second.several)
      take(*one);
  }
  return out;
}

std::vector<file_table::wanted> file_table::missing(std::size_t most) const {
  std::vector<wanted> out;
  for (const auto& [rev, id] : state_->missing) {
    if (out.size() == most)
      break;
    out.push_back({{id, state_->contents.at(id).size}, rev});
  }
  return out;
}

std::uint64_t file_table::handled(std::uint64_t applied) const {
  for (const auto& [first, id] : state_->missing) {
    if (!is_lost(id))
      return std::min(applied, first.value - 1);
  }
  return applied;
}

void file_table::note_lost(const msg::blob_id& id) {
  state_->lost.insert(id);
}

void file_table::keep_lost(const std::function<bool(const msg::blob_id&)>& still_lost) {
  std::erase_if(state_->lost, std::not_fn(still_lost));
}

bool file_table::is_lost(const msg::blob_id& id) const {
  return state_->lost.contains(id);
}

void file_table::count(msg::files_state& into) const {
  into.names = state_->names;
  into.bytes = state_->bytes;
  into.missing = state_->missing.size();
  into.missing_bytes = state_->missing_bytes;
}

} // namespace holdfast::transfer
