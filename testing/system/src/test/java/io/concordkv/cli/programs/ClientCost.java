package io.concordkv.cli.programs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Watcher;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.WatchOption;
import java.util.ArrayList;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.Semaphore;

/// The load program of `bench/clients.py`, which describes its input.
final class ClientCost {
  private interface Load {
    void run(int count) throws InterruptedException;
  }

  private ClientCost() {}

  static void main(String[] arguments) throws InterruptedException {
    var loads = arguments[0].equals("ours") ? ours(arguments[1]) : usual(arguments[1]);
    for (var input = new Scanner(System.in, UTF_8); input.hasNext(); IO.println("done")) {
      loads.getOrDefault(input.next(), _ -> System.exit(2)).run(input.nextInt());
    }
    System.exit(0);
  }

  private static Map<String, Load> ours(String endpoint) {
    var client = ConcordClient.open(endpoint);
    var key = ByteString.copyFromUtf8("bench");
    var value = ByteString.copyFrom(new byte[256]);
    var idle = new ArrayList<Watcher>();
    Load watch =
        count -> {
          try (var watcher = client.watch().key("bench")) {
            IO.println("ready");
            for (int left = count; left > 0; ) {
              left -= watcher.next().getEventsCount();
            }
          }
        };
    return Map.of(
        "put", repeated(() -> client.kv().put(key, value)),
        "get", repeated(() -> client.kv().get(key)),
        "idle", repeated(() -> idle.add(client.watch().key("idle/" + idle.size()))),
        "watch", watch);
  }

  private static Map<String, Load> usual(String endpoint) {
    var client = Client.builder().endpoints(endpoint).build();
    var key = ByteSequence.from("bench", UTF_8);
    var value = ByteSequence.from(new byte[256]);
    var options = WatchOption.builder().withCreateNotify(true).build();
    Load watch =
        count -> {
          // The response that confirms the watch has no events, and counts as one.
          var seen = new Semaphore(0);
          try (var _ =
              client
                  .getWatchClient()
                  .watch(
                      key, options, each -> seen.release(Math.max(1, each.getEvents().size())))) {
            seen.acquire();
            IO.println("ready");
            for (int left = count; left > 0; left--) {
              seen.acquire();
            }
          }
        };
    return Map.of(
        "put", repeated(() -> client.getKVClient().put(key, value).join()),
        "get", repeated(() -> client.getKVClient().get(key).join()),
        "watch", watch);
  }

  private static Load repeated(Runnable call) {
    return count -> {
      for (int i = 0; i < count; i++) {
        call.run();
      }
    };
  }
}
