#include "actors/etcd/writes/pipeline.hpp"

#include "actors/audit/trail.hpp"
#include "actors/etcd/call_records.hpp"
#include "store/proposal_ids.hpp"
#include "util/wall_clock.hpp"

namespace holdfast::etcd {

msg::transaction_ptr transaction_of(const keyspace& keys, msg::proposal_id proposal) {
  auto tx = std::make_shared<msg::transaction>(keys.to_transaction());
  tx->principal = "etcd";
  tx->time = {msg::wall_ms()};
  tx->proposal = proposal;
  return tx;
}

keyspace pipeline::keys_after(const store_state& applied) const {
  auto keys = applied.keys;
  for (const auto& one : batches_) {
    if (one->proposal != 0)
      keys.continue_after(one->keys, one->proposal);
  }
  return keys;
}

runtime::clock::time_point pipeline::ready_at() const {
  // The writes of the API port wait behind these bytes.
  constexpr std::size_t most_bytes = 3 * limits::mib;
  std::size_t bytes = 0;
  for (const auto& one : batches_)
    bytes += one->keys->save().bytes;
  return bytes < most_bytes ? pacer_.ready_at() : runtime::clock::time_point::max();
}

void pipeline::submit(keyspace keys, const std::vector<call_ptr>& calls,
                      std::set<std::int64_t> granted_leases) {
  const auto own = std::make_shared<batch>();
  own->proposal = keys.has_changes() ? msg::fresh_proposal_id() : 0;
  auto tx = own->proposal != 0 ? transaction_of(keys, own->proposal) : nullptr;
  own->keys = std::move(keys).into_proposed();
  own->granted_leases = std::move(granted_leases);
  batch_ptr last_write;
  for (const auto& one : batches_) {
    if (!tx && one->proposal != 0)
      last_write = one;
  }
  shared_.start_task("sequencer", commit(own, std::move(last_write), std::move(tx), calls));
  pacer_.begin(runtime::clock::now());
  batches_.push_back(own);
}

pipeline::batch_ptr pipeline::pop_ended() {
  if (batches_.empty() || !batches_.front()->outcome.get())
    return nullptr;
  auto ended = std::move(batches_.front());
  batches_.pop_front();
  return ended;
}

runtime::task pipeline::await_writes() {
  const auto deadline = runtime::clock::now() + call_patience;
  const std::vector<batch_ptr> open(batches_.begin(), batches_.end());
  for (const auto& one : open) {
    co_await one->outcome.changed(0, deadline);
    if (!one->outcome.get())
      throw status(errors::timed_out);
  }
}

boost::asio::awaitable<msg::write_result> pipeline::confirm(const batch& own, batch_ptr last_write) {
  const auto current = co_await shared_.source.confirmed(runtime::clock::now() + call_patience);
  if (last_write)
    co_await last_write->outcome.changed(0, runtime::clock::time_point::max());
  const auto& head = own.keys->head;
  const bool holds = current && current->keys.head.cluster_id == head.cluster_id &&
                     current->keys.head.term == head.term &&
                     (!last_write || last_write->outcome.get() == msg::write_status::applied);
  msg::write_result result;
  result.status = holds ? msg::write_status::applied : msg::write_status::conflict;
  co_return result;
}

runtime::task pipeline::commit(batch_ptr own, batch_ptr last_write, msg::transaction_ptr tx,
                               std::vector<call_ptr> calls) {
  const auto began = runtime::clock::now();
  msg::write_result written;
  try {
    auto deciding = tx ? shared_.parts.store->write(std::move(tx)) : confirm(*own, std::move(last_write));
    written = co_await std::move(deciding);
  } catch (const std::bad_alloc&) {
    written.status = msg::write_status::unknown;
  }
  pacer_.end(runtime::clock::now() - began);
  own->index = written.index;
  own->outcome.set(written.status);
  ends.set(true);
  queue_.changes.set(true);
  if (written.status == msg::write_status::applied)
    co_await release(*own, calls);
  else if (written.status == msg::write_status::unknown)
    queue_.fail_unknown(calls);
  else if (!shared_.role.is_active() || own->proposal == 0)
    queue_.put_back(calls, errors::no_leader);
  else if (written.status ==
           msg::write_status::conflict) // usually the batch before has been refused or delayed
    queue_.put_back(calls);
  else
    queue_.put_back(calls, status(code::unavailable, "the request was not done: " + written.reason));
}

runtime::task pipeline::release(const batch& own, const std::vector<call_ptr>& calls) {
  for (const auto& call : calls) {
    call->result.set_index(call->changed_keys ? own.index : 0);
    if (call->changed_keys && !call->audited.empty())
      audit::record(audit_entry_of(*call, true, shared_.role.routing()));
    if (!own.keys->deferred.empty() && call == calls.back()) {
      call->is_deleting = true;
      call->result.set_revision(own.keys->head.revision + 1);
      const auto finished = co_await shared_.source.reached(call->result.cluster_id(),
                                                            call->result.revision(), deletion_patience);
      if (!finished)
        call->set_error(errors::timed_out);
    }
    shared_.traces.note(*call, false);
    call->complete();
  }
}

} // namespace holdfast::etcd
