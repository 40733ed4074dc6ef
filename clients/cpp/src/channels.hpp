#pragma once

#include <grpcpp/channel.h>

#include <memory>
#include <vector>

#include "transport.hpp"

namespace concordkv::detail {

/// Returns `count` channels of gRPC, each with a connection of its own.
std::vector<std::shared_ptr<grpc::Channel>> open_channels(const Endpoint& endpoint, const Dialing& dialing,
                                                          std::size_t count);

}  // namespace concordkv::detail
