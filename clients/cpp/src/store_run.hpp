#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "addition.hpp"
#include "concord/store.pb.h"
#include "concordkv/key_value.hpp"
#include "core.hpp"
#include "resends.hpp"

namespace concordkv::detail {

/// The requests of a transaction with the service `Store`. Each read has the cluster check the
/// earlier ones, so all are true at one point in time.
class StoreRun {
 public:
  StoreRun(Core& core, TimePoint deadline, ChosenKey key) : core_(core), deadline_(deadline), key_(std::move(key)) {}

  /// Forgets the last run. The transaction keeps its place in the queues for locks.
  void restart();
  /// Returns the pairs of all ranges. Fails with a conflict if an earlier read is no longer true.
  Result<RangeResult> read(const std::string& keyspace, const std::vector<KeyRange>& ranges);
  /// Lets the commit check a read at one revision of an unsharded keyspace.
  void note_read(const std::string& keyspace, const KeyRange& range, const std::vector<KeyValue>& pairs,
                 std::int64_t revision);
  /// Without a value, it deletes the key.
  void write(const std::string& keyspace, const std::string& key, const std::optional<std::string>& value,
             const PutOptions& options);
  void add(const std::string& keyspace, const Addition& addition);
  /// Sets the bytes that the commit of this run stores with the chosen key.
  void set_result(std::string_view result) { commit_.set_result(std::string(result)); }
  /// Returns false after a conflict.
  Result<bool> commit();
  /// Fails with `ALREADY_COMMITTED` if a transaction with the chosen key has written. Call it on a new object.
  Result<void> look_up_key();
  /// Whether a commit has written.
  [[nodiscard]] bool wrote() const noexcept { return wrote_; }
  /// Commits nothing but one add in the client's keyspace, and returns the sum.
  Result<std::int64_t> commit_alone(const Addition& addition);
  /// The last conflict, if a member has named an unavailable shard as its cause.
  [[nodiscard]] const std::optional<Error>& shard_down() const noexcept { return shard_down_; }

 private:
  /// Whether another run can succeed. It notes a shard that the error names.
  bool is_conflict(const Error& error);
  void note(const v1::KeyRange& range, const v1::RangeResult& result);
  /// Delivers the commit with the ID of this slot as its own key.
  Result<v1::CommitResponse> send(const KeySlot& slot = {});

  Core& core_;
  TimePoint deadline_;
  ChosenKey key_;
  bool wrote_ = false;
  v1::CommitRequest commit_;
  std::optional<Error> shard_down_;
  /// The keyspaces and shards of the reads.
  std::set<std::pair<std::string, std::uint64_t>> shards_;
};

}  // namespace concordkv::detail
