#include "actors/api/events/missed_keys.hpp"

#include "objects/kinds.hpp"
#include "store/entry_kinds.hpp"

#include <span>
#include <variant>

namespace holdfast::api {

bool missed_keys::add(const msg::log_piece& piece) {
  if (piece.gone)
    return false;
  for (const auto& entry : piece.entries) {
    if (whole())
      break;
    next_ = entry.index.value + 1;
    if (!entry.payload || entry.kind != static_cast<std::uint8_t>(msg::entry_kind::command))
      continue;
    bytes_ += entry.payload->size();
    if (bytes_ > most_bytes)
      return false;
    const auto decoded = msg::decode_entry(entry.kind, std::as_bytes(std::span{*entry.payload}));
    const auto* written = std::get_if<msg::transaction>(&decoded.command);
    if (decoded.error != msg::codec_error::none || written == nullptr)
      return false;
    for (const auto& one : written->mutations) {
      if (one.prefix == "users" || one.prefix == "roles" || one.prefix == "tenants")
        return false;
      if (find_kind(one.prefix) != nullptr)
        keys_.emplace(one.prefix, one.key);
      if (keys_.size() > most_keys)
        return false;
    }
  }
  return true;
}

} // namespace holdfast::api
