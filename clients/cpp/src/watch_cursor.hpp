#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "concord/store.pb.h"
#include "concordkv/watch.hpp"
#include "core.hpp"
#include "etcd/rpc.pb.h"
#include "history_mark.hpp"
#include "snapshot_cursor.hpp"

namespace concordkv::detail {

/// The position of a watch, and the messages that use and move it.
///
/// Servers send all events of a revision in one message, so a revision is an exact position. Several shards have no
/// common revision. So a sharded keyspace uses `Store/Watch`, with a position for each shard. A range that starts at
/// a revision needs a first stream to learn its shard. A single key stays in one shard, so it keeps its revision.
class WatchCursor {
 public:
  WatchCursor(KeyRange range, const WatchOptions& options, bool sharded);

  /// Moves to a snapshot. Call it before `open`.
  void start_after(const SnapshotCursor& snapshot);

  [[nodiscard]] const KeyRange& range() const noexcept { return range_; }
  /// The first revision that is not delivered; 0 until a member has reported it, and for several shards.
  [[nodiscard]] std::int64_t revision() const noexcept { return revision_; }
  /// @param history the header `concord-history` of the watch, or empty
  [[nodiscard]] std::string text(const std::string& history) const;
  /// Whether no other stream can continue: the watch follows revisions, and a split has divided its range.
  [[nodiscard]] bool lost() const noexcept { return spans_shards_ && !over_shards_; }

  /// Begins a stream at this position. The functions below take its messages.
  std::unique_ptr<SharedWatch> open(Member& member, const Headers& headers,
                                    const std::shared_ptr<Signal>& signal) const;
  /// Asks for the present revision: without it, a compaction could pass the position of a quiet watch.
  void ask_for_progress(SharedWatch& stream) const;

  /// Turns the start revision into a position, which stays valid after a split. If it returns true, the stream has
  /// served only this purpose: open another one.
  bool locate(const MessageLite& message);
  /// Undoes `locate` while the range is in one shard. Returns whether it has: then open another stream.
  bool return_to_revision();

  /// Returns the oldest revision if the message ends the watch because of a compaction; otherwise 0.
  [[nodiscard]] std::int64_t compaction(const MessageLite& message) const;
  /// Returns the reason if the member has cancelled the watch.
  [[nodiscard]] std::optional<Status> cancellation(const MessageLite& message) const;
  [[nodiscard]] HistoryMark mark(const MessageLite& message, std::string history) const;
  [[nodiscard]] HistoryMark mark(const etcdserverpb::ResponseHeader& header, std::string history) const;
  /// Moves behind the message, and takes its events.
  std::vector<Event> advance(MessageLite& message);

 private:
  std::vector<Event> take_events(google::protobuf::RepeatedPtrField<mvccpb::Event>& messages) const;
  /// Whether the start revision must still be turned into a position.
  [[nodiscard]] bool locating() const noexcept {
    return sharded_ && !over_shards_ && !located_ && !range_.end().empty();
  }
  /// The message in the form of etcd; an empty one over shards.
  [[nodiscard]] const etcdserverpb::WatchResponse& of_etcd(const MessageLite& message) const;

  KeyRange range_;
  WatchOptions options_;
  bool sharded_;
  /// Whether the watch uses `Store/Watch`.
  bool over_shards_;
  /// Whether a member has reported the shards for a start revision.
  bool located_ = false;
  /// Whether the watch has met a second shard.
  bool spans_shards_ = false;
  std::int64_t revision_;
  /// By the first bucket or key of the shard.
  std::map<std::string, v1::WatchPosition> positions_;
};

}  // namespace concordkv::detail
