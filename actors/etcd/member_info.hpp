// The calls that describe the cluster: MemberList and Status. Pure.
#pragma once

#include "actors/etcd/context.hpp"

namespace holdfast::etcd {

/// The release of etcd whose behavior clients may expect. Review it for each release: kubeadm needs 3.5.24, and etcd's
/// Go client may refuse all but the last two minor versions. Patroni and APISIX need three plain numbers.
inline constexpr std::string_view reported_version = "3.7.0";

/// On the cleartext port it lists only that port, because clients move to the listed URLs.
[[nodiscard]] pb::MemberListResponse list_members(const context& shared, const keyspace& keys,
                                                  const call_origin& origin);
[[nodiscard]] pb::StatusResponse member_status(const member_role& role, const keyspace& keys);

} // namespace holdfast::etcd
