#pragma once

#include <condition_variable>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "concordkv/error.hpp"
#include "concordkv/options.hpp"
#include "signal.hpp"

namespace concordkv::detail {

class Core;

/// The token of a client, which its calls carry.
///
/// The first call logs in, and concurrent calls wait for it. A server that no longer accepts the token has
/// not executed the call. So the client logs in again and repeats the call, even a change.
class Login {
 public:
  /// Maximum number of logins for one call.
  static constexpr int max_logins = 3;

  Login(Core& core, std::string keyspace, User user)
      : core_(core), keyspace_(std::move(keyspace)), user_(std::move(user)) {}

  /// Returns the token. It is empty without a user, and while the cluster has no authentication.
  Result<std::string> token(TimePoint deadline);
  /// Whether `reason` says that the server does not accept `old`, and a login may help. If so, the next
  /// call of `token` logs in.
  bool renews(const std::string& old, std::string_view reason);

 private:
  Result<std::string> fetch(TimePoint deadline);

  Core& core_;
  std::string keyspace_;
  User user_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::optional<std::string> token_;
  bool pending_ = false;
};

}  // namespace concordkv::detail
