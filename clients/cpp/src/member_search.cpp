#include "member_search.hpp"

#include <algorithm>

#include "failure.hpp"
#include "grpc/health.pb.h"

namespace concordkv::detail {

namespace {
constexpr const char* health_check = "/grpc.health.v1.Health/Check";
}

MemberSearch::MemberSearch(Core& core, const std::vector<Member*>& candidates, bool needs_leader,
                           std::chrono::milliseconds check_time, std::shared_ptr<Signal> signal)
    : core_(core), needs_leader_(needs_leader), patience_(check_time), signal_(std::move(signal)) {
  for (auto* member : candidates) {
    checks_.push_back({.member = member});
  }
}

void MemberSearch::begin(Check& check) {
  check.begun = true;
  check.member->connections().retry_now();
  const auto deadline = after(Clock::now(), core_.options().dial_timeout);
  check.call =
      check.member->connections().call(health_check, grpc::health::v1::HealthCheckRequest::default_instance(),
                                       grpc::health::v1::HealthCheckResponse::default_instance(),
                                       {.needs_leader = true, .keyspace = core_.options().keyspace}, deadline, signal_);
}

void MemberSearch::collect(Check& check, TimePoint now) {
  Status status = check.call->status();
  if (status.code == Code::ok) {
    check.member->identify(status);
  }
  if (core_.is_outdated(status.generation)) {
    status = {.code = Code::unavailable, .text = "another cluster has become the primary"};
  }
  check.call.reset();
  check.leaderless = says_no_leader(status);
  // A server without the health service, or with an answer of its own, is alive.
  if (!check.leaderless && (status.answered || status.code == Code::unimplemented)) {
    check.member->served();
  } else if (!check.leaderless || needs_leader_) {
    check.failure = status;
    const bool silent = status.code == Code::deadline_exceeded && check.member->connections().connected();
    check.unreachable = !check.leaderless && !silent;
    check.again = now + pause;
    next_begin_ = now;
    return;
  }
  found_ = found_ == nullptr ? check.member : found_;
}

void MemberSearch::step(TimePoint now) {
  for (auto& check : checks_) {
    if (check.call && check.call->done()) {
      collect(check, now);
    } else if (check.begun && !check.call && !check.unreachable && now >= check.again) {
      begin(check);
    }
  }
  while (found_ == nullptr && begun_ < checks_.size() && now >= next_begin_) {
    begin(checks_[begun_++]);
    next_begin_ = now + patience_;
  }
}

TimePoint MemberSearch::next_step() const {
  auto next = begun_ < checks_.size() ? next_begin_ : TimePoint::max();
  for (const auto& check : checks_) {
    if (check.begun && !check.call && !check.unreachable) {
      next = std::min(next, check.again);
    }
  }
  return next;
}

bool MemberSearch::exhausted() const {
  return std::all_of(checks_.begin(), checks_.end(), [](const Check& check) { return check.unreachable; });
}

Member* MemberSearch::leaderless() const {
  for (const auto& check : checks_) {
    if (check.leaderless) {
      return check.member;
    }
  }
  return nullptr;
}

Error MemberSearch::error(const std::string& call) const {
  std::vector<std::pair<const Member*, Status>> failures;
  for (const auto& check : checks_) {
    if (check.leaderless) {
      return rejected(call, *check.member, check.failure);
    }
    failures.emplace_back(check.member, check.failure);
  }
  return unreachable(call, failures);
}

}  // namespace concordkv::detail
