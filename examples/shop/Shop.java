// The application of the tutorial docs/shop.md.

import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.PrefixRange;

void main(String[] arguments) throws Exception {
  var addresses = System.getenv().getOrDefault("CONCORD_ENDPOINTS", "127.0.0.1:2401");
  // Six members and the shop may share a small machine.
  var timeout = Duration.ofSeconds(30);
  var options =
      ClientOptions.of(addresses.split(","))
          .withDialTimeout(timeout)
          .withCallTimeout(timeout)
          .withKeyspace("shop")
          .withMemberRefresh(Duration.ofSeconds(5));
  try (var client = ConcordClient.open(options)) {
    switch (arguments.length + " " + (arguments.length == 0 ? "" : arguments[0])) {
      case "4 order" ->
          IO.println(order(client, arguments[1], arguments[2], Integer.parseInt(arguments[3])));
      case "3 rush" -> rush(client, arguments[1], Integer.parseInt(arguments[2]));
      case "1 board" -> board(client);
      case "1 audit" -> audit(client);
      default ->
          throw new NotPossible("use: order ID ITEM COUNT, rush ITEM CUSTOMERS, board or audit");
    }
  } catch (NotPossible | ClientException failure) {
    fail(failure.getMessage());
  } catch (NumberFormatException wrong) {
    fail("counts and prices must be whole numbers. " + wrong.getMessage());
  }
}

void fail(String reason) {
  System.err.println("Error: " + reason);
  System.exit(1);
}

/// A request that the shop refuses. It has changed nothing.
static final class NotPossible extends RuntimeException {
  NotPossible(String reason) {
    super(reason);
  }
}

/// Takes the items from the stock, and records the order. A repeated order with this ID counts once.
String order(ConcordClient client, String id, String item, int count) {
  if (count < 1) {
    throw new NotPossible("order at least one item");
  }
  try {
    return client.transact("order/" + id, tx -> {
      var price =
          tx.get("price/" + item).orElseThrow(() -> new NotPossible(item + " are not for sale"));
      long cents = Long.parseLong(price) * count;
      tx.add("stock/" + item, -count, 0, Long.MAX_VALUE);
      tx.add("revenue", cents);
      tx.put("order/" + item + "/" + id, Integer.toString(count));
      return "order %s: %d %s for %d cents".formatted(id, count, item, cents);
    });
  } catch (ClientException.Rejected rejected) {
    return switch (rejected.errorName()) {
      case "ALREADY_COMMITTED" -> "order " + id + " was placed before";
      case "OUT_OF_BOUNDS" -> throw new NotPossible("too few " + item);
      default -> throw rejected;
    };
  }
}

/// Lets several customers order single items, until the shop refuses.
void rush(ConcordClient client, String item, int customers) throws Exception {
  Callable<Integer> customer =
      () -> {
        for (int orders = 0; ; orders++) {
          try {
            order(client, UUID.randomUUID().toString(), item, 1);
          } catch (NotPossible _) {
            return orders;
          }
        }
      };
  int sold = 0;
  try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
    for (var orders : threads.invokeAll(Collections.nCopies(customers, customer))) {
      sold += orders.get();
    }
  }
  IO.println("sold " + sold + " " + item);
}

/// Keeps the stock in memory, and prints it after each change.
void board(ConcordClient client) throws InterruptedException {
  var snapshot = client.kv().scanSnapshot(PrefixRange.of("stock/"));
  var cache = new TreeMap<>(snapshot.texts());
  try (var watcher = client.watch().after(snapshot)) {
    while (true) {
      IO.println(cache);
      for (var event : watcher.next().getEventsList()) {
        var key = event.getKv().getKey().toStringUtf8();
        switch (event.getType()) {
          case DELETE -> cache.remove(key);
          default -> cache.put(key, event.getKv().getValue().toStringUtf8());
        }
      }
    }
  }
}

/// Prints the stock plus the orders of each item. The sum must equal the deliveries.
void audit(ConcordClient client) {
  var totals = new TreeMap<String, Long>();
  for (var pair : client.kv().scanSnapshot(PrefixRange.of(""))) {
    var path = pair.getKey().toStringUtf8().split("/");
    if (path[0].equals("stock") || path[0].equals("order")) {
      totals.merge(path[1], Long.parseLong(pair.getValue().toStringUtf8()), Long::sum);
    }
  }
  IO.println("stock plus orders: " + totals);
}
