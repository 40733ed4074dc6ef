#include "concordkv/transaction.hpp"

#include <algorithm>
#include <exception>
#include <iterator>
#include <set>
#include <span>
#include <thread>

#include "concordkv/coordination.hpp"
#include "failure.hpp"
#include "lease_state.hpp"
#include "messages.hpp"
#include "overload.hpp"
#include "store_run.hpp"

namespace concordkv {

Operation Operation::put(std::string_view key, std::string_view value, PutOptions options) {
  return {.type = Type::put, .range = key, .value = std::string(value), .put_options = std::move(options)};
}

Operation Operation::remove(KeyRange range, RemoveOptions options) {
  return {.type = Type::remove,
          .range = std::move(range),
          .put_options = {.idempotency_key = std::move(options.idempotency_key)},
          .previous = options.previous};
}

Operation Operation::get(KeyRange range, RangeOptions options) {
  return {.type = Type::range, .range = std::move(range), .range_options = options};
}

namespace detail {

namespace {

/// The default of `--max-txn-ops`.
constexpr std::size_t max_batched_reads = 128;
constexpr std::size_t max_result_bytes = 1024;

/// Reports a failure that more time could have avoided as a timeout. It keeps the cause.
Error as_timeout(Error error) {
  const bool transient = error.kind == ErrorKind::unreachable || error.kind == ErrorKind::conflict ||
                         (error.kind == ErrorKind::rejected && !is_lasting(error));
  error.kind = transient ? ErrorKind::timeout : error.kind;
  return error;
}

bool exceeds_commit(const Error& error) {
  return is_one_of(error.name, {"TRANSACTION_LIMIT", "TRANSACTION_TOO_LARGE", "TRANSACTION_RANGE_TOO_LARGE"});
}

Error deadline_passed() {
  return {.kind = ErrorKind::timeout,
          .call = "transact",
          .cause = "the time was over before the commit. Nothing was written",
          .next_step = "raise TransactOptions::timeout"};
}

}  // namespace

/// The runs of one transaction.
class TransactLoop {
 public:
  /// @param strict whether the deadline comes from `TransactOptions::timeout`
  TransactLoop(Core& client, TimePoint end, bool strict, ChosenKey key)
      : core(client), deadline(end), turn(core.hot_keys(), deadline), strict_(strict), key_(std::move(key)) {}

  Result<void> run(bool across, const std::function<const Error*(Keyspaces&)>& block);
  Transaction& part(std::string_view keyspace);
  Result<void> set_result(std::string_view result);

  /// Notes the failure of a read, a guard, an add or a result. The first one decides the run.
  /// @param conflict whether the reads have changed or their revision was compacted, so that the block runs again
  auto fail(Error error, bool conflict = false) {
    outdated_ = outdated_ || (conflict && !failure);
    error = overdue() ? as_timeout(std::move(error)) : std::move(error);
    failure = failure.value_or(error);
    return unexpected(std::move(error));
  }

  Core& core;
  const TimePoint deadline;
  Turn turn;
  /// Whether the run reads with `store`, as for several keyspaces or shards. Otherwise it reads at one revision, so
  /// that a block that only reads never runs again.
  bool spans = false;
  /// It commits the run. Without it, the commit is a `Txn` of etcd.
  std::optional<StoreRun> store;
  /// Whether the client computes all sums, so that a validator can check them.
  bool computes_sums = false;
  /// It prevents the commit. `add` has no result, so later reads return it, too.
  std::optional<Error> failure;

 private:
  /// Returns false if the block must run again.
  Result<bool> commit();
  /// Gives a new lease to each key that an add creates with a TTL, and notes it with its keyspace.
  Result<void> grant_leases(std::vector<std::pair<std::string, std::int64_t>>& granted);
  /// Sets `spans` and `store` for the next run.
  Result<void> choose_requests(bool across);
  Result<bool> send();
  /// Whether the next run can avoid the failure of a commit with `store`. If so, this prepares it.
  bool fall_back(const Error& error);
  [[nodiscard]] bool overdue() const { return strict_ && Clock::now() >= deadline; }
  /// Waits before a rerun: for the turn at the contended keys, or else for a random time.
  Result<void> pause(int attempts);

  bool strict_;
  ChosenKey key_;
  std::map<std::string, Transaction> parts_;
  bool outdated_ = false;
  /// The reason to commit with `Txn`: the server lacks `Store`, release 1.2 asks for the setting `transactions`, or
  /// the commit exceeds its limits, which a raised `--max-txn-ops` can permit.
  std::optional<Error> store_refusal_;
};

}  // namespace detail

struct Transaction::State {
  struct Write {
    std::optional<std::string> value;
    PutOptions options = {};
  };

  detail::TransactLoop& loop;
  std::string keyspace;
  /// Revision of all reads; 0 before the first one.
  std::int64_t revision = 0;
  /// The keys that were read. Missing keys have the revision 0.
  std::map<std::string, KeyValue, std::less<>> reads = {};
  std::vector<KeyRange> ranges = {};
  std::map<std::string, Write, std::less<>> writes = {};
  /// The adds to keys that are neither read nor written. The members compute their sums.
  std::map<std::string, detail::Addition, std::less<>> adds = {};

  /// Waits for the other transactions of the client if a range has a contended key.
  Result<void> await_turn(const std::vector<KeyRange>& wanted) {
    if (detail::Clock::now() >= loop.deadline) {
      return {};  // the read fails, and no other transaction is the cause
    }
    const auto acquires = [this](const KeyRange& range) { return loop.turn.before_read(keyspace, range); };
    if (std::ranges::any_of(wanted, acquires) && !loop.spans && revision != 0) {
      // The revision is older than the commits of the earlier holders. It can advance if the reads so far are still
      // true. The get makes that check linearizable. After a failure, the old revision stays valid.
      const Txn check{.when = conditions(), .then = {Operation::get(wanted.front(), {.count_only = true})}};
      if (const auto result = detail::execute(loop.core, check, loop.deadline); result && result->succeeded) {
        revision = result->revision;
      }
    }
    if (detail::Clock::now() >= loop.deadline) {
      return unexpected(Error{.kind = ErrorKind::conflict,
                              .call = "transact",
                              .cause = "other transactions of this client used the same keys until the time was over",
                              .next_step = "allow more time"});
    }
    return {};
  }

  /// Reads some ranges in an unsharded keyspace, with one request.
  [[nodiscard]] Result<TxnResult> read_batch(std::span<const KeyRange> wanted, std::int64_t at) const {
    if (wanted.size() == 1) {
      return detail::read(loop.core, wanted.front(), {.revision = at}, loop.deadline)
          .transform([](RangeResult&& answer) {
            TxnResult found{.revision = answer.revision};
            found.results.emplace_back().kvs = std::move(answer.kvs);
            return found;
          });
    }
    Txn gets;
    for (const auto& range : wanted) {
      gets.then.push_back(Operation::get(range, {.revision = at}));
    }
    return detail::execute(loop.core, gets, loop.deadline);
  }

  /// Reads in an unsharded keyspace, all at one revision.
  [[nodiscard]] Result<RangeResult> read_revision(std::span<const KeyRange> wanted) const {
    RangeResult found{.revision = revision};
    while (!wanted.empty()) {
      auto answer = read_batch(wanted.first(std::min(wanted.size(), detail::max_batched_reads)), found.revision);
      if (!answer) {
        return unexpected(std::move(answer).error());
      }
      found.revision = found.revision == 0 ? answer->revision : found.revision;
      for (std::size_t i = 0; i < answer->results.size(); i++) {
        auto& pairs = answer->results[i].kvs;
        if (loop.store) {
          loop.store->note_read(keyspace, wanted[i], pairs, found.revision);
        }
        std::ranges::move(pairs, std::back_inserter(found.kvs));
      }
      wanted = wanted.subspan(std::min(wanted.size(), detail::max_batched_reads));
    }
    return found;
  }

  /// Adds ranges to the reads.
  Result<void> read(const std::vector<KeyRange>& wanted) {
    if (auto waited = await_turn(wanted); !waited) {
      return loop.fail(std::move(waited).error());
    }
    auto result = detail::retry_on_overload(loop.deadline, [&] {
      return loop.spans && loop.store ? loop.store->read(keyspace, wanted) : read_revision(wanted);
    });
    // A sharded keyspace may have replaced the one that the client knows.
    if (!result && (loop.spans || result.error().name != "KEYSPACE_IS_SHARDED")) {
      return loop.fail(result.error(),
                       result.error().kind == (loop.spans ? ErrorKind::conflict : ErrorKind::compacted));
    }
    if (!result || (!loop.spans && loop.core.sharded(loop.deadline).value())) {  // the answer has told it
      return loop.fail({.kind = ErrorKind::conflict,
                        .call = "transact",
                        .cause = "the keyspace is sharded, so the block runs again"},
                       true);
    }
    revision = revision == 0 ? result->revision : revision;
    for (const auto& range : wanted) {
      if (range.end().empty()) {
        reads.try_emplace(range.key());
      } else {
        ranges.push_back(range);
      }
    }
    for (auto& pair : result->kvs) {
      auto& place = reads[pair.key];
      place = std::move(pair);
    }
    return {};
  }

  /// Returns a key without the changes of this run. A missing key is empty.
  Result<const KeyValue*> stored(std::string_view key) {
    if (auto done = reads.contains(key) ? Result<void>() : read({key}); !done) {
      return unexpected(std::move(done).error());
    }
    return &reads.find(key)->second;
  }

  Result<void> guard(const std::string& key, std::int64_t create_revision) {
    const auto found = stored(key);
    if (!found) {
      return unexpected(found.error());
    }
    if ((*found)->create_revision != create_revision) {
      return loop.fail({.kind = ErrorKind::lease_lost,
                        .call = "guard",
                        .cause = "the key " + key + " of the holder is gone",
                        .next_step = "stop the work that needs the lock, then ask for it again"});
    }
    return {};
  }

  [[nodiscard]] bool has_read(std::string_view key) const {
    return reads.contains(key) ||
           std::ranges::any_of(ranges, [key](const KeyRange& range) { return range.contains(key); });
  }

  /// Keeps a write for the commit. An add that the write replaces must still be valid.
  void buffer(std::string_view key, Write write) {
    resolve_add(key);
    writes.insert_or_assign(std::string(key), std::move(write));
    loop.turn.wrote(keyspace, key);
  }

  /// Replaces the unread add to a key, if there is one, by a read and a put.
  void resolve_add(std::string_view key) {
    if (const auto found = adds.find(key); found != adds.end()) {
      put_sum(adds.extract(found).mapped());
    }
  }

  void put_sum(const detail::Addition& addition) {
    if (loop.failure) {
      return;
    }
    Write old;
    if (const auto written = writes.find(addition.key); written != writes.end()) {
      old = written->second;
    } else if (const auto pair = stored(addition.key); !pair) {
      return;
    } else if ((*pair)->mod_revision != 0) {
      old = {(*pair)->value, {.keep_lease = (*pair)->lease != 0}};
    }
    if (!old.value) {
      old.options = {.lease = addition.expiry.lease, .ttl = addition.expiry.ttl};
    }
    if (const auto sum = addition.sum(old.value.value_or("0"))) {
      buffer(addition.key, {std::to_string(*sum), old.options});
    } else {
      loop.fail(sum.error());
    }
  }

  /// They hold while all reads are still true.
  [[nodiscard]] std::vector<Compare> conditions() const {
    std::vector<Compare> all;
    all.reserve(reads.size() + ranges.size());
    for (const auto& [key, kv] : reads) {
      all.push_back(mod_revision_of(key) == kv.mod_revision);
    }
    for (const auto& range : ranges) {
      all.push_back(mod_revision_of(range) < revision + 1);
    }
    return all;
  }

  [[nodiscard]] Txn txn() const {
    Txn txn{.when = conditions()};
    for (const auto& [key, write] : writes) {
      txn.then.push_back(write.value ? Operation::put(key, *write.value, write.options) : Operation::remove(key));
    }
    return txn;
  }
};

Transaction::Transaction(std::unique_ptr<State> state) : state_(std::move(state)) {}
Transaction::Transaction(Transaction&&) noexcept = default;
Transaction& Transaction::operator=(Transaction&&) noexcept = default;
Transaction::~Transaction() = default;

Result<std::optional<std::string>> Transaction::get(std::string_view key) {
  state_->resolve_add(key);
  if (const auto& failure = state_->loop.failure) {
    return unexpected(*failure);
  }
  if (const auto write = state_->writes.find(key); write != state_->writes.end()) {
    return write->second.value;
  }
  return state_->stored(key).transform(
      [](const KeyValue* pair) { return pair->mod_revision == 0 ? std::optional<std::string>() : pair->value; });
}

Result<std::vector<std::optional<KeyValue>>> Transaction::get_many(const std::vector<std::string>& keys) {
  std::vector<KeyRange> unread;
  for (const auto key : std::set<std::string_view>(keys.begin(), keys.end())) {
    if (key.empty()) {
      return state_->loop.fail(
          {.call = "get_many", .cause = "a key is empty", .next_step = "use a key with at least one byte"});
    }
    if (state_->has_read(key)) {
      state_->reads.try_emplace(std::string(key));  // a scan may have shown that it is missing
    } else if (!state_->writes.contains(key)) {
      unread.emplace_back(key);
    }
  }
  if (auto done = unread.empty() ? Result<void>() : state_->read(unread); !done) {
    return unexpected(std::move(done).error());
  }
  std::vector<std::optional<KeyValue>> pairs;
  for (const auto& key : keys) {
    auto value = get(key);
    if (!value) {
      return unexpected(std::move(value).error());
    }
    auto& pair = pairs.emplace_back();
    if (auto& current = *value) {
      pair = state_->reads.contains(key) ? state_->reads.at(key) : KeyValue();
      pair->key = key;
      pair->value = std::move(*current);
    }
  }
  return pairs;
}

Result<std::map<std::string, std::string>> Transaction::range(const KeyRange& range) {
  if (auto done = state_->read({range}); !done) {
    return unexpected(std::move(done).error());
  }
  std::map<std::string, std::string> found;
  for (auto each = state_->reads.lower_bound(range.key()); each != state_->reads.end() && range.contains(each->first);
       ++each) {
    if (each->second.mod_revision != 0) {
      found.emplace(each->first, each->second.value);
    }
  }
  for (auto next = state_->adds.lower_bound(range.key()); next != state_->adds.end() && range.contains(next->first);) {
    state_->resolve_add((next++)->first);
  }
  if (const auto& failure = state_->loop.failure) {
    return unexpected(*failure);
  }
  for (const auto& [key, write] : state_->writes) {
    if (range.contains(key)) {
      found.erase(key);
      if (write.value) {
        found.emplace(key, *write.value);
      }
    }
  }
  return found;
}

void Transaction::put(std::string_view key, std::string_view value, std::int64_t lease) {
  state_->buffer(key, {std::string(value), {.lease = lease}});
}

void Transaction::remove(std::string_view key) { state_->buffer(key, {}); }

void Transaction::add(std::string_view key, std::int64_t delta, const Bounds& bounds, const AddOptions& options) {
  detail::Addition addition{std::string(key), delta, bounds, options};
  if (auto valid = options.idempotency_key ? unexpected(detail::misplaced_key("add")) : addition.check(); !valid) {
    state_->loop.fail(std::move(valid).error());
    return;
  }
  if (const auto first = state_->adds.find(key); first != state_->adds.end()) {
    if (auto both = first->second.followed_by(addition)) {
      first->second = std::move(*both);
      return;
    }
    state_->resolve_add(key);
  }
  if (!state_->loop.store || state_->loop.computes_sums || state_->writes.contains(key) || state_->has_read(key)) {
    state_->put_sum(addition);
  } else {
    state_->adds.emplace(key, std::move(addition));
  }
}

Result<void> Transaction::guard(const Lock& lock) { return state_->guard(lock.key(), lock.fencing_revision()); }

Result<void> Transaction::guard(const Leadership& leadership) {
  return state_->guard(leadership.key(), leadership.fencing_revision());
}

Result<void> Transaction::set_result(std::string_view result) { return state_->loop.set_result(result); }

Transaction& Keyspaces::in(std::string_view keyspace) { return loop_->part(keyspace); }

namespace detail {

namespace {

/// Whether an error leaves nothing to learn from a lookup of the chosen key: it is the result of the lookup, or fails
/// each call of the client.
bool settles_key(const Error& error) {
  return is_one_of(error.name, {"ALREADY_COMMITTED", "IDEMPOTENCY_KEY_REUSED", "LOGIN_FAILED", "LOGIN_WITHOUT_PASSWORD",
                                "USER_EMPTY", "INVALID_AUTH_TOKEN", "KEYSPACE_NOT_FOUND", "KEYSPACE_CLOSING"});
}

/// Runs a transaction with a chosen key. A repeated block sees its own earlier writes, so it may fail or write nothing.
/// A lookup of the key then tells whether it was committed before.
Result<void> run_keyed(Core& core, std::chrono::milliseconds timeout, const TransactOptions& options,
                       TimePoint deadline, const std::function<const Error*(Keyspaces&)>& block) {
  const auto& key = options.idempotency_key;
  Result<void> ended;
  std::exception_ptr thrown;
  std::string cause;
  try {
    TransactLoop loop(core, deadline, options.timeout.has_value(), key);
    ended = loop.run(true, [&](Keyspaces& all) {
      const auto* error = block(all);
      cause = error != nullptr ? error->message() : "the block has written nothing";
      return error;
    });
    if (ended ? loop.store && loop.store->wrote() : ended.error().may_be_applied() || settles_key(ended.error())) {
      return ended;
    }
    cause = ended ? cause : ended.error().message();
  } catch (const std::exception& exception) {
    thrown = std::current_exception();
    cause = exception.what();
  } catch (...) {
    thrown = std::current_exception();
    cause = "the block has thrown an exception";
  }
  auto found = StoreRun(core, options.timeout ? deadline : after(Clock::now(), timeout), key).look_up_key();
  if (found) {
    if (thrown) {
      std::rethrow_exception(thrown);
    }
    return ended;
  }
  auto error = std::move(found).error();
  // At a commit, an upgrade may reject only the result. Here it says that no key is stored.
  if (!settles_key(error) && error.name != "UPGRADE_NOT_FINALIZED" && error.code != Code::unimplemented) {
    error.next_step =
        (is_lasting(error) ? error.next_step + ", and " : "") + "repeat the transaction with its idempotency key";
    error.kind = ErrorKind::outcome_unknown;
    error.cause = cause + "; the lookup of an earlier commit has failed: " + error.cause;
  }
  return unexpected(std::move(error));
}

}  // namespace

Result<void> run_transaction(std::shared_ptr<Core> core, std::chrono::milliseconds timeout,
                             const TransactOptions& options, bool across,
                             const std::function<const Error*(Keyspaces&)>& block) {
  const auto owner = std::move(core);  // the block may destroy its client
  const auto& key = options.idempotency_key;
  if (auto valid = check_key("transact", key); !valid) {
    return valid;
  }
  if (key && key->starts_with(generated_prefix)) {
    return unexpected(Error{.call = "transact",
                            .cause = "the idempotency key of a transaction cannot start with `concord.`",
                            .next_step = "choose another key"});
  }
  const auto deadline = after(Clock::now(), options.timeout.value_or(timeout));
  auto ended = key ? run_keyed(*owner, timeout, options, deadline, block)
                   : TransactLoop(*owner, deadline, options.timeout.has_value(), key).run(across, block);
  // A generated key names only the commit of one run, so a repeated transaction could not use it.
  return ended ? ended : unexpected(with_key(std::move(ended).error(), key));
}

Result<void> TransactLoop::run(bool across, const std::function<const Error*(Keyspaces&)>& block) {
  Keyspaces all(*this);
  for (int attempts = 1;; attempts++) {
    if (overdue()) {
      return unexpected(deadline_passed());
    }
    if (auto chosen = choose_requests(across); !chosen) {
      return fail(std::move(chosen).error());
    }
    if (block(all) != nullptr && !outdated_) {
      return {};
    }
    if (const auto committed = outdated_ ? Result<bool>(false) : commit(); !committed || *committed) {
      return committed ? Result<void>() : fail(committed.error());
    }
    if (auto paused = pause(attempts); !paused) {
      return unexpected(strict_ ? as_timeout(paused.error()) : paused.error());
    }
    parts_.clear();
    failure.reset();
    outdated_ = false;
  }
}

Result<void> TransactLoop::choose_requests(bool across) {
  const auto several = across || spans ? Result<bool>(true) : core.sharded(deadline);
  const auto has_store =
      several.and_then([this](bool sharded) { return sharded ? Result<bool>(true) : core.has_store(deadline); });
  if (!has_store) {
    return unexpected(has_store.error());
  }
  spans = *several;
  if (!*has_store || (store_refusal_ && !spans)) {
    store.reset();
  } else if (store) {
    store->restart();
  } else {
    store.emplace(core, deadline, key_);
  }
  return {};
}

bool TransactLoop::fall_back(const Error& error) {
  if (error.may_be_applied()) {
    return false;
  }
  if (error.name == "ADD_TO_VALIDATED_KEY") {
    return !std::exchange(computes_sums, true);
  }
  const bool unsupported = error.code == Code::unimplemented || error.name == "KEYSPACE_WITHOUT_TRANSACTIONS";
  if (spans || (!unsupported && !exceeds_commit(error))) {
    return false;
  }
  if (unsupported) {
    core.avoid_store();
  }
  store_refusal_ = error;
  return true;
}

Transaction& TransactLoop::part(std::string_view keyspace) {
  const std::string name = keyspace.empty() ? core.options().keyspace : std::string(keyspace);
  if (!parts_.contains(name)) {
    parts_.emplace(name, Transaction(std::make_unique<Transaction::State>(Transaction::State{*this, name})));
  }
  return parts_.at(name);
}

Result<void> TransactLoop::set_result(std::string_view result) {
  if (!key_ || !store) {
    return fail({.call = "set_result",
                 .cause = "only a transaction with an idempotency key stores a result",
                 .next_step = "set TransactOptions::idempotency_key"});
  }
  if (result.size() > max_result_bytes) {
    return fail({.call = "set_result",
                 .cause = "the result has " + std::to_string(result.size()) + " bytes, and at most " +
                          std::to_string(max_result_bytes) + " are allowed",
                 .next_step = "put larger data into a key"});
  }
  store->set_result(result);
  return {};
}

Result<bool> TransactLoop::commit() {
  if (failure) {
    return unexpected(*failure);
  }
  if (overdue()) {
    return unexpected(deadline_passed());
  }
  std::vector<std::pair<std::string, std::int64_t>> granted;
  const auto ready = grant_leases(granted);
  auto committed = ready ? send() : unexpected(ready.error());
  if (committed ? !*committed : !committed.error().may_be_applied()) {
    for (const auto& [keyspace, lease] : granted) {
      (void)revoke_lease(core, lease, deadline, keyspace);  // after a failure, it expires
    }
  }
  return committed;
}

Result<void> TransactLoop::grant_leases(std::vector<std::pair<std::string, std::int64_t>>& granted) {
  for (const auto& [name, transaction] : parts_) {
    const auto keyspace = name == core.options().keyspace ? "" : name;
    for (auto& [key, write] : transaction.state_->writes) {
      if (const auto ttl = write.options.ttl) {
        const auto lease =
            retry_on_overload(deadline, [&] { return request_lease(core, whole_seconds(*ttl), deadline, keyspace); });
        if (!lease) {
          return unexpected(lease.error());
        }
        write.options = {.lease = lease->id};
        granted.emplace_back(keyspace, lease->id);
      }
    }
  }
  return {};
}

Result<bool> TransactLoop::send() {
  if (store) {
    for (const auto& [keyspace, transaction] : parts_) {
      for (const auto& [key, write] : transaction.state_->writes) {
        store->write(keyspace, key, write.value, write.options);
      }
      for (const auto& [key, addition] : transaction.state_->adds) {
        store->add(keyspace, addition);
      }
    }
    auto committed = store->commit();
    return !committed && fall_back(committed.error()) ? false : committed;
  }
  const auto& state = *part("").state_;
  if (state.writes.empty()) {
    return true;  // all reads had the same revision
  }
  const Txn txn = state.txn();
  auto result = retry_on_overload(deadline, [&] { return execute(core, txn, deadline); });
  if (!result && store_refusal_ && exceeds_commit(*store_refusal_) &&
      is_one_of(result.error().name, {"TOO_MANY_OPERATIONS", "REQUEST_TOO_LARGE"})) {
    return unexpected(*store_refusal_);
  }
  if (!result && result.error().name == "TOO_MANY_OPERATIONS") {
    result.error().next_step =
        "each key that the transaction reads or scans is a condition, "
        "and --max-txn-ops allows 128 conditions and 128 writes by default";
  }
  if (!result && (result.error().name != "KEYSPACE_IS_SHARDED" ||
                  result.error().may_be_applied())) {  // else the next run spans shards
    return unexpected(std::move(result).error());
  }
  return result && result->succeeded;
}

Result<void> TransactLoop::pause(int attempts) {
  const std::size_t limit_millis = std::size_t{1} << std::min(attempts, 6);
  std::vector<HotKeys::Key> contended;
  for (const auto& [keyspace, transaction] : parts_) {
    for (const auto& [key, write] : transaction.state_->writes) {
      if (transaction.state_->has_read(key)) {
        contended.emplace_back(keyspace, key);
      }
    }
  }
  const bool outage = store && store->shard_down();
  const bool acquired = !outage && turn.after_conflict(contended, !outdated_);
  const std::chrono::milliseconds pause(acquired ? 0 : random_below(limit_millis + 1));
  if (Clock::now() + pause >= deadline) {
    if (const auto down = store ? store->shard_down() : std::nullopt) {
      return unexpected(*down);
    }
    return unexpected(
        Error{.kind = ErrorKind::conflict,
              .call = "transact",
              .cause = "other clients changed the same keys in each of " + std::to_string(attempts) + " attempts",
              .next_step = "allow more time, or read fewer keys in the block"});
  }
  std::this_thread::sleep_for(pause);
  return {};
}

}  // namespace detail
}  // namespace concordkv
