#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "backoff.hpp"
#include "concord/keyspaces.pb.h"
#include "core.hpp"

namespace concordkv::detail {

/// Reads the partitioning and the shards of the keyspace, as one member knows them.
Result<v1::Keyspace> describe_keyspace(Core& core, const Limit& limit);

/// The member at which a request should start, or null, and the shard to select there.
struct ShardTarget {
  std::shared_ptr<Member> member = {};
  std::uint64_t shard = 0;
};

/// Sends calls to the leaders of their shards, as docs/formats/routing.md describes. Thread safe.
///
/// Routes are learned in the background, so no call waits for one. Any member serves a call without a route, and a
/// shard rejects the keys of other shards without an effect. So a wrong route costs only a hop.
class ShardRoutes {
 public:
  explicit ShardRoutes(Core& core) : core_(core) {}

  /// @param local whether any replica can serve the request
  ShardTarget find(const MessageLite& request, bool local);
  /// Corrects a route after a response of its member.
  void learn(const ShardTarget& target, const Status& status, const MessageLite& answer);
  /// Has the shards read again.
  void invalidate();

 private:
  static constexpr std::chrono::milliseconds min_pause{1000};
  static constexpr std::chrono::milliseconds max_pause{10'000};

  struct Shard {
    std::set<std::uint64_t> placement;
    std::uint64_t leader;
    std::uint64_t term;

    bool operator==(const Shard&) const = default;
  };

  /// Adds the shard of each range in a request; 0 for a range without a single known one.
  void collect(const MessageLite& request, std::set<std::uint64_t>& touched) const;
  [[nodiscard]] std::uint64_t shard_of(const std::string& key, const std::string& end) const;
  /// Wakes the thread, which begins with the first call.
  void request_update();
  void run(const std::stop_token& stop);
  /// Reads the shards if that is due. The pause before the next read doubles while they stay the same.
  void load(const std::stop_token& stop);
  /// Checks the members that routes cannot use, and the preferred one with which they are compared.
  void probe(const Limit& limit);

  Core& core_;
  /// Lets clients choose different replicas.
  std::size_t seed_ = random_below(1U << 16U);
  std::mutex mutex_;
  v1::Partitioning partitioning_;
  /// The IDs of the shards, by their first bucket.
  std::map<std::string, std::uint64_t> bounds_;
  std::map<std::uint64_t, Shard> shards_;
  bool stale_ = true;
  std::chrono::milliseconds pause_ = min_pause;
  TimePoint load_at_;
  Signal wanted_;
  /// The last member, since it uses the others.
  std::jthread thread_;
};

}  // namespace concordkv::detail
