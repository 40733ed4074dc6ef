#pragma once

#include <stop_token>
#include <vector>

#include "core.hpp"
#include "etcd/rpc.pb.h"

/// Endpoints that follow the members.
namespace concordkv::detail {

/// Returns the client URLs of `list` that a client with the `given` endpoints can use, at most 256.
[[nodiscard]] std::vector<Endpoint> usable_endpoints(const etcdserverpb::MemberListResponse& list,
                                                     const std::vector<Endpoint>& given);

/// Reads the list of members at once and then in each period, until `stop`. A failed read changes nothing.
void follow_members(Core& core, const std::stop_token& stop);

}  // namespace concordkv::detail
