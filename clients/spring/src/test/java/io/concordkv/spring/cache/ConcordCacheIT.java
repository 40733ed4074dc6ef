package io.concordkv.spring.cache;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.ConcordClient;
import io.concordkv.junit.ConcordTest;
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

  /// The first format has this key for both, and this entry for the text `old`.
  private static final String OLDER_KEY =
      "cache/docs/org.springframework.cache.interceptor.SimpleKey{\"params\":[{\"id\":7},1]}";

  private static final String OLDER_ENTRY = "{\"value\":\"old\"}";

  private static Cache cache(ConcordClient client, boolean mixedReleases) {
    var ttl = Duration.ofHours(1);
    return new ConcordCache(
        client,
        new CacheProperties("cache", ttl, Map.of(), List.of(), mixedReleases),
        "docs",
        new FieldCodec(List.of(), ConcordCacheIT.class.getClassLoader()),
        ttl);
  }

  @Test
  void unequal_keys_have_entries_of_their_own(ConcordClient client) {
    var cache = cache(client, true);
    client.kv().put(OLDER_KEY, OLDER_ENTRY);
    assertThat(cache.get(USER, () -> "user")).isEqualTo("user");
    assertThat(cache.putIfAbsent(TEAM, "team")).isNull();
    assertThat(cache.get(USER, String.class)).isEqualTo("user");
    assertThat(cache.evictIfPresent(USER)).isTrue();
    assertThat(cache.get(USER)).isNull();
    assertThat(cache.get(TEAM, String.class)).isEqualTo("team");
  }

  @Test
  @ConcordTest(shards = 4)
  void puts_and_evictions_pass_between_releases(ConcordClient client) {
    var cache = cache(client, true);
    List<Runnable> olderWrites =
        List.of(() -> client.kv().delete(OLDER_KEY), () -> client.kv().put(OLDER_KEY, OLDER_ENTRY));
    for (var olderWrite : olderWrites) {
      cache.put(USER, "user");
      assertThat(cache.get(USER, String.class)).isEqualTo("user");
      olderWrite.run();
      assertThat(cache.get(USER)).isNull();
      cache.put(TEAM, "team");
      assertThat(cache.get(USER)).as("after a new marker").isNull();
      assertThat(client.kv().get(OLDER_KEY).orElseThrow().getValue().toStringUtf8())
          .as("a miss in the first format")
          .isEqualTo("null");
    }
    client.kv().put(OLDER_KEY, OLDER_ENTRY);
    assertThat(cache.evictIfPresent(USER)).isTrue();
    assertThat(client.kv().get(OLDER_KEY)).isEmpty();
  }

  @Test
  void without_mixed_releases_an_entry_is_one_key(ConcordClient client) {
    cache(client, false).put(USER, "user");
    assertThat(client.kv().scanPrefix("cache/")).hasSize(1);
    assertThat(cache(client, true).get(USER, String.class)).isEqualTo("user");
    cache(client, true).put(USER, "later");
    assertThat(cache(client, false).get(USER, String.class)).isEqualTo("later");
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
    cache(client, true).put(USER, "user");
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
    assertThat(cache(client, true).get(USER)).isNull();
  }
}
