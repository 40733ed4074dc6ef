#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace concordkv {

struct KeyValue {
  std::string key = {};
  std::string value = {};
  /// Revision of the change that created the key. After a deletion, the next one counts.
  std::int64_t create_revision = 0;
  /// Revision of the last change.
  std::int64_t mod_revision = 0;
  /// Number of changes since the creation.
  std::int64_t version = 0;
  /// Lease that deletes the key when it ends; 0: none.
  std::int64_t lease = 0;
};

/// A key or a range of keys in byte order.
class KeyRange {
 public:
  /// One key.
  // NOLINTNEXTLINE(google-explicit-constructor): a key is a range
  KeyRange(std::string_view key) : key_(key) {}
  // NOLINTNEXTLINE(google-explicit-constructor)
  KeyRange(const char* key) : key_(key) {}
  // NOLINTNEXTLINE(google-explicit-constructor)
  KeyRange(std::string key) : key_(std::move(key)) {}

  /// All keys that begin with `prefix`. An empty prefix means all keys.
  static KeyRange prefix(std::string_view prefix);
  /// Keys from `first` to the one before `end`. An empty `end` means no end.
  static KeyRange between(std::string_view first, std::string_view end);
  /// Keys from `first` on.
  static KeyRange from(std::string_view first);
  static KeyRange all();

  [[nodiscard]] const std::string& key() const noexcept { return key_; }
  /// The end in the encoding of the etcd API: empty for one key, a zero byte for no end.
  [[nodiscard]] const std::string& end() const noexcept { return end_; }
  [[nodiscard]] bool contains(std::string_view key) const noexcept;

 private:
  KeyRange(std::string first, std::string end) : key_(std::move(first)), end_(std::move(end)) {}

  std::string key_;
  std::string end_;
};

struct PutOptions {
  /// Lease that deletes the key when it ends; 0: none.
  std::int64_t lease = 0;
  /// Return the previous value.
  bool previous = false;
  /// Keep the lease that the key has. The key must exist.
  bool keep_lease = false;
  /// The cluster deletes the key after this time, rounded up to seconds. Only for `Client::put`, without a lease.
  std::optional<std::chrono::milliseconds> ttl = {};
  /// Names this write, in 1 to 255 bytes. A repetition within 24 hours returns the first result and writes nothing;
  /// another write with the key fails with the name `IDEMPOTENCY_KEY_REUSED`. It needs ConcordKV 1.2. Only for
  /// `Client::put`.
  std::optional<std::string> idempotency_key = {};
};

/// The inclusive limits of the sum of an add.
struct Bounds {
  std::optional<std::int64_t> min = {};
  std::optional<std::int64_t> max = {};
};

/// The expiry of a key that an add creates: a lease or a time to live. An existing key keeps its lease.
struct AddOptions {
  /// Lease that deletes the key when it ends; 0: none.
  std::int64_t lease = 0;
  /// The cluster deletes the key after this time, rounded up to seconds.
  std::optional<std::chrono::milliseconds> ttl = {};
  /// As in `PutOptions`. Only for `Client::add`.
  std::optional<std::string> idempotency_key = {};
};

struct RemoveOptions {
  /// Return the deleted keys and values.
  bool previous = false;
  /// As in `PutOptions`. Only for `Client::remove`.
  std::optional<std::string> idempotency_key = {};
};

enum class SortBy { key, version, create_revision, mod_revision, value };

struct RangeOptions {
  /// Maximum number of keys; 0: no limit.
  std::int64_t limit = 0;
  /// Read the state at this revision; 0: the newest. In a sharded keyspace, the keys must be in one shard, and the
  /// revision must come from that shard.
  std::int64_t revision = 0;
  bool keys_only = false;
  bool count_only = false;
  SortBy sort_by = SortBy::key;
  bool descending = false;
  /// Read the state of one member, which may be old. This works without a leader.
  bool serializable = false;
};

struct PutResult {
  /// In a sharded keyspace, it is valid only in the shard of the key.
  std::int64_t revision = 0;
  /// The previous value, at most one.
  std::vector<KeyValue> previous = {};
};

struct RemoveResult {
  /// As `RangeResult::revision`.
  std::int64_t revision = 0;
  std::int64_t removed = 0;
  std::vector<KeyValue> previous = {};
};

struct RangeResult {
  /// Revision of the store at the time of the read. In a sharded keyspace, it is valid only in the shard of the range,
  /// and 0 for several shards: use `Client::snapshot` for them.
  std::int64_t revision = 0;
  std::vector<KeyValue> kvs = {};
  /// Number of keys in the range, whatever the limit.
  std::int64_t count = 0;
  /// Whether the limit cut the result.
  bool more = false;
};

}  // namespace concordkv
