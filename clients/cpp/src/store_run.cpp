#include "store_run.hpp"

#include <algorithm>
#include <iterator>
#include <thread>

#include "backoff.hpp"
#include "failure.hpp"
#include "lease_state.hpp"
#include "messages.hpp"
#include "overload.hpp"

namespace concordkv::detail {

namespace {

constexpr Method store_read{"/concordkv.v1.Store/Read", repeatable_call, true};
constexpr std::int64_t max_scanned_keys = 10'000;
/// Limits the commits of an add, each of which follows a failed one whose response was lost.
constexpr int max_add_commits = 10;

/// Rewrites etcd's refusal of a commit with an add.
Error explain_unsupported_add(const v1::CommitRequest& commit, Error error) {
  const auto is_add = [](const v1::Write& write) { return write.has_add() || write.has_expiring_add(); };
  if (error.code == Code::unimplemented && std::ranges::any_of(commit.writes(), is_add)) {
    error.cause = "an atomic add needs ConcordKV: " + error.cause;
    error.next_step = "with etcd, use `add` in `transact`";
  }
  return error;
}

}  // namespace

void StoreRun::restart() {
  commit_.clear_validate();
  commit_.clear_writes();
  commit_.clear_result();
  shards_.clear();
}

Result<RangeResult> StoreRun::read(const std::string& keyspace, const std::vector<KeyRange>& ranges) {
  v1::ReadRequest request;
  for (const auto& range : ranges) {
    auto& span = *request.add_ranges();
    span.set_keyspace(keyspace);
    span.set_key(range.key());
    span.set_range_end(range.end());
  }
  request.set_limit(max_scanned_keys);
  *request.mutable_validate() = commit_.validate();
  auto answer = core_.call<v1::ReadResponse>(store_read, request, deadline_);
  if (!answer && !is_conflict(answer.error())) {
    return unexpected(caused_by(std::move(answer).error(), shard_down_));
  }
  if (!answer || (request.validate_size() > 0 && !answer->unchanged())) {
    return unexpected(Error{.kind = ErrorKind::conflict, .call = "Read", .cause = "an earlier read has changed"});
  }
  RangeResult found;
  for (int i = 0; i < request.ranges_size(); i++) {
    auto& result = *answer->mutable_results(i);
    if (result.count() > max_scanned_keys) {
      return unexpected(Error{.call = "Read",
                              .cause = "the range has more than " + std::to_string(max_scanned_keys) + " keys",
                              .next_step = "read smaller ranges"});
    }
    note(request.ranges(i), result);
    std::ranges::move(to_key_values(std::move(*result.mutable_pairs())), std::back_inserter(found.kvs));
  }
  return found;
}

bool StoreRun::is_conflict(const Error& error) {
  if (error.code != Code::aborted || error.may_be_applied()) {
    return false;
  }
  shard_down_ = names_shard(error) ? std::optional(error) : std::nullopt;
  return true;
}

void StoreRun::note(const v1::KeyRange& range, const v1::RangeResult& result) {
  auto& version = *commit_.add_validate();
  *version.mutable_range() = range;
  version.set_count(result.count());
  if (!range.range_end().empty()) {
    version.set_revision(result.revision());
    *version.mutable_shards() = result.shards();
  } else if (!result.pairs().empty()) {
    version.set_revision(result.pairs(0).mod_revision());
  }
  if (result.shards().empty()) {
    shards_.emplace(range.keyspace(), 0);
  }
  for (const auto& each : result.shards()) {
    shards_.emplace(range.keyspace(), each.shard());
  }
}

void StoreRun::note_read(const std::string& keyspace, const KeyRange& range, const std::vector<KeyValue>& pairs,
                         std::int64_t revision) {
  auto& version = *commit_.add_validate();
  version.mutable_range()->set_keyspace(keyspace);
  version.mutable_range()->set_key(range.key());
  version.mutable_range()->set_range_end(range.end());
  version.set_count(std::ssize(pairs));
  if (!range.end().empty()) {
    version.set_revision(revision);
  } else if (!pairs.empty()) {
    version.set_revision(pairs.front().mod_revision);
  }
}

void StoreRun::write(const std::string& keyspace, const std::string& key, const std::optional<std::string>& value,
                     const PutOptions& options) {
  auto& next = *commit_.add_writes();
  next.set_keyspace(keyspace);
  if (value) {
    *next.mutable_put() = to_message(key, *value, options);
  } else {
    next.mutable_delete_range()->set_key(key);
  }
}

void StoreRun::add(const std::string& keyspace, const Addition& addition) {
  auto& next = *commit_.add_writes();
  next.set_keyspace(keyspace);
  const auto& expiry = addition.expiry;
  auto& message = *(expiry.ttl || expiry.lease != 0 ? next.mutable_expiring_add() : next.mutable_add());
  message.set_ttl(expiry.ttl ? whole_seconds(*expiry.ttl).count() : 0);
  message.set_lease(expiry.lease);
  message.set_key(addition.key);
  message.set_delta(addition.delta);
  if (addition.bounds.min) {
    message.set_min(*addition.bounds.min);
  }
  if (addition.bounds.max) {
    message.set_max(*addition.bounds.max);
  }
}

Result<std::int64_t> StoreRun::commit_alone(const Addition& addition) {
  add("", addition);
  for (int failures = 0, conflicts = 0; failures < max_add_commits;) {
    const KeySlot slot;
    const auto answer = send(slot);
    if (!answer) {
      const auto next = Clock::now() + backoff(conflicts++, deadline_);
      if (!is_conflict(answer.error()) || next + last_attempt > deadline_) {
        return unexpected(
            with_key(keep_unknown(caused_by(answer.error(), shard_down_), key_), key_.value_or(slot.key())));
      }
      std::this_thread::sleep_until(next);
    } else if (!answer->committed() && asks_again(key_)) {
      return unexpected(Error{.kind = ErrorKind::conflict,
                              .call = "add",
                              .cause = "the add was not applied, and never will be with this key",
                              .next_step = "repeat it without the key"});
    } else if (!answer->committed()) {
      failures++;
    } else if (answer->has_sum()) {
      return answer->sum();
    } else {
      return unexpected(Error{.kind = ErrorKind::outcome_unknown,
                              .call = "add",
                              .cause = "the add was applied, but its result is no longer known",
                              .next_step = "read the key, and do not repeat the add",
                              .idempotency_key = key_.value_or(slot.key())});
    }
  }
  return unexpected(Error{.kind = ErrorKind::unreachable,
                          .call = "add",
                          .cause = std::to_string(max_add_commits) + " commits have failed",
                          .next_step = "repeat the call later"});
}

Result<bool> StoreRun::commit() {
  // A key can appear and vanish between the checks of two shards. Only the locks of a commit exclude this.
  const auto& reads = commit_.validate();
  const auto doubtful = [](const auto& each) { return each.count() == 0 || !each.range().range_end().empty(); };
  if (commit_.writes().empty() && (shards_.size() < 2 || std::ranges::none_of(reads, doubtful))) {
    return true;
  }
  commit_.set_of_block(key_.has_value());
  auto answer = send();
  if (!answer) {
    return is_conflict(answer.error()) ? Result<bool>(false) : unexpected(caused_by(answer.error(), shard_down_));
  }
  shard_down_.reset();
  if (answer->has_rank()) {
    *commit_.mutable_rank() = answer->rank();
  }
  wrote_ = answer->committed() && !commit_.writes().empty();
  return answer->committed();
}

Result<void> StoreRun::look_up_key() {
  commit_.set_of_block(true);
  v1::CommitResponse unused;
  return move_to(unused, send());
}

Result<v1::CommitResponse> StoreRun::send(const KeySlot& slot) {
  commit_.set_idempotency_key(slot.id);
  commit_.set_wants_earlier_result(commit_.of_block());
  KeyedWrite write{.key = key_.value_or(""), .chosen = key_.has_value(), .store_commit = true};
  const std::function<void()> set_age = [&] {
    commit_.set_resent(write.resent);
    commit_.set_age_millis(write.age_millis());
  };
  const Method method{.path = "/concordkv.v1.Store/Commit",
                      .kind = change,
                      .across = true,
                      .prepare = &set_age,
                      .keyed_path = "/concordkv.v1.Store/KeyedCommit",
                      .write = &write};
  v1::CommitResponse answer;
  auto done = deliver(core_, write, deadline_, [&](const Limit& limit) {
    const auto attempt = [&] {
      const auto patience = after(Clock::now(), core_.options().call_timeout);  // the only member may be frozen
      return core_.call<v1::CommitResponse>(method, commit_, std::min(limit.deadline, patience));
    };
    return move_to(answer, retry_on_overload(limit.deadline, attempt));
  });
  if (!done) {
    const bool explained = key_ || done.error().may_be_applied();
    return unexpected(explained ? done.error() : explain_unsupported_add(commit_, done.error()));
  }
  if (!answer.earlier_result().empty()) {
    return unexpected(Error{.kind = ErrorKind::rejected,
                            .call = "Commit",
                            .cause = "concordkv: a transaction with this idempotency key was committed before",
                            .code = Code::failed_precondition,
                            .name = "ALREADY_COMMITTED",
                            .earlier_result = answer.earlier_result()});
  }
  return answer;
}

}  // namespace concordkv::detail
