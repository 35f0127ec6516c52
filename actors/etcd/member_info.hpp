// The calls that describe the cluster: MemberList and Status. Pure.
#pragma once

#include "actors/etcd/context.hpp"

namespace holdfast::etcd {

/// The release of etcd whose behavior clients may expect. Kubernetes asks for progress only from 3.5.13 on.
inline constexpr std::string_view version_document = R"({"etcdserver":"3.5.13","etcdcluster":"3.5.0"})";

/// On the cleartext port it lists only that port, because clients move to the listed URLs.
[[nodiscard]] pb::MemberListResponse list_members(const context& shared, const keyspace& keys,
                                                  const call_origin& origin);
[[nodiscard]] pb::StatusResponse member_status(const member_role& role, const keyspace& keys);

} // namespace holdfast::etcd
