#include "objects/error_body.hpp"

#include "util/http_status.hpp"
#include "util/utf8_repair.hpp"

#include <rapidjson/stringbuffer.h>
#include <rapidjson/writer.h>

namespace holdfast::api {

namespace {

error_body simple(std::string_view model, std::string_view key, std::string_view type, std::string message,
                  unsigned code) {
  return {std::string(model), std::string(key), std::string(type), {std::move(message)}, code};
}

} // namespace

std::string to_json(const error_body& error) {
  rapidjson::StringBuffer buffer;
  rapidjson::Writer<rapidjson::StringBuffer> out(buffer);
  const auto text = [&](const std::string& value) {
    const auto good = msg::as_utf8(value); // keys and messages echo what a client sent
    out.String(good.data(), static_cast<rapidjson::SizeType>(good.size()));
  };
  out.StartObject();
  out.Key("Model");
  text(error.model);
  out.Key("Key");
  text(error.key);
  out.Key("Type");
  text(error.type);
  out.Key("Messages");
  out.StartArray();
  for (const auto& message : error.messages)
    text(message);
  out.EndArray();
  out.Key("Code");
  out.Uint(error.code);
  out.EndObject();
  return {buffer.GetString(), buffer.GetSize()};
}

api_error::api_error(error_body body) : body_(std::move(body)) {
  text_ = body_.type + " " + body_.model + "/" + body_.key;
  for (const auto& message : body_.messages)
    text_ += ": " + message;
}

error_body not_found(std::string_view method, std::string_view model, std::string_view key) {
  return simple(model, key, method, "Not Found", http_status::not_found);
}

error_body no_route(std::string_view method, std::string_view path) {
  return simple("", path, method, "No route", http_status::not_found);
}

error_body method_not_allowed(std::string_view method, std::string_view target) {
  return simple("", target, method, "Method not allowed", http_status::method_not_allowed);
}

error_body invalid_content_type(std::string_view method, std::string_view content_type) {
  return simple("", "", method, "Invalid content type: " + std::string(content_type),
                http_status::bad_request);
}

error_body undecodable(std::string_view method, std::string_view message) {
  return simple("", "", method, std::string(message), http_status::bad_request);
}

error_body too_large(std::string_view method, std::size_t limit_bytes) {
  return simple("", "", method, "Body is larger than " + std::to_string(limit_bytes) + " bytes",
                http_status::content_too_large);
}

error_body too_costly(std::string_view method, std::uint64_t limit_ms) {
  return simple(
      "", "", method,
      "Too expensive: this takes more than " + std::to_string(limit_ms) +
          " ms of CPU time, and nothing was changed. Use fewer objects, shorter patches or simpler patterns",
      http_status::unprocessable_content);
}

error_body access_denied() {
  return simple("users", "", "", "Access Denied", http_status::forbidden);
}

error_body credentials_missing() {
  return simple("users", "", "", "Access Denied", http_status::unauthorized);
}

error_body invalid_token(std::string_view why) {
  auto out = simple("users", "", "", "Invalid token: " + std::string(why), http_status::forbidden);
  out.cause = "invalid-token";
  return out;
}

error_body claim_missing(std::string_view target, std::string_view scope, std::string_view action,
                         std::string_view specific) {
  return {"",
          "",
          "AUTH",
          {"Cannot access " + std::string(target),
           "Requires: " + std::string(scope) + " " + std::string(action) + " " + std::string(specific)},
          http_status::forbidden};
}

error_body handler_failed(std::string_view method, std::string_view path) {
  return simple("", path, method, "Internal error while handling this request; see the server log",
                http_status::internal_server_error);
}

error_body unavailable(std::string_view method, std::string_view why) {
  return simple("", "", method, std::string(why), http_status::service_unavailable);
}

error_body too_many_connections(std::string_view method, std::string_view user) {
  return simple("", "", method,
                "Too many connections: user " + std::string(user) +
                    " has the most on this node; close some, or try another member",
                http_status::service_unavailable);
}

error_body too_many_logins(std::string_view why) {
  return simple("users", "", "", std::string(why), http_status::too_many_requests);
}

error_body outcome_unknown(std::string_view method) {
  return simple("", "", method,
                "The outcome is not known: the change may or may not take effect. Read before writing again",
                http_status::gateway_timeout);
}

} // namespace holdfast::api
