package io.concordkv.plugins.kafka;

import io.concordkv.plugin.ChangeSink;
import io.concordkv.plugin.DeliveryException;
import io.concordkv.plugin.SinkChange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.jspecify.annotations.Nullable;

/// Writes each change as a record with its key. A deletion is a tombstone. A reset goes to all
/// partitions, with the empty key, which no pair has. Tombstones for the [StaleKeys] end it.
final class KafkaSink implements ChangeSink {
  private final String brokers;
  private final String topic;
  private final boolean removesStale;
  private final Supplier<Producer<byte[], byte[]>> producers;
  private final Supplier<Consumer<byte[], byte[]>> consumers;

  /// Null before the first delivery, and after a failed one.
  private volatile @Nullable Producer<byte[], byte[]> producer;

  /// The offset of the last reset in each partition.
  private final Map<TopicPartition, Long> resets = new HashMap<>();

  private @Nullable StaleKeys stale;

  KafkaSink(
      String brokers,
      String topic,
      boolean removesStale,
      Supplier<Producer<byte[], byte[]>> producers,
      Supplier<Consumer<byte[], byte[]>> consumers) {
    this.brokers = brokers;
    this.topic = topic;
    this.removesStale = removesStale;
    this.producers = producers;
    this.consumers = consumers;
  }

  @Override
  public String receiver() {
    return Stream.of(brokers.split(",")).map(String::strip).sorted().toList() + topic;
  }

  private Producer<byte[], byte[]> producer() {
    Producer<byte[], byte[]> open = Objects.requireNonNullElseGet(producer, producers);
    producer = open;
    return open;
  }

  @Override
  public void deliver(List<SinkChange> changes)
      throws ExecutionException, InterruptedException, DeliveryException {
    endSearch();
    try {
      int partitions = producer().partitionsFor(topic).size();
      var records = new ArrayList<ProducerRecord<byte[], byte[]>>();
      for (var change : changes) {
        if (change.kind() == SinkChange.Kind.RESET) {
          resets.clear();
          for (int partition = 0; partition < partitions; partition++) {
            records.add(
                described(
                    new ProducerRecord<>(topic, partition, new byte[0], change.key()), change));
          }
        } else {
          records.add(
              described(
                  new ProducerRecord<>(
                      topic,
                      change.key(),
                      change.kind() == SinkChange.Kind.PUT ? change.value() : null),
                  change));
        }
      }
      send(records);
    } catch (ExecutionException | InterruptedException | RuntimeException e) {
      // Its waiting records must not arrive behind those of the next attempt.
      close();
      if (e.getCause() instanceof RecordTooLargeException
          || e.getCause() instanceof RecordBatchTooLargeException) {
        throw new DeliveryException(
            DeliveryException.Kind.TOO_LARGE,
            e.getCause().getMessage() + " See max.message.bytes of the topic " + topic);
      }
      throw e;
    }
  }

  private void send(List<ProducerRecord<byte[], byte[]>> records)
      throws ExecutionException, InterruptedException {
    for (var sent : records.stream().map(producer()::send).toList()) {
      var stored = sent.get();
      if (stored.serializedKeySize() == 0) {
        resets.put(new TopicPartition(topic, stored.partition()), stored.offset());
      }
    }
  }

  @Override
  public boolean finishReset(SinkChange reset) throws IOException, InterruptedException {
    if (!removesStale || resets.values().stream().allMatch(offset -> offset == 0)) {
      return true;
    }
    try {
      var search =
          Objects.requireNonNullElseGet(stale, () -> new StaleKeys(consumers.get(), reset, resets));
      stale = search;
      var tombstones = new ArrayList<ProducerRecord<byte[], byte[]>>();
      for (var each : search.step()) {
        var deletion =
            new SinkChange(SinkChange.Kind.DELETE, reset.keyspace(), 0, each.getKey(), new byte[0]);
        tombstones.add(
            described(new ProducerRecord<>(topic, each.getValue(), each.getKey(), null), deletion));
      }
      send(tombstones);
      if (!search.isDone()) {
        return false;
      }
    } catch (AuthorizationException e) {
      close();
      throw new DeliveryException(
          DeliveryException.Kind.PERMANENT,
          "the sink may not read the topic %s, which may have deleted keys. Permit that, use a new topic, or leave these keys with keep-stale-keys"
              .formatted(topic));
    } catch (InterruptedException e) {
      close();
      throw e;
    } catch (ExecutionException | RuntimeException | LinkageError e) {
      close();
      var missing = NativeCodecs.loadFailure(e);
      if (missing.isPresent()) {
        throw new DeliveryException(
            DeliveryException.Kind.PERMANENT,
            "cannot read the topic %s to remove its stale keys: %s. %s. Or leave these keys with keep-stale-keys"
                .formatted(topic, missing.get(), NativeCodecs.ADVICE));
      }
      throw new IOException(
          "cannot remove the stale keys of "
              + topic
              + "; if this lasts, use a new topic, or set keep-stale-keys",
          e);
    }
    endSearch();
    return true;
  }

  private void endSearch() {
    var search = stale;
    stale = null;
    if (search != null) {
      search.close();
    }
  }

  private static ProducerRecord<byte[], byte[]> described(
      ProducerRecord<byte[], byte[]> record, SinkChange change) {
    Map.of(
            "concord-id",
            change.id(),
            "concord-kind",
            change.kind().name().toLowerCase(Locale.ROOT),
            "concord-revision",
            Long.toString(change.revision()))
        .forEach(
            (name, value) -> record.headers().add(name, value.getBytes(StandardCharsets.UTF_8)));
    return record;
  }

  @Override
  public void close() {
    var open = producer;
    producer = null;
    if (open != null) {
      open.close(Duration.ZERO);
    }
    endSearch();
  }
}
