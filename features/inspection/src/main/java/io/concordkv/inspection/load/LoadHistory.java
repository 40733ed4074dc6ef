package io.concordkv.inspection.load;

import com.google.protobuf.InvalidProtocolBufferException;
import io.concordkv.proto.v1.LoadSample;
import io.concordkv.proto.v1.MemberLoad;
import io.concordkv.proto.v1.MetricsRequest;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/// The samples of one member: one a second for 5 minutes, and one in 10 seconds for 6 hours. They
/// are kept encoded, in at most 2 MiB. Any thread may call it.
final class LoadHistory {
  private static final int FINE_SECONDS = 300;
  private static final int ALL_SECONDS = 6 * 3600;
  private static final int COARSE_STEP_SECONDS = 10;
  private static final int MAX_SAMPLES = 360;

  private final NavigableMap<Long, byte[]> fine = new TreeMap<>();
  private final NavigableMap<Long, byte[]> coarse = new TreeMap<>();

  /// @param sample with a time in whole seconds
  synchronized void add(LoadSample sample) {
    keep(fine, sample, 1, FINE_SECONDS);
    keep(coarse, sample, COARSE_STEP_SECONDS, ALL_SECONDS);
  }

  private static void keep(
      NavigableMap<Long, byte[]> ring, LoadSample sample, int stepSeconds, int keptSeconds) {
    long end = endOfStep(sample.getTimeMillis(), stepSeconds);
    // Later samples exist if the clock was set back.
    ring.tailMap(end, false).clear();
    ring.headMap(end - keptSeconds * 1000L, false).clear();
    var begun = ring.get(end);
    var sum = begun == null ? sample : LoadSums.overTime(decode(begun), sample);
    ring.put(end, sum.toBuilder().setTimeMillis(end).build().toByteArray());
  }

  private static long endOfStep(long millis, int stepSeconds) {
    return Math.ceilDiv(millis, stepSeconds * 1000L) * stepSeconds * 1000;
  }

  private static int windowSeconds(MetricsRequest request) {
    long asked = Integer.toUnsignedLong(request.getWindowSeconds());
    return asked == 0 ? FINE_SECONDS : (int) Math.min(asked, ALL_SECONDS);
  }

  static int stepSeconds(MetricsRequest request) {
    int window = windowSeconds(request);
    return window <= FINE_SECONDS
        ? 1
        : Math.ceilDiv(window, MAX_SAMPLES * COARSE_STEP_SECONDS) * COARSE_STEP_SECONDS;
  }

  /// The complete steps that the request asks for, with their histograms.
  MemberLoad.Builder read(MetricsRequest request) {
    int step = stepSeconds(request);
    long stepMillis = step * 1000L;
    long latest;
    List<byte[]> encoded;
    synchronized (this) {
      latest = fine.isEmpty() ? 0 : fine.lastKey();
      long end = latest - latest % stepMillis;
      long start = Math.clamp(request.getAfterMillis(), end - windowSeconds(request) * 1000L, end);
      start -= Math.floorMod(start, stepMillis);
      encoded = List.copyOf((step == 1 ? fine : coarse).subMap(start, false, end, true).values());
    }
    var steps = new TreeMap<Long, LoadSample>();
    for (var bytes : encoded) {
      var sample = decode(bytes);
      long end = endOfStep(sample.getTimeMillis(), step);
      steps.merge(end, sample.toBuilder().setTimeMillis(end).build(), LoadSums::overTime);
    }
    return MemberLoad.newBuilder().setLatestMillis(latest).addAllSamples(steps.values());
  }

  private static LoadSample decode(byte[] sample) {
    try {
      return LoadSample.parseFrom(sample);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("this process has encoded the sample", e);
    }
  }
}
