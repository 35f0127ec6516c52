// Parses only the fields and params of a stored object that a request reads. Pure; any thread; metered.
#pragma once

#include "store/derived/outline.hpp"
#include "util/json_value.hpp"

#include <map>
#include <vector>

namespace holdfast::api {

/// The parts of an object that a request reads.
class projection {
public:
  /// `Params` is always included, with only the params that are added. The names outlive the projection.
  explicit projection(std::vector<std::string_view> fields = {}) : fields_(std::move(fields)) {}
  [[nodiscard]] static projection all_fields();

  void add_all_fields() { all_fields_ = true; }
  /// `path` is Field or Field/Nested.
  void add_field(std::string_view path);
  void add_param(std::string_view name);
  void add_all_params() { all_params_ = true; }
  /// These two give a param the value null, unless add_param() names it.
  void add_param_name(std::string_view name);
  void add_all_param_names() { all_param_names_ = true; }
  [[nodiscard]] bool has_field(std::string_view name) const;

  /// An empty object if the text is not a JSON object. `memory` is as for json::parse().
  [[nodiscard]] json::document parse(const msg::object_record& object,
                                     json::allocator* memory = nullptr) const;

private:
  void append_params(const msg::object_record& object, std::string& text) const;

  std::vector<std::string_view> fields_;
  std::map<std::string, bool> params_; ///< by escaped name: whether the value is read
  bool all_fields_ = false;
  bool all_params_ = false;
  bool all_param_names_ = false;
};

/// The text before and after the value of `Params`. Without that field, the first is the whole text.
[[nodiscard]] std::pair<std::string_view, std::string_view> split_at_params(const msg::object_record& object);

/// `text`, an object, with the params of `source` in place of its own.
[[nodiscard]] std::string with_params_of(const msg::object_record& source, std::string_view text);

/// `text` as it is written between the quotes of a JSON string.
[[nodiscard]] std::string json_escaped(std::string_view text);

} // namespace holdfast::api
