#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "concordkv/expected.hpp"

namespace concordkv {

enum class ErrorKind {
  /// The client refused the call before it sent anything.
  invalid,
  /// A member refused the call. It did not execute it.
  rejected,
  /// No member could serve the call. None executed it.
  unreachable,
  /// A change was sent, and no clear answer came.
  outcome_unknown,
  /// A read or a wait got no response in time, or a transaction reached its `TransactOptions::timeout`.
  timeout,
  /// The requested revision no longer exists, or belongs to another history.
  compacted,
  /// The lease ended, or the key of the lock or the leadership is gone.
  lease_lost,
  /// Other clients changed the keys of a `transact` block in each of its attempts.
  conflict,
  /// This program cancelled the watch or the wait, or closed the copy; or `put_many` has not sent a put.
  cancelled,
};

/// The failure of a call.
struct [[nodiscard]] Error {
  ErrorKind kind = ErrorKind::invalid;
  /// Name of the failed call, for example `Put`.
  std::string call = {};
  /// The endpoint that failed. With several, they are separated by commas.
  std::string endpoint = {};
  std::string cause = {};
  /// What a user can do.
  std::string next_step = {};
  /// The status code of gRPC; 0 if there is none.
  int code = 0;
  /// The oldest revision that exists, if a compaction has ended a watch; otherwise 0.
  std::int64_t compact_revision = 0;
  /// The name of the error of a member, such as `NO_SPACE`; empty if there is none. Compare it instead of the cause.
  std::string name = {};
  /// The limit of the member that has caused `too many requests`; empty if it names none.
  std::string limit = {};
  /// The key of a write with an unknown outcome. Repeat the call with it as the option `idempotency_key` to get the
  /// result. It is empty for other errors, and for a transaction without a chosen key.
  std::string idempotency_key = {};
  /// For `ALREADY_COMMITTED`, what the committed run has passed to `Transaction::set_result`. Otherwise it is empty.
  std::string earlier_result = {};
  /// For `OUT_OF_BOUNDS`, the key of the add. Otherwise it is empty.
  std::string key = {};
  /// For `OUT_OF_BOUNDS`, the time until that key expires; 0 if the member has reported none.
  std::chrono::seconds ttl = {};

  /// Whether the cluster may have executed a change. If not, the change can be repeated safely.
  [[nodiscard]] bool may_be_applied() const noexcept { return kind == ErrorKind::outcome_unknown; }

  /// One line with call, endpoint, cause and next step.
  [[nodiscard]] std::string message() const;
};

template <class T>
using Result = expected<T, Error>;

}  // namespace concordkv
