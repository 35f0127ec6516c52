#include "store/transaction_codec.hpp"

#include "store/delta/text_delta.hpp"
#include "store/key_limit.hpp"

#include <algorithm>

namespace holdfast::msg {
namespace {

constexpr std::uint8_t format_version = 1;
constexpr std::uint8_t what_delete = 0;
constexpr std::uint8_t what_put = 1;
constexpr std::uint8_t what_delta = 2;
/// The least a precondition or mutation can take: two one-letter texts and a byte.
constexpr std::size_t smallest_operation = 5;

bool known(expectation expect) {
  return expect == expectation::absent || expect == expectation::exists || expect == expectation::revision;
}

codec_error check_name(const std::string& prefix, const std::string& key, const transaction_limits& limits) {
  if (prefix.empty() || key.empty())
    return codec_error::malformed;
  if (prefix.size() > limits.prefix || key.size() > key_limit(prefix, limits))
    return codec_error::over_limit;
  return codec_error::none;
}

/// The objects that deltas describe count against the limits as if they were logged whole.
codec_error check_deltas(const transaction& tx, const transaction_limits& limits) {
  std::size_t total = 0;
  for (const auto& m : tx.mutations) {
    if (m.delta.empty())
      continue;
    const auto size = delta_result_size(m.delta);
    if (!size || !m.json || !m.json->empty() || m.prefix.starts_with('_'))
      return codec_error::malformed;
    total += *size;
    if (std::max(*size, m.delta.size()) > limits.json || total > limits.total)
      return codec_error::over_limit;
  }
  return codec_error::none;
}

codec_error check_parts(const transaction& tx, const transaction_limits& limits) {
  for (const auto& p : tx.preconditions) {
    if (const auto error = check_name(p.prefix, p.key, limits); error != codec_error::none)
      return error;
    if (!known(p.expect) || (p.expect == expectation::revision && p.rev.value == 0))
      return codec_error::malformed;
  }
  for (const auto& m : tx.mutations) {
    if (const auto error = check_name(m.prefix, m.key, limits); error != codec_error::none)
      return error;
    if (m.json && m.json->size() > limits.json)
      return codec_error::over_limit;
  }
  return check_deltas(tx, limits);
}

/// Values go straight to `append`. The fields between them pass through a small buffer.
template <class Append>
void write(const transaction& tx, const Append& append) {
  constexpr std::size_t usual_fields = 256;
  byte_buffer fields;
  wire_writer w{fields};
  w.reserve(usual_fields);
  const auto write_value = [&](std::string_view value) {
    w.varint(value.size());
    append(fields);
    fields.clear();
    append(as_bytes(value));
  };
  w.u8(format_version);
  w.text(tx.idempotency_key);
  w.text(tx.principal);
  w.zigzag(tx.time.ms);
  w.varint(tx.preconditions.size());
  for (const auto& p : tx.preconditions) {
    w.text(p.prefix);
    w.text(p.key);
    w.u8(static_cast<std::uint8_t>(p.expect));
    if (p.expect == expectation::revision)
      w.varint(p.rev.value);
  }
  w.varint(tx.mutations.size());
  for (const auto& m : tx.mutations) {
    w.text(m.prefix);
    w.text(m.key);
    w.u8(!m.delta.empty() ? what_delta : m.json ? what_put : what_delete);
    if (m.json)
      write_value(m.delta.empty() ? std::string_view(*m.json) : m.delta);
  }
  if (!tx.idempotency_key.empty()) {
    w.u16(tx.answer.status);
    write_value(tx.answer.body);
  }
  append(fields);
}

/// An upper bound of the encoding's size, so that the buffer grows once. It is close, because the log keeps that buffer.
std::size_t size_bound(const transaction& tx) {
  constexpr std::size_t fixed = 32;
  constexpr std::size_t per_operation = 16;
  std::size_t sum = fixed + tx.idempotency_key.size() + tx.principal.size() + tx.answer.body.size();
  for (const auto& p : tx.preconditions)
    sum += per_operation + p.prefix.size() + p.key.size();
  for (const auto& m : tx.mutations)
    sum += per_operation + m.prefix.size() + m.key.size() + (m.json ? m.json->size() : 0) + m.delta.size();
  return sum;
}

template <class Buffer>
codec_error encode_into(const transaction& tx, Buffer& out, const transaction_limits& limits) {
  if (const auto error = check(tx, limits); error != codec_error::none)
    return error;
  const std::size_t start = out.size();
  out.reserve(std::max(out.capacity(), start + size_bound(tx)));
  write(tx, [&out](byte_view bytes) {
    if constexpr (std::is_same_v<Buffer, std::string>)
      out.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    else
      out.insert(out.end(), bytes.begin(), bytes.end());
  });
  if (out.size() - start <= limits.total)
    return codec_error::none;
  out.resize(start);
  return codec_error::over_limit;
}

std::string name(wire_reader& r, std::size_t limit) {
  const std::string_view text = r.text(limit);
  if (text.empty())
    r.refuse();
  return std::string{text};
}

precondition read_precondition(wire_reader& r, const transaction_limits& limits) {
  precondition p;
  p.prefix = name(r, limits.prefix);
  p.key = name(r, key_limit(p.prefix, limits));
  p.expect = static_cast<expectation>(r.u8());
  if (!known(p.expect))
    r.refuse();
  if (p.expect == expectation::revision) {
    p.rev.value = r.varint();
    if (p.rev.value == 0)
      r.refuse();
  }
  return p;
}

mutation read_mutation(wire_reader& r, const transaction_limits& limits, const std::shared_ptr<const void>& owner) {
  mutation m;
  m.prefix = name(r, limits.prefix);
  m.key = name(r, key_limit(m.prefix, limits));
  const std::uint8_t what = r.u8();
  if (what == what_put) {
    const auto value = r.text(limits.json);
    m.json = owner ? shared_text(value, owner) : shared_text(std::string(value));
  } else if (what == what_delta) {
    m.json.emplace();
    m.delta = name(r, limits.json);
  } else if (what != what_delete) {
    r.refuse();
  }
  return m;
}

/// How many operations follow. A count that the rest of the input cannot hold is refused before memory is set
/// aside for it.
std::size_t read_count(wire_reader& r, const transaction_limits& limits) {
  const auto count = static_cast<std::size_t>(r.varint_up_to(limits.operations));
  if (count <= r.remaining() / smallest_operation)
    return count;
  static_cast<void>(r.raw(r.remaining() + 1));
  return 0;
}

} // namespace

const char* to_string(codec_error error) {
  switch (error) {
  case codec_error::none:
    return "no error";
  case codec_error::short_input:
    return "the input ends in the middle of a field";
  case codec_error::malformed:
    return "the input contains an invalid value";
  case codec_error::over_limit:
    return "a count or a length is above its limit";
  case codec_error::unknown_version:
    return "the format version is not known to this program";
  case codec_error::trailing_bytes:
    return "bytes follow the last field";
  }
  return "unknown error";
}

codec_error to_codec_error(wire_fault fault) {
  switch (fault) {
  case wire_fault::none:
    return codec_error::none;
  case wire_fault::short_input:
    return codec_error::short_input;
  case wire_fault::malformed:
    return codec_error::malformed;
  case wire_fault::over_limit:
    return codec_error::over_limit;
  }
  return codec_error::malformed;
}

codec_error check(const transaction& tx, const transaction_limits& limits) {
  if (tx.preconditions.size() > limits.operations || tx.mutations.size() > limits.operations ||
      tx.idempotency_key.size() > limits.idempotency_key || tx.principal.size() > limits.principal ||
      tx.answer.body.size() > limits.answer)
    return codec_error::over_limit;
  if (tx.idempotency_key.empty() && (tx.answer.status != 0 || !tx.answer.body.empty()))
    return codec_error::malformed;
  return check_parts(tx, limits);
}

codec_error encode(const transaction& tx, byte_buffer& out, const transaction_limits& limits) {
  return encode_into(tx, out, limits);
}

codec_error encode(const transaction& tx, std::string& out, const transaction_limits& limits) {
  return encode_into(tx, out, limits);
}

decoded_transaction decode_transaction(byte_view in, const transaction_limits& limits,
                                       const std::shared_ptr<const void>& owner) {
  decoded_transaction result;
  if (in.size() > limits.total)
    return {codec_error::over_limit, {}};
  wire_reader r{in};
  const std::uint8_t version = r.u8();
  if (r.ok() && version != format_version)
    return {codec_error::unknown_version, {}};
  transaction& tx = result.tx;
  tx.idempotency_key = r.text(limits.idempotency_key);
  tx.principal = r.text(limits.principal);
  tx.time.ms = r.zigzag();
  const std::size_t preconditions = read_count(r, limits);
  tx.preconditions.reserve(preconditions);
  for (std::size_t i = 0; i < preconditions && r.ok(); ++i)
    tx.preconditions.push_back(read_precondition(r, limits));
  const std::size_t mutations = read_count(r, limits);
  tx.mutations.reserve(mutations);
  for (std::size_t i = 0; i < mutations && r.ok(); ++i)
    tx.mutations.push_back(read_mutation(r, limits, owner));
  if (!tx.idempotency_key.empty()) {
    tx.answer.status = r.u16();
    tx.answer.body = r.text(limits.answer);
  }
  result.error = to_codec_error(r.fault());
  if (result.error == codec_error::none && !r.at_end())
    result.error = codec_error::trailing_bytes;
  if (result.error == codec_error::none)
    result.error = check_deltas(tx, limits);
  if (result.error != codec_error::none)
    tx = {};
  return result;
}

} // namespace holdfast::msg
