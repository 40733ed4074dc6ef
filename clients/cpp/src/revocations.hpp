#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <thread>

#include "concordkv/error.hpp"
#include "signal.hpp"

namespace concordkv::detail {

class Core;

/// Revokes leases that may have keys. After a temporary failure, a thread keeps trying until the lease is gone or the
/// connections are closed. Thread safe.
class Revocations {
 public:
  explicit Revocations(Core& core) : core_(core) {}

  /// Returns the result of the first attempt.
  Result<void> revoke(std::int64_t lease, const Limit& limit);

 private:
  void repeat(const std::stop_token& stop);

  Core& core_;
  std::mutex mutex_;
  std::condition_variable_any added_;
  std::deque<std::int64_t> pending_;
  std::once_flag started_;
  /// The last member, since it uses the others.
  std::jthread thread_;
};

}  // namespace concordkv::detail
