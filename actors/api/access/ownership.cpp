#include "actors/api/access/ownership.hpp"

namespace holdfast::api {

bool is_foreign_job(const identity* asker, std::string_view machine) {
  return asker != nullptr && asker->name().starts_with(machine_holder) &&
         !asker->may("machines", "update", machine);
}

void refuse_foreign_job(const identity* asker, std::string_view machine) {
  if (is_foreign_job(asker, machine))
    throw api_error(claim_missing("jobs of another machine", "machines", "update", machine));
}

void refuse_foreign_job(const identity* asker, const msg::object_record& job) {
  if (asker == nullptr || !asker->name().starts_with(machine_holder))
    return;
  if (const auto doc = json::parse(job.json))
    refuse_foreign_job(asker, json::text_at(*doc, "Machine"));
}

} // namespace holdfast::api
