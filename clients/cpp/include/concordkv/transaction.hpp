#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "concordkv/error.hpp"
#include "concordkv/key_value.hpp"

namespace concordkv {

/// A condition of a transaction. Write it as `value_of("a") == "1"` or `version_of("a") > 3`.
struct Compare {
  enum class Target { version, create_revision, mod_revision, value, lease };
  enum class Relation { equal, greater, less, not_equal };

  KeyRange range;
  Target target = Target::version;
  Relation relation = Relation::equal;
  std::int64_t number = 0;
  std::string text = {};
};

namespace detail {

struct NumberOf {
  KeyRange range;
  Compare::Target target;

  [[nodiscard]] Compare compare(Compare::Relation relation, std::int64_t number) const {
    return {range, target, relation, number, {}};
  }
  Compare operator==(std::int64_t number) const { return compare(Compare::Relation::equal, number); }
  Compare operator!=(std::int64_t number) const { return compare(Compare::Relation::not_equal, number); }
  Compare operator<(std::int64_t number) const { return compare(Compare::Relation::less, number); }
  Compare operator>(std::int64_t number) const { return compare(Compare::Relation::greater, number); }
};

struct ValueOf {
  KeyRange range;

  [[nodiscard]] Compare compare(Compare::Relation relation, std::string_view text) const {
    return {range, Compare::Target::value, relation, 0, std::string(text)};
  }
  Compare operator==(std::string_view text) const { return compare(Compare::Relation::equal, text); }
  Compare operator!=(std::string_view text) const { return compare(Compare::Relation::not_equal, text); }
  Compare operator<(std::string_view text) const { return compare(Compare::Relation::less, text); }
  Compare operator>(std::string_view text) const { return compare(Compare::Relation::greater, text); }
};

}  // namespace detail

/// A comparison with a range holds if it holds for each key of the range. The value of a missing key
/// equals nothing, and its numbers are 0.
inline detail::ValueOf value_of(KeyRange range) { return {std::move(range)}; }
inline detail::NumberOf version_of(KeyRange range) { return {std::move(range), Compare::Target::version}; }
inline detail::NumberOf create_revision_of(KeyRange range) {
  return {std::move(range), Compare::Target::create_revision};
}
inline detail::NumberOf mod_revision_of(KeyRange range) { return {std::move(range), Compare::Target::mod_revision}; }
inline detail::NumberOf lease_of(KeyRange range) { return {std::move(range), Compare::Target::lease}; }
inline Compare exists(KeyRange range) { return create_revision_of(std::move(range)) != 0; }
inline Compare missing(KeyRange range) { return create_revision_of(std::move(range)) == 0; }

/// One operation of a transaction or a batch.
struct Operation {
  enum class Type { range, put, remove };

  Type type = Type::range;
  KeyRange range;
  std::string value = {};
  PutOptions put_options = {};
  RangeOptions range_options = {};
  bool previous = false;

  static Operation put(std::string_view key, std::string_view value, PutOptions options = {});
  static Operation remove(KeyRange range, RemoveOptions options = {});
  static Operation get(KeyRange range, RangeOptions options = {});
};

/// Operations that depend on conditions. All changes get the same revision.
struct Txn {
  /// All must hold. None: always true.
  std::vector<Compare> when = {};
  std::vector<Operation> then = {};
  std::vector<Operation> otherwise = {};
};

struct BatchOptions {
  /// As in `PutOptions`. Only for a batch or a `Txn` with a put or a removal.
  std::optional<std::string> idempotency_key = {};
};

struct OperationResult {
  /// Keys of a read, or the previous ones of a change, if requested.
  std::vector<KeyValue> kvs = {};
  /// Number of keys in the range of a read, or of deleted keys.
  std::int64_t count = 0;
  bool more = false;
};

struct TxnResult {
  /// In a sharded keyspace, it is valid only in the shard of the keys; without keys, it is 0.
  std::int64_t revision = 0;
  /// Whether the conditions held.
  bool succeeded = false;
  /// One result for each executed operation, in their order.
  std::vector<OperationResult> results = {};
};

struct TransactOptions {
  /// The time for all waits, runs and requests, in place of the time limit of a call. After it, no request is sent and
  /// no run starts. The error is `ErrorKind::timeout`, and nothing is written; or `ErrorKind::outcome_unknown` if a
  /// commit is unresolved.
  std::optional<std::chrono::milliseconds> timeout = {};
  /// Names this transaction, in 1 to 255 bytes that do not start with `concord.`. It needs ConcordKV 1.2. If a
  /// transaction with this key has written within 24 hours, the error has the name `ALREADY_COMMITTED`, whatever the
  /// block returns or throws. If the client cannot find that out, the outcome is unknown.
  std::optional<std::string> idempotency_key = {};
};

namespace detail {
class Core;
class TransactLoop;
}  // namespace detail

class Leadership;
class Lock;

/// The reads and changes of one run of a `transact` block. All reads see the same revision and the
/// changes of this block. One thread uses it, and only inside the block. A failed read prevents the commit, even if the
/// block ignores the error.
class Transaction {
 public:
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;
  Transaction(Transaction&&) noexcept;
  Transaction& operator=(Transaction&&) noexcept;
  ~Transaction();

  [[nodiscard]] Result<std::optional<std::string>> get(std::string_view key);
  /// As `Client::get_many`. It reads the keys that the block has neither read nor written, in few requests. Each of
  /// them counts as a condition of the commit.
  [[nodiscard]] Result<std::vector<std::optional<KeyValue>>> get_many(const std::vector<std::string>& keys);
  /// Returns all keys of the range and their values.
  [[nodiscard]] Result<std::map<std::string, std::string>> range(const KeyRange& range);
  void put(std::string_view key, std::string_view value, std::int64_t lease = 0);
  void remove(std::string_view key);
  /// As `Client::add`. Except with etcd, an add to a key that the block does not otherwise use needs no read, and
  /// causes no rerun. Several such adds to one key become one, with the options of the
  /// first, if their bounds allow that. Otherwise the client reads the key and puts the sum.
  ///
  /// A failed add ends the transaction without a change and without another run. Its error comes from a later read, or
  /// from the commit.
  void add(std::string_view key, std::int64_t delta, const Bounds& bounds = {}, const AddOptions& options = {});
  /// Lets the transaction commit only while a lock or a leadership of this keyspace is held. The other keys can be in
  /// any shard. If the hold has ended, the error is `ErrorKind::lease_lost`. The transaction then fails without a
  /// change and without another run, even if its block ignores the error.
  Result<void> guard(const Lock& lock);
  Result<void> guard(const Leadership& leadership);
  /// Attaches at most 1,024 bytes, such as a generated ID, to the commit of a transaction with an idempotency key. If
  /// this run writes, a repetition of the transaction gets them as `Error::earlier_result`. Each run starts without a
  /// result, and the last call in any keyspace counts. A failure prevents the commit, even if the block ignores it.
  Result<void> set_result(std::string_view result);

 private:
  friend class detail::TransactLoop;
  struct State;
  explicit Transaction(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

/// One run of a `transact_across` block. All its reads see one point in time.
class Keyspaces {
 public:
  /// Returns the part of the transaction in a keyspace. The empty name is the keyspace of the client.
  Transaction& in(std::string_view keyspace);

 private:
  friend class detail::TransactLoop;
  explicit Keyspaces(detail::TransactLoop& loop) : loop_(&loop) {}

  detail::TransactLoop* loop_;
};

namespace detail {

/// Runs a block until no other client interferes. The block returns its own error or null. That error ends the
/// transaction, and the result is then a success unless the idempotency key has another outcome.
/// @param across whether the block may use several keyspaces
Result<void> run_transaction(std::shared_ptr<Core> core, std::chrono::milliseconds timeout,
                             const TransactOptions& options, bool across,
                             const std::function<const Error*(Keyspaces&)>& block);

// NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the caller holds the error
inline const Error& as_error(const Error& error) { return error; }
/// For blocks whose results have an error type of the application.
template <class Other>
const Error& as_error(const Other& /*error*/) {
  static const Error failed{.call = "transact", .cause = "the block has failed"};
  return failed;
}

/// As `run_transaction`, with the result of the last run.
template <class Block>
auto transact(std::shared_ptr<Core> core, std::chrono::milliseconds timeout, const TransactOptions& options,
              bool across, Block&& block) -> std::invoke_result_t<Block&, Keyspaces&> {
  std::optional<std::invoke_result_t<Block&, Keyspaces&>> result;
  const auto run = [&](Keyspaces& all) { return result.emplace(block(all)) ? nullptr : &as_error(result->error()); };
  if (auto ended = run_transaction(std::move(core), timeout, options, across, run); !ended) {
    return unexpected(std::move(ended).error());
  }
  return std::move(result).value();
}

}  // namespace detail
}  // namespace concordkv
