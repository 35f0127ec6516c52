// Reads a request as etcd's gateway does, with the differences that docs/reference/etcd.md lists. Pure; metered.
//
// protobuf's own C++ parser skips null in a list of compares and rounds integers. RapidJSON refuses the single quotes,
// bare names and trailing commas that 0.4.0 accepted.
#pragma once

#include <google/protobuf/message.h>

#include <string_view>

namespace holdfast::etcd {

/// Throws status. It names the field but never quotes the request, which may hold secrets.
void read_json_request(std::string_view text, google::protobuf::Message& into);

} // namespace holdfast::etcd
