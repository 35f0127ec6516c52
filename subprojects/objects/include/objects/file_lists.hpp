// What clients see of names (contract §4, §5.3). `prefix` is msg::public_name everywhere here. Pure; any thread.
#pragma once

#include "store/file_records.hpp"
#include "store/object_view.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::api {

/// JSON array of the names in `directory` ("" or "a/b/"), sorted; directories end in a slash. With `all` those below it
/// too, as paths. `visible` gets the key of an object as rights name it ("/a/b"). With `readable`, the entries are
/// objects with Name, and with Size and ModifiedMs for the files that it accepts.
[[nodiscard]] std::string list_files(const msg::object_view& view, std::string_view prefix,
                                     std::string_view directory, bool all,
                                     const std::function<bool(std::string_view key)>& visible,
                                     const std::function<bool(std::string_view key)>& readable);

/// Nothing when there is none, or a directory.
[[nodiscard]] std::optional<msg::file_record> find_file(const msg::object_view& view, std::string_view prefix,
                                                        std::string_view path);

/// What events and answers say of a file: {"Path":"/a/b","Size":n,"Sha256":"…"}.
[[nodiscard]] std::string describe_file(std::string_view prefix, std::string_view path,
                                        const msg::blob& content);

/// The object that plugin_providers shows. Its program is never run, so it offers nothing (contract §5.3).
[[nodiscard]] std::string describe_provider(std::string_view name);

/// Key of errors, rights and events: "/a/b" for files and isos, the name itself for a provider.
[[nodiscard]] std::string shown_key(std::string_view prefix, std::string_view path);

} // namespace holdfast::api
