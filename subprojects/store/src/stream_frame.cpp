#include "store/stream_frame.hpp"

#include "util/wire.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>

namespace holdfast::msg {

namespace {

constexpr std::size_t longest_stream_text = 1024;
constexpr std::size_t longest_history = std::size_t{64} << 10;
constexpr std::size_t longest_payload = std::size_t{8} << 20;
constexpr std::uint64_t most_stream_entries = 65'536;
/// No more stands beside the payload of an entry, or beside their list.
constexpr std::size_t around_stream_payload = 16;

// The fields of a frame are named once, in each_stream_field(). What differs between writing and reading is in these two.

class stream_writer {
public:
  explicit stream_writer(wire_writer& out) : out_(out) {}
  void byte(const std::uint8_t& value) { out_.u8(value); }
  void fixed(const std::uint32_t& value) { out_.u32(value); }
  void fixed(const std::uint64_t& value) { out_.u64(value); }
  void flag(const bool& value) { out_.u8(value ? 1 : 0); }
  void signed_number(const std::int64_t& value) { out_.zigzag(value); }
  void short_number(const std::uint64_t& value) { out_.varint(value); }
  void text(const std::string& value, std::size_t) { out_.text(value); }
  template <class Word>
  void word(const Word& value, Word, Word) {
    out_.u8(static_cast<std::uint8_t>(value));
  }
  void digest(const blob_id& id) { out_.raw(std::as_bytes(std::span(id.sha256))); }
  void list(const std::vector<logged_entry>& all) {
    std::size_t bytes = around_stream_payload;
    for (const auto& one : all)
      bytes += around_stream_payload + (one.payload ? one.payload->size() : 0);
    out_.reserve(bytes);
    out_.varint(all.size());
    for (const auto& one : all) {
      out_.u64(one.term);
      out_.u8(one.kind);
      out_.text(one.payload ? std::string_view(*one.payload) : std::string_view());
    }
  }

private:
  wire_writer& out_;
};

class stream_reader {
public:
  explicit stream_reader(wire_reader& in) : in_(in) {}
  void byte(std::uint8_t& value) { value = in_.u8(); }
  void fixed(std::uint32_t& value) { value = in_.u32(); }
  void fixed(std::uint64_t& value) { value = in_.u64(); }
  void flag(bool& value) {
    const auto read = in_.u8();
    if (read > 1)
      in_.refuse();
    value = read == 1;
  }
  void signed_number(std::int64_t& value) { value = in_.zigzag(); }
  void short_number(std::uint64_t& value) { value = in_.varint(); }
  void text(std::string& value, std::size_t limit) { value = in_.text(limit); }
  template <class Word>
  void word(Word& value, Word lowest, Word highest) {
    const auto read = in_.u8();
    if (read < static_cast<std::uint8_t>(lowest) || read > static_cast<std::uint8_t>(highest))
      return in_.refuse();
    value = static_cast<Word>(read);
  }
  void digest(blob_id& id) {
    const auto bytes = in_.raw(id.sha256.size());
    std::ranges::transform(bytes, id.sha256.begin(),
                           [](std::byte one) { return std::to_integer<std::uint8_t>(one); });
  }
  void list(std::vector<logged_entry>& all) {
    const auto count = in_.varint_up_to(most_stream_entries);
    for (std::uint64_t i = 0; i < count && in_.ok(); ++i) {
      auto& one = all.emplace_back();
      one.term = in_.u64();
      one.kind = in_.u8();
      one.payload = std::make_shared<const std::string>(in_.text(longest_payload));
    }
  }

private:
  wire_reader& in_;
};

template <class Epoch, class Field>
void epoch_fields(Epoch& which, Field& field) {
  field.fixed(which.number), field.text(which.node, longest_stream_text);
}

template <class Frame, class Field>
void each_source_field(Frame& f, Field& field) {
  using kind = std::remove_const_t<Frame>;
  if constexpr (std::is_same_v<kind, stream::welcome>) {
    field.byte(f.version), field.text(f.node, longest_stream_text),
        field.text(f.cluster, longest_stream_text);
    epoch_fields(f.now, field);
    field.fixed(f.last), field.fixed(f.first), field.flag(f.counted), field.text(f.history, longest_history);
  } else if constexpr (std::is_same_v<kind, stream::base>) {
    field.fixed(f.generation), field.fixed(f.index), field.fixed(f.term), field.fixed(f.file_bytes);
  } else if constexpr (std::is_same_v<kind, stream::piece>) {
    field.fixed(f.offset), field.text(f.bytes, stream_piece_bytes);
  } else if constexpr (std::is_same_v<kind, stream::entries>) {
    epoch_fields(f.now, field);
    field.fixed(f.first), field.list(f.what), field.fixed(f.chain);
  } else if constexpr (std::is_same_v<kind, stream::live>) {
    field.fixed(f.index);
  } else if constexpr (std::is_same_v<kind, stream::beat>) {
    epoch_fields(f.now, field);
    field.fixed(f.last), field.signed_number(f.time_ms);
  } else if constexpr (std::is_same_v<kind, stream::yield>) {
    epoch_fields(f.now, field);
    field.fixed(f.last), field.fixed(f.chain);
  } else if constexpr (std::is_same_v<kind, stream::bye>) {
    field.word(f.code, bye_code::stopping, bye_code::behind), field.text(f.text, longest_stream_text);
  } else {
    static_assert(std::is_same_v<kind, stream::fetch>);
    field.digest(f.what.id), field.short_number(f.what.size);
  }
}

template <class Frame, class Field>
void each_stream_field(Frame& f, Field field) {
  using kind = std::remove_const_t<Frame>;
  if constexpr (std::is_same_v<kind, stream::hello>) {
    field.byte(f.version), field.text(f.node, longest_stream_text), field.text(f.ha_id, longest_stream_text);
    field.word(f.purpose, stream_purpose::standby, stream_purpose::backup);
    epoch_fields(f.seen, field);
    epoch_fields(f.own, field);
    field.fixed(f.last), field.fixed(f.term), field.fixed(f.chain), field.fixed(f.commands);
    field.fixed(f.contents), field.fixed(f.generation);
  } else if constexpr (std::is_same_v<kind, stream::ack>) {
    epoch_fields(f.now, field);
    field.fixed(f.on_disk), field.fixed(f.applied), field.fixed(f.files);
  } else if constexpr (std::is_same_v<kind, stream::take>) {
    epoch_fields(f.now, field);
    field.flag(f.force);
  } else if constexpr (std::is_same_v<kind, stream::held>) {
    field.digest(f.what);
  } else if constexpr (std::is_same_v<kind, stream::capacity>) {
    field.fixed(f.memory);
    field.fixed(f.disk);
  } else {
    each_source_field(f, field);
  }
}

template <std::size_t Kind = 0>
std::optional<stream_frame> read_stream(std::uint8_t type, wire_reader& in) {
  if constexpr (Kind < std::variant_size_v<stream_frame>) {
    using frame = std::variant_alternative_t<Kind, stream_frame>;
    if (type != frame::type)
      return read_stream<Kind + 1>(type, in);
    frame out;
    each_stream_field(out, stream_reader(in));
    if (in.ok() && in.at_end())
      return out;
  }
  return std::nullopt;
}

} // namespace

std::string encode_stream(const stream_frame& frame) {
  byte_buffer bytes;
  wire_writer out(bytes);
  const auto write = [&](const auto& one) {
    out.u8(one.type);
    each_stream_field(one, stream_writer(out));
  };
  std::visit(write, frame);
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::optional<stream_frame> decode_stream(std::string_view message) {
  if (message.size() > most_stream_message)
    return std::nullopt;
  wire_reader in(as_bytes(message));
  const auto type = in.u8();
  if (!in.ok())
    return std::nullopt;
  return read_stream(type, in);
}

} // namespace holdfast::msg
