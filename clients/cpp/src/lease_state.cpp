#include "lease_state.hpp"

#include <algorithm>
#include <limits>
#include <random>
#include <utility>

#include "concordkv/lease.hpp"
#include "etcd/rpc.pb.h"
#include "renewal_stream.hpp"

namespace concordkv::detail {

namespace {

constexpr Method grant_method{"/etcdserverpb.Lease/LeaseGrant", repeatable_call};
/// The id of a lease is never used again, so several members may get these.
constexpr Method revoke_method{"/etcdserverpb.Lease/LeaseRevoke", repeatable_call};
constexpr Method keep_alive_method{RenewalStream::method, repeatable_call};

Error lease_lost(const std::string& cause) {
  return {.kind = ErrorKind::lease_lost,
          .call = "LeaseKeepAlive",
          .cause = cause,
          .next_step = "stop the work that needs the lease, then grant a new one"};
}

std::int64_t random_id() {
  std::random_device random;
  return std::uniform_int_distribution<std::int64_t>(1, std::numeric_limits<std::int64_t>::max())(random);
}

Error unknown_lease() { return lease_lost("the cluster does not know the lease: it expired or was revoked"); }

/// Renews a lease once. Returns its time to live, which is 0 if it does not exist.
Result<std::chrono::seconds> keep_alive(Core& core, std::int64_t id, const Limit& limit) {
  etcdserverpb::LeaseKeepAliveRequest request;
  request.set_id(id);
  // A stream with one message has the form of a simple call.
  return core.call<etcdserverpb::LeaseKeepAliveResponse>(keep_alive_method, request, limit)
      .transform([](etcdserverpb::LeaseKeepAliveResponse&& answer) { return std::chrono::seconds(answer.ttl()); });
}

}  // namespace

Result<GrantedLease> request_lease(Core& core, std::chrono::seconds ttl, const Limit& limit,
                                   std::string_view keyspace) {
  const auto sharded = keyspace.empty() ? core.sharded(limit) : Result<bool>(true);  // another one may be sharded
  if (!sharded) {
    return unexpected(sharded.error());
  }
  etcdserverpb::LeaseGrantRequest request;
  request.set_ttl(std::max<std::int64_t>(1, ttl.count()));
  // With an id of the client, a second execution only finds the lease of the first one. A sharded keyspace
  // chooses the id; an unused lease just expires.
  request.set_id(*sharded ? 0 : random_id());
  auto answer = core.call<etcdserverpb::LeaseGrantResponse>(grant_method.in(keyspace), request, limit);
  if (answer) {
    return GrantedLease{answer->id(), std::chrono::seconds(answer->ttl())};
  }
  if (answer.error().name == "LEASE_EXISTS" && request.id() != 0) {
    return GrantedLease{request.id(), std::chrono::seconds(0)};
  }
  return unexpected(std::move(answer).error());
}

Result<void> revoke_lease(Core& core, std::int64_t id, const Limit& limit, std::string_view keyspace) {
  etcdserverpb::LeaseRevokeRequest request;
  request.set_id(id);
  auto answer = core.call<etcdserverpb::LeaseRevokeResponse>(revoke_method.in(keyspace), request, limit);
  if (!answer && answer.error().code != Code::not_found) {
    return unexpected(std::move(answer).error());
  }
  return {};
}

Result<std::shared_ptr<LeaseState>> LeaseState::grant(std::shared_ptr<Core> core, std::chrono::seconds ttl,
                                                      std::chrono::milliseconds timeout, const std::stop_token& stop) {
  const auto sent = Clock::now();
  const Limit limit(after(sent, timeout), stop);
  const auto granted = request_lease(*core, ttl, limit);
  if (!granted) {
    return unexpected(granted.error());
  }
  if (Clock::now() < RenewalSchedule(granted->ttl, sent).due()) {
    return std::make_shared<LeaseState>(std::move(core), granted->id, granted->ttl, sent, timeout);
  }
  // The grant waited for a leader, so the time to live began long after the request.
  const auto renewed = Clock::now();
  auto renewal = keep_alive(*core, granted->id, limit);
  if (!renewal || renewal->count() <= 0) {
    return unexpected(renewal ? unknown_lease() : std::move(renewal).error());
  }
  return std::make_shared<LeaseState>(std::move(core), granted->id, *renewal, renewed, timeout);
}

LeaseState::LeaseState(std::shared_ptr<Core> core, std::int64_t id, std::chrono::seconds ttl, TimePoint sent,
                       std::chrono::milliseconds timeout)
    : core_(std::move(core)), id_(id), ttl_(ttl), timeout_(timeout), schedule_(ttl, sent), keeper_([this] {
        keep();
      }) {}

LeaseState::~LeaseState() { stop(); }

bool LeaseState::alive() const noexcept {
  const std::scoped_lock lock(mutex_);
  return !ended_ && schedule_.alive(Clock::now());
}

std::optional<Error> LeaseState::failure() const {
  const std::scoped_lock lock(mutex_);
  return failure_;
}

void LeaseState::keep() {
  auto stream = core_->renewals();
  std::unique_lock lock(mutex_);
  while (!changed_.wait_until(lock, waitable(schedule_.due()), [this] { return ended_; }) &&
         schedule_.alive(Clock::now())) {
    const auto sent = Clock::now();
    const Limit limit(schedule_.limit(sent), ending_.get_token());
    const bool shared = schedule_.uses_stream();
    lock.unlock();
    std::optional<std::chrono::seconds> ttl;
    std::optional<Error> failure;
    if (shared) {
      ttl = stream->renew(id_, limit);
    } else if (auto called = keep_alive(*core_, id_, limit)) {
      ttl = *called;
    } else {
      failure = std::move(called).error();
    }
    lock.lock();
    schedule_.finish(sent, Clock::now(), ttl);
    if (!ended_ && (ttl || failure)) {
      failure_ = ttl && ttl->count() <= 0 ? unknown_lease() : failure;
    }
  }
  if (ended_) {
    return;
  }
  ended_ = true;
  failure_ = lease_lost(failure_ ? failure_->cause : "no renewal succeeded within the time to live");
  auto lost = lost_;
  lock.unlock();
  stream.reset();
  ending_.request_stop();
  // A callback may destroy this object.
  lost.request_stop();
}

void LeaseState::end_with(std::function<std::optional<Error>(const std::stop_token&)> wait) {
  const std::scoped_lock lock(mutex_);
  watcher_ = std::thread([this, run = std::move(wait)] {
    if (auto reason = run(ending_.get_token())) {
      abandon(std::move(*reason));
    }
  });
}

void LeaseState::abandon(Error reason) {
  std::unique_lock lock(mutex_);
  if (ended_) {
    return;
  }
  // A callback may destroy the owner of this object. It then revokes the lease itself.
  const auto self = shared_from_this();
  ended_ = true;
  abandoned_ = true;
  failure_ = std::move(reason);
  lock.unlock();
  changed_.notify_all();
  ending_.request_stop();
  lost_.request_stop();
  lock.lock();
  const bool exists = std::exchange(abandoned_, false);
  lock.unlock();
  if (exists) {
    (void)core_->revocations().revoke(id_, Limit::of(timeout_));
  }
}

void LeaseState::stop() {
  std::unique_lock lock(mutex_);
  ended_ = true;
  auto keeper = std::move(keeper_);
  auto watcher = std::move(watcher_);
  lock.unlock();
  changed_.notify_all();
  ending_.request_stop();
  join_or_detach(keeper);
  join_or_detach(watcher);
}

Result<void> LeaseState::revoke() {
  const bool was_alive = alive();
  stop();
  std::unique_lock lock(mutex_);
  const bool exists = std::exchange(abandoned_, false) || was_alive;
  lock.unlock();
  return exists ? core_->revocations().revoke(id_, Limit::of(timeout_)) : Result<void>();
}

}  // namespace concordkv::detail

namespace concordkv {

Lease::Lease(std::shared_ptr<detail::LeaseState> state) : state_(std::move(state)) {}
Lease::Lease(Lease&&) noexcept = default;

Lease& Lease::operator=(Lease&& other) noexcept {
  const Lease old(std::move(*this));
  state_ = std::move(other.state_);
  return *this;
}

Lease::~Lease() {
  if (state_) {
    (void)state_->revoke();
  }
}

std::int64_t Lease::id() const noexcept { return state_->id(); }
std::chrono::seconds Lease::ttl() const noexcept { return state_->ttl(); }
bool Lease::alive() const noexcept { return state_->alive(); }
std::stop_token Lease::lost() const noexcept { return state_->lost(); }
std::optional<Error> Lease::failure() const { return state_->failure(); }
Result<void> Lease::revoke() { return state_->revoke(); }
void Lease::stop() { state_->stop(); }

}  // namespace concordkv
