#include "concordkv/client.hpp"

#include "copy_state.hpp"
#include "core.hpp"
#include "lease_state.hpp"
#include "messages.hpp"
#include "store_run.hpp"
#include "tls_files.hpp"
#include "watch_state.hpp"

namespace concordkv {

using detail::after;
using detail::Clock;

namespace {

constexpr int max_connections = 64;

unexpected<Error> invalid(const std::string& cause, const std::string& next_step) {
  return unexpected(Error{.kind = ErrorKind::invalid, .call = "open", .cause = cause, .next_step = next_step});
}

/// gRPC ends the program at a header with other characters.
bool is_keyspace_name(const std::string& name) {
  return name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
}

Result<PutResult> send_put(detail::Core& core, std::string_view key, std::string_view value, const PutOptions& options,
                           const detail::Limit& limit) {
  return detail::write_once<etcdserverpb::PutResponse>(
             core, detail::put_method, detail::to_message(key, value, options), options.idempotency_key, limit)
      .transform([](etcdserverpb::PutResponse&& answer) {
        PutResult result{.revision = answer.header().revision()};
        if (answer.has_prev_kv()) {
          result.previous.push_back(detail::to_key_value(std::move(*answer.mutable_prev_kv())));
        }
        return result;
      });
}

}  // namespace

Result<Client> Client::open(Options options) {
  if (options.endpoints.empty()) {
    return invalid("there is no endpoint", "add each member to Options::endpoints");
  }
  if (options.connections < 1 || options.connections > max_connections) {
    return invalid("the number of connections is not from 1 to 64", "correct Options::connections");
  }
  if (options.call_timeout.count() <= 0 || options.dial_timeout.count() <= 0) {
    return invalid("a time limit is not positive", "correct Options::call_timeout and Options::dial_timeout");
  }
  if (!is_keyspace_name(options.keyspace)) {
    return invalid("the name of a keyspace has lower-case letters, digits and hyphens", "correct Options::keyspace");
  }
  for (const auto& [keyspace, user] : options.keyspace_users) {
    if (keyspace.empty() || !is_keyspace_name(keyspace) || user.user.empty()) {
      return invalid("\"" + keyspace + "\" is no keyspace, or has no user", "correct Options::keyspace_users");
    }
  }
  if (options.follow_members.count() < 0) {
    return invalid("the period is negative", "correct Options::follow_members");
  }
  auto proxy = detail::Proxy::choose(options.proxy);
  if (!proxy) {
    return unexpected(std::move(proxy).error());
  }
  std::vector<detail::Endpoint> endpoints;
  bool may_use_tls = options.follow_members.count() > 0;
  for (const auto& text : options.endpoints) {
    const auto endpoint = detail::Endpoint::parse(text, options.tls.has_value());
    if (!endpoint) {
      return unexpected(endpoint.error());
    }
    may_use_tls = may_use_tls || endpoint->secure;
    endpoints.push_back(*endpoint);
  }
  auto files =
      may_use_tls ? detail::TlsSource::open(options.tls.value_or(Tls{})) : Result<std::shared_ptr<detail::TlsSource>>();
  if (!files) {
    return unexpected(std::move(files).error());
  }
  detail::Dialing dialing{.pollers = detail::start_pollers(options.connections),
                          .timeout = options.dial_timeout,
                          .tls = std::move(*files),
                          .proxy = std::move(*proxy)};
  const auto timeout = options.call_timeout;
  const auto close = [](std::stop_source* closed) { std::unique_ptr<std::stop_source>(closed)->request_stop(); };
  return Client(std::make_shared<detail::Core>(std::move(options), std::move(endpoints), std::move(dialing)), timeout,
                std::shared_ptr<std::stop_source>(new std::stop_source(), close));
}

Client::Client(std::shared_ptr<detail::Core> core, std::chrono::milliseconds timeout,
               std::shared_ptr<std::stop_source> closed)
    : core_(std::move(core)), timeout_(timeout), closed_(std::move(closed)) {}
Client::Client(Client&&) noexcept = default;
Client& Client::operator=(Client&&) noexcept = default;
Client::~Client() = default;

Client Client::with_timeout(std::chrono::milliseconds timeout) const { return {core_, timeout, closed_}; }

Result<PutResult> Client::put(std::string_view key, std::string_view value, const PutOptions& options) const {
  const auto limit = detail::Limit::of(timeout_);
  if (!options.ttl) {
    return send_put(*core_, key, value, options, limit);
  }
  if (options.ttl->count() <= 0) {
    return unexpected(
        Error{.call = "Put", .cause = "the time to live is not positive", .next_step = "correct PutOptions::ttl"});
  }
  if (options.lease != 0 || options.keep_lease) {
    return unexpected(Error{.call = "Put",
                            .cause = "a put has a time to live or a lease, not both",
                            .next_step = "set only one of PutOptions::ttl, lease and keep_lease"});
  }
  if (auto valid = detail::check_key("Put", options.idempotency_key); !valid) {
    return unexpected(std::move(valid).error());
  }
  const auto lease = detail::request_lease(*core_, detail::whole_seconds(*options.ttl), limit);
  if (!lease) {
    return unexpected(detail::keep_unknown(lease.error(), options.idempotency_key));
  }
  auto result =
      send_put(*core_, key, value,
               {.lease = lease->id, .previous = options.previous, .idempotency_key = options.idempotency_key}, limit);
  if (!result && !result.error().may_be_applied()) {
    (void)detail::revoke_lease(*core_, lease->id, limit);  // after a failure, it expires
  }
  return result;
}

Result<std::optional<KeyValue>> Client::get(std::string_view key, const RangeOptions& options) const {
  return range(key, options).transform([](RangeResult&& result) {
    return result.kvs.empty() ? std::optional<KeyValue>() : std::move(result.kvs.front());
  });
}

Result<std::int64_t> Client::add(std::string_view key, std::int64_t delta, const Bounds& bounds,
                                 const AddOptions& options) const {
  const detail::Addition addition{std::string(key), delta, bounds, options};
  if (auto valid = addition.check(); !valid) {
    return unexpected(std::move(valid).error());
  }
  if (auto valid = detail::check_key("add", options.idempotency_key); !valid) {
    return unexpected(std::move(valid).error());
  }
  return detail::StoreRun(*core_, after(Clock::now(), timeout_), options.idempotency_key).commit_alone(addition);
}

Result<RemoveResult> Client::remove(const KeyRange& range, const RemoveOptions& options) const {
  return detail::write_once<etcdserverpb::DeleteRangeResponse>(*core_, detail::remove_method,
                                                               detail::to_message(range, options.previous),
                                                               options.idempotency_key, after(Clock::now(), timeout_))
      .transform([](etcdserverpb::DeleteRangeResponse&& answer) {
        return RemoveResult{.revision = answer.header().revision(),
                            .removed = answer.deleted(),
                            .previous = detail::to_key_values(std::move(*answer.mutable_prev_kvs()))};
      });
}

Result<RangeResult> Client::range(const KeyRange& range, const RangeOptions& options) const {
  return detail::read(*core_, range, options, after(Clock::now(), timeout_));
}

Result<TxnResult> Client::batch(std::vector<Operation> operations, const BatchOptions& options) const {
  return commit({.then = std::move(operations)}, options);
}

Result<TxnResult> Client::commit(const Txn& txn, const BatchOptions& options) const {
  return detail::execute(*core_, txn, after(Clock::now(), timeout_), false, options.idempotency_key);
}

Result<Lease> Client::grant_lease(std::chrono::seconds ttl) const {
  return detail::LeaseState::grant(core_, ttl, timeout_).transform([](std::shared_ptr<detail::LeaseState>&& state) {
    return Lease(std::move(state));
  });
}

Result<Watch> Client::watch(const KeyRange& range, const WatchOptions& options) const {
  return detail::WatchState::open(core_, range, options, after(Clock::now(), timeout_))
      .transform([](std::shared_ptr<detail::WatchState>&& state) { return Watch(std::move(state)); });
}

Result<LocalCopy> Client::local_copy(std::string_view prefix, const LocalCopyOptions& options) const {
  return detail::CopyState::open(core_, prefix, options, timeout_, closed_->get_token())
      .transform([](std::shared_ptr<detail::CopyState>&& state) { return LocalCopy(std::move(state)); });
}

}  // namespace concordkv
