#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "concord/store.pb.h"
#include "concordkv/key_value.hpp"
#include "core.hpp"

namespace concordkv::detail {

/// A point in the history of a range: a position in each of its shards, or else a revision.
struct SnapshotCursor {
  google::protobuf::RepeatedPtrField<v1::WatchPosition> positions = {};
  std::int64_t revision = 0;
  /// The header `concord-history` that belongs to the revision. It is empty if it is unknown.
  std::string history = {};

  /// Reads the text form that all ConcordKV clients share. Returns nothing for any other text.
  static std::optional<SnapshotCursor> parse(std::string_view text);
  [[nodiscard]] std::string text() const;
};

/// The error for a revision that means other changes in the present history.
Error other_history(const std::string& call);
/// Fails unless the keyspace has the history of a cursor without positions, and has reached its revision.
Result<void> require_history(Core& core, const std::string& call, const KeyRange& range, const SnapshotCursor& cursor,
                             const Limit& limit);

Result<SnapshotCursor> take_snapshot(Core& core, const KeyRange& range, const Limit& limit);
/// Reads the next page of a scan, from the snapshot unless that is null. It halves `options.limit` while the page is
/// too large. In an unsharded keyspace, the first page sets `options.revision`.
Result<RangeResult> read_page(Core& core, const KeyRange& range, RangeOptions& options, const SnapshotCursor* snapshot,
                              const Limit& limit);

}  // namespace concordkv::detail
