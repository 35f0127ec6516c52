#include "etcd/range_encoder.hpp"

#include "etcd/limits.hpp"
#include "util/work_meter.hpp"

#include <google/protobuf/io/coded_stream.h>

namespace holdfast::etcd {

namespace {

using coded = google::protobuf::io::CodedOutputStream;

/// Appends protobuf fields with numbers below 16, or only measures them. gRPC needs the length of a message before its
/// first byte, which the generated classes can tell only from a copy of all values.
struct field_writer {
  std::string* out = nullptr;
  std::size_t size = 0;

  void tagged(int tag, std::uint64_t value) {
    const auto length = 1 + coded::VarintSize64(value);
    size += length;
    if (out == nullptr)
      return;
    std::array<std::uint8_t, 11> bytes{static_cast<std::uint8_t>(tag)};
    coded::WriteVarint64ToArray(value, &bytes[1]);
    out->append(reinterpret_cast<const char*>(bytes.data()), length);
  }
  void number(int field, std::int64_t value) {
    if (value != 0)
      tagged(field * 8, static_cast<std::uint64_t>(value));
  }
  void open(int field, std::size_t length) { tagged(field * 8 + 2, length); }
  void text(int field, std::string_view value) {
    if (value.empty())
      return;
    open(field, value.size());
    size += value.size();
    if (out != nullptr)
      out->append(value);
  }
  void fields_of(const key_version& one) {
    text(pb::KeyValue::kKeyFieldNumber, one.name);
    number(pb::KeyValue::kCreateRevisionFieldNumber, one.create_revision);
    number(pb::KeyValue::kModRevisionFieldNumber, one.mod_revision);
    number(pb::KeyValue::kVersionFieldNumber, one.version);
    text(pb::KeyValue::kValueFieldNumber, one.value);
    number(pb::KeyValue::kLeaseFieldNumber, one.lease);
  }
  void key(const key_version& one) {
    msg::work_meter::spend(4);
    field_writer measure;
    measure.fields_of(one);
    open(pb::RangeResponse::kKvsFieldNumber, measure.size);
    if (out != nullptr)
      fields_of(one);
    else
      size += measure.size;
  }
};

} // namespace

range_encoder::range_encoder(range_result result, pb::ResponseHeader header, options wanted)
    : result_(std::move(result)), header_(std::move(header)), options_(wanted) {
  field_writer measure;
  for (auto& one : result_.found) {
    kept_bytes_ += one.cost();
    if (options_.keys_only)
      one.value = {};
    measure.key(one);
  }
  bytes_ = measure.size;
  if (options_.how == encoding::grpc && !options_.streamed && bytes_ > INT32_MAX - limits::kib)
    throw status(code::resource_exhausted,
                 "the response would exceed gRPC's 2 GiB: ask for fewer keys at a time, or use RangeStream");
  if (kept_bytes_ <= options_.kept_bytes)
    return;
  positions_.reserve(result_.found.size());
  for (const auto& one : std::exchange(result_.found, {}))
    positions_.push_back(one.at);
  kept_bytes_ = 0;
}

key_version range_encoder::version_in(const keyspace& keys, std::size_t at) const {
  if (positions_.empty())
    return result_.found[at];
  msg::work_meter::spend(8);
  auto record = keys.head.cluster_id == header_.cluster_id()
                    ? keys.get(table::history, encode_position(positions_[at]))
                    : nullptr;
  if (!record)
    throw status(errors::compacted);
  auto out = decode_version(positions_[at], std::move(record));
  if (options_.keys_only)
    out.value = {};
  return out;
}

range_encoder::piece range_encoder::piece_at(std::size_t first, const keyspace& keys) const {
  constexpr std::size_t usual_bytes = 256 * limits::kib;
  const auto count = result_.found.size() + positions_.size();
  field_writer measure;
  std::vector<key_version> some;
  while (first + some.size() < count && measure.size < usual_bytes)
    measure.key(some.emplace_back(version_in(keys, first + some.size())));
  msg::work_meter::spend(measure.size / 64);
  const bool last = first + some.size() == count;
  return {options_.how == encoding::json ? json_piece(some, first == 0, last)
                                         : protobuf_piece(some, first == 0, last, measure.size),
          last ? std::nullopt : std::optional(first + some.size())};
}

std::string range_encoder::protobuf_piece(versions some, bool first, bool last, std::size_t size) const {
  std::string before; // the keys
  std::string after;
  if (last || !options_.streamed) {
    field_writer{&before}.text(pb::RangeResponse::kHeaderFieldNumber, header_.SerializeAsString());
    field_writer{&after}.number(pb::RangeResponse::kMoreFieldNumber, result_.more ? 1 : 0);
    field_writer{&after}.number(pb::RangeResponse::kCountFieldNumber, result_.count);
  }
  std::string out;
  out.reserve(size + before.size() + after.size() + 16);
  if (first || options_.streamed) {
    const auto length = before.size() + (options_.streamed ? size : bytes_) + after.size();
    std::string wrapper;
    if (options_.streamed)
      field_writer{&wrapper}.open(pb::RangeStreamResponse::kRangeResponseFieldNumber, length);
    for (const auto shift : {32U, 24U, 16U, 8U, 0U}) // gRPC's prefix: not compressed, and the length
      out.push_back(static_cast<char>(std::uint64_t{wrapper.size() + length} >> shift));
    out.append(wrapper).append(before);
  }
  for (const auto& one : some)
    field_writer{&out}.key(one);
  if (last)
    out += after;
  return out;
}

std::string range_encoder::json_piece(versions some, bool first, bool last) const {
  pb::RangeResponse part;
  if (first)
    *part.mutable_header() = header_;
  for (const auto& one : some)
    response_writer().copy(one, *part.add_kvs());
  part.set_more(last && result_.more);
  part.set_count(last ? result_.count : 0);
  auto out = encode(part, encoding::json, false);
  // Fields are in the order of their numbers, and only the list of keys has brackets.
  if (!last)
    out.erase(out.rfind(']'));
  if (!first)
    out.erase(0, out.find('[')).front() = ',';
  return out;
}

} // namespace holdfast::etcd
