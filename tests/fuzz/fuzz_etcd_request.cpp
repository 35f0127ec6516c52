// The input is a request body: its first byte selects gRPC or JSON, and its messages are pb::Request. Each must be refused
// with a status or leave the keyspace consistent.
#include "etcd/codec.hpp"
#include "etcd/limits.hpp"
#include "subprojects/etcd/tests/test_keyspace.hpp"
#include "tests/fuzz/seeds.hpp"

namespace holdfast::etcd::testing {
namespace {

void require_counters(test_keyspace& space) {
  const auto keys = space.keys();
  std::vector<key_version> found;
  const std::string_view zero("\0", 1);
  collect_range(keys, {zero, zero}, newest_revision, SIZE_MAX, found);
  std::uint64_t bytes = 0;
  std::size_t leased = 0;
  for (const auto& one : found) {
    bytes += one.cost();
    leased += one.lease != 0 ? 1 : 0;
  }
  fuzz::require(found.size() == keys.head.keys && bytes == keys.head.live_bytes && bytes <= keys.head.bytes);
  fuzz::require(leased == space.count(table::lease_keys) && keys.head.leases == space.count(table::leases));
}

void run_fuzzed_message(test_keyspace& space, std::string_view bytes, encoding how) {
  try {
    pb::Request request;
    decode(bytes, how, request);
    validate(request);
    auto batch = space.keys();
    const auto response = space.add(batch, request);
    fuzz::require(classify(request) == request_class::sequenced || !batch.has_changes());
    fuzz::require(!encode(*response, how, false).empty());
    space.commit(batch);
  } catch (const status& error) {
    fuzz::require(!error.ok() && grpc_message_of(error).find('\n') == std::string::npos);
  }
  space.pass(std::chrono::seconds(1));
  require_counters(space);
}

} // namespace
} // namespace holdfast::etcd::testing

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast::etcd;
  if (size == 0)
    return 0;
  const google::protobuf::LogSilencer quiet;
  const auto how = data[0] % 2 == 0 ? encoding::grpc : encoding::json;
  std::string_view body(reinterpret_cast<const char*>(data) + 1, size - 1);
  testing::test_keyspace space(2000);
  try {
    while (const auto span = find_message(body, true, how, limits::grpc_message)) {
      holdfast::fuzz::require(span->begin <= span->end && span->end <= body.size() && span->end > 0);
      testing::run_fuzzed_message(space, body.substr(span->begin, span->end - span->begin), how);
      body.remove_prefix(span->end);
    }
  } catch (const status& error) {
    holdfast::fuzz::require(!error.ok());
  }
  return 0;
}

std::vector<std::vector<std::uint8_t>> holdfast::fuzz::seeds() {
  using namespace holdfast::etcd;
  const std::string nested =
      R"(txn {compare {key: 'a' target: MOD mod_revision: 2} success {request_put {key: 'b'}}
      success {request_txn {success {request_delete_range {key: 'a' prev_kv: true}}}} failure {request_txn {}}})";
  const std::string imported = R"(import_step {id: 1 step: ADD leases {ID: 1 TTL: 2}
      kvs {key: 'a' version: 1 create_revision: 2 mod_revision: 2 lease: 1}})";
  const std::vector<std::vector<std::string>> scripts{
      {"put {key: 'a' value: '}'}", "range {key: 'a' range_end: 'z' limit: 1 sort_target: MOD revision: 2}"},
      {"lease_grant {ID: 1 TTL: 3}", "put {key: 'a' lease: 1}",
       "put {key: 'a' ignore_lease: true prev_kv: true}", "lease_keep_alive {ID: 1}",
       "lease_time_to_live {ID: 1 keys: true}", "lease_revoke {ID: 1}", "lease_leases {}"},
      {"put {key: 'a'}", nested, "compact {revision: 3}", "delete_range {key: 'a' range_end: 'c'}",
       "range {key: 'b'}"},
      {"import_step {id: 1 step: BEGIN}", imported, "import_step {id: 1 step: FINISH revision: 9}",
       "announce {consensus_id: 'x' port: 1}", "put {key: 'a'}"}};
  std::vector<std::vector<std::uint8_t>> all;
  for (const auto how : {encoding::grpc, encoding::json}) {
    for (const auto& script : scripts) {
      std::string body(1, static_cast<char>(how));
      for (const auto& text : script)
        body += encode(testing::from_text<pb::Request>(text), how, false);
      all.emplace_back(body.begin(), body.end());
    }
  }
  return all;
}
