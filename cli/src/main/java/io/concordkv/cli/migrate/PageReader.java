package io.concordkv.cli.migrate;

import com.google.protobuf.ByteString;
import io.concordkv.cli.source.PageSize;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import java.util.concurrent.TimeUnit;

/// Reads a key range in pages, at a limited rate.
final class PageReader {
  private final PatientClient cluster;
  private final PageSize size;
  private final long bytesPerSecond;
  private long nextNanos = System.nanoTime();

  /// @param largestValue in bytes
  /// @param bytesPerSecond the limit of the read rate, or 0 for no limit
  PageReader(PatientClient cluster, long largestValue, long bytesPerSecond) {
    this.cluster = cluster;
    this.bytesPerSecond = bytesPerSecond;
    size = new PageSize(largestValue);
  }

  /// @param revision the revision to read, or 0 for the latest
  RangeResponse read(ByteString from, ByteString end, long revision) throws InterruptedException {
    var request =
        RangeRequest.newBuilder()
            .setKey(from)
            .setRangeEnd(end)
            .setLimit(size.keys())
            .setRevision(revision)
            .build();
    var page = cluster.call(client -> client.kv().range(request));
    long bytes = 0;
    for (KeyValue pair : page.getKvsList()) {
      bytes += pair.getKey().size() + pair.getValue().size();
    }
    size.observe(bytes, page.getMore());
    throttle(bytes);
    return page;
  }

  private void throttle(long bytes) throws InterruptedException {
    if (bytesPerSecond > 0) {
      long now = System.nanoTime();
      nextNanos = Math.max(now, nextNanos) + bytes * TimeUnit.SECONDS.toNanos(1) / bytesPerSecond;
      TimeUnit.NANOSECONDS.sleep(nextNanos - now);
    }
  }
}
