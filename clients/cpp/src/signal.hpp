#pragma once

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <stop_token>
#include <thread>
#include <vector>

namespace concordkv::detail {

using Clock = std::chrono::steady_clock;
using TimePoint = Clock::time_point;

/// Adds a duration that may be very long.
inline TimePoint after(TimePoint start, std::chrono::milliseconds duration) {
  constexpr std::chrono::hours limit(24 * 365);
  return start + std::clamp<std::chrono::milliseconds>(duration, -limit, limit);
}

/// A limit that a condition variable can wait for. Some standard libraries convert it to the system clock, where
/// `TimePoint::max()` overflows.
inline TimePoint waitable(TimePoint limit) {
  return std::min(limit, after(Clock::now(), std::chrono::milliseconds::max()));
}

/// The end of a wait: a time, or earlier a request of another thread.
struct Limit {
  // NOLINTNEXTLINE(google-explicit-constructor): most waits have only a deadline
  Limit(TimePoint time, std::stop_token token = {}) : deadline(time), stop(std::move(token)) {}

  static Limit of(std::chrono::milliseconds timeout, std::stop_token token = {}) {
    return {after(Clock::now(), timeout), std::move(token)};
  }

  TimePoint deadline;
  std::stop_token stop;
};

/// Waits for the end of a thread, unless a callback in this very thread has asked for it.
inline void join_or_detach(std::thread& thread) {
  if (thread.get_id() == std::this_thread::get_id()) {
    thread.detach();
  } else if (thread.joinable()) {
    thread.join();
  }
}

/// Wakes one waiting thread. A notification without a waiter is kept for the next wait.
class Signal {
 public:
  void notify() {
    const std::scoped_lock lock(mutex_);
    wake();
    for (const auto& follower : followers_) {
      const std::scoped_lock inner(follower->mutex_);
      follower->wake();
    }
  }

  /// Passes each later notification on to another signal, but not to the signals that it forwards to.
  void forward_to(std::shared_ptr<Signal> follower) {
    const std::scoped_lock lock(mutex_);
    followers_.push_back(std::move(follower));
  }

  void wait_until(TimePoint limit) {
    std::unique_lock lock(mutex_);
    condition_.wait_until(lock, waitable(limit), [this] { return notified_; });
    notified_ = false;
  }

 private:
  /// Needs the lock: the waiter may destroy what it waits for as soon as it wakes.
  void wake() {
    notified_ = true;
    condition_.notify_one();
  }

  std::mutex mutex_;
  std::condition_variable condition_;
  bool notified_ = false;
  std::vector<std::shared_ptr<Signal>> followers_;
};

/// Returns false, and early, after a stop.
inline bool sleep_unless_stopped(std::chrono::milliseconds duration, const std::stop_token& stop) {
  Signal signal;
  const std::stop_callback wake(stop, [&signal] { signal.notify(); });
  signal.wait_until(after(Clock::now(), duration));
  return !stop.stop_requested();
}

}  // namespace concordkv::detail
