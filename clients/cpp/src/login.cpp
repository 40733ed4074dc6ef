#include "login.hpp"

#include "call_route.hpp"
#include "core.hpp"
#include "etcd/rpc.pb.h"
#include "failure.hpp"

namespace concordkv::detail {

namespace {
constexpr Method authenticate{"/etcdserverpb.Auth/Authenticate", repeatable_call};
/// Limit of the threads that wait for one supplier.
constexpr int max_suppliers = 8;

Result<std::string> ask_supplier(const User& user) {
  Error error{.call = authenticate.name(), .next_step = "check the password_supplier"};
  try {
    return user.password_supplier();
  } catch (const std::exception& failure) {
    error.cause = failure.what();
  } catch (...) {
    error.cause = "the password_supplier has thrown an exception";
  }
  return unexpected(std::move(error));
}
}  // namespace

Result<std::string> Login::token(const Limit& limit) {
  if (user_->user.empty()) {
    return core_.options().token;
  }
  {
    std::unique_lock lock(mutex_);
    if (!changed_.wait_until(lock, limit.stop, waitable(limit.deadline), [this] { return token_ || !pending_; })) {
      if (limit.stop.stop_requested()) {
        return unexpected(stopped(authenticate.name()));
      }
      return unexpected(Error{.kind = ErrorKind::unreachable,
                              .call = authenticate.name(),
                              .endpoint = core_.members().front()->name(),
                              .cause = "the login of another thread takes too long",
                              .next_step = "check that most members run",
                              .code = Code::deadline_exceeded});
    }
    if (token_) {
      return *token_;
    }
    pending_ = true;
  }
  auto fetched = fetch(limit);
  const std::scoped_lock lock(mutex_);
  pending_ = false;
  changed_.notify_all();
  if (fetched) {
    token_ = *fetched;
  }
  return fetched;
}

std::optional<std::string> Login::present_token() {
  const std::scoped_lock lock(mutex_);
  return user_->user.empty() ? core_.options().token : token_;
}

Result<std::string> Login::supplied_password(const Limit& limit) {
  struct Answer {
    Signal signal;
    std::atomic<bool> done = false;
    Result<std::string> password;
  };
  const auto answer = std::make_shared<Answer>();
  if (*suppliers_ < max_suppliers) {
    ++*suppliers_;
    std::thread thread([answer, user = user_, running = suppliers_] {
      answer->password = ask_supplier(*user);
      --*running;
      answer->done = true;
      answer->signal.notify();
    });
    const std::stop_callback wake(limit.stop, [&answer] { answer->signal.notify(); });
    answer->signal.wait_until(limit.deadline);
    if (answer->done) {
      thread.join();
      return std::move(answer->password);
    }
    thread.detach();
  }
  if (limit.stop.stop_requested()) {
    return unexpected(stopped(authenticate.name()));
  }
  return unexpected(Error{.kind = ErrorKind::timeout,
                          .call = authenticate.name(),
                          .cause = "the password_supplier has not returned in time",
                          .next_step = "check the password_supplier, or allow more time",
                          .code = Code::deadline_exceeded});
}

Result<std::string> Login::fetch(const Limit& limit) {
  etcdserverpb::AuthenticateRequest request;
  request.set_name(user_->user);
  const auto password = user_->password_supplier ? supplied_password(limit) : Result<std::string>(user_->password);
  if (!password) {
    return unexpected(password.error());
  }
  request.set_password(*password);
  auto answer = CallRoute(core_, authenticate, request, etcdserverpb::AuthenticateResponse::default_instance(),
                          {.keyspace = keyspace_}, limit)
                    .run();
  if (answer) {
    return static_cast<const etcdserverpb::AuthenticateResponse&>(**answer).token();
  }
  if (answer.error().name == "AUTH_NOT_ENABLED") {
    return std::string();
  }
  return unexpected(std::move(answer).error());
}

bool Login::renews(const std::string& old, std::string_view error) {
  if (user_->user.empty()) {
    return false;
  }
  const bool anonymous = old.empty() && (error == "USER_EMPTY" || error == "KEYSPACE_CLOSED");
  const bool invalid = error == "INVALID_AUTH_TOKEN" || error == "AUTH_REVISION_OLD" || anonymous;
  if (invalid) {
    const std::scoped_lock lock(mutex_);
    if (token_ == old) {
      token_.reset();
    }
  }
  return invalid;
}

}  // namespace concordkv::detail
