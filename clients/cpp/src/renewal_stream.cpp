#include "renewal_stream.hpp"

#include <algorithm>
#include <atomic>
#include <deque>

#include "etcd/rpc.pb.h"

namespace concordkv::detail {

namespace {
/// A stream is replaced if a renewal has waited this long.
constexpr std::chrono::seconds renewal_patience{2};
}  // namespace

struct RenewalStream::Renewal {
  std::int64_t id = 0;
  TimePoint sent = Clock::now();
  Signal done;
  std::atomic<bool> answered = false;
  std::atomic<std::int64_t> ttl_seconds = 0;
};

/// The renewals of one stream without a response. In a sharded keyspace, responses can come in another order.
class RenewalStream::Pending final : public StreamListener {
 public:
  /// Returns false if the stream has ended or is stuck.
  bool add(const std::shared_ptr<Renewal>& renewal) {
    const std::scoped_lock lock(mutex_);
    if (ended_ || (!renewals_.empty() && renewal->sent - renewals_.front()->sent > renewal_patience)) {
      return false;
    }
    renewals_.push_back(renewal);
    return true;
  }

  void received(std::unique_ptr<MessageLite> message, const std::string& /*history*/) override {
    const auto& response = static_cast<const etcdserverpb::LeaseKeepAliveResponse&>(*message);
    const std::scoped_lock lock(mutex_);
    const auto found = std::ranges::find_if(renewals_, [&](const auto& each) { return each->id == response.id(); });
    if (found == renewals_.end()) {
      fail_all();
      return;
    }
    auto& renewal = **found;
    renewal.ttl_seconds = response.ttl();
    renewal.answered = true;
    renewal.done.notify();
    renewals_.erase(found);
  }

  void ended(const Status& /*status*/) override {
    const std::scoped_lock lock(mutex_);
    fail_all();
  }

 private:
  void fail_all() {
    ended_ = true;
    for (const auto& renewal : renewals_) {
      renewal->done.notify();
    }
    renewals_.clear();
  }

  std::mutex mutex_;
  std::deque<std::shared_ptr<Renewal>> renewals_;
  bool ended_ = false;
};

std::optional<std::chrono::seconds> RenewalStream::renew(std::int64_t id, const Limit& limit) {
  const auto renewal = std::make_shared<Renewal>();
  renewal->id = id;
  if (send(renewal)) {
    const std::stop_callback wake(limit.stop, [&renewal] { renewal->done.notify(); });
    renewal->done.wait_until(limit.deadline);
  }
  return renewal->answered ? std::optional(std::chrono::seconds(renewal->ttl_seconds.load())) : std::nullopt;
}

bool RenewalStream::send(const std::shared_ptr<Renewal>& renewal) {
  const std::scoped_lock lock(mutex_);
  const auto preferred = core_.members().front();
  const auto token = core_.login().present_token();
  if (!token || core_.is_outdated(preferred->identity().generation)) {
    return false;
  }
  if (preferred != member_ || *token != token_ || !pending_->add(renewal)) {
    call_.reset();
    member_ = preferred;
    token_ = *token;
    pending_ = std::make_shared<Pending>();
    pending_->add(renewal);
    const Headers headers{.needs_leader = true, .token = token_, .keyspace = core_.options().keyspace};
    call_ = member_->connections().stream(method, etcdserverpb::LeaseKeepAliveResponse::default_instance(),
                                          Requests::many, Lane::renewals, headers, pending_);
  }
  etcdserverpb::LeaseKeepAliveRequest request;
  request.set_id(renewal->id);
  call_->send(request);
  return true;
}

}  // namespace concordkv::detail
