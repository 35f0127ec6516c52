// Reads the files of `holdfast apply`, and checks all that needs no server. Blocking. Throws failure.
#pragma once

#include "tools/client/documents/value_review.hpp"
#include "tools/client/settings.hpp"

namespace holdfast::cli {

struct declared_kind {
  std::string_view prefix;
  std::string_view key = "Name";
  std::string_view needs{}; ///< a field that names other objects of the same kind
};

struct declared_object {
  const declared_kind* kind = nullptr;
  std::string name;  ///< its key, or a machine's name
  std::string place; ///< the file and line
  /// Only those that the file sets, in the form in which the server stores them. Null is an empty field that the server
  /// omits. In Params and Meta, it removes the key, or all keys.
  document fields;
  document written_params; ///< as in listed_object
  std::vector<value_doubt> doubts;
  std::string file;
  /// If the file is the whole object: the fields that it leaves out, with their default values. Otherwise null.
  document omitted{};
  /// Fields of an exported machine that count only if it is created, with their JSON.
  std::vector<std::pair<std::string, std::string>> progress{};

  [[nodiscard]] std::string label() const { return std::string(kind->prefix) + '/' + name; }
};

/// The path at which the server has that object, if it exists; empty if `object` has no key.
[[nodiscard]] std::string path_of_object(std::string_view prefix, const value& object);

/// `arguments` are files, directories and `-`. `default_kind` may be empty. Each object comes after those that it can refer to.
/// `whole`: each file states all of its objects.
[[nodiscard]] std::vector<declared_object> read_manifests(const std::vector<std::string>& arguments,
                                                          const std::string& default_kind, bool whole,
                                                          const settings& config, const warning_sink& warn);

} // namespace holdfast::cli
