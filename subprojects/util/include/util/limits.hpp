// Every bound that a node puts on what a client, a member or a file may cost it: one row each, with its
// reason. `GET info` shows the table under "limits", docs/reference/limits.md lists it, and tests hold each row at
// its edge. Bounds of the consensus core are its own (raft/limits.hpp). Pure; any thread.
#pragma once

#include "util/limit_values.hpp"

namespace holdfast::msg {

inline constexpr limit_row limit_table[] = {
    // Work of one request.
    {"loop-work", 500, "us", "other requests on the same event loop wait"},
    {"worker-work", 2000, "ms", "whoever asks for more is told so; others wait in the same line"},
    {"waiting-work", 256, "requests a user", "costly reads that wait for a worker, with their views"},
    {"waiting-work-in-all", 4096, "requests", "the same of all users together"},
    {"filter-indexes", std::uint64_t{64} << 20, "bytes", "indexes that list filters build in memory"},
    // Connections and log-ins.
    {"password-shortest", 4, "bytes", "what is shorter is guessed at once"},
    {"password-longest", 1024, "bytes", "hashing a password takes time and memory by its length"},
    {"strangers", 2048, "connections", "each costs about 80 KiB before anybody has said who he is"},
    {"strangers-an-address", 256, "connections", "one host must not take the places of all strangers"},
    {"strangers-idle", 10, "s", "who has not said who he is has no reason to stay"},
    {"clients", 20480, "connections",
     "20,000 agents, each with a stream of events; fewer with little memory"},
    {"identities", 20480, "credentials", "remembered as checked; the least recently used one goes"},
    {"large-identities", 4096, "credentials", "the same of those with many claims or a large tenant"},
    {"checked-passwords", 4096, "passwords", "remembered as right; the least recently used one goes"},
    {"logins-waiting", 512, "logins", "each costs a worker 50 ms; addresses take turns"},
    {"refused-logins-told", 10, "log lines an address",
     "then one in refused-logins-quiet, with their number"},
    {"refused-logins-quiet", 30, "s", "whoever tries passwords must not fill the disk"},
    // Memory that slow clients hold.
    {"unread-answers-user", std::uint64_t{128} << 20, "bytes", "of a user whose clients do not read"},
    {"unread-answers", std::uint64_t{512} << 20, "bytes", "of all users together"},
    {"unread-events", std::uint64_t{128} << 20, "bytes",
     "of all streams; beyond, the one that takes nothing for longest ends"},
    {"answer-rate", std::uint64_t{32} << 10, "bytes/s", "whoever takes an answer more slowly is cut"},
    {"large-bodies-user", std::uint64_t{32} << 20, "bytes", "arrived, of a user's requests under way"},
    {"large-bodies", std::uint64_t{128} << 20, "bytes", "of all users together"},
    {"unread-log", std::uint64_t{1} << 20, "bytes", "of lines that the reader of stderr has not taken"},
    // Streams of events.
    {"registrations", 64, "a stream", "each is held against the events of its type and key"},
    {"registration-text", 4096, "bytes", "one registration; keys are shorter than 256"},
    {"registrations-text", std::uint64_t{64} << 10, "bytes a stream", "64 lists of keys"},
    {"registrations-text-free", 1024, "bytes a stream", "not counted as the user's: agents may share one"},
    {"registrations-text-user", std::uint64_t{1} << 20, "bytes", "of all streams of a user together"},
    {"registration-pace", 100, "ms", "between two messages of a stream that has sent more than 128"},
    {"event-turn", 1024, "streams looked at", "then others have the loop; a receiver counts as 16"},
    {"events-waiting", 4096, "events", "beyond, delivery takes longer turns of the loop"},
    // Shapes of what clients send.
    {"changes-a-write", 10000, "objects and references", "later writes wait while every member applies it"},
    {"key-name", 512, "bytes", "a name is repeated in each index of the keys"},
    {"key-value", std::uint64_t{1} << 20, "bytes", "values pass through the log; use files for more"},
    {"key-quota", std::uint64_t{64} << 20, "bytes", "every member holds all keys in memory"},
    {"key-changes", 1000, "keys a transaction", "later writes wait while every member applies it"},
    {"records", 10000, "entries a list", "a template or claim takes thirty times its text in memory"},
    {"patch-steps", 1000, "operations", "each may look through the whole object"},
    {"pattern-filters", 4, "filters a list", "each searches every object"},
    {"merged-profiles", 10000, "references", "profiles may refer to each other in a chain of any length"},
    {"schema-depth", 64, "schemas", "a param's schema is followed by recursion, references included"},
    {"schema-size", 10000, "schemas", "references may repeat a part of a schema without end"},
    {"pattern-length", 1024, "bytes", "compiling a regular expression cannot be interrupted"},
    {"pattern-size", 10000, "instructions", "a search takes so many steps for each byte of text"},
    {"pattern-size-unicode", 400000, "instructions", "a Unicode class takes over 1000 for each repetition"},
    // Templates.
    {"template-source", std::uint64_t{1} << 20, "bytes", "of one template; text without actions is exempt"},
    {"template-output", std::uint64_t{4} << 20, "bytes a request", "the response is held in memory"},
    {"template-memory", std::uint64_t{32} << 20, "bytes a request", "for parsed templates and their values"},
    {"template-depth", 100, "levels", "parsing and rendering are recursive"},
    {"template-steps", 10'000'000, "steps a request", "other costly requests wait for the worker"},
    // Members.
    {"half-open-peers", 64, "callers",
     "strangers must not keep a restarted member out; a handshake takes 10 ms"},
    {"member-call-bytes", 64U << 10U, "bytes", "anybody may send one before it is known who he is"},
    {"member-call-depth", 16, "levels", "what is read from it is written again by recursion"},
};

/// The value of a row. A name that is not in the table does not compile.
consteval std::uint64_t limit(std::string_view name) {
  for (const auto& row : limit_table) {
    if (row.name == name)
      return row.value;
  }
  throw "no such limit";
}

} // namespace holdfast::msg
