package io.concordkv.plugins.kafka;

import io.concordkv.plugin.SinkChange;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

/// Finds the keys of a sink that have a value before a reset and no record after it. Kafka's
/// compaction would keep them for ever.
///
/// A pass reads all partitions up to the reset and collects keys, and then reads the rest and drops
/// keys. If they exceed the memory, further passes get the greater keys.
final class StaleKeys implements AutoCloseable {
  private static final long MAX_BYTES = Math.min(256 << 20, Runtime.getRuntime().maxMemory() / 4);
  private static final int ENTRY_BYTES = 80;
  private static final int MAX_RETURNED = 500;
  private static final Duration POLL = Duration.ofSeconds(1);

  private record Segment(TopicPartition partition, long from, long to, boolean old) {}

  private final Consumer<byte[], byte[]> consumer;
  private final Map<TopicPartition, Long> resets;
  private final byte[] prefix;
  private final byte[] idPrefix;
  private final ArrayDeque<Segment> unread = new ArrayDeque<>();

  /// The keys of this pass, with their partitions.
  private final TreeMap<byte[], Integer> keys = new TreeMap<>(Arrays::compareUnsigned);

  private long bytes;
  private boolean positioned;
  private byte[] first = new byte[0];

  /// The first key of the next pass, or null if this pass is the last one.
  private byte @Nullable [] next = {0};

  /// @param resets the offset of `reset` in each partition
  StaleKeys(Consumer<byte[], byte[]> consumer, SinkChange reset, Map<TopicPartition, Long> resets) {
    this.consumer = consumer;
    this.resets = resets;
    prefix = reset.key();
    idPrefix = (reset.keyspace() + "/").getBytes(StandardCharsets.UTF_8);
  }

  /// Opens a consumer with those settings of the producer that apply to it.
  static Consumer<byte[], byte[]> consumer(Map<String, Object> ofProducer) {
    var config = new HashMap<>(ofProducer);
    config.keySet().retainAll(ConsumerConfig.configNames());
    config.remove("interceptor.classes");
    config.putAll(
        Map.of(
            "auto.offset.reset",
            "earliest",
            "default.api.timeout.ms",
            "20000",
            "fetch.max.wait.ms",
            "10"));
    return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  boolean isDone() {
    return next == null && unread.isEmpty() && keys.isEmpty();
  }

  /// Does a short part of the work. Returns stale keys with their partitions, often none.
  List<Map.Entry<byte[], Integer>> step() {
    var stale = new ArrayList<Map.Entry<byte[], Integer>>();
    if (!unread.isEmpty()) {
      read(unread.getFirst());
    } else if (keys.isEmpty() && next != null) {
      beginPass(next);
    } else {
      while (!keys.isEmpty() && stale.size() < MAX_RETURNED) {
        stale.add(keys.pollFirstEntry());
      }
    }
    return stale;
  }

  private void beginPass(byte[] from) {
    first = from;
    next = null;
    bytes = 0;
    var starts = consumer.beginningOffsets(resets.keySet());
    var ends = consumer.endOffsets(resets.keySet());
    resets.forEach((partition, reset) -> {
      unread.addFirst(
          new Segment(partition, Objects.requireNonNull(starts.get(partition)), reset, true));
      unread.addLast(
          new Segment(partition, reset, Objects.requireNonNull(ends.get(partition)), false));
    });
  }

  private void read(Segment segment) {
    if (!positioned) {
      consumer.assign(List.of(segment.partition));
      consumer.seek(segment.partition, segment.from);
      positioned = true;
    }
    if ((!segment.old && keys.isEmpty()) || consumer.position(segment.partition) >= segment.to) {
      unread.removeFirst();
      positioned = false;
      return;
    }
    var records = consumer.poll(POLL);
    if (records.isEmpty()) {
      // Unlike a poll, this call fails without a broker.
      var _ = consumer.endOffsets(List.of(segment.partition));
    }
    for (var record : records) {
      var key = record.key();
      if (key == null
          || Arrays.compareUnsigned(key, first) < 0
          || (next != null && Arrays.compareUnsigned(key, next) >= 0)) {
        continue;
      }
      if (segment.old && record.offset() < segment.to && isOwnValue(record)) {
        add(key, record.partition());
      } else {
        remove(key);
      }
    }
  }

  private boolean isOwnValue(ConsumerRecord<byte[], byte[]> record) {
    var id = record.headers().lastHeader("concord-id");
    return record.value() != null
        && id != null
        && startsWith(id.value(), idPrefix)
        && startsWith(record.key(), prefix);
  }

  private static boolean startsWith(byte[] text, byte[] start) {
    return Arrays.equals(text, 0, Math.min(text.length, start.length), start, 0, start.length);
  }

  private void add(byte[] key, int partition) {
    if (keys.put(key, partition) == null) {
      bytes += ENTRY_BYTES + key.length;
    }
    while (bytes > MAX_BYTES && keys.size() > 1) {
      next = keys.lastKey();
      remove(keys.lastKey());
    }
  }

  private void remove(byte[] key) {
    if (keys.remove(key) != null) {
      bytes -= ENTRY_BYTES + key.length;
    }
  }

  @Override
  public void close() {
    consumer.close(CloseOptions.timeout(Duration.ZERO));
  }
}
