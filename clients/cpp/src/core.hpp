#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "concordkv/error.hpp"
#include "concordkv/options.hpp"
#include "hot_keys.hpp"
#include "idle_watches.hpp"
#include "key_slots.hpp"
#include "login.hpp"
#include "overload.hpp"
#include "revocations.hpp"
#include "shared_watches.hpp"
#include "transport.hpp"

namespace concordkv::detail {

/// The routing rules of a call.
struct CallKind {
  /// Whether several members may execute the call.
  bool repeatable;
  /// Whether a member without a leader cannot serve the call.
  bool needs_leader;
};

/// A read that sees all acknowledged changes, or a change whose repetition has no effect.
inline constexpr CallKind repeatable_call{.repeatable = true, .needs_leader = true};
/// A read of the state of one member.
inline constexpr CallKind local_read{.repeatable = true, .needs_leader = false};
inline constexpr CallKind change{.repeatable = false, .needs_leader = true};

/// The state that all requests of one write share.
struct KeyedWrite {
  /// The header `idempotency-key-bin`. It is empty for a commit that has its only key in its message.
  std::string key = {};
  /// Whether the key comes from the application.
  bool chosen = false;
  /// Whether the write is a commit of `Store`.
  bool store_commit = false;
  /// Whether an earlier request may have been executed.
  bool resent = false;
  TimePoint first_sent = Clock::now();

  /// Whether only a member that knows idempotency keys may get the next request.
  [[nodiscard]] bool needs_keys() const noexcept { return !key.empty() && (chosen || resent); }
  /// The time since the first request, rounded up; 0 unless the write is resent.
  [[nodiscard]] std::uint32_t age_millis() const {
    const auto age = std::chrono::ceil<std::chrono::milliseconds>(Clock::now() - first_sent);
    return resent ? std::max(1U, static_cast<std::uint32_t>(age.count())) : 0;
  }
};

struct Method {
  const char* path;
  CallKind kind;
  /// Whether the call carries the tokens of all keyspaces.
  bool across = false;
  /// Whether the call selects the keyspace `default` instead of the client's.
  bool in_default = false;
  /// If set, it updates the request just before each attempt.
  const std::function<void()>* prepare = nullptr;
  /// The keyspace of the call, whose user it has if the client knows one; empty: that of the client.
  std::string_view keyspace = {};
  /// It replaces `path` if `write` needs keys.
  const char* keyed_path = nullptr;
  const KeyedWrite* write = nullptr;

  [[nodiscard]] Method in(std::string_view other) const {
    return {path, kind, across, in_default, prepare, other, keyed_path, write};
  }
  /// The last part of the path.
  [[nodiscard]] std::string name() const;
};

/// A health check of a member, which concurrent searches share.
struct HealthCheck {
  TimePoint begun = Clock::now();
  std::shared_ptr<Signal> done = std::make_shared<Signal>();
  std::shared_ptr<UnaryCall> call = {};
};

/// One endpoint, its connections, and the known state of its member.
class Member : public std::enable_shared_from_this<Member> {
 public:
  /// Time after an answer in which a member gets requests without a check.
  static constexpr std::chrono::milliseconds fresh_for{250};

  /// The result of the last successful check.
  struct Identity {
    /// 0 while routes to shards avoid the member, and unless the keyspace is sharded.
    std::uint64_t id = 0;
    std::int64_t generation = 0;
    std::string datacenter = {};
  };

  Member(Endpoint endpoint, const Dialing& dialing)
      : endpoint_(std::move(endpoint)),
        name_(endpoint_.address()),
        proxy_(dialing.proxy ? dialing.proxy->address : ""),
        connections_(Connections::open(endpoint_, dialing)) {}

  /// The address of the proxy; empty: none.
  [[nodiscard]] const std::string& proxy() const noexcept { return proxy_; }
  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] const Endpoint& endpoint() const noexcept { return endpoint_; }
  [[nodiscard]] Connections& connections() noexcept { return *connections_; }
  [[nodiscard]] SharedWatches& watches() noexcept { return watches_; }

  /// Starts a health check, or joins one that has just started. `signal` wakes the caller at its end.
  std::shared_ptr<HealthCheck> check(const Options& options, const std::shared_ptr<Signal>& signal);
  /// The start of the last check if it has found a leader; otherwise a time long ago.
  [[nodiscard]] TimePoint passed() const noexcept { return passed_; }
  void note_passed(TimePoint begun) noexcept { passed_ = begun; }

  /// Whether the member has recently served a call and is still connected.
  [[nodiscard]] bool fresh() const;
  /// Call it after each answer of a member that can serve.
  void served() noexcept { served_.store(Clock::now().time_since_epoch().count(), std::memory_order_relaxed); }
  /// Has the member checked before its next call.
  void distrust() noexcept { served_.store(0, std::memory_order_relaxed); }

  [[nodiscard]] Identity identity() const;
  void identify(const Status& check);
  /// Keeps routes away from the member until it passes a check.
  void avoid();

 private:
  Endpoint endpoint_;
  std::string name_;
  std::string proxy_;
  std::unique_ptr<Connections> connections_;
  SharedWatches watches_{*connections_};
  std::atomic<Clock::rep> served_ = 0;
  std::atomic<TimePoint> passed_ = TimePoint();
  mutable std::mutex mutex_;
  Identity identity_;
  std::weak_ptr<HealthCheck> check_;
};

using Members = std::vector<std::shared_ptr<Member>>;

class RenewalStream;
class ShardRoutes;

/// The state that a client shares with its leases, watches and locks. Thread safe.
class Core {
 public:
  Core(Options options, std::vector<Endpoint> given, Dialing dialing);
  ~Core();

  [[nodiscard]] const Options& options() const noexcept { return options_; }
  [[nodiscard]] Login& login() noexcept { return login_; }
  [[nodiscard]] ShardRoutes& routes() noexcept { return *routes_; }
  [[nodiscard]] Revocations& revocations() noexcept { return revocations_; }
  [[nodiscard]] IdleWatches& idle_watches() noexcept { return idle_watches_; }
  [[nodiscard]] HedgeBudget& hedges() noexcept { return hedges_; }
  [[nodiscard]] KeySlots& key_slots() noexcept { return key_slots_; }
  [[nodiscard]] HotKeys& hot_keys() noexcept { return hot_keys_; }
  /// Returns the stream that the leases share. It ends with its last owner, which must not outlive this object.
  [[nodiscard]] std::shared_ptr<RenewalStream> renewals();

  /// The endpoints of the options.
  [[nodiscard]] const std::vector<Endpoint>& given() const noexcept { return given_; }
  /// Replaces the endpoints beside the given ones. A dropped member lives as long as a call or a watch uses it.
  void set_listed(const std::vector<Endpoint>& listed);

  /// Returns all members, the preferred one first.
  [[nodiscard]] Members members() const;
  void prefer(const Member& member);
  /// Prefers the member after `member`, if that one is still preferred.
  void move_on_from(const Member& member);
  /// Notes the answer to a check. Returns whether its primary has missed a failover, or was rebuilt.
  bool is_outdated(std::int64_t generation) noexcept;

  /// Whether the keyspace is sharded. It asks a member unless one has answered before.
  Result<bool> sharded(const Limit& limit);
  void note_answer(bool from_shards) noexcept;
  /// Whether a response has had a header of ConcordKV, which etcd never sends.
  [[nodiscard]] bool is_concordkv() const noexcept { return concordkv_; }
  /// Whether calls select a keyspace other than `default`. An etcd would ignore that selection.
  [[nodiscard]] bool needs_keyspaces() const noexcept {
    return !options_.keyspace.empty() && options_.keyspace != "default";
  }
  /// Whether transactions in an unsharded keyspace commit with `Store`. It asks a member if none has responded yet.
  Result<bool> has_store(const Limit& limit);
  /// Lets transactions commit with `Txn` for a while, because a server has rejected `Store`.
  void avoid_store() noexcept { txn_until_ = Clock::now() + std::chrono::minutes(1); }
  void note_headers(const Status& status) noexcept {
    if (!status.history.empty() || status.member) {
      concordkv_ = true;
    }
  }

  /// Sends a request to a member that can serve it, with the token of the user.
  /// @param history gets the header `concord-history` of the whole keyspace, so the call selects no shard
  template <class Answer>
  Result<Answer> call(const Method& method, const MessageLite& request, const Limit& limit,
                      std::string* history = nullptr) {
    auto answer = exchange(method, request, Answer::default_instance(), limit, history);
    if (!answer) {
      return unexpected(std::move(answer).error());
    }
    return std::move(static_cast<Answer&>(**answer));
  }

 private:
  Result<std::unique_ptr<MessageLite>> exchange(const Method& method, const MessageLite& request,
                                                const MessageLite& answer, const Limit& limit, std::string* history);

  Login& login_of(const Method& method);
  Result<Headers> log_in(const Method& method, const Limit& limit);
  /// As `Login::renews`, for the keyspace that the error names.
  bool renews(const Method& method, const Headers& sent, const Error& error);

  Options options_;
  std::vector<Endpoint> given_;
  Dialing dialing_;
  mutable std::mutex mutex_;
  Members members_;
  std::weak_ptr<RenewalStream> renewals_;
  HedgeBudget hedges_;
  HotKeys hot_keys_;
  KeySlots key_slots_;
  std::atomic<bool> concordkv_ = false;
  std::atomic<TimePoint> txn_until_ = TimePoint::min();
  std::atomic<std::int64_t> newest_generation_ = 0;
  std::atomic<bool> sharded_ = false;
  std::atomic<bool> answered_ = false;
  Login login_;
  std::map<std::string, Login> other_logins_;
  /// The last members have threads that use the earlier ones.
  std::unique_ptr<ShardRoutes> routes_;
  Revocations revocations_{*this};
  IdleWatches idle_watches_;
  std::jthread follower_;
};

}  // namespace concordkv::detail
