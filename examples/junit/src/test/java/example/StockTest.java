package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.coordination.Locks;
import io.concordkv.junit.ConcordTest;
import java.time.Duration;
import org.junit.jupiter.api.Test;

@ConcordTest
class StockTest {
  @Test
  void a_watch_sees_a_delivery(ConcordClient client) throws InterruptedException {
    try (var watcher = client.watch().prefix("stock/")) {
      client.kv().put("stock/apples", "5");
      assertEquals("5", watcher.next().getEvents(0).getKv().getValue().toStringUtf8());
    }
  }

  @Test
  void one_client_at_a_time_counts_the_stock(ConcordClient client, ClientOptions options)
      throws InterruptedException {
    var lease = Duration.ofSeconds(30);
    try (var other = ConcordClient.open(options);
        var lock = new Locks(client).acquire("count", lease)) {
      assertTrue(lock.held());
      assertFalse(new Locks(other).tryAcquire("count", lease, Duration.ZERO).isPresent());
    }
  }

  @Test
  @ConcordTest(shards = 2)
  void a_sale_changes_two_keys(ConcordClient client) {
    client.kv().put("stock/pears", "3");
    client.transact(tx -> {
      tx.put("sold/pears", tx.getForUpdate("stock/pears").orElseThrow());
      tx.delete("stock/pears");
      return true;
    });
    assertTrue(client.kv().get("sold/pears").isPresent());
    assertFalse(client.kv().scanPrefix("stock/").iterator().hasNext());
  }
}
