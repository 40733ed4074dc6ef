package io.concordkv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBufUtil;
import io.netty.util.ResourceLeakDetector;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// Lets Netty follow every buffer, and keeps its reports of those that the gRPC server has lost.
/// Netty notices a leak after a garbage collection, so a report may belong to an earlier test.
public final class LeakedBuffers {
  private static final Queue<String> REPORTS = new ConcurrentLinkedQueue<>();

  private LeakedBuffers() {}

  public static void watch() {
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
    ByteBufUtil.setLeakListener((_, records) -> {
      if (records.contains(LeakedBuffers.class.getPackageName())) {
        REPORTS.add(records);
      }
    });
  }

  public static void assertNone() {
    assertThat(REPORTS.poll()).as("a buffer that was not released").isNull();
  }
}
