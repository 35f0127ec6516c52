#include "tools/client/file_upload.hpp"

#include "tools/client/known_node.hpp"
#include "tools/client/progress_bar.hpp"
#include "tools/client/documents/running_digest.hpp"
#include "tools/client/documents/source_file.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <utility>
#include <vector>

namespace holdfast::cli {

using namespace std::chrono_literals;

namespace {

constexpr std::size_t upload_piece_bytes = std::size_t{256} << 10;
constexpr auto upload_patience = 120s; ///< without one more byte at the server
constexpr auto between_upload_tries = 1s;
constexpr auto first_copy_count = 500ms;
constexpr auto between_copy_counts = 2s;
constexpr auto copy_count_limit = 500ms; ///< no piece leaves meanwhile
constexpr auto abandon_limit = 5s;
constexpr int whole_tries = 4;

/// The server has no room for the file.
struct no_room : failure {
  using failure::failure;
};

/// The server's file root has failed.
struct no_file_root : failure {
  using failure::failure;
};

[[noreturn]] void throw_refusal(const reply& answer) {
  if (cause_of(answer) == error_cause::file_root)
    throw no_file_root{error_text(answer)};
  if (answer.status == http_status::insufficient_storage)
    throw no_room{error_text(answer)};
  throw failure{error_text(answer)};
}

/// A file that is read from any offset on. The digest covers each byte once, however often it is read.
class outgoing_file {
public:
  outgoing_file(const std::string& name, const warning_sink& warn) : in_{name, warn}, size_{in_.size()} {}

  /// None: not a regular file, so it can be read only once.
  [[nodiscard]] std::optional<std::uint64_t> size() const { return size_; }
  [[nodiscard]] std::uint64_t at() const { return at_; }

  /// Whether next() has returned the last byte, so that the server may have committed the file.
  [[nodiscard]] bool was_complete() const { return was_complete_; }

  /// Not beyond what was read before.
  void go_to(std::uint64_t offset) { at_ = std::min(offset, digested_); }

  /// Empty at the end. The server commits the name when it has the last byte, so that byte is withheld, by source_changed,
  /// unless the file is still the one that was opened.
  std::string next() {
    auto piece = ended_ ? std::string() : in_.read(at_, upload_piece_bytes);
    ended_ = !size_ && piece.size() < upload_piece_bytes;
    if (at_ + piece.size() > digested_) {
      const auto known = digested_ - at_;
      digest_.add(std::string_view{piece}.substr(known));
      digested_ += piece.size() - known;
    }
    at_ += piece.size();
    if (!piece.empty() && at_ == size_) {
      in_.confirm(digest_.hex());
      was_complete_ = true;
    }
    return piece;
  }

  /// Of all bytes. Reads those that were not read yet.
  [[nodiscard]] std::string digest() {
    go_to(digested_);
    while (!next().empty()) {
    }
    return digest_.hex();
  }

private:
  source_file in_;
  std::optional<std::uint64_t> size_;
  bool ended_ = false; ///< of a stream
  bool was_complete_ = false;
  std::uint64_t at_ = 0;
  std::uint64_t digested_ = 0;
  running_digest digest_;
};

std::optional<std::uint64_t> offset_in(const reply& answer) {
  const auto told = answer.header("upload-offset");
  std::uint64_t out = 0;
  const auto end = told.data() + told.size();
  const auto read = std::from_chars(told.data(), end, out);
  return told.empty() || read.ec != std::errc{} || read.ptr != end ? std::nullopt : std::optional{out};
}

/// True for an answer after which the same request may succeed: nobody served it for the moment.
bool may_pass(const reply& answer) {
  return answer.status == http_status::too_many_requests ||
         (http_status::is_server_error(answer.status) && answer.status != http_status::not_implemented &&
          answer.status != http_status::insufficient_storage);
}

/// "held by 2 of 3"; empty for a server that is alone, or does not tell.
std::string copies_text(const reply& answer) {
  document told;
  told.Parse<rapidjson::kParseIterativeFlag>(answer.body.data(), answer.body.size());
  if (answer.status != http_status::ok || told.HasParseError() || !told.IsObject())
    return "";
  const auto members = msg::number_at(told, "Members");
  return members < 2 ? ""
                     : "held by " + std::to_string(msg::number_at(told, "Holders")) + " of " +
                           std::to_string(members);
}

class uploader {
public:
  uploader(session& to, const upload_order& what)
      : to_{to}, what_{what},
        from_{what.file, [&to](const std::string& text) { to.config().person.tell("warning: " + text); }},
        bar_{what.progress ? nullptr : to.config().person.show,
             std::filesystem::path{what.path}.filename().string(), from_.size()} {}

  document run() {
    try {
      return send_to_any();
    } catch (const source_changed& changed) {
      abandon_upload();
      if (!from_.was_complete())
        throw;
      throw failure{std::string(changed.what(), changed.cause_length) +
                    "; an earlier attempt may have stored the version from before that. Upload it again"};
    }
  }

private:
  /// Frees the disk space of the part that arrived. If this fails, the part expires.
  void abandon_upload() {
    if (upload_.empty())
      return;
    request what;
    what.method = "DELETE";
    what.path = upload_;
    what.limit = abandon_limit;
    try {
      to_.call_any(std::move(what));
    } catch (const failure&) {
    }
  }

  /// A member whose disk is full or has failed refuses what others may take.
  document send_to_any() {
    for (bool repeated = false;;) {
      try {
        return send();
      } catch (const no_room& full) {
        // It cannot be read again, or each member must unpack it.
        if (!from_.size() || what_.explode || !turn_to_next(std::string("has no disk space: ") + full.what()))
          throw;
      } catch (const no_file_root& failed) {
        // The same member is asked once more: if its root failed during the upload, it relays the next one.
        if (!from_.size() ||
            (std::exchange(repeated, true) && !turn_to_next(std::string("refused: ") + failed.what())))
          throw;
      }
      from_.go_to(0);
    }
  }

  /// False: every member was tried.
  bool turn_to_next(const std::string& why) {
    if (!others_)
      others_ = to_.other_members();
    if (others_->empty())
      return false;
    to_.config().person.tell(to_.endpoint() + " " + why + "; trying " + others_->front());
    to_.turn_to(others_->front());
    others_->erase(others_->begin());
    return true;
  }

  document send() {
    if (what_.resumable && from_.size().value_or(0) > what_.whole_bytes && to_.finds_holdfast()) {
      if (const auto upload = begin(); !upload.empty())
        return send_rest(upload);
    }
    return send_whole();
  }

  [[nodiscard]] request order(const std::string& method, const std::string& path) const {
    request out;
    out.method = method;
    out.path = path;
    out.content_type = what_.content_type;
    if (what_.explode && method != "HEAD")
      out.parameters.emplace_back("explode", "true");
    return out;
  }

  [[nodiscard]] body_source rest() {
    const auto size = from_.size();
    return {[this] {
              bar_.at(from_.at());
              if (what_.progress)
                what_.progress(from_.at());
              return from_.next();
            },
            size ? std::optional{*size - from_.at()} : std::nullopt};
  }

  /// The same, and a person who watches is shown how many members keep up.
  [[nodiscard]] body_source rest_of(const std::string& upload) {
    auto out = rest();
    if (!to_.config().person.show)
      return out;
    auto& beside = out.beside.emplace();
    beside.what.path = upload + "/copies";
    beside.what.limit = copy_count_limit;
    count_due_ = std::chrono::steady_clock::now() + first_copy_count;
    beside.is_due = [this] { return std::chrono::steady_clock::now() >= count_due_; };
    beside.take = [this](const reply& answer) {
      bar_.remark(copies_text(answer));
      count_due_ = std::chrono::steady_clock::now() + between_copy_counts;
    };
    return out;
  }

  /// The answer to the whole file. When the digest that the server stored is another one, something changed on the way.
  document finish(const reply& answer) {
    if (http_status::is_error(answer.status))
      throw_refusal(answer);
    const auto stored = digest_in(answer);
    if (!stored.empty() && stored != from_.digest())
      throw failure{"the content stored by the server differs from " + what_.file + " (SHA-256 " + stored +
                    " and not " + from_.digest() +
                    "); was the file modified during the upload? Upload it again"};
    return answer.body.empty() ? document{} : parse_json(answer.body, "the response");
  }

  /// A lost answer of a regular file is no harm: the same bytes are sent again, to a member that answers.
  document send_whole() {
    for (int tries = 1;; ++tries) {
      auto what = order("POST", what_.path);
      try {
        return finish(to_.send_body(std::move(what), rest()));
      } catch (const no_answer& lost) {
        if (!from_.size() || !may_be_repeated(what_.path) || tries == whole_tries || !to_.finds_holdfast())
          throw failure{"cannot upload to " + to_.endpoint() + ": " + lost.what() +
                        "; the old file, if any, is still in place"};
      }
      from_.go_to(0);
    }
  }

  /// The path of a new upload that has no bytes yet; empty when the server has no resumable ones.
  std::string begin() {
    auto what = order("POST", what_.path);
    what.headers = {{"Upload-Draft-Interop-Version", upload_interop_version},
                    {"Upload-Complete", "?0"},
                    {"Upload-Length", std::to_string(*from_.size())}};
    const reply answer = to_.call_any(std::move(what));
    if (http_status::is_error(answer.status))
      throw_refusal(answer);
    const auto location = answer.header("location");
    const auto at = location.find("uploads/");
    upload_ = at == std::string::npos ? "" : location.substr(at);
    return upload_;
  }

  document send_rest(std::string upload) {
    auto moved = std::chrono::steady_clock::now();
    std::uint64_t furthest = 0;
    for (;;) {
      std::string why;
      try {
        auto what = order("PATCH", upload);
        what.content_type = "application/partial-upload";
        what.headers = {{"Upload-Draft-Interop-Version", upload_interop_version},
                        {"Upload-Offset", std::to_string(from_.at())},
                        {"Upload-Complete", "?1"}};
        const reply answer = to_.send_body(std::move(what), rest_of(upload));
        if (!http_status::is_error(answer.status))
          return finish(answer);
        why = error_text(answer);
        const bool misplaced = answer.status == http_status::conflict && offset_in(answer);
        if (!misplaced && answer.status != http_status::not_found && !may_pass(answer))
          throw_refusal(answer);
      } catch (const no_answer& lost) {
        why = lost.what();
      }
      const auto there = arrived(upload);
      if (there.value_or(*from_.size()) == *from_.size() && is_stored())
        return stored_answer();
      if (!there)
        upload = begin();
      if (upload.empty())
        throw failure{why};
      from_.go_to(there.value_or(0));
      const auto now = std::chrono::steady_clock::now();
      if (from_.at() > furthest) {
        furthest = from_.at();
        moved = now;
      } else if (now - moved > upload_patience) {
        throw failure{"the upload stalled at byte " + std::to_string(furthest) + ": " + why};
      } else {
        to_.pause(between_upload_tries);
      }
    }
  }

  /// How many bytes a member that answers has; none: it does not know the upload.
  std::optional<std::uint64_t> arrived(const std::string& upload) {
    const auto end = std::chrono::steady_clock::now() + upload_patience;
    for (;;) {
      auto what = order("HEAD", upload);
      what.headers = {{"Upload-Draft-Interop-Version", upload_interop_version}};
      const reply answer = to_.call_any(std::move(what));
      if (!may_pass(answer))
        return http_status::is_error(answer.status) ? std::nullopt : offset_in(answer);
      if (std::chrono::steady_clock::now() > end)
        throw failure{error_text(answer)};
      to_.pause(between_upload_tries);
    }
  }

  /// The last answer was lost, and all that was asked for is done.
  bool is_stored() {
    if (what_.explode) // the archive may be there without its files
      return false;
    const reply answer = to_.call_any(order("HEAD", what_.path));
    return !http_status::is_error(answer.status) &&
           answer.header("content-length") == std::to_string(*from_.size()) &&
           digest_in(answer) == from_.digest();
  }

  /// What the lost answer said.
  [[nodiscard]] document stored_answer() const {
    const bool is_file = what_.path.rfind("files/", 0) == 0; // contract §4: isos have no slash in front
    const std::string name = what_.path.substr(what_.path.find('/') + (is_file ? 0 : 1));
    document out{rapidjson::kObjectType};
    out.AddMember("Path", value{name.c_str(), out.GetAllocator()}, out.GetAllocator());
    out.AddMember("Size", *from_.size(), out.GetAllocator());
    return out;
  }

  session& to_;
  const upload_order& what_;
  outgoing_file from_;
  progress_bar bar_;
  std::string upload_; ///< the path of the resumable upload that was begun last
  std::chrono::steady_clock::time_point count_due_;
  std::optional<std::vector<std::string>> others_; ///< members not tried yet
};

} // namespace

document upload_file(session& to, const upload_order& what) {
  return uploader{to, what}.run();
}

} // namespace holdfast::cli
