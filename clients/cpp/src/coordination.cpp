#include "concordkv/coordination.hpp"

#include <utility>

#include "candidacy.hpp"
#include "concordkv/client.hpp"
#include "messages.hpp"

namespace concordkv {

namespace {

using detail::after;
using detail::Candidacy;
using detail::Clock;
using detail::Core;
using detail::TimePoint;

Result<std::optional<KeyValue>> first_candidate(Core& core, const std::string& prefix, TimePoint deadline) {
  return detail::read(core, KeyRange::prefix(prefix), {.limit = 1, .sort_by = SortBy::create_revision}, deadline)
      .transform([](RangeResult&& result) {
        return result.kvs.empty() ? std::optional<KeyValue>() : std::move(result.kvs.front());
      });
}

}  // namespace

Result<Lock> Client::lock(std::string_view name, const LockOptions& options) const {
  return Candidacy::win(core_, timeout_, name, "", options).transform([](Candidacy::Victory&& won) {
    return Lock(Lease(std::move(won.lease)), std::move(won.key), won.create_revision);
  });
}

Result<Leadership> Client::campaign(std::string_view name, std::string_view value, const LockOptions& options) const {
  return Candidacy::win(core_, timeout_, name, value, options).transform([this](Candidacy::Victory&& won) {
    return Leadership(core_, Lease(std::move(won.lease)), std::move(won.key), won.create_revision);
  });
}

Result<void> Lock::unlock() { return detail::release_lock(*lease_.state_, key_, revision_); }

Result<void> Leadership::resign() { return detail::release_lock(*lease_.state_, key_, revision_); }

Result<void> Leadership::proclaim(std::string_view value) {
  const Txn txn{.when = {guard()}, .then = {Operation::put(key_, value, {.lease = lease_.id()})}};
  const auto limit = detail::Limit::of(core_->options().call_timeout);
  auto answer = detail::execute(*core_, txn, limit);
  if (!answer) {
    return unexpected(std::move(answer).error());
  }
  if (!answer->succeeded) {
    return unexpected(Error{.kind = ErrorKind::lease_lost,
                            .call = "proclaim",
                            .cause = "this client is no longer the leader",
                            .next_step = "campaign again"});
  }
  return {};
}

Result<std::optional<KeyValue>> Client::leader(std::string_view name) const {
  if (const auto checked = detail::check_lock_name(*core_, name, detail::Limit::of(timeout_)); !checked) {
    return unexpected(checked.error());
  }
  return first_candidate(*core_, std::string(name) + "/", after(Clock::now(), timeout_));
}

Result<LeaderObserver> Client::observe(std::string_view name) const {
  if (const auto checked = detail::check_lock_name(*core_, name, detail::Limit::of(timeout_)); !checked) {
    return unexpected(checked.error());
  }
  const std::string prefix = std::string(name) + "/";
  return watch(KeyRange::prefix(prefix)).transform([&](Watch&& watch) {
    return LeaderObserver(core_, prefix, std::move(watch));
  });
}

Result<KeyValue> LeaderObserver::next() {
  while (true) {
    auto leader = next(std::chrono::milliseconds::max());
    if (!leader) {
      return unexpected(std::move(leader).error());
    }
    if (*leader) {
      return std::move(**leader);
    }
  }
}

Result<std::optional<KeyValue>> LeaderObserver::next(std::chrono::milliseconds timeout) {
  const auto deadline = after(Clock::now(), timeout);
  for (bool last = false;;) {
    if (changed_) {
      auto leader = first_candidate(*core_, prefix_, after(Clock::now(), core_->options().call_timeout));
      changed_ = !leader;
      if (!leader || (*leader && std::exchange(seen_, (*leader)->mod_revision) != (*leader)->mod_revision)) {
        return leader;
      }
    }
    if (last) {
      return std::optional<KeyValue>();
    }
    auto events = watch_.next(std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now()));
    if (!events) {
      return unexpected(std::move(events).error());
    }
    changed_ = !events->empty();
    last = Clock::now() >= deadline;
  }
}

}  // namespace concordkv
