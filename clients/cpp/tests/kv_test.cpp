#include <gtest/gtest.h>

#include <thread>

#include "cluster.hpp"

namespace concordkv::test {

namespace {

TEST(Kv, a_value_can_be_written_read_and_removed) {
  const auto client = Cluster::shared().client();
  const auto put = client.put("kv/a", "1");
  ASSERT_TRUE(put) << put.error().message();

  const auto found = client.get("kv/a").value().value();
  EXPECT_EQ(found.value, "1");
  EXPECT_EQ(found.mod_revision, put->revision);
  EXPECT_EQ(client.put("kv/a", "2", {.previous = true}).value().previous.at(0).value, "1");

  EXPECT_EQ(client.remove("kv/a", {.previous = true}).value().previous.at(0).value, "2");
  EXPECT_FALSE(client.get("kv/a").value());
  EXPECT_EQ(client.remove("kv/a").value().removed, 0);
}

TEST(Kv, keys_and_values_may_have_any_bytes) {
  const auto client = Cluster::shared().client();
  const std::string key("kv\0\xff\n", 5);
  const std::string value("\0\x80", 2);
  ASSERT_TRUE(succeeded(client.put(key, value)));
  EXPECT_EQ(client.get(key).value().value().value, value);
}

TEST(Kv, answers_may_be_large) {
  constexpr std::size_t size = 1000000;
  const auto client = Cluster::shared().client().with_timeout(std::chrono::seconds(30));
  for (const auto* key : {"large/1", "large/2", "large/3", "large/4", "large/5"}) {
    ASSERT_TRUE(succeeded(client.put(key, std::string(size, 'x'))));
  }
  const auto all = client.range(KeyRange::prefix("large/"));
  ASSERT_TRUE(all) << all.error().message();
  EXPECT_EQ(all->kvs.at(4).value.size(), size);

  const auto refused = client.put("large/6", std::string(3 * size, 'x'));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, ErrorKind::rejected) << refused.error().message();
}

TEST(Kv, ranges_select_and_order_keys) {
  const auto client = Cluster::shared().client();
  for (const auto* key : {"range/a", "range/b", "range/c", "rangf"}) {
    ASSERT_TRUE(succeeded(client.put(key, key)));
  }
  EXPECT_EQ(client.range(KeyRange::prefix("range/")).value().kvs.size(), 3U);
  EXPECT_EQ(client.range(KeyRange::between("range/b", "rangf")).value().kvs.front().key, "range/b");
  EXPECT_EQ(client.range(KeyRange::between("range/a", std::string(1, '\0'))).value().count, 0);
  EXPECT_GE(client.range(KeyRange::from("range/c")).value().count, 2);
  EXPECT_GE(client.range(KeyRange::all(), {.count_only = true}).value().count, 4);

  const auto last =
      client.range(KeyRange::prefix("range/"), {.limit = 1, .keys_only = true, .descending = true}).value();
  EXPECT_EQ(last.kvs.at(0).key, "range/c");
  EXPECT_EQ(last.kvs.at(0).value, "");
  EXPECT_EQ(last.count, 3);
  EXPECT_TRUE(last.more);
}

TEST(Kv, pages_show_one_revision) {
  const auto client = Cluster::shared().client();
  std::vector<Operation> puts;
  for (int i = 100; i < 200; i++) {
    puts.push_back(Operation::put("page/" + std::to_string(i), "old"));
  }
  ASSERT_TRUE(succeeded(client.batch(puts)));

  auto pages = client.pages(KeyRange::prefix("page/"), 30);
  std::vector<KeyValue> all;
  for (auto page = pages.next().value(); !page.empty(); page = pages.next().value()) {
    EXPECT_LE(page.size(), 30U);
    all.insert(all.end(), page.begin(), page.end());
    ASSERT_TRUE(succeeded(client.put("page/199", "new")));
    ASSERT_TRUE(succeeded(client.put("page/199a", "new")));
  }
  ASSERT_EQ(all.size(), 100U);
  EXPECT_EQ(all.front().key, "page/100");
  EXPECT_EQ(all.back().value, "old");
}

TEST(Kv, a_batch_is_atomic) {
  const auto client = Cluster::shared().client();
  const auto done = client.batch(
      {Operation::put("batch/a", "1"), Operation::put("batch/b", "2"), Operation::get(KeyRange::prefix("batch/"))});
  ASSERT_TRUE(done) << done.error().message();
  EXPECT_EQ(done->results.at(2).kvs.size(), 2U);
  EXPECT_EQ(client.get("batch/a").value().value().mod_revision, client.get("batch/b").value().value().mod_revision);

  const auto refused = client.batch({Operation::put("batch/c", "1"), Operation::put("batch/c", "2")});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, ErrorKind::rejected);
  EXPECT_FALSE(client.get("batch/c").value());
}

TEST(Kv, a_transaction_depends_on_its_conditions) {
  const auto client = Cluster::shared().client();
  ASSERT_TRUE(succeeded(client.put("txn/a", "1")));
  const Txn txn{.when = {value_of("txn/a") == "1", missing("txn/b"), version_of("txn/a") > 0},
                .then = {Operation::put("txn/b", "2")},
                .otherwise = {Operation::get("txn/b")}};
  EXPECT_TRUE(client.commit(txn).value().succeeded);
  const auto second = client.commit(txn).value();
  EXPECT_FALSE(second.succeeded);
  EXPECT_EQ(second.results.at(0).kvs.at(0).value, "2");
}

Result<int> add(Transaction& transaction, const std::string& key, int amount) {
  const auto old = transaction.get(key);
  if (!old) {
    return unexpected(old.error());
  }
  const int sum = std::stoi(old->value_or("0")) + amount;
  transaction.put(key, std::to_string(sum));
  return sum;
}

TEST(Transact, concurrent_blocks_lose_no_change) {
  constexpr int threads = 4;
  constexpr int rounds = 10;
  const auto client = Cluster::shared().client();
  std::vector<std::thread> all;
  all.reserve(threads);
  for (int i = 0; i < threads; i++) {
    all.emplace_back([&client] {
      const auto patient = client.with_timeout(std::chrono::seconds(60));
      for (int round = 0; round < rounds; round++) {
        const auto sum = patient.transact([](Transaction& transaction) { return add(transaction, "transact/sum", 1); });
        EXPECT_TRUE(sum) << sum.error().message();
      }
    });
  }
  for (auto& thread : all) {
    thread.join();
  }
  EXPECT_EQ(client.get("transact/sum").value().value().value, std::to_string(threads * rounds));
}

TEST(Transact, a_failed_add_prevents_the_commit) {
  const auto client = Cluster::shared().client();
  ASSERT_TRUE(succeeded(client.put("ignored/long", "00000000000000000001")));
  const auto result = client.transact([](Transaction& transaction) -> Result<void> {
    transaction.add("ignored/long", 1);
    transaction.put("ignored/other", "1");
    return {};
  });
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().name, "NOT_AN_INTEGER");
  EXPECT_FALSE(client.get("ignored/other").value());
}

TEST(Transact, a_turn_advances_the_revision_only_while_the_earlier_reads_are_true) {
  const auto client = Cluster::shared().client();
  const auto read_after_a_change = [&client](const std::string& changed) {
    int runs = 0;
    EXPECT_TRUE(succeeded(client.transact([&](Transaction& transaction) {  // its conflict makes the key hot
      auto sum = add(transaction, "turn/hot", 1);
      EXPECT_TRUE(runs++ > 0 || client.put("turn/hot", "1"));
      return sum;
    })));
    return client.transact([&](Transaction& transaction) {
      EXPECT_TRUE(succeeded(transaction.get("turn/read")));
      EXPECT_TRUE(succeeded(client.batch({Operation::put(changed, "1"), Operation::put("turn/hot", "7")})));
      return transaction.get("turn/hot");
    });
  };
  EXPECT_EQ(read_after_a_change("turn/read").value(), "2");
  // On a busy machine, the key can expire before the read.
  EXPECT_TRUE(patiently(1, [&](int) { return read_after_a_change("turn/unread").value() == "7"; }));
}

TEST(Transact, a_block_sees_its_own_changes_and_can_refuse) {
  const auto client = Cluster::shared().client();
  ASSERT_TRUE(succeeded(client.put("own/a", "1")));
  const auto seen = client.transact([](Transaction& transaction) -> Result<std::size_t> {
    transaction.put("own/b", "2");
    transaction.remove("own/a");
    EXPECT_FALSE(transaction.get("own/a").value());
    return transaction.range(KeyRange::prefix("own/")).value().size();
  });
  EXPECT_EQ(seen.value(), 1U);
  EXPECT_FALSE(client.get("own/a").value());

  const auto refused = client.transact([](Transaction& transaction) -> Result<void> {
    transaction.put("own/c", "3");
    return unexpected(Error{.cause = "not now"});
  });
  EXPECT_EQ(refused.error().cause, "not now");
  EXPECT_FALSE(client.get("own/c").value());
}

TEST(Transact, a_new_key_in_a_read_range_repeats_the_block) {
  const auto client = Cluster::shared().client();
  int runs = 0;
  const auto count = client.transact([&](Transaction& transaction) -> Result<std::size_t> {
    const auto found = transaction.range(KeyRange::prefix("phantom/")).value().size();
    if (runs++ == 0) {
      EXPECT_TRUE(succeeded(client.put("phantom/a", "1")));
    }
    transaction.put("phantoms", std::to_string(found));
    return found;
  });
  EXPECT_EQ(count.value(), 1U);
  EXPECT_EQ(runs, 2);
}

TEST(Cursor, a_revision_is_the_cursor_of_a_watch_without_shards) {
  const auto client = Cluster::shared().client();
  const auto range = KeyRange::prefix("cursor/");
  auto watch = client.watch(range).value();
  const auto revision = client.put("cursor/a", "1").value().revision;
  ASSERT_TRUE(succeeded(watch.next()));
  ASSERT_EQ(std::stoll(watch.cursor()), revision);
  ASSERT_TRUE(succeeded(client.put("cursor/a", "2")));

  const auto restored = client.snapshot_at(range, watch.cursor()).value();
  EXPECT_EQ(restored.pages().next().value().at(0).value, "1");
  EXPECT_EQ(restored.watch().value().next().value().at(0).kv.value, "2");
  EXPECT_EQ(client.snapshot_at(range, "1000000000").value().watch().error().kind, ErrorKind::compacted);
}

}  // namespace
}  // namespace concordkv::test
