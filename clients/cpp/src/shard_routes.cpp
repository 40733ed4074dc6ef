#include "shard_routes.hpp"

#include <algorithm>
#include <list>
#include <ranges>
#include <utility>

#include "buckets.hpp"
#include "concord/store.pb.h"
#include "etcd/rpc.pb.h"
#include "member_search.hpp"

namespace concordkv::detail {

namespace {

constexpr Method list_keyspaces_method{.path = "/concordkv.v1.Keyspaces/List", .kind = local_read, .in_default = true};

/// Routes stay in the cluster of the preferred member, which follows a failover to a standby.
bool is_usable(const Member::Identity& member, const Member::Identity& preferred) {
  return member.id != 0 && member.generation == preferred.generation;
}

const MessageLite& request_of(const etcdserverpb::RequestOp& operation) {
  switch (operation.request_case()) {
    case etcdserverpb::RequestOp::kRequestPut:
      return operation.request_put();
    case etcdserverpb::RequestOp::kRequestRange:
      return operation.request_range();
    case etcdserverpb::RequestOp::kRequestDeleteRange:
      return operation.request_delete_range();
    default:
      return operation.request_txn();
  }
}

struct RoutedRange {
  const std::string& keyspace;
  const std::string& key;
  const std::string& end;
};

/// Returns the first range of a `Store/Read`, or all ranges of a `Store/Commit`; none for other requests.
std::vector<RoutedRange> store_ranges(const MessageLite& request) {
  static const std::string no_end;
  std::vector<RoutedRange> ranges;
  if (const auto* read = dynamic_cast<const v1::ReadRequest*>(&request)) {
    ranges.push_back({read->ranges(0).keyspace(), read->ranges(0).key(), read->ranges(0).range_end()});
  } else if (const auto* commit = dynamic_cast<const v1::CommitRequest*>(&request)) {
    for (const auto& each : commit->validate()) {
      ranges.push_back({each.range().keyspace(), each.range().key(), each.range().range_end()});
    }
    for (const auto& each : commit->writes()) {
      if (each.has_delete_range()) {
        ranges.push_back({each.keyspace(), each.delete_range().key(), each.delete_range().range_end()});
      } else if (each.has_expiring_add()) {
        ranges.push_back({each.keyspace(), each.expiring_add().key(), no_end});
      } else {
        ranges.push_back({each.keyspace(), each.has_add() ? each.add().key() : each.put().key(), no_end});
      }
    }
  }
  return ranges;
}

template <class Answer, class... Others>
const etcdserverpb::ResponseHeader& header_of(const MessageLite& answer) {
  if constexpr (sizeof...(Others) > 0) {
    if (dynamic_cast<const Answer*>(&answer) == nullptr) {
      return header_of<Others...>(answer);
    }
  }
  return dynamic_cast<const Answer&>(answer).header();
}

/// Moves the calls without a route to a random member of the same datacenter.
void spread(Core& core) {
  auto members = core.members();
  std::erase_if(members, [preferred = members.front()->identity()](const auto& member) {
    const auto identity = member->identity();
    return !is_usable(identity, preferred) || identity.datacenter != preferred.datacenter;
  });
  if (!members.empty()) {
    core.prefer(*members[random_below(members.size())]);
  }
}

}  // namespace

Result<v1::Keyspace> describe_keyspace(Core& core, const Limit& limit) {
  v1::ListKeyspacesRequest request;
  request.set_name(core.options().keyspace);
  request.set_routes_only(true);
  return core.call<v1::ListKeyspacesResponse>(list_keyspaces_method, request, limit)
      .transform([](v1::ListKeyspacesResponse&& list) {
        return list.keyspaces().empty() ? v1::Keyspace() : list.keyspaces(0);
      });
}

void ShardRoutes::await_first_load(const Limit& limit) {
  if (loaded_ || core_.members().size() == 1) {
    return;
  }
  std::unique_lock lock(mutex_);
  if (first_calls_ < unrouted_calls) {
    first_calls_++;
    return;
  }
  const auto now = Clock::now();
  const bool first = wait_until_ == TimePoint();
  wait_until_ = first ? now + max_wait : wait_until_;
  // The call itself keeps half of its time.
  const auto deadline = std::min(wait_until_, now + (limit.deadline - now) / 2);
  if (first) {
    lock.unlock();
    if (const auto sharded = core_.sharded({deadline, limit.stop}); !sharded || !*sharded) {
      end_first_load();
      return;
    }
    lock.lock();
    request_update();
  }
  first_load_.wait_until(lock, limit.stop, deadline, [this] { return loaded_.load(); });
}

void ShardRoutes::end_first_load() {
  const std::scoped_lock lock(mutex_);
  loaded_ = true;
  first_load_.notify_all();
}

bool ShardRoutes::is_own_store_call(const MessageLite& request) const {
  const auto ranges = store_ranges(request);
  return !ranges.empty() && std::ranges::all_of(ranges, [this](const RoutedRange& each) {
    return each.keyspace.empty() || each.keyspace == core_.options().keyspace;
  });
}

ShardTarget ShardRoutes::find(const MessageLite& request, bool local) {
  const auto members = core_.members();
  if (members.size() == 1) {
    return {};
  }
  const bool store = is_own_store_call(request);
  const std::scoped_lock lock(mutex_);
  stale_ = stale_ || store;  // its response has no hints, so only periodic loads show new leaders and splits
  if (stale_ && Clock::now() >= load_at_) {
    request_update();
  }
  const auto id = store ? store_shard(request) : only_shard(request);
  if (id == 0) {
    return {};
  }
  const auto selected = store ? 0 : id;
  const auto& shard = shards_.at(id);
  const auto preferred = members.front()->identity();
  std::map<std::uint64_t, std::shared_ptr<Member>> replicas;
  for (const auto& member : members) {
    const auto identity = member->identity();
    if (!is_usable(identity, preferred)) {
      continue;
    }
    if (identity.id == shard.leader && !local) {
      return {member, selected};
    }
    if (shard.placement.contains(identity.id)) {
      replicas.emplace(identity.id, member);
    }
  }
  if (replicas.size() < shard.placement.size()) {
    request_update();
  }
  stale_ = stale_ || replicas.empty();
  std::erase_if(replicas,
                [&](const auto& each) { return local && each.second->identity().datacenter != preferred.datacenter; });
  if (replicas.empty()) {
    return {};
  }
  return {std::next(replicas.begin(), static_cast<std::ptrdiff_t>((seed_ + id) % replicas.size()))->second, selected};
}

void ShardRoutes::learn(const ShardTarget& target, const Status& status, const MessageLite& answer) {
  const auto& header = header_of<etcdserverpb::RangeResponse, etcdserverpb::PutResponse,
                                 etcdserverpb::DeleteRangeResponse, etcdserverpb::TxnResponse>(answer);
  const std::scoped_lock lock(mutex_);
  const auto found = shards_.find(target.shard);
  if (found == shards_.end()) {
    return;
  }
  auto& shard = found->second;
  if (const auto leader = status.leader.value_or(0); leader != 0) {
    shard.leader = leader;
  }
  stale_ = stale_ || header.member_id() != target.member->identity().id || !shard.placement.contains(shard.leader);
}

void ShardRoutes::invalidate() {
  const std::scoped_lock lock(mutex_);
  stale_ = true;
}

std::uint64_t ShardRoutes::only_shard(const MessageLite& request) const {
  std::set<std::uint64_t> touched;
  collect(request, touched);
  return touched.size() == 1 ? *touched.begin() : 0;
}

std::uint64_t ShardRoutes::store_shard(const MessageLite& request) const {
  std::set<std::uint64_t> touched;
  for (const auto& range : store_ranges(request)) {
    touched.insert(shard_of(range.key, range.end));
  }
  const bool all = touched.contains(0) && dynamic_cast<const v1::CommitRequest*>(&request) != nullptr;
  const auto last = std::ranges::find_if(std::views::reverse(bounds_),
                                         [&](const auto& bound) { return all || touched.contains(bound.second); });
  return last == bounds_.rend() ? 0 : last->second;
}

void ShardRoutes::collect(const MessageLite& request, std::set<std::uint64_t>& touched) const {
  if (const auto* put = dynamic_cast<const etcdserverpb::PutRequest*>(&request)) {
    touched.insert(shard_of(put->key(), ""));
  } else if (const auto* range = dynamic_cast<const etcdserverpb::RangeRequest*>(&request)) {
    touched.insert(shard_of(range->key(), range->range_end()));
  } else if (const auto* removal = dynamic_cast<const etcdserverpb::DeleteRangeRequest*>(&request)) {
    touched.insert(shard_of(removal->key(), removal->range_end()));
  } else if (const auto* txn = dynamic_cast<const etcdserverpb::TxnRequest*>(&request)) {
    for (const auto& condition : txn->compare()) {
      touched.insert(shard_of(condition.key(), condition.range_end()));
    }
    for (const auto* branch : {&txn->success(), &txn->failure()}) {
      for (const auto& operation : *branch) {
        collect(request_of(operation), touched);
      }
    }
  }
}

std::uint64_t ShardRoutes::shard_of(const std::string& key, const std::string& end) const {
  const auto bucket = bucket_of(partitioning_, key, end);
  if (!bucket) {
    return 0;
  }
  const auto next = bounds_.upper_bound({static_cast<char>(*bucket >> 8U), static_cast<char>(*bucket)});
  return next == bounds_.begin() ? 0 : std::prev(next)->second;
}

void ShardRoutes::request_update() {
  if (thread_.joinable()) {
    wanted_.notify();
  } else {
    thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
  }
}

void ShardRoutes::run(const std::stop_token& stop) {
  const std::stop_callback wake(stop, [this] { wanted_.notify(); });
  for (bool first = true; !stop.stop_requested(); first = false) {
    load(stop);
    probe(Limit::of(min_pause, stop));
    if (first) {
      spread(core_);
      end_first_load();
    }
    if (sleep_unless_stopped(min_pause, stop)) {
      wanted_.wait_until(TimePoint::max());
    }
  }
}

void ShardRoutes::load(const std::stop_token& stop) {
  if (const std::lock_guard lock(mutex_); !stale_ || Clock::now() < load_at_) {
    return;
  }
  const auto keyspace = describe_keyspace(core_, Limit::of(core_.options().call_timeout, stop));
  const std::scoped_lock lock(mutex_);
  pause_ = std::min(2 * pause_, max_pause);
  if (keyspace) {
    const auto before = std::exchange(shards_, {});
    bounds_.clear();
    for (const auto& each : keyspace->shards()) {
      shards_[each.id()] = {{each.placement().begin(), each.placement().end()}, each.leader()};
      bounds_[each.from()] = keyspace->has_partitioning() ? each.id() : 0;
    }
    pause_ = shards_ == before ? pause_ : min_pause;
    partitioning_ = keyspace->partitioning();
    stale_ = false;
  }
  load_at_ = Clock::now() + pause_;
}

void ShardRoutes::probe(const Limit& limit) {
  const auto members = core_.members();
  const auto signal = std::make_shared<Signal>();
  const std::stop_callback wake(limit.stop, [&signal] { signal->notify(); });
  std::list<MemberSearch> checks;
  for (const auto& member : members) {
    if (member == members.front() || !is_usable(member->identity(), members.front()->identity())) {
      checks.emplace_back(core_, std::vector{member.get()}, false, min_pause, signal).step(Clock::now());
    }
  }
  while (!checks.empty() && Clock::now() < limit.deadline && !limit.stop.stop_requested()) {
    signal->wait_until(limit.deadline);
    for (auto& check : checks) {
      check.step(Clock::now());
    }
    checks.remove_if([](const MemberSearch& check) { return check.found() != nullptr || check.exhausted(); });
  }
}

}  // namespace concordkv::detail
