#include "actors/api/all_routes.hpp"

#include "actors/api/events/event_routes.hpp"
#include "actors/api/files/file_routes.hpp"
#include "actors/api/objects/object_routes.hpp"
#include "actors/api/objects/preview_route.hpp"
#include "actors/api/system/interfaces.hpp"

namespace holdfast::api {

void add_all_routes(router& routes, event_hub& hub, std::shared_ptr<log_ring> ring) {
  add_event_routes(routes, hub, std::move(ring));
  add_interface_routes(routes);
  add_file_routes(routes);
  add_upload_routes(routes);
  add_provider_routes(routes);
  add_member_file_routes(routes);
  add_object_routes(routes);
  add_preview_route(routes);
}

} // namespace holdfast::api
