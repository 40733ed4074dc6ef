package io.concordkv.plugins.oidc;

import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.OctetSequenceKeyGenerator;
import com.nimbusds.jose.proc.SimpleSecurityContext;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

final class CachedKeysTest {
  @Test
  void a_login_uses_the_keys_that_another_one_has_just_fetched() throws Exception {
    JWK key = new OctetSequenceKeyGenerator(256).generate();
    var any = new JWKSelector(new JWKMatcher.Builder().build());
    var fetches = new AtomicInteger();
    // A login reads the clock after the cache, and before it decides to fetch.
    var atClock = new AtomicReference<Runnable>(() -> {});
    var keys =
        new CachedKeys(
            () -> {
              fetches.incrementAndGet();
              return new JWKSet(key);
            },
            () -> {
              atClock.getAndSet(() -> {}).run();
              return 0;
            });
    var other = new FutureTask<List<JWK>>(() -> keys.get(any, new SimpleSecurityContext()));
    atClock.set(other);

    assertThat(keys.get(any, new SimpleSecurityContext())).containsExactly(key);

    assertThat(other.get()).containsExactly(key);
    assertThat(fetches).hasValue(1);
  }
}
