#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <stop_token>
#include <thread>

#include "concordkv/local_copy.hpp"
#include "watch_state.hpp"

namespace concordkv::detail {

/// A local copy and the thread that follows its prefix.
///
/// A load opens the watch first, and then scans the prefix, so no change is missed. In a sharded keyspace, both start
/// from a snapshot. Otherwise the first events may be older than the scan; they are skipped. When the watch ends, or
/// the limit is exceeded, the thread loads again.
class CopyState {
 public:
  using Listener = std::function<void(const LocalCopy::Change&)>;

  /// Waits for the first load.
  /// @param client_closed ends the copy
  static Result<std::shared_ptr<CopyState>> open(std::shared_ptr<Core> core, std::string_view prefix,
                                                 const LocalCopyOptions& options, std::chrono::milliseconds timeout,
                                                 const std::stop_token& client_closed);

  CopyState(std::shared_ptr<Core> core, std::string_view prefix, const LocalCopyOptions& options,
            std::chrono::milliseconds timeout);

  [[nodiscard]] std::optional<KeyValue> get(std::string_view key) const;
  [[nodiscard]] std::vector<KeyValue> pairs() const;
  [[nodiscard]] std::optional<Error> stale() const;
  void on_change(Listener listener);
  void close();

 private:
  struct Content {
    std::map<std::string, KeyValue, std::less<>> pairs = {};
    std::size_t bytes = 0;
    /// The revision of the scan; 0 in a sharded keyspace.
    std::int64_t revision = 0;
  };

  Result<void> load();
  /// Returns nothing in an unsharded keyspace, where a revision is a snapshot, and if the members have no snapshots.
  Result<std::optional<SnapshotCursor>> snapshot();
  /// @param start may be null
  Result<Content> scan(const SnapshotCursor* start);
  void run();
  /// Applies the events of the watch. Returns the reason for the next load.
  Error follow();
  Result<void> apply(std::vector<Event> events);
  void set_stale(std::optional<Error> reason);
  void notify(LocalCopy::Change news);
  [[nodiscard]] Error too_large() const;

  std::shared_ptr<Core> core_;
  std::string prefix_;
  std::size_t max_bytes_;
  std::chrono::milliseconds timeout_;
  std::stop_source stop_;
  std::stop_token client_closed_;
  std::shared_ptr<WatchState> watch_;

  /// Only the thread of the copy changes `content_`, so it reads without the mutex.
  mutable std::mutex mutex_;
  Content content_;
  std::optional<Error> stale_;
  std::shared_ptr<const Listener> listener_;
  std::thread thread_;
};

}  // namespace concordkv::detail
