package shop;

import io.concordkv.client.ConcordClient;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
@RefreshScope
public class ShopController {
  private final String greeting;
  private final ConcordClient client;
  private final LockRegistry<?> locks;
  private final DiscoveryClient discovery;

  public record Offer(String item, Instant made) {}

  ShopController(
      @Value("${greeting:hello}") String greeting,
      ConcordClient client,
      LockRegistry<?> locks,
      DiscoveryClient discovery) {
    this.greeting = greeting;
    this.client = client;
    this.locks = locks;
    this.discovery = discovery;
  }

  @GetMapping(path = "/greeting", produces = "text/plain")
  public String greeting() {
    return greeting;
  }

  @GetMapping("/instances")
  public List<URI> instances() {
    return discovery.getInstances("shop").stream().map(ServiceInstance::getUri).toList();
  }

  @GetMapping("/offers/{item}")
  @Cacheable("offers")
  public Offer offer(@PathVariable String item) {
    return new Offer(item, Instant.now());
  }

  @PostMapping("/orders")
  public long order() throws InterruptedException {
    return locks.executeLocked("orders", this::nextNumber);
  }

  private long nextNumber() {
    var last = client.kv().get("orders").map(pair -> pair.getValue().toStringUtf8());
    long number = Long.parseLong(last.orElse("0")) + 1;
    client.kv().put("orders", Long.toString(number));
    return number;
  }
}
