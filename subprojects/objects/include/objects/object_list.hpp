// The body of a list and its counts (contract §3.4, §3.6). Stored text is spliced as it is unless a filter,
// an order or a slim form needs a look inside. A filter that names keys, unique values or a referred object reads only
// the objects that the store's rows give for it, and a page without filters walks from its first object to its last. Pure: any thread.
#pragma once

#include "objects/dependants/availability.hpp"
#include "objects/filters.hpp"
#include "objects/query/value_index.hpp"
#include "objects/text/stored_array.hpp"
#include "store/object_view.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

struct list_answer {
  stored_array body;
  std::size_t returned = 0; ///< objects in the body
  std::size_t matched = 0;  ///< after filters, before offset and limit
  std::size_t total = 0;    ///< all the asker may see
};

/// What the asker may see; an empty function: everything.
struct list_sight {
  std::function<bool(std::string_view key)> visible;
  std::function<bool(std::string_view key)> hides_secret; ///< of an object that is visible
  const std::set<std::string, std::less<>>* among = nullptr; ///< if set, `visible` holds for no other key; outlives the list
};

/// Makes a list in steps, so that a long one never holds the event loop: the view cannot change in between.
class list_maker {
public:
  /// With `count_only` no object is added to the body. Without `indexes`, only the indexes in the store are used.
  list_maker(msg::view_ptr view, const kind& desc, list_query query, list_sight sight,
             bool count_only = false, value_indexes* indexes = nullptr);

  /// Looks at up to `objects` more. True when the answer is complete. Only the sorting of what passed the
  /// filters is one piece.
  bool step(std::size_t objects);
  /// The answer; once, after step() said true.
  [[nodiscard]] list_answer take() { return std::move(out_); }

private:
  struct row {
    msg::object_ref object;
    std::uint32_t order = 0; ///< position in `orders_`, when the list is sorted
    bool hides_secret = false;
  };
  void find_page(const std::optional<index_range>& range);
  void find_candidates(value_indexes* indexes);
  void scan(std::size_t objects);
  void look_up(std::size_t objects);
  void keep(std::string_view key, const msg::object_ref& object);
  void arrange();
  void write(std::size_t objects);
  void write_changed(row& one);

  msg::view_ptr view_;
  const kind& desc_;
  list_query query_;
  list_sight sight_;
  bool count_only_;
  availability availability_;
  projection compared_; ///< what the filters and the order read
  projection shown_ = projection::all_fields();
  bool compares_availability_ = false;
  bool scanned_ = false;
  std::string next_key_;
  bool page_alone_ = false; ///< the counts are known, and `rows_` gets nothing but the page
  std::optional<std::vector<std::string>> candidates_; ///< the page, or sorted keys that include all matches
  std::size_t next_candidate_ = 0;
  std::vector<row> rows_;
  std::vector<filter_value> orders_;
  std::size_t at_ = 0; ///< next row to write
  std::size_t to_ = 0; ///< end of the rows to write
  list_answer out_;
};

/// One object as the query wants it: the stored text, or its slim form.
[[nodiscard]] std::string present_object(const kind& desc, const list_query& query,
                                         const std::string& stored);

} // namespace holdfast::api
