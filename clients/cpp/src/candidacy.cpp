#include "candidacy.hpp"

#include <array>
#include <charconv>

#include "backoff.hpp"
#include "buckets.hpp"
#include "failure.hpp"
#include "messages.hpp"
#include "shard_routes.hpp"
#include "watch_state.hpp"

namespace concordkv::detail {

namespace {

/// A shorter hold costs no watch.
constexpr std::chrono::milliseconds watch_own_key_after{100};

Error candidate_lost(const std::string& cause) {
  return {.kind = ErrorKind::lease_lost,
          .call = "lock",
          .cause = cause,
          .next_step = "stop the work that needs the lock, then ask for it again"};
}

Error key_deleted(const std::string& key) { return candidate_lost("the key " + key + " was deleted"); }

/// Returns a revision at which the key still exists, or fails with `ErrorKind::lease_lost`.
Result<std::int64_t> confirm_key(Core& core, const std::string& key, std::int64_t create_revision, const Limit& limit) {
  const auto own = read(core, key, {.keys_only = true}, limit);
  if (!own) {
    return unexpected(own.error());
  }
  if (own->kvs.empty() || own->kvs.front().create_revision != create_revision) {
    return unexpected(key_deleted(key));
  }
  return own->revision;
}

Result<std::shared_ptr<WatchState>> watch_deletion(const std::shared_ptr<Core>& core, const std::string& key,
                                                   std::int64_t seen, const Limit& limit) {
  return WatchState::open(core, key, {.start_revision = seen + 1, .ignore_puts = true}, limit, seen);
}

/// Waits until the key of an owner is gone, and returns the reason. Returns nothing after a stop.
/// @param seen a revision at which the key existed
std::optional<Error> await_loss(const std::shared_ptr<Core>& core, const std::string& key, std::int64_t create_revision,
                                std::int64_t seen, const std::stop_token& stop) {
  const auto timeout = core->options().call_timeout;
  int retries = 0;
  for (auto delay = watch_own_key_after; sleep_unless_stopped(delay, stop);) {
    const auto watch = watch_deletion(core, key, seen, Limit::of(timeout, stop));
    if (watch && (*watch)->next({TimePoint::max(), stop})) {
      return key_deleted(key);
    }
    const auto confirmed = confirm_key(*core, key, create_revision, Limit::of(timeout, stop));
    if (confirmed) {
      seen = *confirmed;
    } else if (confirmed.error().kind == ErrorKind::lease_lost) {
      return confirmed.error();
    } else if (is_lasting(confirmed.error())) {
      return candidate_lost("the key " + key + " cannot be read: " + confirmed.error().cause);
    }
    // A member that refuses the watch, but serves the read, is asked less and less often.
    retries = watch ? 1 : retries + 1;
    delay = backoff(retries);
  }
  return std::nullopt;
}

}  // namespace

Result<void> check_lock_name(Core& core, std::string_view name, const Limit& limit) {
  const auto sharded = core.sharded(limit);
  if (!sharded) {
    return unexpected(sharded.error());
  }
  if (!*sharded || core.options().keyspace.empty()) {
    return {};
  }
  const auto keyspace = describe_keyspace(core, limit);
  if (!keyspace) {
    // Members reject the queue themselves once it spans shards.
    return keyspace.error().kind == ErrorKind::rejected ? Result<void>() : unexpected(keyspace.error());
  }
  const auto advice = lock_name_advice(keyspace->partitioning(), std::string(name));
  if (!keyspace->has_partitioning() || !advice) {
    return {};
  }
  return unexpected(Error{.call = "lock",
                          .cause = "the keys of \"" + std::string(name) + "\" can be in several shards",
                          .next_step = *advice,
                          .name = "KEYSPACE_IS_SHARDED"});
}

Result<void> release_lock(LeaseState& lease, const std::string& key, std::int64_t create_revision) {
  std::optional<Error> loss;
  if (const bool first = lease.begin_release(); first && !lease.alive()) {
    loss = lease.failure().value_or(candidate_lost("no renewal succeeded within the time to live"));
  } else if (first) {
    // The watch reports a deletion late, and a short hold has none. Without a response, the lease decides.
    const auto confirmed = confirm_key(lease.core(), key, create_revision, Limit::of(lease.timeout()));
    if (!confirmed && confirmed.error().kind == ErrorKind::lease_lost) {
      loss = confirmed.error();
    }
  }
  auto revoked = lease.revoke();
  if (!loss) {
    return revoked;
  }
  return unexpected(Error{.kind = ErrorKind::lease_lost,
                          .call = "unlock",
                          .cause = "the lock was lost before its release: " + loss->cause,
                          .next_step = "check the work that needed the lock"});
}

Candidacy::Candidacy(std::shared_ptr<Core> core, std::chrono::milliseconds timeout, const LeaseState& lease,
                     std::string_view name, Limit limit)
    : core_(std::move(core)),
      timeout_(timeout),
      lease_(lease.id()),
      prefix_(std::string(name) + "/"),
      limit_(std::move(limit)) {
  constexpr int hex = 16;
  std::array<char, hex> digits{};
  const auto end = std::to_chars(digits.begin(), digits.end(), lease_, hex).ptr;
  key_ = prefix_ + std::string(digits.begin(), end);
}

Result<Candidacy::Victory> Candidacy::win(const std::shared_ptr<Core>& core, std::chrono::milliseconds timeout,
                                          std::string_view name, std::string_view value, const LockOptions& options) {
  const auto deadline = after(Clock::now(), options.wait.value_or(std::chrono::milliseconds::max()));
  if (const auto checked = check_lock_name(*core, name, Limit::of(timeout, options.stop)); !checked) {
    return unexpected(checked.error());
  }
  auto granted = LeaseState::grant(core, options.ttl, timeout, options.stop);
  if (!granted) {
    return unexpected(std::move(granted).error());
  }
  const auto& lease = *granted;

  std::stop_source give_up;
  const auto stop = [&give_up] { give_up.request_stop(); };
  const std::stop_callback on_request(options.stop, stop);
  const std::stop_callback on_loss(lease->lost(), stop);
  Candidacy candidacy(core, timeout, *lease, name, {deadline, give_up.get_token()});
  const bool only_try = options.wait && options.wait->count() <= 0;
  auto owner = only_try ? candidacy.enter_empty_queue(value) : candidacy.enter(value);
  while (owner && !*owner) {
    owner = candidacy.wait_for_turn();
  }

  if (options.stop.stop_requested()) {
    owner = unexpected(stopped("lock"));
  } else if (!lease->alive() || (!owner && owner.error().name == "LEASE_NOT_FOUND")) {
    const auto reason = lease->failure();
    owner = unexpected(candidate_lost("the lease of the candidate ended" + (reason ? ": " + reason->cause : "")));
  }
  if (!owner) {
    (void)lease->revoke();
    return unexpected(std::move(owner).error());
  }
  lease->end_with([core, key = candidacy.key_, created = candidacy.create_revision_, seen = candidacy.seen_](
                      const std::stop_token& ended) { return await_loss(core, key, created, seen, ended); });
  return Victory{lease, candidacy.key_, candidacy.create_revision_};
}

Result<bool> Candidacy::enter_empty_queue(std::string_view value) {
  // A second execution finds the key of the first one, which then was the only one.
  const Txn txn{.when = {missing(KeyRange::prefix(prefix_))},
                .then = {Operation::put(key_, value, {.lease = lease_})},
                .otherwise = {Operation::get(key_)}};
  const auto answer = execute(*core_, txn, call_limit(), true);
  if (!answer) {
    return unexpected(answer.error());
  }
  if (!answer->succeeded && answer->results.at(0).kvs.empty()) {
    return unexpected(taken());
  }
  seen_ = answer->revision;
  create_revision_ = answer->succeeded ? seen_ : answer->results.at(0).kvs.at(0).create_revision;
  return true;
}

Result<bool> Candidacy::enter(std::string_view value) {
  const KeyRange queue = KeyRange::prefix(prefix_);
  const RangeOptions first{.limit = 1, .sort_by = SortBy::create_revision};
  const Txn txn{.when = {missing(key_)},
                .then = {Operation::put(key_, value, {.lease = lease_}), Operation::get(queue, first)},
                .otherwise = {Operation::get(key_), Operation::get(queue, first)}};
  while (true) {
    // The second execution of this transaction has no effect.
    auto answer = execute(*core_, txn, call_limit(), true);
    if (answer) {
      seen_ = answer->revision;
      create_revision_ = answer->succeeded ? seen_ : answer->results.at(0).kvs.at(0).create_revision;
      return answer->results.at(1).kvs.at(0).key == key_;
    }
    if (auto again = try_again(answer.error()); !again) {
      return again;
    }
  }
}

Result<bool> Candidacy::wait_for_turn() {
  auto request = to_message(KeyRange::prefix(prefix_),
                            {.limit = 1, .keys_only = true, .sort_by = SortBy::create_revision, .descending = true});
  request.set_max_create_revision(create_revision_ - 1);
  const auto before = core_->call<etcdserverpb::RangeResponse>(range_method, request, call_limit());
  if (!before) {
    return try_again(before.error());
  }
  if (before->kvs().empty()) {
    const auto confirmed = confirm_key(*core_, key_, create_revision_, call_limit());
    if (!confirmed) {
      return try_again(confirmed.error());
    }
    seen_ = *confirmed;
    return true;
  }
  const auto watch = watch_deletion(core_, before->kvs(0).key(), before->header().revision(), call_limit());
  const auto events = watch ? (*watch)->next(limit_) : unexpected(watch.error());
  if (events && events->empty()) {
    return unexpected(taken());
  }
  if (!events && events.error().kind != ErrorKind::compacted) {
    return try_again(events.error());
  }
  return false;  // the next one to wait for may be another
}

Result<bool> Candidacy::try_again(const Error& error) {
  const bool final = is_lasting(error) || error.kind == ErrorKind::lease_lost || error.kind == ErrorKind::invalid;
  const auto delay = backoff(retries_++, limit_.deadline);
  if (final || Clock::now() + delay >= limit_.deadline || !sleep_unless_stopped(delay, limit_.stop)) {
    return unexpected(error);
  }
  return false;
}

Error Candidacy::taken() const {
  return {.kind = ErrorKind::timeout,
          .call = "lock",
          .cause = "another client still holds " + prefix_,
          .next_step = "wait longer, or try again later"};
}

}  // namespace concordkv::detail
