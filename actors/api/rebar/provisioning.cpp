#include "actors/api/rebar/provisioning.hpp"

#include "actors/api/rebar/absent_routes.hpp"
#include "actors/api/rebar/content/content_routes.hpp"
#include "actors/api/rebar/jobs/job_routes.hpp"
#include "actors/api/rebar/machines/machine_routes.hpp"
#include "actors/api/rebar/maintenance.hpp"
#include "actors/api/rebar/params/param_routes.hpp"
#include "actors/api/rebar/render/render_routes.hpp"
#include "actors/api/rebar/validation_routes.hpp"

namespace holdfast::api {

void add_rebar_routes(router& routes) {
  add_content_routes(routes);
  add_absent_routes(routes);
  add_validation_routes(routes);
  add_job_routes(routes);
  add_machine_routes(routes);
  add_render_routes(routes);
  add_param_routes(routes);
}

void start_maintenance(const std::shared_ptr<active_term>& term) {
  runtime::spawn(term->executor, "add_missing_flags", add_missing_flags(term));
  runtime::spawn(term->executor, "purge_jobs", purge_jobs(term));
  runtime::spawn(term->executor, "move_job_logs", move_job_logs(term));
  runtime::spawn(term->executor, "repack_job_logs", repack_job_logs(term));
  runtime::spawn(term->executor, "revalidate_dependants", revalidate_dependants(term));
  runtime::spawn(term->executor, "unpack_isos", unpack_isos(term));
}

} // namespace holdfast::api
