#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "concordkv/error.hpp"
#include "concordkv/key_value.hpp"
#include "concordkv/lease.hpp"
#include "concordkv/transaction.hpp"
#include "concordkv/watch.hpp"

namespace concordkv {

namespace detail {
class Core;
}

struct LockOptions {
  /// If the owner fails, the others wait for this time.
  std::chrono::seconds ttl{10};
  /// Maximum wait for other holders; empty: no limit. 0 tries once, and enters no queue. Each call on the way has the
  /// time limit of the client.
  std::optional<std::chrono::milliseconds> wait = {};
  /// Ends the wait with `ErrorKind::cancelled`. It has no effect on a lock that the call has returned.
  std::stop_token stop = {};
};

/// A lock that this program holds. It uses the keys of etcd's `concurrency` package.
class Lock {
 public:
  /// Whether the lease lasts, and no deletion of the key is known. Once false, it stays false.
  [[nodiscard]] bool held() const noexcept { return lease_.alive(); }
  /// Stops when the lease is lost or the key is deleted, with the rules of `Lease::lost`.
  [[nodiscard]] std::stop_token lost() const noexcept { return lease_.lost(); }
  /// The reason for the loss, or of the last failed renewal.
  [[nodiscard]] std::optional<Error> failure() const { return lease_.failure(); }
  /// Grows with each holder. A resource that remembers the greatest one can refuse an earlier holder.
  [[nodiscard]] std::int64_t fencing_revision() const noexcept { return revision_; }
  [[nodiscard]] const std::string& key() const noexcept { return key_; }
  /// A condition for `Txn::when` that holds only for the present holder. In a sharded keyspace, it protects only keys
  /// with the lock's tag or path; `Transaction::guard` protects all keys.
  [[nodiscard]] Compare guard() const { return create_revision_of(key_) == revision_; }

  /// Releases the lock. If it was lost before, the first call fails with `ErrorKind::lease_lost`. The destructor
  /// releases it, too, but cannot report an error.
  Result<void> unlock();

 private:
  friend class Client;
  Lock(Lease lease, std::string key, std::int64_t revision)
      : lease_(std::move(lease)), key_(std::move(key)), revision_(revision) {}

  Lease lease_;
  std::string key_;
  std::int64_t revision_;
};

/// An election that this program has won. It has the keys and the functions of a `Lock`.
class Leadership {
 public:
  [[nodiscard]] bool held() const noexcept { return lease_.alive(); }
  [[nodiscard]] std::stop_token lost() const noexcept { return lease_.lost(); }
  [[nodiscard]] std::int64_t fencing_revision() const noexcept { return revision_; }
  [[nodiscard]] const std::string& key() const noexcept { return key_; }
  [[nodiscard]] std::optional<Error> failure() const { return lease_.failure(); }
  [[nodiscard]] Compare guard() const { return create_revision_of(key_) == revision_; }

  /// Replaces the value of this leader.
  Result<void> proclaim(std::string_view value);
  /// Ends the leadership, as `Lock::unlock` ends a lock.
  Result<void> resign();

 private:
  friend class Client;
  Leadership(std::shared_ptr<detail::Core> core, Lease lease, std::string key, std::int64_t revision)
      : core_(std::move(core)), lease_(std::move(lease)), key_(std::move(key)), revision_(revision) {}

  std::shared_ptr<detail::Core> core_;
  Lease lease_;
  std::string key_;
  std::int64_t revision_;
};

/// Follows the leaders of an election.
class LeaderObserver {
 public:
  /// Returns the present leader at first, then waits for each new leader or value. Leaders that
  /// change quickly may be left out, but never the last one.
  Result<KeyValue> next();
  /// As `next`, but returns nothing if there is no change within `timeout`. The read of the leader after a change has
  /// the time limit of a call.
  Result<std::optional<KeyValue>> next(std::chrono::milliseconds timeout);
  /// Ends the observation and wakes its reader.
  void cancel() noexcept { watch_.cancel(); }

 private:
  friend class Client;
  LeaderObserver(std::shared_ptr<detail::Core> core, std::string prefix, Watch watch)
      : core_(std::move(core)), prefix_(std::move(prefix)), watch_(std::move(watch)) {}

  std::shared_ptr<detail::Core> core_;
  std::string prefix_;
  Watch watch_;
  std::int64_t seen_ = 0;
  /// Whether the queue may have changed since the last read.
  bool changed_ = true;
};

}  // namespace concordkv
