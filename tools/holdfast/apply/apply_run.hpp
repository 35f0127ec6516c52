// One run of `holdfast apply`: compares all objects with the server, has the server preview the writes, and only then makes
// them one by one. Blocking.
#pragma once

#include "tools/client/session.hpp"
#include "tools/holdfast/apply/field_changes.hpp"
#include "tools/holdfast/apply/manifest.hpp"
#include "tools/holdfast/input/param_input.hpp"

namespace holdfast::cli {

/// `partial`: the first write of the object succeeded, and a further one that it needs did not.
enum class apply_result : std::uint8_t { created, updated, unchanged, partial, failed, unknown, skipped };

struct stored_object {
  document object;   ///< null: it does not exist
  document readable; ///< with the secure values that matter decrypted, as far as the user may
  std::string etag;
};

struct apply_item {
  declared_object declared;
  apply_result result = apply_result::skipped; ///< predicted by check(), and settled by write()
  field_changes effects{};                     ///< of an update
  std::string error{};
  std::vector<std::string> warnings{};
  std::vector<std::string> write_warnings{}; ///< those that the real write will get in its headers
  std::string unavailable{};                 ///< why the object is not Available
  stored_object seen{};
  field_changes planned{};

  [[nodiscard]] bool needs_write() const {
    return result == apply_result::created || result == apply_result::updated;
  }
};

class apply_run {
public:
  apply_run(session& server, bool prune_params) : server_(server), prune_params_(prune_params) {}

  /// Writes nothing. Returns why the server gave no preview; empty if it did. Throws failure if the server is unavailable.
  [[nodiscard]] std::string check(std::vector<apply_item>& items);
  /// For an item that needs_write(). An error becomes its result.
  void write(apply_item& item);

private:
  struct param_definition {
    document object{rapidjson::kObjectType};
    bool readable = true;
  };

  param_definition& definition(const std::string& param);
  void prepare(declared_object& declared);
  /// Warns of the values that prepare() has not left as they were written.
  void review(apply_item& item);
  void compare(apply_item& item);
  [[nodiscard]] stored_object fetch(const declared_object& declared);
  [[nodiscard]] field_changes changes_of(const declared_object& declared, const value& stored,
                                         std::vector<std::string>* kept = nullptr);
  [[nodiscard]] std::string preview(const std::vector<apply_item*>& items);
  [[nodiscard]] reply send(request what);
  [[nodiscard]] document create(apply_item& item);
  [[nodiscard]] document update(const declared_object& declared, stored_object seen, field_changes& changes);

  session& server_;
  bool prune_params_;
  std::map<std::string, param_definition>
      definitions_; ///< as they will be once the run has written its params
};

} // namespace holdfast::cli
