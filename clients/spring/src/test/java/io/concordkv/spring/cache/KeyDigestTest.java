package io.concordkv.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonValue;
import java.io.File;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.cache.interceptor.SimpleKey;

class KeyDigestTest {
  record UserId(long id) {}

  record TeamId(long id) {}

  record Query(@JsonIgnore String tenant, String text) {}

  record Label(String tenant, @JsonValue String text) {}

  record Wrapper(Object part) {}

  static final class WithoutEquals {
    final int id = 1;
  }

  static final class Hidden {
    private final transient String tenant;

    Hidden(String tenant) {
      this.tenant = tenant;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Hidden that && tenant.equals(that.tenant);
    }

    @Override
    public int hashCode() {
      return tenant.hashCode();
    }
  }

  @Test
  void unequal_keys_have_different_names_also_inside_other_keys() {
    var uuid = UUID.randomUUID();
    var parts =
        List.of(
            1,
            1L,
            (short) 1,
            1.0,
            1f,
            "1",
            '1',
            true,
            "true",
            "null",
            0.0,
            -0.0,
            new BigDecimal("1.0"),
            new BigDecimal("1.00"),
            uuid,
            uuid.toString(),
            DayOfWeek.MONDAY,
            "MONDAY",
            "\ud800",
            "\ud801",
            "?",
            new UserId(7),
            new TeamId(7),
            new Query("a", "x"),
            new Query("b", "x"),
            new Label("a", "x"),
            new Label("b", "x"),
            new Hidden("a"),
            new Hidden("b"),
            List.of(),
            Set.of(),
            Map.of(),
            List.of(1),
            Set.of(1),
            Optional.of(1),
            Optional.empty(),
            List.of("a, b"),
            List.of("a", "b"),
            List.of("b", "a"),
            Arrays.asList("a", null),
            Map.of(1, "a"),
            Map.of("1", "a"),
            Map.of(new UserId(7), 1),
            Map.of(new TeamId(7), 1),
            Timestamp.from(Instant.ofEpochSecond(0, 1)),
            Timestamp.from(Instant.ofEpochSecond(0, 2)),
            ZonedDateTime.parse("2024-01-05T10:00+01:00[Europe/Paris]"),
            ZonedDateTime.parse("2024-01-05T10:00+01:00[Europe/Rome]"),
            String.class,
            Long.class,
            Path.of("/a"),
            new File("/a"));
    var keys = new ArrayList<Object>(parts);
    parts.forEach(part -> keys.addAll(List.of(new SimpleKey(part, 1), new Wrapper(part))));
    keys.addAll(
        List.of(SimpleKey.EMPTY, new SimpleKey(new byte[] {1}), new SimpleKey(new int[] {1})));
    assertThat(keys.stream().map(KeyDigest::of)).doesNotHaveDuplicates();
  }

  @Test
  void equal_keys_have_the_same_name() {
    assertThat(KeyDigest.of(new SimpleKey(Set.of(1, 2), List.of(3), Map.of("a", 1, "b", 2))))
        .isEqualTo(
            KeyDigest.of(
                new SimpleKey(
                    new LinkedHashSet<>(List.of(2, 1)),
                    new ArrayList<>(List.of(3, 4)).subList(0, 1),
                    new TreeMap<>(Map.of("a", 1, "b", 2)).descendingMap())));
  }

  /// The hash in a `SimpleKey` with a constant differs between processes.
  @Test
  void a_name_is_the_same_in_each_process_and_release() {
    assertThat(KeyDigest.of(new SimpleKey(DayOfWeek.MONDAY, "a", 5L)))
        .isEqualTo("c919c6b40bc262ef221a9014590f72e43f1a2ea7c56c530bdaf10504e07e1533");
  }

  @Test
  void a_key_that_depends_on_an_identity_is_refused() {
    Runnable lambda = () -> {};
    for (var part :
        List.of(
            new Object(),
            new WithoutEquals(),
            lambda,
            new ArrayDeque<>(),
            new AtomicLong(),
            new Wrapper(new int[1]))) {
      for (var key : List.of(part, new SimpleKey(part, 1), List.of(part))) {
        assertThatThrownBy(() -> KeyDigest.of(key)).hasMessageContaining("cannot tell a cache key");
      }
    }
  }

  static final class Hashing {
    final String name = "ann";
    int hash;

    @Override
    public boolean equals(Object other) {
      return other instanceof Hashing same && name.equals(same.name);
    }

    @Override
    public int hashCode() {
      hash = name.hashCode();
      return hash;
    }
  }

  @Test
  void a_key_that_stores_its_hash_keeps_its_entry() {
    var used = new Hashing();
    assertThat(used.hashCode()).isNotZero();
    assertThat(KeyDigest.of(used)).isEqualTo(KeyDigest.of(new Hashing()));
  }
}
