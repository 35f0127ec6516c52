// What `holdfast actors inspect` shows of this folder's actors.
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/transfer/transfer_parts.hpp"

namespace holdfast::transfer {

void transfer::describe_state(runtime::actor_state& out) const {
  const auto& status = facts_.status;
  auto own = status.own;
  table_.count(own);
  out.add("files", "{} names, {} bytes", own.names, own.bytes);
  out.add("missing", "{} files, {} bytes, arriving at {} bytes/s", own.missing, own.missing_bytes,
          status.pull_rate);
  if (own.root_failed)
    out.waits_for({"the file root:", nullptr, {}, status.root_trouble});
  if (parts_) {
    parts_->uploads.describe_state(out);
    parts_->pull.describe_state(out);
  }
  if (own.missing > 0 && !status.trouble.empty())
    out.waits_for({"missing files:", nullptr, {}, status.trouble});
}

void upload_book::describe_state(runtime::actor_state& out) const {
  for (const auto& [id, one] : uploads_) {
    if (one->ended)
      continue;
    const auto name =
        one->wish.prefix.substr(one->wish.prefix.starts_with('_') ? 1 : 0) + "/" + one->wish.key;
    out.add("upload " + name, "{} of {} bytes from {}", one->arrived,
            one->wish.length ? std::to_string(*one->wish.length) : "unknown", one->wish.principal);
    if (!one->busy.get() && !one->what)
      out.waits_for(
          {"the client", nullptr, {}, fmt::format("{} to send more of {}", one->wish.principal, name)},
          runtime::clock::now() - one->touched);
  }
}

void puller::describe_state(runtime::actor_state& out) const {
  constexpr std::size_t digest_digits = 12;
  for (const auto& [id, one] : copies_)
    out.add("copy " + one->part.substr(0, digest_digits), "{} of {} bytes from {}", one->to->bytes,
            one->wish.length.value_or(0), one->from);
  for (const auto& [id, one] : follows_)
    out.add("copy of an upload", "{} bytes from {}", one->to->bytes, one->from);
}

} // namespace holdfast::transfer
