#pragma once

#include <atomic>
#include <chrono>
#include <thread>

#include "backoff.hpp"

/// The rules that keep a client from adding to an overload.
namespace concordkv::detail {

/// Time that must be left to ask a member again after its refusal. An attempt that the deadline interrupts would turn a
/// clear refusal into an unknown outcome.
inline constexpr std::chrono::milliseconds last_attempt{500};

/// Limits the second copies of slow reads: ten at first, then one for each ten successful calls. Thread safe.
class HedgeBudget {
 public:
  void succeeded() noexcept {
    for (int left = credit_; left < max_credit && !credit_.compare_exchange_weak(left, left + 1);) {
    }
  }

  /// Returns whether a read may get a second copy, and charges it.
  bool take() noexcept {
    int left = credit_;
    while (left >= cost && !credit_.compare_exchange_weak(left, left - cost)) {
    }
    return left >= cost;
  }

 private:
  static constexpr int cost = 10;
  static constexpr int max_credit = 10 * cost;

  std::atomic<int> credit_ = max_credit;
};

/// Repeats a request of a transaction with a backoff after `TOO_MANY_REQUESTS`, so that the work of its block is kept.
template <class Request>
auto retry_on_overload(TimePoint deadline, const Request& request) {
  for (int retries = 0;; retries++) {
    auto result = request();
    if (result || result.error().name != "TOO_MANY_REQUESTS" || result.error().may_be_applied()) {
      return result;
    }
    const auto next = Clock::now() + backoff(retries, deadline);
    if (next + last_attempt > deadline) {
      return result;
    }
    std::this_thread::sleep_until(next);
  }
}

}  // namespace concordkv::detail
