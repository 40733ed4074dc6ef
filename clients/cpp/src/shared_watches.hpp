#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "concord/store.pb.h"
#include "etcd/rpc.pb.h"
#include "transport.hpp"

namespace concordkv::detail {

/// A watch ends at the member at its next message while more than this waits for its reader.
inline constexpr std::size_t max_buffered_bytes = std::size_t{4} << 20U;
/// The estimated memory of a message beyond its encoded size.
inline constexpr std::size_t message_overhead_bytes = 256;

class WatchStream;
struct WatchInbox;

enum class WatchProtocol {
  /// etcd's `Watch`: the member chooses the IDs, and confirms new watches in order.
  etcd,
  /// `Store/Watches`: the client chooses the IDs, and each watch ends with its own status.
  store,
  /// `Store/Watch`, which serves a single watch.
  single,
};

/// One watch of a stream. The destructor ends it at the member.
///
/// The stream never waits for a reader. If one falls too far behind, its watch ends at the member. The reader gets the
/// buffered messages, and then a status with `resume`.
class SharedWatch {
 public:
  SharedWatch(std::shared_ptr<WatchStream> stream, std::shared_ptr<WatchInbox> inbox)
      : stream_(std::move(stream)), inbox_(std::move(inbox)) {}
  SharedWatch(const SharedWatch&) = delete;
  SharedWatch& operator=(const SharedWatch&) = delete;
  ~SharedWatch();

  /// Returns the next message, or null if none is waiting.
  std::unique_ptr<MessageLite> poll();
  /// The header `concord-history`; empty: none. Only after a message.
  [[nodiscard]] std::string history() const;
  /// Asks for the current revision. Only for a stream of etcd's `Watch`.
  void ask_for_progress();
  /// Returns the status once the watch has ended and all its messages were polled.
  [[nodiscard]] std::optional<Status> end() const;

 private:
  std::shared_ptr<WatchStream> stream_;
  std::shared_ptr<WatchInbox> inbox_;
};

/// The watches of a client at one member. They share one stream of etcd's `Watch`, and in a sharded keyspace one of
/// `Store/Watches`. Thread safe.
class SharedWatches {
 public:
  explicit SharedWatches(Connections& connections) : connections_(connections) {}

  /// Starts etcd's watch. `signal` wakes the reader after each message, and at the end.
  std::unique_ptr<SharedWatch> open(const etcdserverpb::WatchCreateRequest& create, bool sharded,
                                    const Headers& headers, const std::shared_ptr<Signal>& signal);
  /// Starts a watch over shards.
  std::unique_ptr<SharedWatch> open(const v1::WatchRangeRequest& range, const Headers& headers,
                                    const std::shared_ptr<Signal>& signal);

 private:
  /// Adds a watch to the stream in `slot`. It replaces a stream that has ended or has another token.
  std::unique_ptr<SharedWatch> join(std::shared_ptr<WatchStream>& slot, WatchProtocol protocol, MessageLite& request,
                                    const Headers& headers, const std::shared_ptr<Signal>& signal);

  Connections& connections_;
  std::mutex mutex_;
  /// The streams of earlier logins.
  std::vector<std::shared_ptr<WatchStream>> retired_;
  std::shared_ptr<WatchStream> etcd_;
  std::shared_ptr<WatchStream> store_;
};

}  // namespace concordkv::detail
