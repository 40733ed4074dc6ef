#include "core.hpp"

#include <algorithm>
#include <string_view>

#include "call_route.hpp"
#include "error_name.hpp"
#include "grpc/health.pb.h"
#include "member_list.hpp"
#include "renewal_stream.hpp"

namespace concordkv::detail {

namespace {
constexpr Method health_method{"/grpc.health.v1.Health/Check", local_read};
}  // namespace

std::string Method::name() const {
  const std::string_view all = path;
  return std::string(all.substr(all.rfind('/') + 1));
}

bool Member::fresh() const {
  const TimePoint served{Clock::duration(served_.load(std::memory_order_relaxed))};
  return Clock::now() - served < fresh_for && connections_->connected();
}

std::shared_ptr<HealthCheck> Member::check(const Options& options, const std::shared_ptr<Signal>& signal) {
  const std::scoped_lock lock(mutex_);
  auto shared = check_.lock();
  if (shared && Clock::now() - shared->begun < fresh_for) {
    shared->done->forward_to(signal);
    if (!shared->call->done()) {
      return shared;
    }
  }
  shared = std::make_shared<HealthCheck>();
  shared->done->forward_to(signal);
  if (!connections_->connected()) {
    distrust();  // the new connection may reach another server
  }
  connections_->retry_now();
  shared->call = connections_->call(health_method.path, grpc::health::v1::HealthCheckRequest::default_instance(),
                                    grpc::health::v1::HealthCheckResponse::default_instance(),
                                    {.needs_leader = true, .keyspace = options.keyspace},
                                    after(shared->begun, options.dial_timeout), shared->done);
  check_ = shared;
  return shared;
}

Member::Identity Member::identity() const {
  const std::scoped_lock lock(mutex_);
  return identity_;
}

void Member::identify(const Status& check) {
  const std::scoped_lock lock(mutex_);
  identity_ = {check.member.value_or(0), check.generation, check.datacenter};
}

void Member::avoid() {
  const std::scoped_lock lock(mutex_);
  identity_.id = 0;
}

Core::Core(Options options, std::vector<Endpoint> given, Dialing dialing)
    : options_(std::move(options)),
      given_(std::move(given)),
      dialing_(std::move(dialing)),
      login_(*this, options_.keyspace, {options_.user, options_.password, options_.password_supplier}),
      routes_(std::make_unique<ShardRoutes>(*this)) {
  for (const auto& [keyspace, user] : options_.keyspace_users) {
    other_logins_.try_emplace(keyspace, *this, keyspace, user);
  }
  for (const auto& endpoint : given_) {
    members_.push_back(std::make_shared<Member>(endpoint, dialing_));
  }
  if (options_.follow_members.count() > 0) {
    follower_ = std::jthread([this](const std::stop_token& stop) { follow_members(*this, stop); });
  }
}

Core::~Core() = default;

void Core::set_listed(const std::vector<Endpoint>& listed) {
  const auto has = [](const std::vector<Endpoint>& endpoints, const Member& member) {
    return std::ranges::any_of(endpoints, [&member](const Endpoint& each) {
      return each.address() == member.name() && each.secure == member.endpoint().secure;
    });
  };
  // Only one thread changes the set of members. It opens and closes their connections without the mutex.
  Members all = members();
  const auto present = static_cast<std::ptrdiff_t>(all.size());
  for (const auto& endpoint : listed) {
    if (std::ranges::none_of(all, [&](const auto& member) { return has({endpoint}, *member); })) {
      all.push_back(std::make_shared<Member>(endpoint, dialing_));
    }
  }
  const std::scoped_lock lock(mutex_);
  std::erase_if(members_, [&](const auto& member) { return !has(given_, *member) && !has(listed, *member); });
  members_.insert(members_.end(), all.begin() + present, all.end());
}

std::shared_ptr<RenewalStream> Core::renewals() {
  const std::scoped_lock lock(mutex_);
  auto stream = renewals_.lock();
  if (!stream) {
    stream = std::make_shared<RenewalStream>(*this);
    renewals_ = stream;
  }
  return stream;
}

Members Core::members() const {
  const std::scoped_lock lock(mutex_);
  return members_;
}

void Core::prefer(const Member& member) {
  const std::scoped_lock lock(mutex_);
  const auto found = std::ranges::find_if(members_, [&member](const auto& each) { return each.get() == &member; });
  std::ranges::rotate(members_, found);
}

void Core::move_on_from(const Member& member) {
  const std::scoped_lock lock(mutex_);
  if (members_.front().get() == &member) {
    std::ranges::rotate(members_, members_.begin() + 1);
  }
}

bool Core::is_outdated(std::int64_t generation) noexcept {
  auto newest = newest_generation_.load();
  while (newest < generation && !newest_generation_.compare_exchange_weak(newest, generation)) {
  }
  return newest > 0 && generation != 0 && generation < newest;
}

Result<std::unique_ptr<MessageLite>> Core::exchange(const Method& method, const MessageLite& request,
                                                    const MessageLite& answer, const Limit& limit,
                                                    std::string* history) {
  for (std::size_t login = 1;; login++) {
    auto headers = log_in(method, limit);
    if (!headers) {
      return unexpected(std::move(headers).error());
    }
    const bool routable = !options_.keyspace.empty() && !method.in_default && history == nullptr;
    if (routable &&
        (std::string_view(method.path).starts_with("/etcdserverpb.KV/") || routes_->is_own_store_call(request))) {
      routes_->await_first_load(limit);
    }
    auto target = routable && sharded_ ? routes_->find(request, !method.kind.needs_leader) : ShardTarget();
    auto result = CallRoute(*this, method, request, answer, *headers, limit, std::move(target)).run(history);
    if (result || login == Login::max_logins + other_logins_.size() || result.error().kind != ErrorKind::rejected ||
        !renews(method, *headers, result.error())) {
      return result;
    }
  }
}

Login& Core::login_of(const Method& method) {
  const auto other = other_logins_.find(std::string(method.keyspace));
  return other == other_logins_.end() ? login_ : other->second;
}

Result<Headers> Core::log_in(const Method& method, const Limit& limit) {
  auto own = login_of(method).token(limit);
  if (!own) {
    return unexpected(std::move(own).error());
  }
  const std::string selected(method.keyspace.empty() ? options_.keyspace : method.keyspace);
  Headers headers{.token = std::move(*own), .keyspace = method.in_default ? "default" : selected};
  if (method.across) {
    for (auto& [keyspace, other] : other_logins_) {
      auto token = other.token(limit);
      if (!token) {
        return unexpected(std::move(token).error());
      }
      headers.other_tokens.emplace(keyspace, std::move(*token));
    }
  }
  return headers;
}

bool Core::renews(const Method& method, const Headers& sent, const Error& error) {
  for (const auto& [keyspace, token] : sent.other_tokens) {
    if (keyspace_of_error(error.cause) == keyspace) {
      return other_logins_.at(keyspace).renews(token, error.name);
    }
  }
  return login_of(method).renews(sent.token, error.name);
}

Result<bool> Core::sharded(const Limit& limit) {
  if (!answered_ && !options_.keyspace.empty()) {
    auto answer =
        call<grpc::health::v1::HealthCheckResponse>(health_method, grpc::health::v1::HealthCheckRequest(), limit);
    if (!answer) {
      return unexpected(std::move(answer).error());
    }
  }
  return sharded_.load();
}

Result<bool> Core::has_store(const Limit& limit) {
  if (!answered_ && !concordkv_) {
    auto answer =
        call<grpc::health::v1::HealthCheckResponse>(health_method, grpc::health::v1::HealthCheckRequest(), limit);
    if (!answer && answer.error().code != Code::unimplemented) {  // a proxy may lack the health service
      return unexpected(std::move(answer).error());
    }
  }
  return is_concordkv() && Clock::now() >= txn_until_.load();
}

void Core::note_answer(bool from_shards) noexcept {
  if (from_shards) {
    sharded_ = true;
  }
  answered_ = true;
}

}  // namespace concordkv::detail
