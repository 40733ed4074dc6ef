package io.concordkv.plugins.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.plugin.ChangeSink;
import io.concordkv.plugin.DeliveryException;
import io.concordkv.plugin.PluginSettings;
import io.concordkv.plugin.SinkChange;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KafkaSinkTest {
  private static final SinkChange RESET = change(SinkChange.Kind.RESET, "shop", "a/", "");

  private final MemoryTopic topic = new MemoryTopic();
  private final KafkaSink sink = sink(true);

  private KafkaSink sink(boolean removesStale) {
    return new KafkaSink(MemoryTopic.NAME, removesStale, topic::producer, topic::consumer);
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static SinkChange change(
      SinkChange.Kind kind, String keyspace, String key, String value) {
    return new SinkChange(kind, keyspace, 7, utf8(key), utf8(value));
  }

  private static SinkChange put(String key, String value) {
    return change(SinkChange.Kind.PUT, "shop", key, value);
  }

  private static void finishReset(KafkaSink target) throws Exception {
    for (int steps = 0; !target.finishReset(RESET); steps++) {
      assertThat(steps).isLessThan(10_000);
    }
  }

  @Test
  void a_deletion_is_a_tombstone_and_an_empty_value_is_none() throws Exception {
    sink.deliver(
        List.of(
            put("a/1", "x"), put("a/2", ""), change(SinkChange.Kind.DELETE, "shop", "a/1", "")));

    assertThat(topic.compacted()).isEqualTo(Map.of("a/2", ""));
  }

  @Test
  void a_reset_reaches_each_partition_with_its_prefix_and_headers() throws Exception {
    sink.deliver(List.of(RESET));

    for (var partition : topic.partitions) {
      assertThat(partition).hasSize(1);
      var record = partition.getFirst();
      assertThat(record.key()).isEmpty();
      assertThat(record.value()).isEqualTo(utf8("a/"));
      assertThat(record.headers())
          .map(header -> header.key() + "=" + MemoryTopic.text(header.value()))
          .containsExactlyInAnyOrder(
              "concord-id=shop/reset/7", "concord-kind=reset", "concord-revision=7");
    }
  }

  @Test
  void after_each_reset_the_topic_has_exactly_the_current_keys() throws Exception {
    var random = new Random(1);
    for (int round = 0; round < 10; round++) {
      var current = new TreeMap<String, String>();
      for (int i = random.nextInt(40); i > 0; i--) {
        current.put("a/" + random.nextInt(40), "round " + round);
      }
      sink.deliver(List.of(RESET));
      sink.deliver(
          current.entrySet().stream().map(each -> put(each.getKey(), each.getValue())).toList());
      finishReset(sink);

      assertThat(topic.compacted()).isEqualTo(current);
    }
  }

  @Test
  void a_reset_keeps_the_keys_of_other_prefixes_keyspaces_and_producers() throws Exception {
    topic.append(new ProducerRecord<>(MemoryTopic.NAME, utf8("a/foreign"), utf8("x")));
    sink.deliver(
        List.of(
            put("a/stale", "x"),
            put("b/1", "x"),
            change(SinkChange.Kind.PUT, "shop2", "a/tenant", "x"),
            RESET));
    finishReset(sink);

    assertThat(topic.compacted()).containsOnlyKeys("a/foreign", "a/tenant", "b/1");
  }

  @Test
  void stale_keys_stay_on_request() throws Exception {
    var keeping = sink(false);
    keeping.deliver(List.of(put("a/stale", "x"), RESET));
    finishReset(keeping);

    assertThat(topic.compacted()).containsOnlyKeys("a/stale");
  }

  @Test
  void a_failed_search_is_an_error_unless_the_sink_may_not_read() throws Exception {
    sink.deliver(List.of(put("a/stale", "x"), RESET));
    topic.readFailure = new TopicAuthorizationException("denied");
    finishReset(sink);
    topic.readFailure = new TimeoutException("no broker");
    assertThatThrownBy(() -> finishReset(sink))
        .hasMessageContaining("cannot remove the stale keys");
    assertThat(topic.compacted()).containsOnlyKeys("a/stale");

    topic.readFailure = null;
    finishReset(sink);
    assertThat(topic.compacted()).isEmpty();
  }

  @Test
  void a_failed_delivery_closes_its_producer_so_that_no_record_overtakes_the_retry()
      throws Exception {
    var changes = List.of(put("a/1", "x"));
    topic.writeFailure = new NetworkException("lost");
    assertThatThrownBy(() -> sink.deliver(changes)).isInstanceOf(ExecutionException.class);
    topic.writeFailure = new RecordTooLargeException("too large");
    assertThatThrownBy(() -> sink.deliver(changes))
        .isInstanceOfSatisfying(
            DeliveryException.class,
            failure -> assertThat(failure.kind()).isEqualTo(DeliveryException.Kind.TOO_LARGE));
    topic.writeFailure = null;
    sink.deliver(changes);

    assertThat(topic.producers).map(MockProducer::closed).containsExactly(true, true, false);
  }

  private static ChangeSink create(String name, String value) {
    var settings = new HashMap<>(Map.of("topic", "changes", "bootstrap.servers", "127.0.0.1:9092"));
    settings.put(name, value);
    return new KafkaSinkFactory().create(new PluginSettings(settings));
  }

  @Test
  void the_settings_are_checked_without_a_broker() {
    try (var created = create("acks", "all")) {
      assertThat(created).isInstanceOf(KafkaSink.class);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "acks,1,remove the setting acks",
    "enable.idempotence,false,remove the setting",
    "partitioner.ignore.keys,true,remove the setting",
    "partitioner.class,Other,remove the setting",
    "transactional.id,a,remove the setting",
    "compression.type,zstd,gzip or lz4",
    "linger.ms,soon,linger.ms",
    "lingr.ms,5,there is no setting lingr.ms",
    "topic,a b,a topic has 1 to 249",
    "bootstrap.servers,'',is missing"
  })
  void a_wrong_or_unsafe_setting_is_rejected(String name, String value, String message) {
    assertThatThrownBy(() -> create(name, value))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }
}
