package io.concordkv.plugins.kafka;

import io.concordkv.plugin.ChangeSink;
import io.concordkv.plugin.ChangeSinkFactory;
import io.concordkv.plugin.PluginSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Checks the settings `topic` and `keep-stale-keys`. All other settings are those of Kafka's
/// producer.
public final class KafkaSinkFactory implements ChangeSinkFactory {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaSinkFactory.class);
  private static final String TOPIC = "topic";
  private static final String KEEP_STALE = "keep-stale-keys";
  private static final List<String> RESERVED_TOPICS =
      List.of(
          ".",
          "..",
          "__cluster_metadata",
          "__consumer_offsets",
          "__share_group_state",
          "__transaction_state");

  /// Kafka's client uses only the token endpoints and files that system properties list. The file
  /// of a sink is as trusted as its command line.
  private static final Map<String, List<String>> ALLOWED =
      Map.of(
          "org.apache.kafka.sasl.oauthbearer.allowed.urls",
          List.of("sasl.oauthbearer.token.endpoint.url"),
          "org.apache.kafka.sasl.oauthbearer.allowed.files",
          List.of(
              "sasl.oauthbearer.assertion.file",
              "sasl.oauthbearer.assertion.private.key.file",
              "sasl.oauthbearer.assertion.template.file"));

  /// Other values would lose changes, or their order.
  private static final Map<String, String> FIXED =
      Map.of(
          "acks",
          "all",
          "enable.idempotence",
          "true",
          "partitioner.ignore.keys",
          "false",
          "key.serializer",
          ByteArraySerializer.class.getName(),
          "value.serializer",
          ByteArraySerializer.class.getName());

  /// A delivery fails before the time limit of the sink, so that its error names the cause.
  private static final Map<String, String> DEFAULTS =
      Map.of(
          "max.block.ms",
          "10000",
          "request.timeout.ms",
          "15000",
          "delivery.timeout.ms",
          "40000",
          "max.request.size",
          "16777216");

  @Override
  public ChangeSink create(PluginSettings settings) {
    var topic = settings.required(TOPIC);
    if (!topic.matches("[A-Za-z0-9._-]{1,249}")) {
      throw new IllegalArgumentException(
          "a topic has 1 to 249 letters, digits, dots, hyphens and underscores");
    }
    if (RESERVED_TOPICS.contains(topic)) {
      throw new IllegalArgumentException(
          "Kafka reserves the topic " + topic + ": choose another one");
    }
    var config = new HashMap<String, Object>(DEFAULTS);
    settings
        .asMap()
        .forEach((name, value) -> {
          if (!name.equals(TOPIC) && !name.equals(KEEP_STALE)) {
            check(name, value);
            config.put(name, value);
          }
        });
    config.put("bootstrap.servers", settings.required("bootstrap.servers"));
    config.putAll(FIXED);
    ALLOWED.forEach((property, names) -> {
      var given =
          names.stream()
              .map(name -> settings.text(name, "").strip())
              .filter(value -> !value.isEmpty())
              .toList();
      if (!given.isEmpty()) {
        System.getProperties().putIfAbsent(property, String.join(",", given));
      }
    });
    boolean removesStale = !settings.isOn(KEEP_STALE);
    ProducerCheck.check(config);
    if (removesStale) {
      // The broker chooses the codec. Snappy would leave its file behind, and fails for the same
      // reasons.
      NativeCodecs.problem("zstd")
          .ifPresent(problem ->
              LOG.warn(
                  "after a reset, the sink cannot read a topic with zstd or snappy: {}. {}",
                  problem,
                  NativeCodecs.ADVICE));
    }
    return new KafkaSink(
        settings.required("bootstrap.servers"),
        topic,
        removesStale,
        () -> new KafkaProducer<>(config),
        () -> StaleKeys.consumer(config));
  }

  private static void check(String name, String value) {
    if (!ProducerConfig.configNames().contains(name)) {
      throw new IllegalArgumentException(
          "there is no setting "
              + name
              + "; the settings are topic, keep-stale-keys and those of Kafka's producer, such as bootstrap.servers");
    }
    if (!FIXED.getOrDefault(name, value).equalsIgnoreCase(value)
        || name.equals("transactional.id")
        || name.equals("partitioner.class")) {
      throw new IllegalArgumentException(
          "remove the setting " + name + ": the order and the durability of changes depend on it");
    }
  }
}
