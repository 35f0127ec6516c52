#include "actors/transfer/links/files_frame.hpp"

#include "util/wire.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>

namespace holdfast::transfer {

namespace {

constexpr std::uint8_t frame_version = 1;
constexpr std::size_t longest_text = 1024; ///< ids, users and keys of the store

/// The fields of a frame, written and read by the same functions below: what differs is in these two.
class frame_writer {
public:
  explicit frame_writer(msg::wire_writer& out) : out_(out) {}
  void operator()(const std::uint64_t& value) { out_.varint(value); }
  void operator()(const bool& value) { out_.u8(value ? 1 : 0); }
  void operator()(const std::string& value) { out_.text(value); }
  void operator()(const msg::blob_id& id) { out_.raw(std::as_bytes(std::span(id.sha256))); }
  template <class T>
  void operator()(const std::optional<T>& value) {
    (*this)(value.has_value());
    if (value)
      (*this)(*value);
  }
  void operator()(const std::vector<msg::blob_id>& ids) {
    out_.varint(ids.size());
    for (const auto& id : ids)
      (*this)(id);
  }

private:
  msg::wire_writer& out_;
};

class frame_reader {
public:
  explicit frame_reader(msg::wire_reader& in) : in_(in) {}
  void operator()(std::uint64_t& value) { value = in_.varint(); }
  void operator()(bool& value) {
    const auto byte = in_.u8();
    if (byte > 1)
      in_.refuse();
    value = byte == 1;
  }
  void operator()(std::string& value) { value = in_.text(longest_text); }
  void operator()(msg::blob_id& id) {
    const auto bytes = in_.raw(id.sha256.size());
    std::ranges::transform(bytes, id.sha256.begin(),
                           [](std::byte one) { return std::to_integer<std::uint8_t>(one); });
  }
  template <class T>
  void operator()(std::optional<T>& value) {
    bool there = false;
    (*this)(there);
    if (there && in_.ok())
      (*this)(value.emplace());
  }
  void operator()(std::vector<msg::blob_id>& ids) {
    const auto count = in_.varint_up_to(most_frame_blobs);
    for (std::uint64_t i = 0; i < count && in_.ok(); ++i)
      (*this)(ids.emplace_back());
  }

private:
  msg::wire_reader& in_;
};

template <class Frame, class Field>
void each_field(Frame& frame, Field field) {
  using kind = std::remove_const_t<Frame>;
  if constexpr (std::is_same_v<kind, frames::state> || std::is_same_v<kind, frames::root_failed>) {
    auto& what = frame.what;
    field(what.free_bytes), field(what.names), field(what.bytes), field(what.missing);
    field(what.missing_bytes), field(what.settled), field(what.full);
  } else if constexpr (std::is_same_v<kind, frames::offer>) {
    field(frame.upload), field(frame.principal), field(frame.prefix), field(frame.key);
    field(frame.length), field(frame.expected), field(frame.resumable), field(frame.from);
  } else if constexpr (std::is_same_v<kind, frames::whole>) {
    field(frame.upload), field(frame.what.id), field(frame.what.size);
  } else if constexpr (std::is_same_v<kind, frames::held> || std::is_same_v<kind, frames::who>) {
    field(frame.ids);
  } else if constexpr (std::is_same_v<kind, frames::drop>) {
    field(frame.upload);
  } else if constexpr (std::is_same_v<kind, frames::doubt> || std::is_same_v<kind, frames::damaged>) {
    field(frame.id);
  } else if constexpr (std::is_same_v<kind, frames::unpack>) {
    field(frame.archive.id), field(frame.archive.size);
  } else if constexpr (std::is_same_v<kind, frames::progress>) {
    field(frame.upload), field(frame.bytes);
  } else {
    field(frame.stamp_us); // probe and echo
  }
}

template <std::size_t Kind = 0>
std::optional<files_frame> read_kind(std::size_t wanted, msg::wire_reader& in) {
  if constexpr (Kind < std::variant_size_v<files_frame>) {
    if (wanted != Kind)
      return read_kind<Kind + 1>(wanted, in);
    std::variant_alternative_t<Kind, files_frame> out;
    each_field(out, frame_reader(in));
    if (in.ok() && in.at_end())
      return out;
  }
  return std::nullopt;
}

} // namespace

std::string encode_frame(const files_frame& frame) {
  msg::byte_buffer bytes;
  msg::wire_writer out(bytes);
  out.u8(frame_version);
  out.u8(static_cast<std::uint8_t>(frame.index() + 1));
  std::visit([&](const auto& one) { each_field(one, frame_writer(out)); }, frame);
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::optional<files_frame> decode_frame(std::string_view body) {
  if (body.size() > most_frame_bytes)
    return std::nullopt;
  msg::wire_reader in(msg::as_bytes(body));
  const auto version = in.u8();
  const auto kind = in.u8();
  if (!in.ok() || version != frame_version || kind == 0)
    return std::nullopt;
  return read_kind(kind - std::size_t{1}, in);
}

} // namespace holdfast::transfer
