package io.concordkv.cli.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.KeySpan;
import io.concordkv.cli.source.PageSize;
import io.concordkv.cli.source.RevisionReads;
import io.concordkv.client.ClientException;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.member.print.GoText;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.ShadowLatency;
import io.concordkv.proto.v1.ShadowReport;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Sends equal reads to etcd and to the keyspace, at the same revision, and compares the responses.
/// Any thread may call it.
///
/// Each read names a short range. etcd counts all keys of a range, whatever its limit is.
final class ResponseComparison {
  private static final long LARGEST_VALUE_BYTES = 1_572_864;
  private static final int SAMPLE_KEYS = 100;
  private static final int KEPT_LATENCIES = 1000;
  private static final int MAX_REPORTED_KEYS = 10_000;
  private static final int SMALL_LIMIT = 5;

  private final EtcdCluster etcd;
  private final ShadowKeyspace keyspace;
  private final Consumer<String> differences;
  private final Set<ByteString> reported = ConcurrentHashMap.newKeySet();
  private final ArrayDeque<Long> etcdMicros = new ArrayDeque<>();
  private final ArrayDeque<Long> keyspaceMicros = new ArrayDeque<>();
  private final PageSize samplePages = new PageSize(LARGEST_VALUE_BYTES);
  private ByteString sampleKey = KeySpan.ZERO;
  private long samples;
  private long responses;
  private long keys;

  /// @param differences gets the description of each difference. It has keys, but no values
  ResponseComparison(EtcdCluster etcd, ShadowKeyspace keyspace, Consumer<String> differences) {
    this.etcd = etcd;
    this.keyspace = keyspace;
    this.differences = differences;
  }

  /// Compares the next few keys at the next member, in two kinds of reads. One thread calls it.
  void sample(long revision, long compactRevision) throws InterruptedException {
    var member = etcd.currentMember();
    try {
      var range = range(sampleKey, Math.min(SAMPLE_KEYS, samplePages.keys()), revision);
      var page = compare(member, range.clone(), revision, true);
      samplePages.observe(page.getSerializedSize(), true);
      sampleKey = range.getRangeEnd();
      long older = Math.max(Math.max(1, compactRevision), revision - KEPT_LATENCIES);
      long at = revision;
      switch ((int) (samples++ % 6)) {
        case 0 -> range.setCountOnly(true);
        case 1 -> range.setLimit(SMALL_LIMIT);
        case 2 -> range.setLimit(SMALL_LIMIT).setSortOrder(RangeRequest.SortOrder.DESCEND);
        case 3 -> range.setMinModRevision(older);
        case 4 -> at = Math.min(older, revision);
        default ->
            range
                .clearRangeEnd()
                .setKey(page.getKvsCount() == 0 ? range.getKey() : page.getKvs(0).getKey());
      }
      var _ = compare(member, range, at, true);
    } catch (RevisionReads.Compacted meanwhile) {
      // The next sample has a later revision.
    } catch (ClientException.Rejected rejected) {
      if (!ServerErrors.is(rejected, ErrorCode.SHADOW_LOADING)) {
        throw rejected;
      }
    }
  }

  /// Compares all keys. Each page is read at the revision that `revision` returns then.
  ///
  /// @throws RevisionReads.Compacted if a store has compacted a revision that stays the same
  void compareAll(LongSupplier revision) throws InterruptedException {
    var member = etcd.currentMember();
    var pages = new PageSize(LARGEST_VALUE_BYTES);
    var from = KeySpan.ZERO;
    boolean more = true;
    while (more) {
      long at = revision.getAsLong();
      try {
        var range = range(from, pages.keys(), at);
        pages.observe(compare(member, range, at, false).getSerializedSize(), true);
        from = range.getRangeEnd();
        more = !from.equals(KeySpan.ZERO);
      } catch (RevisionReads.Compacted compacted) {
        Thread.sleep(Duration.ofMillis(500));
        if (revision.getAsLong() == at) {
          throw compacted;
        }
      }
    }
  }

  void compareCounts(long revision) throws InterruptedException {
    var _ = compare(etcd.currentMember(), RevisionReads.countOfAll(), revision, false);
  }

  /// The range with the keyspace's next `count` keys. Its limit leaves room for further ones.
  private RangeRequest.Builder range(ByteString from, long count, long revision)
      throws InterruptedException {
    var range = RangeRequest.newBuilder().setKey(from).setRangeEnd(KeySpan.ZERO);
    var names = keyspace.read(range.clone().setKeysOnly(true).setLimit(count), revision);
    if (names.getMore()) {
      range.setRangeEnd(KeySpan.after(names.getKvsList().getLast().getKey()));
    }
    return range.setLimit(2 * count);
  }

  private RangeResponse compare(
      EtcdCluster.Member member, RangeRequest.Builder request, long revision, boolean timed)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    var ours = keyspace.read(request, revision);
    long middleNanos = System.nanoTime();
    var theirs = member.read(request, revision);
    count(ours, timed, middleNanos - startNanos, System.nanoTime() - middleNanos);
    var place = " at revision %d in %s".formatted(revision, member.endpoint());
    if (!ours.getKvsList().equals(theirs.getKvsList())) {
      describe(ours, theirs, place);
    } else if (ours.getCount() != theirs.getCount() || ours.getMore() != theirs.getMore()) {
      report(
          request.getKey(),
          "the range from %s has %d keys%s, and %d in the keyspace"
              .formatted(
                  GoText.quoted(request.getKey()), theirs.getCount(), place, ours.getCount()));
    }
    return ours;
  }

  private void describe(RangeResponse ours, RangeResponse theirs, String place) {
    var here = byKey(ours);
    var there = byKey(theirs);
    var all = new LinkedHashSet<>(there.keySet());
    all.addAll(here.keySet());
    for (var key : all) {
      var a = there.get(key);
      var b = here.get(key);
      if (!Objects.equals(a, b)) {
        var text =
            a != null && b != null && state(a).equals(state(b))
                ? "has another value%s than in the keyspace".formatted(place)
                : "%s%s, and %s in the keyspace".formatted(state(a), place, state(b));
        report(key, "the key " + GoText.quoted(key) + " " + text);
      }
    }
    if (here.equals(there)) {
      report(ours.getKvs(0).getKey(), "a range has another order" + place);
    }
  }

  private static Map<ByteString, KeyValue> byKey(RangeResponse response) {
    var pairs = new LinkedHashMap<ByteString, KeyValue>();
    response.getKvsList().forEach(pair -> pairs.put(pair.getKey(), pair));
    return pairs;
  }

  private static String state(@Nullable KeyValue pair) {
    return pair == null
        ? "is missing"
        : "has version %d (created %d, modified %d, lease %x)"
            .formatted(
                pair.getVersion(),
                pair.getCreateRevision(),
                pair.getModRevision(),
                pair.getLease());
  }

  private void report(ByteString key, String text) {
    if (reported.size() >= MAX_REPORTED_KEYS || reported.add(key)) {
      differences.accept(text);
    }
  }

  /// A new base has replaced the keys, so each may differ anew.
  void forgetDifferences() {
    reported.clear();
  }

  private synchronized void count(
      RangeResponse ours, boolean timed, long ownNanos, long etcdNanos) {
    responses++;
    keys += ours.getKvsCount();
    if (timed) {
      keyspaceMicros.add(TimeUnit.NANOSECONDS.toMicros(ownNanos));
      etcdMicros.add(TimeUnit.NANOSECONDS.toMicros(etcdNanos));
      if (etcdMicros.size() > KEPT_LATENCIES) {
        keyspaceMicros.removeFirst();
        etcdMicros.removeFirst();
      }
    }
  }

  /// Adds the comparisons since the last call to `report`.
  synchronized void addTo(ShadowReport.Builder report) {
    report.setComparedResponses(report.getComparedResponses() + responses);
    report.setComparedKeys(report.getComparedKeys() + keys);
    responses = 0;
    keys = 0;
    if (!etcdMicros.isEmpty()) {
      report.setEtcdLatency(latency(etcdMicros)).setKeyspaceLatency(latency(keyspaceMicros));
    }
  }

  private static ShadowLatency latency(Collection<Long> micros) {
    long[] sorted = micros.stream().mapToLong(Long::longValue).sorted().toArray();
    return ShadowLatency.newBuilder()
        .setMedianMicros(sorted[sorted.length / 2])
        .setP99Micros(sorted[sorted.length * 99 / 100])
        .build();
  }
}
