#pragma once

#include <grpcpp/channel.h>

#include <memory>
#include <mutex>
#include <vector>

#include "transport.hpp"

namespace concordkv::detail {

/// The channels of gRPC to one endpoint, each with a connection of its own. Thread safe.
///
/// A channel keeps its certificates. So after a renewal, a new channel replaces each one that has no connection.
class Channels {
 public:
  Channels(Endpoint endpoint, Dialing dialing, std::size_t count);

  /// Returns a channel for a new call.
  [[nodiscard]] std::shared_ptr<grpc::Channel> at(std::size_t index);
  /// Whether the first channel has a connection.
  [[nodiscard]] bool connected() const;
  /// Ends the pause after failed connections.
  void retry_now();

 private:
  struct Slot {
    std::shared_ptr<grpc::Channel> channel;
    /// The files of the channel; null without TLS.
    std::shared_ptr<const TlsFiles> files;
  };

  Endpoint endpoint_;
  Dialing dialing_;
  mutable std::mutex mutex_;
  std::vector<Slot> slots_;
};

}  // namespace concordkv::detail
