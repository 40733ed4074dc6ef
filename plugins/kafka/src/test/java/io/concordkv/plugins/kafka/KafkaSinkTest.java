package io.concordkv.plugins.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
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
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class KafkaSinkTest {
  private static final String SECURITY = "org.apache.kafka.common.security.";
  private static final SinkChange RESET = change(SinkChange.Kind.RESET, "shop", "a/", "");

  private final MemoryTopic topic = new MemoryTopic();
  private final KafkaSink sink = sink(true);

  private KafkaSink sink(boolean removesStale) {
    return new KafkaSink(
        "b:1, a:1", MemoryTopic.NAME, removesStale, topic::producer, topic::consumer);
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
  void the_receiver_is_the_topic_at_its_brokers_in_any_order() {
    BinaryOperator<String> receiver =
        (brokers, name) ->
            new KafkaSink(brokers, name, true, topic::producer, topic::consumer).receiver();
    assertThat(sink.receiver())
        .isEqualTo(receiver.apply("a:1,b:1", MemoryTopic.NAME))
        .isNotIn(receiver.apply("c:1", MemoryTopic.NAME), receiver.apply("a:1,b:1", "other"));
  }

  @Test
  void a_failed_search_is_an_error() throws Exception {
    sink.deliver(List.of(put("a/stale", "x"), RESET));
    topic.readFailure = new TopicAuthorizationException("denied");
    assertThatThrownBy(() -> finishReset(sink))
        .hasMessageContainingAll("may not read", "keep-stale-keys");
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

  @Test
  void a_codec_that_cannot_load_ends_the_sink() throws Exception {
    sink.deliver(List.of(put("a/stale", "x"), RESET));
    topic.readFailure =
        new KafkaException("fetch", new KafkaException(new UnsatisfiedLinkError("libzstd")));
    assertThatThrownBy(() -> finishReset(sink))
        .hasMessageContainingAll("libzstd", "java.io.tmpdir", "keep-stale-keys")
        .isInstanceOfSatisfying(
            DeliveryException.class,
            failure -> assertThat(failure.kind()).isEqualTo(DeliveryException.Kind.PERMANENT));
  }

  /// @param more names and values
  private static ChangeSink create(String... more) {
    var settings = new HashMap<>(Map.of("topic", "changes", "bootstrap.servers", "127.0.0.1:1"));
    for (int i = 0; i < more.length; i += 2) {
      settings.put(more[i], more[i + 1]);
    }
    return new KafkaSinkFactory().create(new PluginSettings(settings));
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
  void each_codec_loads(String codec) {
    assertThatCode(() -> create("compression.type", codec).close()).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @CsvSource({
    "ssl.truststore.location, absent.jks, absent.jks",
    "ssl.protocol, TLS9, TLS9",
    "ssl.enabled.protocols, SSLv3, permit no handshake",
    "ssl.cipher.suites, NONE_SUCH, NONE_SUCH",
    "ssl.endpoint.identification.algorithm, none, https or empty"
  })
  void impossible_settings_of_tls_are_rejected(String name, String value, String message) {
    assertThatThrownBy(() -> create("security.protocol", "SSL", name, value))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }

  private static ChangeSink withLogin(String mechanism, String jaas, String... more) {
    var login =
        Stream.of(
            "security.protocol",
            "sasl_ssl",
            "sasl.mechanism",
            mechanism,
            "sasl.jaas.config",
            SECURITY + jaas);
    return create(Stream.concat(login, Stream.of(more)).toArray(String[]::new));
  }

  @ParameterizedTest
  @CsvSource({
    "PLAIN, plain.PlainLoginModule required username=a password=b;",
    "PLAIN, scram.ScramLoginModule required username=a password=b;",
    "SCRAM-SHA-512, scram.ScramLoginModule required username=a password=b;",
    "OAUTHBEARER, oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=a;"
  })
  void a_complete_login_is_accepted_without_a_broker(String mechanism, String jaas) {
    assertThatCode(() -> withLogin(mechanism, jaas).close()).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @CsvSource({
    "PLAIN, plain.PlainLoginModule required username=a password=b hidden;, in the form",
    "PLAIN, plain.PlainLoginModule required username=a password=hidden, in the form",
    "PLAIN, plain.PlainLoginModule required user=a password=hidden;, needs a username",
    "PLAIN, Absent required password=hidden;, Absent of sasl.jaas.config is missing",
    "plain, plain.PlainLoginModule required username=a password=hidden;, sasl.mechanism: PLAIN",
    "SCRAM-SHA-256, plain.PlainLoginModule required username=a password=hidden;, sasl.mechanism: PLAIN",
    "GSSAPI, scram.ScramLoginModule required username=a password=hidden;, SCRAM-SHA-256 or",
    "OAUTHBEARER, oauthbearer.OAuthBearerLoginModule required clientSecret=hidden;, handler.class"
  })
  void an_impossible_login_is_rejected_without_its_password(
      String mechanism, String jaas, String message) {
    assertThatThrownBy(() -> withLogin(mechanism, jaas))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message)
        .hasMessageNotContaining("hidden");
  }

  @Test
  void oauth_needs_a_token_endpoint_and_kerberos_a_service_name() {
    assertThatThrownBy(() ->
            withLogin(
                "OAUTHBEARER",
                "oauthbearer.OAuthBearerLoginModule required;",
                "sasl.login.callback.handler.class",
                SECURITY + "oauthbearer.OAuthBearerLoginCallbackHandler"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("sasl.oauthbearer.token.endpoint.url");
    assertThatThrownBy(() ->
            withLogin(
                "GSSAPI",
                "",
                "sasl.jaas.config",
                "com.sun.security.auth.module.Krb5LoginModule required;"))
        .hasMessageContaining("sasl.kerberos.service.name");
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
    "compression.type,brotli,compression.type",
    "retries,0,retries",
    "max.in.flight.requests.per.connection,6,max.in.flight",
    "linger.ms,30000,delivery.timeout.ms",
    "linger.ms,60000,time limit of a delivery",
    "send.buffer.bytes,0,send.buffer.bytes must be greater",
    "max.block.ms,0,max.block.ms must be greater",
    "batch.size,100000000,must not exceed buffer.memory",
    "interceptor.classes,com.example.Absent,com.example.Absent",
    "metric.reporters,java.lang.String,java.lang.String",
    "bootstrap.servers,broker,HOST:PORT",
    "bootstrap.servers,127.0.0.1:70000,HOST:PORT",
    "bootstrap.servers,127.0.0.1:1;127.0.0.1:2,HOST:PORT",
    "security.protocol,SASL_PLAINTEXT,sasl.jaas.config",
    "topic,..,reserves",
    "topic,__consumer_offsets,reserves",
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
