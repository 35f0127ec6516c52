#include "actors/transfer/transfer.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/transfer/transfer_names.hpp"
#include "actors/transfer/transfer_parts.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;
using steady = runtime::clock;

namespace {

constexpr auto drawn_patience = std::chrono::seconds(1);
constexpr auto disk_patience = std::chrono::seconds(5);
/// Who lists files, or asks for one, waits no longer for others that are being given names; an operator does.
constexpr auto look_patience = std::chrono::seconds(4);
constexpr auto adopt_patience = std::chrono::minutes(30);
/// Whoever asks how much is held waits no longer for the view that he asked about.
constexpr auto view_patience = std::chrono::milliseconds(300);
constexpr auto held_patience = std::chrono::seconds(5);

/// Content of the names at or below such a path as "files/a" or "isos"; "": of all names.
std::vector<msg::blob_id> content_below(const msg::object_view& view, const std::string& path) {
  std::vector<msg::blob_id> out;
  for (const auto prefix : msg::naming_prefixes) {
    const auto shown = std::string(msg::public_name(prefix));
    std::string below;
    if (!path.empty()) {
      if (shown.empty() || (path != shown && !path.starts_with(shown + "/")))
        continue;
      below = path.size() > shown.size() ? path.substr(shown.size() + 1) : std::string();
    }
    view.scan(prefix, below, [&](std::string_view key, const msg::object_ref& object) {
      if (!key.starts_with(below))
        return false;
      if (below.empty() || below.ends_with('/') || key.size() == below.size() || key[below.size()] == '/') {
        for (const auto& what : msg::blobs_named_by(prefix, object->json))
          out.push_back(what.id);
      }
      return true;
    });
  }
  std::ranges::sort(out);
  out.erase(std::ranges::unique(out).begin(), out.end());
  return out;
}

} // namespace

transfer::transfer(transfer_config config) : config_(std::move(config)) {}
transfer::~transfer() = default;

void transfer::close() {
  facts_.closed = true;
  if (parts_) {
    parts_->pull.close();
    parts_->uploads.close();
  }
  seen_.wake();
  adopting_.wake();
  opened_.wake();
  // Relays count as references to actors that are to end.
  config_.replay = nullptr;
  config_.consensus = nullptr;
  config_.links = nullptr;
  config_.watchers = nullptr;
}

void transfer::succeed(const transfer& before) {
  const auto& old = before.facts_;
  auto& status = facts_.status;
  status.received = old.status.received;
  status.pulled = old.status.pulled;
  status.served = old.status.served;
  status.bad = old.status.bad;
  status.repaired = old.status.repaired;
  // Until the disk has been read, nothing counts as held.
  status.own.names = status.own.missing = old.status.own.names;
  status.own.bytes = status.own.missing_bytes = old.status.own.bytes;
  facts_.damaged = old.damaged;
  facts_.heard = old.heard;
  facts_.heard_at = old.heard_at;
}

void transfer::set_root_trouble(const std::string& reason, bool hung) {
  facts_.status.root_trouble = reason;
  facts_.status.own.root_failed = !reason.empty();
  root_hung_ = hung;
}

msg::file_refusal transfer::not_ready() const {
  if (facts_.status.own.root_failed)
    return {msg::outcome::unavailable, "This node cannot use its file root: " + facts_.status.root_trouble +
                                           ". Try again, or use another member", true};
  return {msg::outcome::unavailable,
          facts_.closed ? "The file service of this node is restarting; try again"
                        : "The file service of this node is unavailable: the files are being scanned"};
}

awaitable<bool> transfer::has_disk() {
  const auto until = steady::now() + disk_patience;
  while (!parts_ && !facts_.closed && steady::now() < until)
    co_await opened_.changed(opened_.version(), until);
  co_return uses_disk();
}

void transfer::on_changes(const msg::changes_ptr& batch) {
  const auto follows = [](const msg::change& one) {
    return std::ranges::find(msg::naming_prefixes, one.prefix) != msg::naming_prefixes.end() &&
           msg::may_name_blobs(one.prefix, one.key);
  };
  if (!batch)
    anew_ = true;
  if (!batch || std::ranges::any_of(*batch, follows))
    poke();
}

void transfer::on_setup(msg::files_setup_ptr setup) {
  if (!setup || facts_.closed)
    return;
  told_ = std::move(setup);
  const auto& self = told_->self;
  if (!self.empty() && self != log_of_ && !std::exchange(log_of_, self).empty())
    forget_log();
  use_setup();
}

void transfer::on_holder(msg::content_holder_ptr holder) {
  if (facts_.closed || holder == facts_.source) // it is told again and again
    return;
  facts_.source = std::move(holder);
  use_setup();
}

/// A node that follows is not alone: it gives no names, deletes nothing from the store, and fetches what it lacks. What has no
/// name any more it sweeps, like a member that votes.
void transfer::use_setup() {
  facts_.setup = told_;
  if (facts_.source && facts_.source->is_standby && !told_->alone)
    facts_.source = nullptr; // the pair has become a cluster
  if (facts_.source && facts_.source->is_standby) {
    auto serves = std::make_shared<msg::files_setup>(*told_);
    serves->credentials = facts_.source->credentials;
    facts_.setup = std::move(serves);
  } else if (facts_.source) {
    auto follows = std::make_shared<msg::files_setup>(*told_);
    follows->alone = false;
    follows->active = false;
    follows->active_raft = facts_.source->node;
    follows->credentials = facts_.source->credentials;
    follows->members = {{.raft_id = follows->self,
                         .consensus_id = {},
                         .api_url = {},
                         .votes = true,
                         .linked = true,
                         .able = true}};
    facts_.setup = std::move(follows);
  }
  poke();
}

void transfer::on_frame(const std::string& member, const msg::frame_ptr& frame) {
  const auto read = parts_ && !facts_.closed && frame ? decode_frame(*frame) : std::nullopt;
  if (!read)
    return;
  parts_->links.take(member, *read);
  if (!uses_disk())
    return;
  parts_->uploads.take(member, *read);
  parts_->pull.take(member, *read);
  if (const auto* begun = std::get_if<frames::offer>(&*read)) {
    if (!facts_.caught_up || parts_->uploads.is_receiving(begun->upload))
      return;
    // A client that went on elsewhere has left this member, though its connection may still stand.
    auto follow = [self = shared_from_this(), member, offer = *begun]() -> awaitable<void> {
      co_await self->parts_->uploads.leave(offer.upload);
      self->parts_->pull.follow(member, offer);
    };
    runtime::spawn(config_.executor, "accept an offered upload", std::move(follow));
  } else if (const auto* wrong = std::get_if<frames::doubt>(&*read)) {
    look_at_doubted(wrong->id);
  } else if (const auto* order = std::get_if<frames::unpack>(&*read)) {
    parts_->unpack.take(*order);
  }
}

/// Each is hashed once at a time: an open file and the disk's time are dear, and a frame costs its sender nothing.
void transfer::look_at_doubted(const msg::blob_id& id) {
  constexpr std::size_t most_doubted = 16;
  if (doubted_.size() >= most_doubted || !doubted_.insert(id).second)
    return; // a copy that is wrong is doubted again
  auto look = [self = shared_from_this(), id]() -> awaitable<void> {
    const std::shared_ptr<void> end(nullptr, [&](void*) { self->doubted_.erase(id); });
    const std::vector<msg::blob_id> ids{id};
    co_await self->parts_->care.verify(ids);
  };
  runtime::spawn(config_.executor, "verify reported content", std::move(look));
}

awaitable<msg::landing_result> transfer::receive(msg::upload_wish_ptr wish) {
  const bool ready = co_await has_disk();
  if (!ready)
    co_return msg::landing_result{not_ready(), nullptr, 0};
  co_return co_await parts_->uploads.receive(std::move(wish));
}

awaitable<msg::upload_state> transfer::state_of(std::string upload) {
  if (uses_disk())
    co_return co_await parts_->uploads.state_of(std::move(upload));
  msg::upload_state out;
  out.why = not_ready();
  co_return out;
}

awaitable<msg::source_result> transfer::open_upload(std::string upload) {
  if (!uses_disk())
    co_return msg::source_result{not_ready(), nullptr, std::nullopt};
  if (parts_->pull.is_following(upload))
    co_return co_await parts_->pull.open_followed(std::move(upload));
  co_return co_await parts_->uploads.open(std::move(upload));
}

awaitable<std::uint64_t> transfer::may_send(std::string member, std::uint64_t wanted) {
  if (!uses_disk())
    co_return wanted;
  co_return co_await parts_->pull.pace().may_send(std::move(member), wanted);
}

awaitable<msg::file_refusal> transfer::abandon(std::string upload) {
  if (!uses_disk())
    co_return not_ready();
  co_return co_await parts_->uploads.abandon(std::move(upload));
}

/// The failed root is read only if no other member is likely to serve, because an open file prevents an unmount.
awaitable<msg::source_result> transfer::open_without_root(msg::blob what, bool here) {
  auto in_log = co_await parts_->reading.open(what);
  if (in_log.from)
    co_return in_log;
  const auto others = parts_->links.others();
  const auto is_complete = [](const msg::member_files& one) {
    return one.heard && !one.state.root_failed && one.state.missing == 0;
  };
  if (!root_hung_ && (here || std::ranges::none_of(others, is_complete))) {
    auto found = co_await readable_.open(config_, what.id);
    if (found.from)
      co_return found;
  }
  if (here || (others.empty() && !facts_.source))
    co_return msg::source_result{not_ready(), nullptr, std::nullopt};
  co_return parts_->pull.relay(what);
}

awaitable<msg::source_result> transfer::open(msg::blob what, bool here) {
  if (facts_.status.own.root_failed)
    co_return co_await open_without_root(what, here);
  const bool ready = co_await has_disk();
  if (!ready)
    co_return msg::source_result{not_ready(), nullptr, std::nullopt};
  auto found = co_await parts_->reading.open(what);
  if (!found.from && table_.is_held(what.id)) // somebody deleted it below .holdfast
    co_await parts_->care.doubt(what.id);
  if (!found.from && facts_.unreadable.contains(what.id))
    found.why = {msg::outcome::unavailable, "This node's copy cannot be read; check its disk and try again"};
  if (found.from || here)
    co_return found;
  if (facts_.setup->alone) {
    if (facts_.source && found.why.status == msg::outcome::not_found)
      found.why.text = "The content of this file is lost on this node, which fetches it as soon as a standby "
                       "has it. Start the standby, or upload the file again";
    else if (facts_.caught_up && found.why.status == msg::outcome::not_found)
      found.why.text = "The content of this file is lost: it is corrupt or missing on this node, which has "
                       "the only copy. Upload the file again, or delete it";
    co_return found;
  }
  co_return co_await parts_->pull.read_through(what);
}

awaitable<msg::file_refusal> transfer::fetch(msg::blob what) {
  if (!uses_disk())
    co_return not_ready();
  co_return co_await parts_->pull.bring(what);
}

awaitable<msg::unpacked_ptr> transfer::unpack(msg::unpack_wish_ptr wish) {
  auto out = std::make_shared<msg::unpacked>();
  if (uses_disk())
    *out = co_await parts_->unpack.unpack(std::move(wish));
  else
    out->why = not_ready();
  co_return out;
}

awaitable<bool> transfer::drawn(std::uint64_t index) {
  if (!uses_disk())
    co_return false;
  drawn_wanted_ = std::max(drawn_wanted_, index);
  poke();
  co_return co_await parts_->tree.drawn(index, steady::now() + drawn_patience);
}

awaitable<std::uint64_t> transfer::handled(std::uint64_t applied) {
  const auto until = steady::now() + view_patience;
  poke();
  while (parts_ && seen_.get() < applied && steady::now() < until && !facts_.closed)
    co_await seen_.changed(seen_.version(), until);
  if (!facts_.view || facts_.closed)
    co_return 0;
  const auto index = table_.handled(std::min(applied, seen_.get()));
  // Of a node that follows only what is synced counts: on that word small bodies leave the log of the active one.
  const auto settled = facts_.status.own.settled;
  const bool young = facts_.source && !facts_.source->is_standby &&
                     facts_.view->last_change(msg::bodies_prefix).value > settled;
  co_return young ? std::min(index, settled) : index;
}

awaitable<msg::files_status_ptr> transfer::status() {
  auto out = std::make_shared<msg::files_status>(facts_.status);
  if (facts_.view)
    table_.count(out->own);
  if (facts_.view && facts_.caught_up && !out->own.root_failed)
    out->missing = names_without_content(table_, *facts_.view, nullptr);
  if (out->own.root_failed)
    out->trouble = out->root_trouble;
  if (parts_) {
    out->others = parts_->links.others();
    out->receiving = parts_->uploads.copies();
  }
  co_return out;
}

awaitable<std::string> transfer::control(msg::file_operation verb, std::string path) {
  const bool needs_disk = verb != msg::file_operation::held;
  if (!parts_ || facts_.closed || !facts_.view || (needs_disk && !uses_disk()))
    co_return not_ready().text;
  const auto& setup = *facts_.setup;
  if (verb == msg::file_operation::verify)
    co_return co_await verify(path);
  if (verb == msg::file_operation::reload) { // drawing notices whether the corrupt content is an edited file
    co_await await_drawing(steady::now() + drawn_patience);
    if (!parts_->tree.edited().contains(path))
      co_return std::string();
    co_return co_await adopt(std::move(path), steady::now() + look_patience);
  }
  if (verb == msg::file_operation::held)
    co_return co_await is_held_by_majority(path);
  if (verb == msg::file_operation::look && (!setup.alone || setup.self.empty()))
    co_return std::string();
  if (!setup.alone && !setup.active)
    co_return "only the active member can adopt untracked files";
  const auto until =
      steady::now() + (verb == msg::file_operation::look ? steady::duration(look_patience) : adopt_patience);
  co_return co_await adopt(std::move(path), until);
}

/// Empty, or why not.
awaitable<std::string> transfer::is_held_by_majority(const std::string& digest) {
  const auto id = msg::parse_blob_id(digest);
  if (!id)
    co_return "invalid digest: " + digest;
  if (facts_.setup->alone)
    co_return std::string();
  const std::vector<msg::blob_id> ids{*id};
  const auto holders = co_await parts_->links.majority_of(ids, steady::now() + held_patience, false);
  co_return holders.empty() ? "no majority of the members has this content yet; try again" : std::string();
}

awaitable<std::string> transfer::verify(const std::string& path) {
  auto find = [view = facts_.view, path] { return content_below(*view, path); };
  auto ids = co_await config_.worker->run(work_lane::urgent, std::move(find));
  std::erase_if(ids, [this](const msg::blob_id& id) { return !table_.is_held(id); });
  const auto all = ids.size();
  const auto bad = co_await parts_->care.verify(ids);
  auto tree = co_await verify_tree(path);
  if (facts_.closed)
    co_return "the check was interrupted; see holdfast ha doctor, and try again";
  if (bad == 0)
    co_return tree;
  if (std::ranges::any_of(ids, [this](const msg::blob_id& id) { return facts_.unreadable.contains(id); }))
    co_return std::to_string(bad) + " of " + std::to_string(all) +
        " files could not be read or were corrupt; check the disk of the file root";
  const std::string remedy = facts_.setup->alone && !facts_.source
                                 ? "there is no other copy: upload the files again that ha doctor names"
                                 : "this member fetches them again from the others";
  co_return std::to_string(bad) + " of " + std::to_string(all) + " files were corrupt; " + remedy;
}

awaitable<bool> transfer::await_drawing(steady::time_point until) {
  runtime::timer pause(config_.executor);
  while (drawing_ || !facts_.caught_up || !facts_.moved.empty() || !changed_.empty()) {
    if (facts_.closed || steady::now() >= until)
      co_return false;
    poke();
    pause.expires_after(std::chrono::milliseconds(10));
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
  co_return !facts_.closed;
}

/// Pending changes are drawn first, so that they do not count as faults.
awaitable<std::string> transfer::verify_tree(std::string path) {
  const bool quiet = co_await await_drawing(steady::now() + std::chrono::seconds(30));
  if (!quiet)
    co_return "the file tree was not checked, because it is still being updated; try again";
  drawing_ = true;
  const std::shared_ptr<void> end(nullptr, [this](void*) { drawing_ = false; });
  co_return co_await parts_->tree.verify(std::move(path));
}

/// One at a time: two would give the same file its name. Whoever waits is served by the next one that looks there: every
/// list asks for it, and a file that is still being written takes seconds.
awaitable<std::string> transfer::adopt(std::string path, steady::time_point until) {
  const auto before = adoptions_;
  while (adopting_.get() && !facts_.closed && steady::now() < until)
    co_await adopting_.changed(adopting_.version(), until);
  if (facts_.closed)
    co_return not_ready().text;
  if (adopting_.get()) // whoever asked has left, and needs no turn of his own
    co_return "other files are being adopted; try again";
  if (adoptions_ != before && adopted_ == path)
    co_return adoption_trouble_;
  adopting_.set(true);
  const std::shared_ptr<void> end(nullptr, [this](void*) { adopting_.set(false); });
  ++adoptions_;
  adopted_ = path;
  adoption_trouble_.clear();
  adoption_trouble_ = co_await parts_->tree.adopt(std::move(path));
  co_return adoption_trouble_;
}

} // namespace holdfast::transfer
