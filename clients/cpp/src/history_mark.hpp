#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

namespace concordkv::detail {

/// The facts by which a watch recognizes the history of its revisions.
struct HistoryMark {
  /// The header `concord-history`; empty: none.
  std::string history = {};
  /// 0: unknown, as in a sharded keyspace.
  std::uint64_t cluster = 0;
  /// The highest revision that a member has reported; 0: unknown, as in a sharded keyspace.
  std::int64_t revision = 0;

  /// Whether the `later` answer can belong to the same history.
  [[nodiscard]] bool continues_in(const HistoryMark& later) const {
    const bool same = history.empty() ? cluster == 0 || cluster == later.cluster : history == later.history;
    return same && later.revision >= revision;
  }

  /// Adds an answer of the same history.
  void add(const HistoryMark& later) {
    history = later.history.empty() ? history : later.history;
    cluster = later.cluster == 0 ? cluster : later.cluster;
    revision = std::max(revision, later.revision);
  }
};

}  // namespace concordkv::detail
