// A machine as the steps of a job see it. They neither read nor change its params, which are copied as text. Pure.
#pragma once

#include "objects/object_records.hpp"
#include "objects/query/projection.hpp"

namespace holdfast::api {

class job_machine {
public:
  job_machine(const transaction_draft& draft, std::string key) : key_(std::move(key)) {
    if (!draft.is_changed("machines", key_))
      stored_ = draft.base().get("machines", key_);
    else if (const auto text = draft.get("machines", key_))
      stored_ = msg::object_ref(*text, {});
    if (stored_)
      fields_ = projection::all_fields().parse(*stored_);
  }

  explicit operator bool() const { return static_cast<bool>(stored_); }
  json::document& operator*() { return fields_; }
  json::document* operator->() { return &fields_; }

  /// Validates the changed machine and updates its references.
  void put(transaction_draft& draft) {
    const auto before = projection::all_fields().parse(*stored_);
    put_over(draft, *find_kind("machines"), key_, fields_, fields_.GetAllocator(),
             json::text_at(before, "Bundle"), before);
    draft.put("machines", key_, with_params_of(*stored_, *draft.get("machines", key_)));
  }

  /// For changes that no index or reference row depends on.
  void put_plain(transaction_draft& draft) const {
    draft.put("machines", key_, with_params_of(*stored_, json::compact(fields_)));
    draft.forget_if_unchanged("machines", key_);
  }

private:
  std::string key_;
  msg::object_ref stored_;
  json::document fields_;
};

} // namespace holdfast::api
