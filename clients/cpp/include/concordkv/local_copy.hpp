#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "concordkv/error.hpp"
#include "concordkv/key_value.hpp"
#include "concordkv/watch.hpp"

namespace concordkv {

namespace detail {
class CopyState;
}

struct LocalCopyOptions {
  /// Limit of all keys and values together.
  std::size_t max_bytes = std::size_t{64} << 20U;
};

/// All pairs of a prefix in the memory of this program. A thread follows their changes, and reads them again after a
/// compaction or a restore. All threads may use one copy at the same time.
class LocalCopy {
 public:
  /// A notification. Without events and a reload, the copy has become stale or has recovered.
  struct Change {
    /// The events of whole revisions. The copy already shows them.
    std::vector<Event> events = {};
    /// Whether all pairs were replaced. There are no events then.
    bool reloaded = false;
    /// As `LocalCopy::stale`.
    std::optional<Error> stale = {};
  };

  LocalCopy(const LocalCopy&) = delete;
  LocalCopy& operator=(const LocalCopy&) = delete;
  LocalCopy(LocalCopy&&) noexcept;
  LocalCopy& operator=(LocalCopy&&) noexcept;
  /// Closes the copy.
  ~LocalCopy();

  /// @param key the whole key, with the prefix
  [[nodiscard]] std::optional<KeyValue> get(std::string_view key) const;
  /// Returns all pairs of one moment, in the order of their keys.
  [[nodiscard]] std::vector<KeyValue> pairs() const;
  /// Why the copy does not follow the changes at the moment; empty in normal operation.
  [[nodiscard]] std::optional<Error> stale() const;

  /// Replaces the listener, which gets the changes from now on. It runs in the thread of the copy and delays the next
  /// change. It may read and close the copy. Its exceptions are ignored.
  void on_change(std::function<void(const Change&)> listener);
  /// Stops following, and waits for a running listener. The copy keeps its pairs, and is stale.
  void close();

 private:
  friend class Client;
  explicit LocalCopy(std::shared_ptr<detail::CopyState> state);

  std::shared_ptr<detail::CopyState> state_;
};

}  // namespace concordkv
