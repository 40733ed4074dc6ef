/// Replays `resends.tsv`, and checks the calls that cannot honor an idempotency key.

#include <sys/wait.h>

#include <mutex>

#include "contract_table.hpp"
#include "key_slots.hpp"
#include "scripted_member.hpp"

namespace concordkv::test::table {

namespace {

ScriptedMember::Reply reply_to(const std::string& failure) {
  static const std::map<std::string, ScriptedMember::Reply> unnamed{
      {"ok", {{""}}},
      // The client recognizes these two by the texts of gRPC.
      {"unsent", {.status = {grpc::UNAVAILABLE, "failed to connect to all addresses"}}},
      {"cut", {.status = {grpc::UNAVAILABLE, "Socket closed"}}},
      {"UNAVAILABLE", {.status = {grpc::UNAVAILABLE, "concordkv: scripted"}}},
      {"UNIMPLEMENTED", {.status = {grpc::UNIMPLEMENTED, "scripted"}}}};
  static const std::map<std::string, grpc::StatusCode> named{{"NO_LEADER", grpc::UNAVAILABLE},
                                                             {"NOT_PRIMARY", grpc::UNAVAILABLE},
                                                             {"TIMEOUT", grpc::UNAVAILABLE},
                                                             {"LEADER_CHANGED", grpc::UNAVAILABLE},
                                                             {"STOPPED", grpc::UNAVAILABLE},
                                                             {"PARTLY_DELETED", grpc::UNAVAILABLE},
                                                             {"PERMISSION_DENIED", grpc::PERMISSION_DENIED},
                                                             {"NO_SPACE", grpc::RESOURCE_EXHAUSTED},
                                                             {"TOO_MANY_REQUESTS", grpc::RESOURCE_EXHAUSTED},
                                                             {"OUTCOME_FORGOTTEN", grpc::UNKNOWN},
                                                             {"ANSWER_LEFT_OUT", grpc::UNKNOWN},
                                                             {"RESPONSE_LOST", grpc::UNKNOWN},
                                                             {"UPGRADE_NOT_FINALIZED", grpc::FAILED_PRECONDITION},
                                                             {"IDEMPOTENCY_KEY_REUSED", grpc::FAILED_PRECONDITION},
                                                             {"INVALID_IDEMPOTENCY_KEY", grpc::INVALID_ARGUMENT}};
  return unnamed.contains(failure) ? unnamed.at(failure)
                                   : ScriptedMember::Reply{.error = failure, .status = {named.at(failure), "scripted"}};
}

bool lasts_until_the_deadline(const std::string& failure) {
  return failure == "unsent" || failure == "cut" || failure == "NO_LEADER";
}

/// Fails the puts of one row, and records them.
struct FailingPuts {
  std::mutex mutex = {};
  Words failures;
  Words requests = {};
  Words keys = {};

  ScriptedMember::Reply serve(const grpc::GenericServerContext& call) {
    const std::scoped_lock lock(mutex);
    const auto& failure = failures.at(std::min(requests.size(), failures.size() - 1));
    if (call.method().ends_with("/Check")) {
      // A member that stays down also fails its checks, so the deadline interrupts no put.
      return reply_to(requests.size() >= failures.size() && lasts_until_the_deadline(failure) ? failure : "ok");
    }
    const auto& headers = call.client_metadata();
    const bool resent = headers.contains("concord-resent-after");
    const bool keyed = call.method() == "/concordkv.v1.KeyedKV/Put";
    requests.emplace_back(resent ? (keyed ? "resent" : "resent to KV") : (keyed ? "keyed" : "first"));
    const auto key = headers.find("idempotency-key-bin");
    keys.push_back(key == headers.end() ? "" : std::string(key->second.begin(), key->second.end()));
    return reply_to(failure);
  }
};

TEST(Resends, each_row_of_the_table_holds) {
  for_each_row("resends.tsv", [](const Words& row) {
    ASSERT_TRUE(row.at(0) == "given" || row.at(0) == "asked" || row.at(0) == "generated");
    FailingPuts puts{.failures = split(row.at(1), ' ')};
    const ScriptedMember member([&](const grpc::GenericServerContext& call) { return puts.serve(call); });
    const auto client = member.client();
    const auto limit = std::chrono::seconds(lasts_until_the_deadline(puts.failures.back()) ? 2 : 600);
    PutOptions options;
    if (row.at(0) != "generated") {
      options.idempotency_key = row.at(0) == "given" ? "订单 1" : "concord." + std::string(32, '7') + ".1";
    }
    const auto result = client.with_timeout(limit).put("k", "v", options);
    std::unique_lock lock(puts.mutex);
    auto requests = puts.requests;
    if (lasts_until_the_deadline(puts.failures.back())) {
      requests.resize(puts.failures.size());
    }
    EXPECT_EQ(joined(requests, " "), row.at(2));
    const auto key = options.idempotency_key.value_or(puts.keys.at(0));
    EXPECT_EQ(puts.keys, Words(puts.keys.size(), key));
    EXPECT_EQ(result ? "done" : result.error().may_be_applied() ? "unknown" : "refused", row.at(3));
    if (!result) {
      EXPECT_EQ(result.error().idempotency_key, row.at(3) == "unknown" ? key : "");
    }
    puts.failures = {"ok"};
    lock.unlock();
    ASSERT_TRUE(client.put("k", "v"));
    lock.lock();
    const auto& next = puts.keys.back();
    const bool fresh = !next.starts_with(key.substr(0, key.rfind('.')));
    const bool reuses = !fresh && next > key;
    EXPECT_EQ(options.idempotency_key ? "-" : reuses ? "reuses" : fresh ? "new" : next, row.at(4));
  });
}

TEST(Resends, the_child_of_a_fork_takes_no_slot_of_its_parent) {
  detail::KeySlots slots;
  const auto first = slots.acquire();
  slots.release(first);
  const auto child = fork();
  if (child == 0) {
    _exit(slots.acquire().id == first.id ? 1 : 0);
  }
  int status = -1;
  waitpid(child, &status, 0);
  EXPECT_EQ(status, 0);
  EXPECT_EQ(slots.acquire().id, first.id);
}

TEST(Resends, calls_that_cannot_honor_a_key_reject_it) {
  const ScriptedMember member([](const grpc::GenericServerContext& /*call*/) { return reply_to("ok"); });
  const auto client = member.client();
  const auto invalid = [](const auto& result) { return !result && result.error().kind == ErrorKind::invalid; };
  EXPECT_TRUE(invalid(client.put_many({{"k", "v"}}, {.idempotency_key = "a"}).at(0)));
  EXPECT_TRUE(invalid(client.batch({Operation::put("k", "v", {.idempotency_key = "a"})})));
  EXPECT_TRUE(invalid(client.batch({Operation::remove("k", {.idempotency_key = "a"})})));
  EXPECT_TRUE(invalid(client.batch({Operation::get("k")}, {.idempotency_key = "a"})));
  EXPECT_TRUE(invalid(client.transact([](Transaction& transaction) -> Result<void> {
    transaction.add("k", 1, {}, {.idempotency_key = "a"});
    return {};
  })));
}

TEST(Resends, an_exception_leaves_a_block_only_if_its_key_was_not_committed) {
  std::atomic<bool> committed = false;
  const ScriptedMember member([&](const grpc::GenericServerContext& call) {
    return committed && call.method().ends_with("/KeyedCommit") ? ScriptedMember::Reply{.error = "ALREADY_COMMITTED"}
                                                                : reply_to("ok");
  });
  const auto order = [client = member.client()] {
    return client.transact([](Transaction&) -> Result<void> { throw std::runtime_error("sold out"); },
                           {.idempotency_key = "order"});
  };
  EXPECT_THROW((void)order(), std::runtime_error);
  committed = true;
  const auto error = order().error();
  EXPECT_EQ(error.kind, ErrorKind::rejected);
  EXPECT_EQ(error.name, "ALREADY_COMMITTED");
}

}  // namespace

}  // namespace concordkv::test::table
