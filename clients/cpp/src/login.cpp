#include "login.hpp"

#include "call_route.hpp"
#include "core.hpp"
#include "etcd/rpc.pb.h"

namespace concordkv::detail {

namespace {
constexpr Method authenticate{"/etcdserverpb.Auth/Authenticate", repeatable_call};
}

Result<std::string> Login::token(TimePoint deadline) {
  if (user_.user.empty()) {
    return core_.options().token;
  }
  {
    std::unique_lock lock(mutex_);
    if (!changed_.wait_until(lock, deadline, [this] { return token_ || !pending_; })) {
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
  auto fetched = fetch(deadline);
  const std::lock_guard lock(mutex_);
  pending_ = false;
  changed_.notify_all();
  if (fetched) {
    token_ = *fetched;
  }
  return fetched;
}

Result<std::string> Login::fetch(TimePoint deadline) {
  etcdserverpb::AuthenticateRequest request;
  request.set_name(user_.user);
  try {
    request.set_password(user_.password_supplier ? user_.password_supplier() : user_.password);
  } catch (const std::exception& failure) {
    return unexpected(
        Error{.call = authenticate.name(), .cause = failure.what(), .next_step = "check the password_supplier"});
  }
  auto answer = CallRoute(core_, authenticate, request, etcdserverpb::AuthenticateResponse::default_instance(),
                          {.keyspace = keyspace_}, deadline)
                    .run();
  if (answer) {
    return static_cast<const etcdserverpb::AuthenticateResponse&>(**answer).token();
  }
  if (answer.error().cause == "etcdserver: authentication is not enabled") {
    return std::string();
  }
  return unexpected(std::move(answer).error());
}

bool Login::renews(const std::string& old, std::string_view reason) {
  if (user_.user.empty()) {
    return false;
  }
  // A watch gets the reason inside a longer text.
  const bool invalid = reason.ends_with("etcdserver: invalid auth token") ||
                       reason.ends_with("etcdserver: revision of auth store is old") ||
                       (old.empty() && reason.ends_with("etcdserver: user name is empty"));
  if (invalid) {
    const std::lock_guard lock(mutex_);
    if (token_ == old) {
      token_.reset();
    }
  }
  return invalid;
}

}  // namespace concordkv::detail
