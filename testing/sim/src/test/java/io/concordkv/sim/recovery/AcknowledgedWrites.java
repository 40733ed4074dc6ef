package io.concordkv.sim.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Reply;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Puts of unique keys into one keyspace, and the check that none is lost after its response.
public final class AcknowledgedWrites {
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  private final Simulation simulation;
  private final TreeMap<Bytes, Long> revisions = new TreeMap<>();
  private int sent;
  private int latest;

  public AcknowledgedWrites(Simulation simulation) {
    this.simulation = simulation;
  }

  /// Sends a put, and returns without waiting.
  public void put(HostedShard shard) {
    int number = ++sent;
    var key = Bytes.of("key" + number);
    shard.write(
        new Operation.Put(key, value(key), 0, false, false, false),
        Reply.from(
            answer -> {
              revisions.put(key, answer.value().revision());
              latest = Math.max(latest, number);
            },
            _ -> {}));
  }

  private static Bytes value(Bytes key) {
    return Bytes.of(key.toUtf8().repeat(20));
  }

  /// The number of puts so far.
  public int sent() {
    return sent;
  }

  /// Whether a put after the first `count` ones is acknowledged.
  public boolean hasAcknowledgedAfter(int count) {
    return latest > count;
  }

  /// Reads all keys from each replica. All must have the same key-value pairs, and each
  /// acknowledged put with its revision.
  ///
  /// @return these pairs
  public List<KeyValue> check(List<HostedShard> replicas) {
    var expected = new TreeMap<>(revisions);
    var contents = new ArrayList<List<KeyValue>>();
    var errors = new ArrayList<Exception>();
    var all = RangeQuery.of(Span.prefix(Bytes.EMPTY));
    for (var replica : replicas) {
      replica.range(
          all, false, Reply.from(answer -> contents.add(answer.value().pairs()), errors::add));
    }
    simulation.runUntil(() -> contents.size() + errors.size() == replicas.size(), PATIENCE);
    assertThat(errors).as("errors of reads").isEmpty();
    assertThat(contents).as("responses to reads").hasSameSizeAs(replicas);
    var pairs = contents.getFirst();
    assertThat(contents).as("contents of the members").allMatch(pairs::equals);
    Map<Bytes, Long> found =
        pairs.stream()
            .filter(pair -> pair.value().equals(value(pair.key())))
            .collect(Collectors.toMap(KeyValue::key, KeyValue::modRevision));
    assertThat(found).as("acknowledged writes").containsAllEntriesOf(expected);
    return pairs;
  }
}
