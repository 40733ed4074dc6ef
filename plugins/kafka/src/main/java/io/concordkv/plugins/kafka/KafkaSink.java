package io.concordkv.plugins.kafka;

import io.concordkv.plugin.ChangeSink;
import io.concordkv.plugin.SinkChange;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/// Writes each change as a record with its key. A deletion is a tombstone. A reset goes to all
/// partitions, with the empty key, which no pair has.
final class KafkaSink implements ChangeSink {
  private final String topic;
  private final Map<String, Object> config;

  /// Null before the first delivery, and after a failed one.
  private volatile @Nullable KafkaProducer<byte[], byte[]> producer;

  KafkaSink(String topic, Map<String, Object> config) {
    this.topic = topic;
    this.config = config;
  }

  @Override
  public void deliver(List<SinkChange> changes) throws ExecutionException, InterruptedException {
    KafkaProducer<byte[], byte[]> open =
        Objects.requireNonNullElseGet(producer, () -> new KafkaProducer<>(config));
    producer = open;
    try {
      int partitions = open.partitionsFor(topic).size();
      var sent = new ArrayList<Future<?>>();
      for (var change : changes) {
        if (change.kind() == SinkChange.Kind.RESET) {
          for (int partition = 0; partition < partitions; partition++) {
            sent.add(
                open.send(
                    described(
                        new ProducerRecord<>(topic, partition, new byte[0], change.key()),
                        change)));
          }
        } else {
          sent.add(
              open.send(
                  described(
                      new ProducerRecord<>(
                          topic,
                          change.key(),
                          change.kind() == SinkChange.Kind.PUT ? change.value() : null),
                      change)));
        }
      }
      for (var each : sent) {
        each.get();
      }
    } catch (ExecutionException | InterruptedException | RuntimeException e) {
      // Its waiting records must not arrive behind those of the next attempt.
      close();
      throw e;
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
  }
}
