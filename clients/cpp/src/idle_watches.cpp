#include "idle_watches.hpp"

#include "watch_state.hpp"

namespace concordkv::detail {

void IdleWatches::add(WatchState& watch) {
  const std::scoped_lock lock(mutex_);
  watches_.insert(&watch);
  added_.notify_one();
  if (!thread_.joinable()) {
    thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
  }
}

void IdleWatches::remove(WatchState& watch) {
  const std::scoped_lock lock(mutex_);
  watches_.erase(&watch);
}

void IdleWatches::run(const std::stop_token& stop) {
  constexpr std::chrono::milliseconds period{100};
  constexpr int max_calls = 64;  // each has a thread
  while (sleep_unless_stopped(period, stop)) {
    std::unique_lock lock(mutex_);
    added_.wait(lock, stop, [this] { return !watches_.empty(); });
    int calls = 0;
    for (auto each = watches_.begin(); each != watches_.end() && calls < max_calls; ++each) {
      calls += (*each)->step_if_idle() ? 1 : 0;
    }
  }
}

}  // namespace concordkv::detail
