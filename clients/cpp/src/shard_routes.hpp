#pragma once

#include <atomic>
#include <condition_variable>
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

/// The member at which a request should start, or null, and the shard to select there, or 0.
struct ShardTarget {
  std::shared_ptr<Member> member = {};
  std::uint64_t shard = 0;
};

/// Sends calls to the leaders of their shards, as docs/formats/routing.md describes. Thread safe.
///
/// Routes are learned in the background, and only a burst of a new client waits for them. Any member serves a call
/// without a route, and a shard rejects the keys of other shards without an effect. So a wrong route costs only a hop.
class ShardRoutes {
 public:
  explicit ShardRoutes(Core& core) : core_(core) {}

  /// Waits for the first routes, unless the call is one of the first few. A burst would otherwise go to one member,
  /// which would forward most of it.
  void await_first_load(const Limit& limit);
  /// Whether a request is a read or a commit of `Store` whose route depends only on keys of the client's keyspace.
  [[nodiscard]] bool is_own_store_call(const MessageLite& request) const;
  /// @param local whether any replica can serve the request
  ShardTarget find(const MessageLite& request, bool local);
  /// Corrects a route after a response of its member.
  void learn(const ShardTarget& target, const Status& status, const MessageLite& answer);
  /// Has the shards read again.
  void invalidate();

 private:
  static constexpr std::chrono::milliseconds min_pause{1000};
  static constexpr std::chrono::milliseconds max_pause{10'000};
  /// The calls of a new client that do not wait for its routes, as those of a short command.
  static constexpr int unrouted_calls = 3;
  static constexpr std::chrono::milliseconds max_wait{1000};

  struct Shard {
    std::set<std::uint64_t> placement;
    std::uint64_t leader;

    bool operator==(const Shard&) const = default;
  };

  /// Returns the shard that has all keys of a request of `KV`; 0: none.
  [[nodiscard]] std::uint64_t only_shard(const MessageLite& request) const;
  /// Returns the shard of the first key of a read, or the last shard of a commit, which coordinates it; 0: none.
  [[nodiscard]] std::uint64_t store_shard(const MessageLite& request) const;
  /// Adds the shard of each range in a request; 0 for a range without a single known one.
  void collect(const MessageLite& request, std::set<std::uint64_t>& touched) const;
  [[nodiscard]] std::uint64_t shard_of(const std::string& key, const std::string& end) const;
  /// Wakes the thread, which begins with the first call.
  void request_update();
  void end_first_load();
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
  int first_calls_ = 0;
  TimePoint wait_until_;
  std::atomic<bool> loaded_ = false;
  std::condition_variable_any first_load_;
  Signal wanted_;
  /// The last member, since it uses the others.
  std::jthread thread_;
};

}  // namespace concordkv::detail
