package io.concordkv.bench.stalls;

import com.google.protobuf.ByteString;
import io.concordkv.bench.BenchCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/// Runs `concord du`, and fails unless it has the sums of a full scan. etcd runs that scan instead.
final class UsageComparison {
  private static final int PAGE_KEYS = 10_000;

  private UsageComparison() {}

  static void prepare(MeasuredStore store) {
    store.fill("k", store.count);
    store.scannedUsage = scan(store);
  }

  private static String scan(MeasuredStore store) {
    var range = MeasuredStore.all("k").toBuilder().setLimit(PAGE_KEYS);
    long keys = 0;
    long bytes = 0;
    while (true) {
      var page = store.keys().withMaxInboundMessageSize(Integer.MAX_VALUE).range(range.build());
      for (var pair : page.getKvsList()) {
        keys++;
        bytes += (long) pair.getKey().size() + pair.getValue().size();
      }
      if (!page.getMore()) {
        return String.format(Locale.ROOT, "\"keys\":%d,\"live_bytes\":%d,", keys, bytes);
      }
      range.setKey(page.getKvsList().getLast().getKey().concat(ByteString.copyFrom(new byte[1])));
    }
  }

  static void run(MeasuredStore store) {
    var sums = store.cluster.name.equals("etcd") ? scan(store) : du(store);
    if (!sums.contains(store.scannedUsage)) {
      throw new IllegalStateException("a full scan has " + store.scannedUsage + " but du " + sums);
    }
  }

  private static String du(MeasuredStore store) {
    var concord = BenchCluster.root().resolve("bin/concord").toString();
    var command =
        new ProcessBuilder(
            concord, "du", "k/", "-w", "json", "--endpoints=" + store.cluster.endpoints());
    try (var output = command.redirectErrorStream(true).start().getInputStream()) {
      return new String(output.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
