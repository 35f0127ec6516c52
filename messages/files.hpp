// The room of files: `transfer` keeps the content of every file, ISO, plugin provider and long job log on this member,
// copies what is missing from others, and shows it all as a tree of ordinary files. Whoever has bytes for it, or wants
// some, gets an object to stream them through; the bytes never travel in messages of actors.
//
// Names are no business of this room: they are objects of the store (file_records.hpp).
#pragma once

#include "messages/links.hpp"
#include "messages/outcome.hpp"
#include "store/file_records.hpp"

#include <caf/all.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::net {
struct peer_credentials;
}

namespace holdfast::msg {

/// Why something about files was not done, as the client is told it.
struct file_refusal {
  outcome status = outcome::done;
  std::string text;
  bool root_failed = false; ///< another member may succeed
  explicit operator bool() const { return status != outcome::done; }
};

/// Content that arrived whole: its digest is right, and it is synced on `holders`, a majority of the voters.
struct landed {
  file_refusal why; ///< when set, nothing else is
  blob what;
  std::vector<std::string> holders; ///< raft ids, this node's included
};

/// Where a body goes. One call at a time: the next one after `done`. All calls return at once, on any thread; `done` is
/// called exactly once, on the event loop. Dropping it ends the upload here: what came stays, for whoever resumes it,
/// and goes after its time.
class landing {
public:
  using refusal_handler = std::function<void(file_refusal)>;

  virtual ~landing() = default;
  /// Takes the next bytes, at most 256 KiB. `done` when more may come: the client is read no faster than that.
  virtual void write(std::string piece, refusal_handler done) = 0;
  /// Syncs what came, so that any member can go on from there.
  virtual void pause(refusal_handler done) = 0;
  /// The body is whole. Answered once a majority holds it.
  virtual void finish(std::function<void(landed)> done) = 0;
};
using landing_ptr = std::shared_ptr<landing>;

/// What somebody is about to send.
struct upload_wish {
  std::string id;        ///< of the upload: net::random_text(24), chosen by who asks; the same one resumes it
  std::string principal; ///< only this user, or a superuser, may resume it
  bool superuser = false;
  std::string prefix; ///< of the store
  std::string key;
  std::optional<std::uint64_t> length;
  std::optional<blob_id> expected; ///< by what the client sent along; another digest is refused as invalid
  bool resumable = false;          ///< kept for 24 h after its last byte; otherwise it ends with its client
  std::uint64_t offset = 0;        ///< where this request goes on; must be what arrived so far
};
using upload_wish_ptr = std::shared_ptr<const upload_wish>;

struct landing_result {
  file_refusal why;
  landing_ptr to;           ///< null when refused
  std::uint64_t offset = 0; ///< what is here, also with a conflict
};

/// How far an upload is, by what this member has of it.
struct upload_state {
  file_refusal why;
  upload_wish wish;         ///< as it began; `offset` is 0
  std::uint64_t offset = 0; ///< synced here
  std::optional<blob> whole;
};

struct file_piece {
  file_refusal why;
  std::string bytes; ///< empty: the end
};

/// Content to be read, from this member's disk or through from another one's. It stays whole while this object lives,
/// also when its last name is deleted. Calls as those of landing.
class source {
public:
  virtual ~source() = default;
  /// At most `most` bytes from `at` on. The first read of content that was not verified lately waits for its
  /// digest, and is refused if that is wrong.
  virtual void read(std::uint64_t at, std::size_t most, std::function<void(file_piece)> done) = 0;
};
using source_ptr = std::shared_ptr<source>;

struct source_result {
  file_refusal why;
  source_ptr from;                         ///< null when refused
  std::optional<std::uint64_t> size;       ///< none: it is still arriving, and its length was not told
  std::optional<blob_id> finished_as = {}; ///< the digest, if the source is an upload that has finished
};

/// An archive whose content is wanted as files.
struct unpack_wish {
  blob archive;
  std::string name; ///< of the archive, for errors
};
using unpack_wish_ptr = std::shared_ptr<const unpack_wish>;

struct unpacked_file {
  std::string path; ///< within the archive, checked by path_defect(); directories end in a slash
  blob content;
};
/// Held by a majority, as landed::holders say; pinned for 15 min, until which they must have names.
struct unpacked {
  file_refusal why;
  std::vector<unpacked_file> files;
  std::vector<std::string> holders;
  std::vector<std::string> warnings{}; ///< entries that were left out, each with the cause
  /// Those of them that are links to a directory above themselves, and their targets. Both are directory keys.
  std::vector<std::pair<std::string, std::string>> parent_links{};
};
using unpacked_ptr = std::shared_ptr<const unpacked>;

/// One member as `transfer` needs it.
struct file_member {
  std::string raft_id;
  std::string consensus_id; ///< for people
  std::string api_url;      ///< empty: not known yet
  bool votes = false;
  bool linked = false;
  bool able = false; ///< its link speaks a protocol that has frames of files
  bool operator==(const file_member&) const = default;
};

/// Who this node is among which members. Sent by the cluster whenever it changes. Holds a key: never logged.
struct files_setup {
  std::string self;   ///< raft id
  std::string own_ip; ///< source of connections to members; empty: alone
  bool alone = true;  ///< no cluster: a majority is this node
  bool active = false;
  std::string active_raft;          ///< empty: none
  bool joint = false;               ///< the voters are changing: nothing gains a majority meanwhile
  std::vector<file_member> members; ///< this node's own row included
  std::shared_ptr<const net::peer_credentials> credentials;
  bool operator==(const files_setup&) const = default;
  [[nodiscard]] bool has_no_peers() const { return alone || (members.size() == 1 && members.front().raft_id == self); }
};
using files_setup_ptr = std::shared_ptr<const files_setup>;

/// Tells consensus whether this node lacks content that others have: before a leader that does becomes active it hands
/// over, once a term. An active node without room for files hands over to one that has some.
struct files_fitness {
  bool lacks = false;
  bool full = false;
  std::vector<raft::node_id> whole; ///< other voters that lack nothing, heard of within 1 s
  std::vector<raft::node_id> roomy; ///< those of them that have room for more
  std::string root_trouble{};       ///< why the file root cannot be used; empty: it can
  bool root_stalled = false;        ///< a call to it waits, but not long enough to count as a failure
  std::vector<raft::node_id> without_room{}; ///< other members that have reported no room for files
  bool operator==(const files_fitness&) const = default;
};

/// What a member says of its files, twice a second (actors/transfer/links/files_frame.hpp).
struct files_state {
  std::uint64_t free_bytes = 0;
  std::uint64_t names = 0;
  std::uint64_t bytes = 0; ///< of distinct content that names refer to
  std::uint64_t missing = 0;
  std::uint64_t missing_bytes = 0;
  std::uint64_t settled = 0; ///< small bodies of entries up to this log index are synced files here
  bool full = false;         ///< below the floor of free space, or over --files-limit
  bool root_failed = false;  ///< it cannot use its file root, so what it holds is unknown
  bool operator==(const files_state&) const = default;
};

enum class file_operation : std::uint8_t {
  verify, ///< hashes the content now
  adopt,  ///< gives names to files that somebody put into the tree; on the active member
  look,   ///< the same, but only on a standalone node; elsewhere it does nothing
  reload, ///< adopts an edited file again after its content was found changed
  held,   ///< checks that a majority of the voters has content, whose digest is in place of the path
};

struct member_files {
  std::string consensus_id;
  bool heard = false; ///< within 5 s
  files_state state;
};

/// How an upload spreads while the member that takes it still reads its client.
struct upload_copies {
  std::string id;
  std::string principal;
  std::size_t holders = 0; ///< members that keep up with what arrives, this one included
  std::size_t members = 0;
};

/// For status calls, metrics and health. Byte counts since the process began.
struct files_status {
  files_state own;
  std::vector<member_files> others;
  std::vector<upload_copies> receiving;
  std::uint64_t pull_rate = 0;   ///< bytes a second that arrive from members now
  std::uint64_t received = 0;    ///< bytes from clients
  std::uint64_t pulled = 0;      ///< from members
  std::uint64_t served = 0;      ///< to either
  std::uint64_t uploads = 0;     ///< under way
  std::uint64_t bad = 0;         ///< rotten blobs found
  std::uint64_t strangers = 0;   ///< files in the tree that have no name
  std::uint64_t aside = 0;       ///< files that stood in the way of a name; each goes after 90 days
  std::string aside_directory;   ///< where these lie, from the root of the host
  std::int64_t scrubbed_s = -1;  ///< age of the last whole look at all blobs; -1: none yet
  std::vector<std::string> lost; ///< names whose content no member has right, at most 16
  std::string shares_tree_with;  ///< ConsensusID of a member on the same directory: the two are one copy
  std::string names_clash; ///< why two names may be one file here; empty: the file system tells all apart
  std::string trouble;     ///< why content does not arrive; empty: nothing is in the way
  std::string root_trouble{}; ///< as in files_fitness
  std::uint64_t repaired = 0; ///< of `bad`: those that a good copy has replaced
  std::vector<std::string> missing{}; ///< names whose content this node lacks, at most 16
};
using files_status_ptr = std::shared_ptr<const files_status>;

} // namespace holdfast::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::file_refusal)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::blob)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::file_operation)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::upload_wish_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::landing_result)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::upload_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::source_result)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::unpack_wish_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::unpacked_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::files_setup_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::files_fitness)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::files_status_ptr)

namespace holdfast::msg {

using files_atom = caf::atom_constant<caf::atom("files")>;
using receive_atom = caf::atom_constant<caf::atom("receive")>;
using upload_atom = caf::atom_constant<caf::atom("upload")>;
using abandon_atom = caf::atom_constant<caf::atom("abandon")>;
using open_atom = caf::atom_constant<caf::atom("open")>;
using window_atom = caf::atom_constant<caf::atom("window")>;
using drawn_atom = caf::atom_constant<caf::atom("drawn")>;
using unpack_atom = caf::atom_constant<caf::atom("unpack")>;

/// transfer. Whoever asks it waits as long as he says himself: answers to `receive`, `open` and `unpack` may take
/// seconds. While it is being restarted, uploads and downloads under way end.
using files_actor = caf::typed_actor<
    /// From replay's feed. A hint: what is true stands in the view. Null: changes were missed.
    caf::reacts_to<changes_atom, changes_ptr>,
    /// From the cluster.
    caf::reacts_to<setup_atom, files_setup_ptr>,
    /// From links: what a member (raft id) sent in a frame of files.
    caf::reacts_to<frame_atom, std::string, frame_ptr>, caf::reacts_to<caf::tick_atom>,
    /// Begins an upload or goes on with one.
    caf::replies_to<receive_atom, upload_wish_ptr>::with<landing_result>,
    /// By the id of an upload: how far it is; its bytes as they arrive; its end, which deletes them everywhere.
    caf::replies_to<upload_atom, std::string>::with<upload_state>,
    caf::replies_to<open_atom, std::string>::with<source_result>,
    caf::replies_to<abandon_atom, std::string>::with<file_refusal>,
    /// Content, from here or through from a holder. With `here` only from this disk: not_found when it is not whole here.
    caf::replies_to<open_atom, blob, bool /*here*/>::with<source_result>,
    /// How many of so many bytes of content may be sent to a member (raft id). It waits until that is at least one.
    caf::replies_to<window_atom, std::string, std::uint64_t>::with<std::uint64_t>,
    caf::replies_to<unpack_atom, unpack_wish_ptr>::with<unpacked_ptr>,
    /// True once the tree shows what the log holds up to this index; false after 1 s.
    caf::replies_to<drawn_atom, std::uint64_t>::with<bool>,
    /// Up to where this member holds everything, of what is applied up to that index. 0 while it does not know.
    caf::replies_to<handled_atom, std::uint64_t>::with<std::uint64_t>,
    caf::replies_to<status_atom>::with<files_status_ptr>,
    /// On a path such as "files/a/b" ("": everything). Answers with an empty string, or why not.
    caf::replies_to<control_atom, file_operation, std::string>::with<std::string>>;

/// links as transfer sees it: an encoded frame for one member, or for every one ("").
using files_links_actor = links_actor::extend<caf::reacts_to<files_atom, std::string, frame_ptr>>;

/// consensus as transfer sees it.
using files_judge_actor = consensus_actor::extend<caf::reacts_to<files_atom, files_fitness>>;

} // namespace holdfast::msg
