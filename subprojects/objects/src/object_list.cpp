#include "objects/object_list.hpp"

#include "objects/object_records.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <iterator>
#include <set>

namespace holdfast::api {

namespace {

/// Sorted keys among which are all that pass the filter. Nothing: every object must be read to know.
std::optional<std::vector<std::string>> keys_passing(const kind& desc, const filter& one,
                                                     const msg::object_view& view) {
  if (!one.index || (one.op != filter_op::eq && one.op != filter_op::in))
    return std::nullopt;
  std::set<std::string_view> texts;
  for (const auto& arg : one.args) {
    const auto* text = std::get_if<std::string>(&arg);
    if (!text)
      return std::nullopt;
    texts.insert(*text);
  }
  std::vector<std::string> all;
  for (const auto text : texts) {
    auto keys = keys_by_index(desc, *one.index, text, view);
    if (!keys)
      return std::nullopt;
    std::ranges::move(*keys, std::back_inserter(all));
  }
  constexpr std::uint64_t a_key = 32; // some 16 comparisons
  msg::work_meter::spend(all.size() * a_key);
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

/// The result of reshape() for `slim=Params`, the usual way to list a fleet, without parsing anything.
std::string slim_text(const msg::object_record& object, bool slim_meta, bool hide_secret) {
  std::string text;
  auto rest = object.json;
  msg::each_field(object, [&](const json::raw_member& one) {
    const std::string_view instead = one.name == "Params" || (slim_meta && one.name == "Meta") ? "{}"
                                     : one.name == "Partial"                                   ? "true"
                                     : hide_secret && one.name == "Secret"                     ? R"("")"
                                                                                               : "";
    if (!instead.empty()) {
      const auto unchanged = static_cast<std::size_t>(one.value.data() - rest.data());
      text.append(rest, 0, unchanged).append(instead);
      rest.remove_prefix(unchanged + one.value.size());
    }
    return true;
  });
  text += rest;
  msg::work_meter::spend(text.size() / 8);
  return text;
}

} // namespace

std::string present_object(const kind& desc, const list_query& query, const std::string& stored) {
  if (!query.reshapes())
    return stored;
  auto doc = json::parse(stored);
  if (!doc)
    return stored;
  reshape(query, desc, *doc, doc->GetAllocator());
  return json::compact(*doc);
}

list_maker::list_maker(msg::view_ptr view, const kind& desc, list_query query, list_sight sight,
                       bool count_only, value_indexes* indexes)
    : view_(std::move(view)), desc_(desc), query_(std::move(query)), sight_(std::move(sight)),
      count_only_(count_only), availability_(view_, desc), compared_(filtered_parts(query_.filters)) {
  // Keys of these two kinds are another spelling of their field.
  const bool key_is_field = desc_.rule != key_rule::uuid && desc_.rule != key_rule::address;
  if (query_.sort && query_.sort->path == desc_.key_field && key_is_field)
    query_.sort = nullptr; // the store has this order
  if (!sight_.visible)
    out_.total = view_->count(desc_.name);
  if (query_.sort)
    compared_.add_field(query_.sort->path);
  for (const auto& name : query_.params)
    shown_.add_param(name);
  compares_availability_ = availability_.affects(compared_);
  if (compares_availability_)
    compared_.add_all_fields();
  if (!query_.filters.empty())
    find_candidates(indexes);
  else if (const auto range = query_.sort && !sight_.visible ? sort_range(desc_, *query_.sort, *view_) : std::nullopt)
    find_page(range);
  else if (!sight_.visible && (!query_.sort || count_only_))
    find_page(std::nullopt);
  else if (sight_.among == nullptr)
    rows_.reserve(view_->count(desc_.name));
}

/// The rows of `range`, or else all objects, are the whole result in its order.
void list_maker::find_page(const std::optional<index_range>& range) {
  const auto [first_row, matched] = range ? range->bounds(*view_) : std::pair(std::size_t{0}, out_.total);
  query_.sort = nullptr;
  page_alone_ = true;
  out_.matched = matched;
  const auto from = std::min(query_.offset, out_.matched);
  out_.returned = std::min(query_.limit.value_or(out_.matched), out_.matched - from);
  scanned_ = count_only_ || out_.returned == 0;
  if (scanned_)
    return;
  const auto position = first_row + (query_.reverse ? out_.matched - from - out_.returned : from);
  next_key_ = range ? range->row_at(*view_, position) : view_->key_at(desc_.name, position);
  rows_.reserve(out_.returned);
  if (!range)
    return;
  candidates_.emplace();
  range->each_key(*view_, next_key_.substr(range->start.size()), [this](std::string_view key) {
    candidates_->emplace_back(key);
    return candidates_->size() < out_.returned;
  });
}

/// Takes the filter that leaves the fewest keys.
void list_maker::find_candidates(value_indexes* indexes) {
  std::optional<filter_rows> best;
  const auto unfiltered = sight_.among == nullptr ? SIZE_MAX : sight_.among->size();
  const auto fewest = [&] { return best ? best->count : candidates_ ? candidates_->size() : unfiltered; };
  std::vector<const filter*> unindexed;
  for (auto one = query_.filters.begin(); one != query_.filters.end() && fewest() > 1; ++one) {
    if (const auto range = filter_range(desc_, *one)) {
      filter_rows rows;
      rows.add(*view_, *range, true);
      if (rows.count < fewest())
        best = std::move(rows);
    } else if (auto keys = keys_passing(desc_, *one, *view_); !keys) {
      unindexed.push_back(&*one);
    } else if (keys->size() < fewest()) {
      candidates_ = std::move(keys);
      best.reset();
    }
  }
  auto allowance = value_indexes::objects_per_request;
  for (const auto* one : unindexed) {
    if (indexes == nullptr || fewest() < value_indexes::min_objects)
      break;
    if (availability_.affects(filtered_parts({one, 1})))
      continue;
    if (auto rows = indexes->find(*view_, desc_, *one, allowance); rows && rows->count < fewest())
      best = std::move(rows);
  }
  if (!best)
    return;
  if (best->exact && best->ranges.size() == 1 && query_.filters.size() == 1 && !query_.sort && !sight_.visible)
    find_page(best->ranges.front());
  else
    candidates_ = best->sorted_keys(*view_);
}

bool list_maker::step(std::size_t objects) {
  if (!scanned_) {
    if (candidates_ && !sight_.visible)
      look_up(objects);
    else
      scan(objects); // also to count what the asker may see
    if (scanned_)
      arrange();
  } else {
    write(objects);
  }
  return scanned_ && (count_only_ || at_ == to_);
}

void list_maker::scan(std::size_t objects) {
  scanned_ = true;
  constexpr std::uint64_t a_look = 32; // rights, tenant
  const auto visit = [&](std::string_view key, const msg::object_ref& object) {
    msg::work_meter::spend(sight_.visible ? a_look : 1);
    if (objects-- == 0) {
      next_key_ = key;
      scanned_ = false;
      return false;
    }
    if (page_alone_ && rows_.size() == out_.returned)
      return false;
    if (sight_.visible && !sight_.visible(key))
      return true;
    if (sight_.visible)
      ++out_.total;
    if (!candidates_ || std::binary_search(candidates_->begin(), candidates_->end(), key))
      keep(key, object);
    return true;
  };
  if (sight_.among == nullptr)
    return view_->scan(desc_.name, next_key_, visit);
  for (auto key = sight_.among->lower_bound(next_key_); key != sight_.among->end(); ++key) {
    msg::work_meter::spend(a_look);
    if (const auto object = view_->get(desc_.name, *key); object && !visit(*key, object))
      return;
  }
}

void list_maker::look_up(std::size_t objects) {
  for (; objects > 0 && next_candidate_ < candidates_->size(); --objects) {
    constexpr std::uint64_t a_search = 32;
    msg::work_meter::spend(a_search);
    const auto& key = (*candidates_)[next_candidate_++];
    if (const auto object = view_->get(desc_.name, key))
      keep(key, object);
  }
  scanned_ = next_candidate_ == candidates_->size();
}

void list_maker::keep(std::string_view key, const msg::object_ref& object) {
  const bool hides_secret = sight_.hides_secret && sight_.hides_secret(key);
  if (page_alone_ || (query_.filters.empty() && !query_.sort)) {
    rows_.push_back({object, {}, hides_secret});
    return;
  }
  json::small_memory trees;
  auto doc = compared_.parse(*object, &trees.get());
  if (compares_availability_)
    availability_.refresh(doc);
  if (!passes(query_.filters, doc))
    return;
  rows_.push_back({object, static_cast<std::uint32_t>(orders_.size()), hides_secret});
  if (query_.sort)
    orders_.push_back(index_value(*query_.sort, doc));
}

void list_maker::arrange() {
  constexpr std::uint64_t a_row = 64; // some 16 comparisons
  msg::work_meter::spend(query_.sort ? rows_.size() * a_row : rows_.size());
  if (query_.sort)
    std::stable_sort(rows_.begin(), rows_.end(), [this](const row& a, const row& b) {
      return less_value(orders_[a.order], orders_[b.order]);
    });
  if (query_.reverse)
    std::reverse(rows_.begin(), rows_.end());
  if (!page_alone_) {
    out_.matched = rows_.size();
    at_ = std::min(query_.offset, rows_.size());
  }
  to_ = at_ + std::min(query_.limit.value_or(rows_.size()), rows_.size() - at_);
  out_.returned = to_ - at_;
  if (!count_only_)
    out_.body.reserve(out_.returned);
}

void list_maker::write(std::size_t objects) {
  for (const auto end = std::min(to_, at_ + objects); at_ < end; ++at_) {
    auto& one = rows_[at_];
    msg::work_meter::spend(8);
    if (one.hides_secret || query_.reshapes() || availability_.may_be_stale())
      write_changed(one);
    else
      out_.body.add(std::move(one.object));
  }
}

void list_maker::write_changed(row& one) {
  const bool all_params = !desc_.has_params || (!query_.slim_params && !query_.only_params);
  if (!all_params && !query_.only_params && !query_.reduced && !availability_.may_be_stale())
    return out_.body.add(one.object, slim_text(*one.object, query_.slim_meta, one.hides_secret));
  const auto params = all_params ? msg::params_text(*one.object) : std::string_view();
  const bool shares_params = !query_.decode && params.size() > one.object->json.size() / 2;
  json::small_memory trees;
  auto doc = all_params && !shares_params
                 ? json::parse(one.object->json, {}, &trees.get())
                 : msg::result<json::document>(shown_.parse(*one.object, &trees.get()));
  if (!doc)
    return out_.body.add(std::move(one.object));
  if (auto* secret = one.hides_secret ? json::member(*doc, "Secret") : nullptr)
    secret->SetString("");
  availability_.refresh(*doc);
  reshape(query_, desc_, *doc, doc->GetAllocator());
  if (!shares_params)
    return out_.body.add(std::move(one.object), json::compact(*doc));
  const msg::object_ref fields(json::compact(*doc), {});
  const auto [before, after] = split_at_params(*fields);
  out_.body.add(before, std::move(one.object), params, after);
}

} // namespace holdfast::api
