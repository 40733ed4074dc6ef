package io.concordkv.cli.data;

import io.concordkv.cli.programs.Ran;
import io.concordkv.testkit.ChildProcess;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.jspecify.annotations.Nullable;

/// The process of a broker on loopback, and the state that one of its topics describes.
final class KafkaBroker implements AutoCloseable {
  private static final int PARTITIONS = 3;

  private final String address;
  private final Path data;
  private final ChildProcess process;
  private final Map<Integer, Map<String, String>> partitions = new HashMap<>();
  private String topic = "orders";
  private @Nullable KafkaConsumer<String, String> consumer;

  /// @param jars the folder with the libraries of the broker
  KafkaBroker(String jars, Path directory) throws IOException {
    var ports = LoopbackPorts.free(2);
    address = "127.0.0.1:" + ports.getFirst();
    data = directory.resolve("kafka");
    var settings =
        Files.writeString(
                directory.resolve("kafka.properties"),
"""
process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://%s,CONTROLLER://127.0.0.1:%d
controller.quorum.voters=1@127.0.0.1:%<d
controller.listener.names=CONTROLLER
log.dirs=%s
num.partitions=%d
log.cleanup.policy=compact
"""
                    .formatted(address, ports.getLast(), data, PARTITIONS))
            .toString();
    var java =
        List.of(
            System.getProperty("java.home") + "/bin/java",
            "-Xmx512m",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            jars + "/*");
    Ran.program(
            Map.of(),
            "",
            Stream.concat(
                    java.stream(),
                    Stream.of("kafka.tools.StorageTool", "format", "-t", "test", "-c", settings))
                .toList())
        .succeeded();
    process =
        new ChildProcess(
            Stream.concat(java.stream(), Stream.of("kafka.Kafka", settings)).toList(),
            directory.resolve("kafka.log"));
  }

  /// The second example of the manual, for this broker.
  String sinkFile() throws IOException {
    return WebhookReceiver.example("yaml", 1)
            .replace("localhost:9092", address)
            .replace("topic: orders", "topic: " + topic)
        + "  compression.type: lz4\n";
  }

  /// Continues with a new topic, which the broker compresses with this codec.
  void useTopicWith(String codec) {
    topic = "orders-" + codec;
    try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", address))) {
      var created =
          new NewTopic(topic, PARTITIONS, (short) 1).configs(Map.of("compression.type", codec));
      admin.createTopics(List.of(created)).all().toCompletionStage().toCompletableFuture().join();
    }
    if (consumer != null) {
      consumer.close();
      consumer = null;
    }
    partitions.clear();
  }

  /// Kafka's number for the codec of the topic's first batch on disk.
  int storedCodec() throws IOException {
    return Files.readAllBytes(data.resolve(topic + "-0/00000000000000000000.log"))[22] & 7;
  }

  /// Reads further records, and returns the keys and values so far.
  Map<String, String> state() {
    if (consumer == null) {
      consumer =
          new KafkaConsumer<>(
              Map.of("bootstrap.servers", address, "auto.offset.reset", "earliest"),
              new StringDeserializer(),
              new StringDeserializer());
      consumer.assign(
          IntStream.range(0, PARTITIONS)
              .mapToObj(each -> new TopicPartition(topic, each))
              .toList());
    }
    for (var record : consumer.poll(Duration.ofMillis(100))) {
      // As for Kafka's compaction, a reset removes nothing.
      if (record.key().isEmpty()) {
        partitions.putIfAbsent(record.partition(), new HashMap<>());
      } else {
        Objects.requireNonNull(partitions.get(record.partition()), "a reset comes first")
            .compute(record.key(), (_, _) -> record.value());
      }
    }
    return partitions.values().stream()
        .flatMap(each -> each.entrySet().stream())
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  @Override
  public void close() {
    try {
      if (consumer != null) {
        consumer.close();
      }
    } finally {
      process.kill();
    }
  }
}
