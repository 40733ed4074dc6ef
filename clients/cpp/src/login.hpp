#pragma once

#include <atomic>
#include <condition_variable>
#include <memory>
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
      : core_(core), keyspace_(std::move(keyspace)), user_(std::make_shared<const User>(std::move(user))) {}

  /// Returns the token. It is empty without a user, and while the cluster has no authentication.
  Result<std::string> token(const Limit& limit);
  /// Returns the token if it needs no login.
  std::optional<std::string> present_token();
  /// Whether the name of an error says that the server does not accept `old`, and a login may help. If so, the next
  /// call of `token` logs in.
  bool renews(const std::string& old, std::string_view error);

 private:
  Result<std::string> fetch(const Limit& limit);
  /// Asks the supplier in another thread, since it may never return.
  Result<std::string> supplied_password(const Limit& limit);

  Core& core_;
  std::string keyspace_;
  std::shared_ptr<const User> user_;
  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::optional<std::string> token_;
  bool pending_ = false;
  /// The number of calls of the supplier that have not returned.
  std::shared_ptr<std::atomic<int>> suppliers_ = std::make_shared<std::atomic<int>>(0);
};

}  // namespace concordkv::detail
