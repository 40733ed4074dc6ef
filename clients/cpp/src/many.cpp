#include <atomic>
#include <map>
#include <system_error>
#include <thread>

#include "backoff.hpp"
#include "concord/store.pb.h"
#include "concordkv/client.hpp"
#include "failure.hpp"
#include "messages.hpp"

namespace concordkv {

namespace {

constexpr detail::Method read_keys_method{"/concordkv.v1.Store/Read", detail::repeatable_call};
/// Each open put of a `put_many` has a thread.
constexpr std::size_t max_concurrent_puts = 16;

/// The pairs of different keys; empty for a missing one.
using FoundKeys = std::map<std::string_view, std::optional<KeyValue>>;

Result<void> read_in_one_shard(detail::Core& core, FoundKeys& found, const detail::Limit& limit) {
  Txn txn;
  for (const auto& [key, pair] : found) {
    txn.then.push_back(Operation::get(key));
  }
  auto answer = detail::execute(core, txn, limit);
  if (!answer) {
    return unexpected(std::move(answer).error());
  }
  for (auto& result : answer->results) {
    for (auto& pair : result.kvs) {
      auto& place = found.at(pair.key);
      place = std::move(pair);
    }
  }
  return {};
}

Result<void> read_across_shards(detail::Core& core, FoundKeys& found, const detail::Limit& limit) {
  v1::ReadRequest request;
  for (const auto& [key, pair] : found) {
    request.add_ranges()->set_key(std::string(key));
  }
  auto answer = core.call<v1::ReadResponse>(read_keys_method, request, limit);
  // Other transactions have changed or locked the keys during the read.
  for (int retries = 0; !answer && answer.error().code == detail::Code::aborted; retries++) {
    const auto next = detail::Clock::now() + detail::backoff(retries);
    if (next >= limit.deadline) {
      break;
    }
    std::this_thread::sleep_until(next);
    if (auto again = core.call<v1::ReadResponse>(read_keys_method, request, limit);
        again || again.error().kind != ErrorKind::timeout || detail::names_shard(again.error())) {
      answer = std::move(again);
    }
  }
  if (!answer) {
    return unexpected(std::move(answer).error());
  }
  for (auto& result : *answer->mutable_results()) {
    for (auto& pair : *result.mutable_pairs()) {
      auto& place = found.at(pair.key());
      place = detail::to_key_value(std::move(pair));
    }
  }
  return {};
}

Result<void> read_keys(detail::Core& core, FoundKeys& found, const detail::Limit& limit) {
  if (found.empty()) {
    return {};
  }
  if (found.contains("")) {
    return unexpected(
        Error{.call = "get_many", .cause = "a key is empty", .next_step = "use a key with at least one byte"});
  }
  const auto sharded = core.sharded(limit);
  if (!sharded) {
    return unexpected(sharded.error());
  }
  if (!*sharded) {
    // A sharded keyspace may have replaced the one that the client knows.
    if (auto done = read_in_one_shard(core, found, limit); done || done.error().name != "KEYSPACE_IS_SHARDED") {
      return done;
    }
  }
  return read_across_shards(core, found, limit);
}

/// Runs `work` in this thread and in further ones, and waits for all.
void run_in_threads(std::size_t count, const std::function<void()>& work) {
  std::vector<std::jthread> others;
  try {
    while (others.size() + 1 < count) {
      others.emplace_back(work);
    }
  } catch (const std::system_error&) {  // NOLINT(bugprone-empty-catch)
    // The system has no more threads, so fewer ones share the work.
  }
  work();
}

}  // namespace

Result<std::vector<std::optional<KeyValue>>> Client::get_many(const std::vector<std::string>& keys) const {
  FoundKeys found;
  for (const auto& key : keys) {
    found.try_emplace(key);
  }
  if (auto done = read_keys(*core_, found, detail::Limit::of(timeout_)); !done) {
    return unexpected(std::move(done).error());
  }
  std::vector<std::optional<KeyValue>> pairs;
  pairs.reserve(keys.size());
  for (const auto& key : keys) {
    pairs.push_back(found.at(key));
  }
  return pairs;
}

std::vector<Result<PutResult>> Client::put_many(const std::vector<std::pair<std::string, std::string>>& pairs,
                                                const PutOptions& options) const {
  if (options.idempotency_key) {
    std::vector<Result<PutResult>> refusals(pairs.size(), unexpected(detail::misplaced_key("put_many")));
    return refusals;
  }
  // One thread sends all puts of a key, which keeps their order.
  std::vector<std::vector<std::size_t>> sequences;
  std::map<std::string_view, std::size_t> sequence_of;
  for (std::size_t i = 0; i < pairs.size(); i++) {
    const auto [known, added] = sequence_of.try_emplace(pairs[i].first, sequences.size());
    (added ? sequences.emplace_back() : sequences[known->second]).push_back(i);
  }
  const Error unsent{.kind = ErrorKind::cancelled,
                     .call = "Put",
                     .cause = "the put was not sent, since an earlier put of this key could still overwrite it",
                     .next_step = "retry with a condition"};
  std::vector<Result<PutResult>> results(pairs.size());
  std::atomic<std::size_t> taken = 0;
  run_in_threads(std::min(sequences.size(), max_concurrent_puts), [&] {
    for (auto next = taken++; next < sequences.size(); next = taken++) {
      bool unknown = false;
      for (const auto i : sequences[next]) {
        results[i] = unknown ? unexpected(unsent) : put(pairs[i].first, pairs[i].second, options);
        unknown = unknown || (!results[i] && results[i].error().may_be_applied());
      }
    }
  });
  return results;
}

}  // namespace concordkv
