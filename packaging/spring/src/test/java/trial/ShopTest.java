package trial;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.concordkv.client.ConcordClient;
import io.concordkv.junit.ConcordTest;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.cache.CacheManager;

@ConcordTest
@SpringBootTest({
  "spring.config.import=concord:config/shop/",
  "concord.endpoints=unix://no-cluster",
  "concord.timeout=60",
  "concord.cache.enabled=true"
})
class ShopTest {
  @SpringBootApplication
  static class Shop {}

  record Offer(Map<Long, String> items) {}

  @BeforeAll
  static void configure(ConcordClient client) {
    client.kv().put("config/shop/greeting", "welcome");
  }

  @Test
  void the_import_reads_the_server_of_the_test(@Value("${greeting}") String greeting) {
    assertEquals("welcome", greeting);
  }

  @Test
  void a_cached_value_returns(@Autowired CacheManager caches) {
    var offer = new Offer(Map.of(1L, "tea"));
    caches.getCache("offers").put("tea", offer);
    assertEquals(offer, caches.getCache("offers").get("tea", Offer.class));
  }
}
