import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Watcher;
import io.concordkv.client.coordination.Locks;

void main(String[] endpoints) throws InterruptedException {
  try (var client = ConcordClient.open(endpoints);
      var watcher = client.watch().key("counter")) {
    while (true) {
      try {
        if (client.kv().get("stop").isPresent()) {
          return;
        }
        IO.println(count(client, watcher));
      } catch (ClientException failed) {
        System.err.println("the round is repeated: " + failed.getMessage());
      }
    }
  }
}

/// Writes the next number, and returns it when the watch has reported it.
String count(ConcordClient client, Watcher watcher) throws InterruptedException {
  String next;
  try (var _ = new Locks(client).acquire("locks/counter", Duration.ofSeconds(10))) {
    var last = client.kv().get("counter").map(pair -> pair.getValue().toStringUtf8()).orElse("0");
    next = Long.toString(Long.parseLong(last) + 1);
    client.kv().put("counter", next);
  }
  while (true) {
    for (var event : watcher.next().getEventsList()) {
      if (event.getKv().getValue().toStringUtf8().equals(next)) {
        return next;
      }
    }
  }
}
