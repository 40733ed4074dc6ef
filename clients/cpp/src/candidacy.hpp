#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "concordkv/coordination.hpp"
#include "lease_state.hpp"

namespace concordkv::detail {

/// Rejects a lock or an election whose keys can span shards: their revisions would give the queue no order.
Result<void> check_lock_name(Core& core, std::string_view name, const Limit& limit);

/// A key in the queue for a lock or a leadership.
///
/// Each candidate writes the key `NAME/LEASE`, with its lease in hex digits and attached to that lease. The
/// candidate with the lowest creation revision is the owner. Each of the others waits until the key before
/// its own is deleted, so that a release wakes one of them. The owner watches its own key.
class Candidacy {
 public:
  struct Victory {
    std::shared_ptr<LeaseState> lease;
    std::string key;
    std::int64_t create_revision;
  };

  /// Waits until this client is the owner. After an error, the lease is revoked, if necessary in the background.
  /// @param timeout the limit of each call
  static Result<Victory> win(const std::shared_ptr<Core>& core, std::chrono::milliseconds timeout,
                             std::string_view name, std::string_view value, const LockOptions& options);

 private:
  Candidacy(std::shared_ptr<Core> core, std::chrono::milliseconds timeout, const LeaseState& lease,
            std::string_view name, Limit limit);

  /// Writes the key only if the queue is empty. Like the next two, it returns whether this candidate is the owner.
  Result<bool> enter_empty_queue(std::string_view value);
  /// Writes the key if it is missing.
  Result<bool> enter(std::string_view value);
  /// Waits until the candidate before this one has left.
  Result<bool> wait_for_turn();
  /// Returns false after a pause if the cluster may serve the next attempt; otherwise the error.
  Result<bool> try_again(const Error& error);
  [[nodiscard]] Limit call_limit() const { return Limit::of(timeout_, limit_.stop); }
  [[nodiscard]] Error taken() const;

  std::shared_ptr<Core> core_;
  std::chrono::milliseconds timeout_;
  std::int64_t lease_;
  std::string prefix_;
  std::string key_;
  Limit limit_;
  std::int64_t create_revision_ = 0;
  /// The last revision at which the key was seen.
  std::int64_t seen_ = 0;
  int retries_ = 0;
};

/// Revokes the lease of a holder. The first call fails with `ErrorKind::lease_lost` if the hold has ended before.
Result<void> release_lock(LeaseState& lease, const std::string& key, std::int64_t create_revision);

}  // namespace concordkv::detail
