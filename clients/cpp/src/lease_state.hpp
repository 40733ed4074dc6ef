#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>

#include "core.hpp"
#include "renewal_schedule.hpp"

namespace concordkv::detail {

struct GrantedLease {
  std::int64_t id;
  /// 0 if only the answer to a repetition of the request came.
  std::chrono::seconds ttl;
};

/// Rounds a positive time to live up. Unlike `ceil`, it cannot overflow.
inline std::chrono::seconds whole_seconds(std::chrono::milliseconds ttl) {
  return std::chrono::duration_cast<std::chrono::seconds>(ttl - std::chrono::milliseconds(1)) + std::chrono::seconds(1);
}

/// Grants a lease that nobody renews.
/// @param keyspace empty: that of the client
Result<GrantedLease> request_lease(Core& core, std::chrono::seconds ttl, const Limit& limit,
                                   std::string_view keyspace = {});
/// Succeeds, too, if the lease does not exist.
Result<void> revoke_lease(Core& core, std::int64_t id, const Limit& limit, std::string_view keyspace = {});

/// A lease and the thread that renews it.
class LeaseState : public std::enable_shared_from_this<LeaseState> {
 public:
  static Result<std::shared_ptr<LeaseState>> grant(std::shared_ptr<Core> core, std::chrono::seconds ttl,
                                                   std::chrono::milliseconds timeout, const std::stop_token& stop = {});

  /// @param sent time before the request that granted the lease was sent
  LeaseState(std::shared_ptr<Core> core, std::int64_t id, std::chrono::seconds ttl, TimePoint sent,
             std::chrono::milliseconds timeout);
  LeaseState(const LeaseState&) = delete;
  LeaseState& operator=(const LeaseState&) = delete;
  ~LeaseState();

  [[nodiscard]] std::int64_t id() const noexcept { return id_; }
  [[nodiscard]] std::chrono::seconds ttl() const noexcept { return ttl_; }
  [[nodiscard]] bool alive() const noexcept;
  [[nodiscard]] std::stop_token lost() const noexcept { return lost_.get_token(); }
  [[nodiscard]] std::optional<Error> failure() const;

  /// Runs `wait` in another thread. If it returns an error, the lease is lost and revoked. Its argument stops when the
  /// lease ends otherwise. Call it at most once.
  void end_with(std::function<std::optional<Error>(const std::stop_token&)> wait);
  Result<void> revoke();
  void stop();

  /// Returns true only for the first call.
  bool begin_release() noexcept { return !released_.exchange(true); }
  [[nodiscard]] Core& core() const noexcept { return *core_; }
  [[nodiscard]] std::chrono::milliseconds timeout() const noexcept { return timeout_; }

 private:
  void keep();
  /// Reports the loss, and revokes the lease.
  void abandon(Error reason);

  std::shared_ptr<Core> core_;
  std::int64_t id_;
  std::chrono::seconds ttl_;
  std::chrono::milliseconds timeout_;
  std::stop_source lost_;
  /// Ends the calls and waits of both threads.
  std::stop_source ending_;
  std::atomic<bool> released_ = false;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  RenewalSchedule schedule_;
  bool ended_ = false;
  /// Whether the lease is lost, but the cluster may still keep it.
  bool abandoned_ = false;
  std::optional<Error> failure_;
  std::thread watcher_;
  std::thread keeper_;
};

}  // namespace concordkv::detail
