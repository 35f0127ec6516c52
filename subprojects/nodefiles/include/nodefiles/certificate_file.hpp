// The cluster's certificate for the API as this member showed it last, so that a start shows no other one before
// the store can be read.
//
//   raft/certificate.json  {"Cert","Given","Key"} (msg::certificate_record); missing: none
//
// 0600, written whole (state_file.hpp). Holds a key: never logged. Both take the base root and block.
#pragma once

#include "nodefiles/state_file.hpp"
#include "store/cluster_records.hpp"

#include <string>

namespace holdfast::cluster {

[[nodiscard]] io_error save_certificate(wal::file_system& files, const std::string& root,
                                        const msg::certificate_record& record);
/// An empty record when there is none, or none that can be read: the store has it too.
[[nodiscard]] msg::certificate_record load_certificate(wal::file_system& files, const std::string& root);

} // namespace holdfast::cluster
