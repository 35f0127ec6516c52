// The state of one rendering request: its budget, the objects it has read, and what its caller may see. Methods
// fail with gotemplate::error, to which the evaluator adds the position. Error texts never contain values.
#pragma once

#include "objects/access/claims.hpp"
#include "rebar/render/budget.hpp"
#include "rebar/render/render.hpp"

#include <chrono>
#include <map>

namespace holdfast::api::rendering {

/// Changes a variable for the lifetime of this object.
template <class T>
class scoped_value {
public:
  scoped_value(T& target, T value) : target_(target), saved_(std::exchange(target, std::move(value))) {}
  scoped_value(const scoped_value&) = delete;
  scoped_value& operator=(const scoped_value&) = delete;
  ~scoped_value() { target_ = std::move(saved_); }

private:
  T& target_;
  T saved_;
};

struct param_value {
  gt::value value;
  bool set_on_machine = false; ///< in whole or in part; the machine may have written it
};

class session {
public:
  /// `owner` names the task, stage or bootenv that is rendered, if any. `for_running_job`: the task is that of the
  /// machine's current job, which has not ended.
  session(const request& asked, object_name owner, bool for_running_job);

  [[nodiscard]] const request& asked() const { return asked_; }
  [[nodiscard]] const object_name& owner() const { return owner_; }
  [[nodiscard]] gt::context& context() { return context_; }
  [[nodiscard]] gt::value text(std::string_view content);

  /// Fails unless the caller may get the object.
  void require_get(std::string_view prefix, std::string_view key);
  /// An object that the caller may get, without its params. It lives as long as the session.
  [[nodiscard]] const json::value& load(std::string_view prefix, std::string_view key);
  /// For an unknown machine, an object with only an Arch.
  [[nodiscard]] const json::value& machine();
  [[nodiscard]] const json::value& machine_unchecked();

  /// Parses within the budget. The caller has checked permissions.
  [[nodiscard]] gt::template_ptr parse(std::string_view name, std::string_view source);

  [[nodiscard]] bool has_param(std::string_view name);
  /// Fails if no source has the param.
  [[nodiscard]] param_value param(std::string_view name, bool compose);
  /// Renders every string within `data`. Text that is not `trusted` gets only what the caller has directly.
  [[nodiscard]] gt::value expand(std::string_view name, gt::value data, bool trusted);

  [[nodiscard]] gt::value machine_token(std::chrono::seconds lifetime);
  [[nodiscard]] gt::value profile_token(std::string_view profile, std::chrono::seconds lifetime);

  [[noreturn]] void forbid(std::string cause);
  [[nodiscard]] bool forbidden() const { return forbidden_; }
  [[nodiscard]] bool used_placeholders() const { return used_placeholders_; }
  /// `path`, if the boot port serves the file.
  [[nodiscard]] std::string_view boot_path() const {
    return owner().prefix == "bootenvs" ? std::string_view(path) : std::string_view();
  }

  /// The value of dot.
  gt::value root;
  /// The rendered path of the current template.
  std::string path;
  /// The index in HardwareAddrs that .Machine.MacAddr returns, and whether it was called.
  std::size_t mac_index = 0;
  bool used_mac = false;
  bool used_address = false;         ///< Address or HexAddress was read
  bool used_missing_address = false; ///< HexAddress or MacAddr had none to return
  /// Whether included templates pass through as_unix_text().
  bool converts_includes = false;
  /// Whether more of the machine was read than its identity_fields.
  bool read_machine_state = false;

private:
  /// Calls `visit` with the holder and the JSON text of each value of the param, until it returns false.
  void each_value(std::string_view name,
                  const std::function<bool(const param_source&, std::string_view)>& visit);
  void open_secure(const param_source& source, std::string_view name, json::value& sealed,
                   json::allocator& memory);
  /// Why the grants of the running job's task and of `assigned`, which may be empty, lack `wanted`; empty if they have it.
  [[nodiscard]] std::string why_not_delegated(const object_name& assigned, const claim& wanted);
  [[nodiscard]] gt::template_ptr find_template(std::string_view name);
  [[nodiscard]] gt::template_ptr parse_entry(const json::value& entry);
  [[nodiscard]] gt::value placeholder(std::string_view label);

  const request& asked_;
  object_name owner_;
  bool for_running_job_;
  bool trusted_text_ = true;
  bool forbidden_ = false;
  bool used_placeholders_ = false;
  std::size_t expansion_depth_ = 0;
  json::small_memory json_memory_;
  std::map<std::pair<std::string, std::string>, json::document> loaded_;
  std::vector<param_source> sources_; ///< the machine first; empty until a param is read
  json::document user_values_;        ///< read with `sources_`
  std::map<std::pair<std::string, bool>, param_value> params_;
  std::vector<gt::template_ptr> parsed_; ///< their definitions are visible to later templates
  gt::context context_;                  ///< last, because its values refer to the members above
};

} // namespace holdfast::api::rendering
