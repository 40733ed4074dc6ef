#include "revocations.hpp"

#include "backoff.hpp"
#include "failure.hpp"
#include "lease_state.hpp"

namespace concordkv::detail {

Result<void> Revocations::revoke(std::int64_t lease, const Limit& limit) {
  auto result = revoke_lease(core_, lease, limit);
  if (!result && !is_lasting(result.error())) {
    const std::scoped_lock lock(mutex_);
    pending_.push_back(lease);
    added_.notify_one();
    std::call_once(started_, [this] { thread_ = std::jthread([this](const std::stop_token& stop) { repeat(stop); }); });
  }
  return result;
}

void Revocations::repeat(const std::stop_token& stop) {
  for (int retries = 0; sleep_unless_stopped(backoff(retries), stop);) {
    std::unique_lock lock(mutex_);
    if (!added_.wait(lock, stop, [this] { return !pending_.empty(); })) {
      return;
    }
    const auto lease = pending_.front();
    pending_.pop_front();
    lock.unlock();
    retries = revoke(lease, Limit::of(core_.options().call_timeout, stop)) ? 0 : retries + 1;
  }
}

}  // namespace concordkv::detail
