package io.concordkv.plugins.kafka;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/// A topic in memory, behind the interfaces of Kafka's clients. `SinkFailoverIT` has a real broker.
final class MemoryTopic {
  static final String NAME = "changes";
  static final int PARTITIONS = 3;

  private static final int RECORDS_PER_POLL = 4;

  final List<List<ConsumerRecord<byte[], byte[]>>> partitions = new ArrayList<>();
  final List<MockProducer<byte[], byte[]>> producers = new ArrayList<>();
  @Nullable RuntimeException writeFailure;
  @Nullable RuntimeException readFailure;

  MemoryTopic() {
    for (int i = 0; i < PARTITIONS; i++) {
      partitions.add(new ArrayList<>());
    }
  }

  /// The last value of each key, as after a compaction. Resets have no key.
  Map<String, String> compacted() {
    var values = new TreeMap<String, String>();
    partitions.stream()
        .flatMap(List::stream)
        .filter(record -> record.key().length > 0)
        .forEach(record ->
            values.compute(
                text(record.key()),
                (_, _) -> record.value() == null ? null : text(record.value())));
    return values;
  }

  static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }

  RecordMetadata append(ProducerRecord<byte[], byte[]> record) {
    int partition =
        record.partition() != null
            ? record.partition()
            : Math.floorMod(Arrays.hashCode(record.key()), PARTITIONS);
    var log = partitions.get(partition);
    var stored = new ConsumerRecord<>(NAME, partition, log.size(), record.key(), record.value());
    record.headers().forEach(stored.headers()::add);
    log.add(stored);
    return new RecordMetadata(
        new TopicPartition(NAME, partition), stored.offset(), 0, 0, record.key().length, 0);
  }

  Producer<byte[], byte[]> producer() {
    producers.add(
        new MockProducer<>() {
          @Override
          public List<PartitionInfo> partitionsFor(String topic) {
            return IntStream.range(0, PARTITIONS)
                .mapToObj(i -> new PartitionInfo(topic, i, Node.noNode(), new Node[0], new Node[0]))
                .toList();
          }

          @Override
          public synchronized Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record) {
            return writeFailure == null
                ? CompletableFuture.completedFuture(append(record))
                : CompletableFuture.failedFuture(writeFailure);
          }
        });
    return producers.getLast();
  }

  Consumer<byte[], byte[]> consumer() {
    return new MockConsumer<>("earliest") {
      @Override
      public synchronized Map<TopicPartition, Long> beginningOffsets(
          Collection<TopicPartition> wanted) {
        if (readFailure != null) {
          throw readFailure;
        }
        return wanted.stream().collect(Collectors.toMap(each -> each, _ -> 0L));
      }

      @Override
      public synchronized Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> wanted) {
        return wanted.stream()
            .collect(
                Collectors.toMap(
                    each -> each, each -> (long) partitions.get(each.partition()).size()));
      }

      @Override
      public synchronized ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
        for (var each : assignment()) {
          partitions.get(each.partition()).stream()
              .skip(position(each))
              .limit(RECORDS_PER_POLL)
              .forEach(this::addRecord);
        }
        return super.poll(timeout);
      }
    };
  }
}
