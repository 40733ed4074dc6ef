package io.concordkv.spring.cache;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.ConcordClient;
import io.concordkv.junit.ConcordTest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.spring.cache.ConcordCacheAutoConfiguration.CacheProperties;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.SimpleKey;

@ConcordTest
@Timeout(180)
@SuppressWarnings("UnnecessaryStringBuilder") // a value that the codec of the starter refuses
class ConcordCacheIT {
  record UserId(long id) {}

  record TeamId(long id) {}

  private static final SimpleKey USER = new SimpleKey(new UserId(7), 1);
  private static final SimpleKey TEAM = new SimpleKey(new TeamId(7), 1);

  private static Cache cache(ConcordClient client) {
    var ttl = Duration.ofHours(1);
    return new ConcordCache(
        client,
        new CacheProperties("cache", ttl, Map.of(), List.of()),
        "docs",
        new FieldCodec(List.of(), ConcordCacheIT.class.getClassLoader()),
        ttl);
  }

  @Test
  void unequal_keys_have_entries_of_their_own(ConcordClient client) {
    var cache = cache(client);
    assertThat(cache.get(USER, () -> "user")).isEqualTo("user");
    assertThat(cache.putIfAbsent(TEAM, "team")).isNull();
    assertThat(cache.get(USER, String.class)).isEqualTo("user");
    assertThat(cache.evictIfPresent(USER)).isTrue();
    assertThat(cache.get(USER)).isNull();
    assertThat(cache.get(TEAM, String.class)).isEqualTo("team");
  }

  @Test
  void an_entry_is_one_key_and_one_write(ConcordClient client) {
    long before = client.kv().put("other", "").getHeader().getRevision();
    cache(client).put(USER, "user");
    assertThat(client.kv().scanPrefix("cache/"))
        .singleElement()
        .returns(before + 1, KeyValue::getModRevision);
  }

  /// Release 1.2 has stored the field `marker` in each header.
  @Test
  void an_entry_with_a_further_header_field_is_a_hit(ConcordClient client) {
    cache(client).put(USER, "user");
    var marker = "{\"marker\":{\"name\":\"7\",\"createRevision\":2},";
    client
        .kv()
        .scanPrefix("cache/")
        .texts()
        .forEach((key, entry) -> client.kv().put(key, marker + entry.substring(1)));
    assertThat(cache(client).get(USER, String.class)).isEqualTo("user");
  }

  static final class BuilderCodec implements ConcordCacheCodec {
    @Override
    public byte[] encode(Object value) {
      return value.toString().getBytes(UTF_8);
    }

    @Override
    public Object decode(byte[] bytes) {
      return new StringBuilder(new String(bytes, UTF_8));
    }
  }

  @Test
  void a_bean_replaces_the_codec_and_reads_only_its_own_entries(ConcordClient client) {
    cache(client).put(USER, "user");
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(ConcordCacheAutoConfiguration.class))
        .withPropertyValues("concord.cache.enabled=true")
        .withBean(ConcordClient.class, () -> client, bean -> bean.setDestroyMethodName(""))
        .withBean(BuilderCodec.class, BuilderCodec::new)
        .run(context -> {
          var cache = Objects.requireNonNull(context.getBean(CacheManager.class).getCache("docs"));
          assertThat(cache.get(USER)).isNull();
          cache.put(USER, new StringBuilder("a\nb"));
          assertThat(cache.get(USER, StringBuilder.class)).hasToString("a\nb");
          cache.put(TEAM, null);
          assertThat(cache.get(TEAM, () -> "miss")).isNull();
        });
    assertThat(cache(client).get(USER)).isNull();
  }
}
