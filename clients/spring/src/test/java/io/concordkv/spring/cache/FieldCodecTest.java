package io.concordkv.spring.cache;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.io.File;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Currency;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FieldCodecTest {
  private static final String OWN = FieldCodecTest.class.getName();

  private final FieldCodec codec =
      new FieldCodec(List.of("io.concordkv.spring"), getClass().getClassLoader());

  record Box<T>(T content) {}

  record Limits(List<TimeUnit> units, Set<String> names) {
    Limits {
      names = Set.copyOf(names);
    }
  }

  record Counting(int count) {
    Counting {
      count++;
    }
  }

  record Named(File file, Class<?> type) {}

  static class Priced {
    private final long cents;

    Priced(long cents) {
      this.cents = cents;
    }

    long cents() {
      return cents;
    }
  }

  static final class Order extends Priced {
    private final List<String> items = new ArrayList<>();
    @JsonIgnore String tenant = "";
    transient String note = "";
    final transient ReentrantLock lock = new ReentrantLock();
    final List<Line> lines = new ArrayList<>();

    Order() {
      super(0);
    }

    public List<String> getItems() {
      return List.copyOf(items);
    }
  }

  static final class Line {
    @Nullable Order order;
  }

  static final class Names extends ArrayList<String> {
    String title = "";
  }

  @SuppressWarnings("unchecked")
  private <T> T copy(T value) {
    return (T) codec.decode(codec.encode(value));
  }

  @Test
  @SuppressWarnings("JavaUtilDate")
  void ordinary_values_return_equal_alone_and_in_a_generic_record() {
    var map = new LinkedHashMap<>(Map.of(1L, "a"));
    for (var value :
        List.of(
            "x\ud800",
            1,
            5L,
            (byte) 1,
            'c',
            0.1f,
            -0.0,
            Double.NaN,
            true,
            new BigDecimal("1.50"),
            new BigDecimal("1E+3"),
            BigInteger.TEN.pow(30),
            UUID.randomUUID(),
            URI.create("a:b"),
            Locale.CANADA_FRENCH,
            Currency.getInstance("EUR"),
            new Date(5),
            new java.sql.Date(5),
            Timestamp.from(Instant.ofEpochSecond(-5, 123_456_789)),
            Instant.ofEpochSecond(5, 1),
            Duration.ofNanos(-1),
            LocalDate.EPOCH,
            ZoneId.of("Europe/Paris"),
            ZoneOffset.UTC,
            DayOfWeek.MONDAY,
            OffsetDateTime.parse("2024-01-05T10:00+01:00"),
            ZonedDateTime.parse("2024-01-05T10:00+01:00[Europe/Paris]"),
            Optional.of(5L),
            Optional.empty(),
            OptionalLong.of(5),
            new ArrayList<>(List.of(1, 2, 3)).subList(1, 2),
            List.of(1, 2, 3).subList(1, 2),
            Arrays.asList("#set", null),
            map,
            map.keySet(),
            map.entrySet(),
            Map.of(new Box<>(1L), map),
            new ConcurrentHashMap<>(map),
            new ConcurrentHashMap<>(map).keySet(),
            Collections.synchronizedMap(map),
            EnumSet.noneOf(DayOfWeek.class),
            new EnumMap<DayOfWeek, Long>(DayOfWeek.class),
            new EnumMap<>(Map.of(DayOfWeek.MONDAY, map)),
            new Limits(List.of(TimeUnit.DAYS), Set.of("a", "b", "c", "d", "e", "f")))) {
      assertThat(copy(value)).isEqualTo(value);
      assertThat(copy(new Box<>(value))).isEqualTo(new Box<>(value));
    }
    assertThat(copy(map.values())).containsExactly("a");
    assertThat(copy(new byte[] {1})).containsExactly(1);
    assertThat(copy(new long[][] {{1}})).isDeepEqualTo(new long[][] {{1}});
    assertThat(copy(new Object[] {1L, new String[] {"a"}})).containsExactly(1L, new String[] {"a"});
  }

  @Test
  void collections_keep_their_order_and_comparator() {
    var reversed = new TreeSet<Integer>(Comparator.reverseOrder());
    reversed.addAll(List.of(1, 3));
    var copy = copy(reversed);
    copy.add(2);
    assertThat(copy).containsExactly(3, 2, 1);
    var fixed = copy(Collections.unmodifiableSet(new LinkedHashSet<>(List.of("b", "c", "a"))));
    assertThat(fixed).containsExactly("b", "c", "a").isUnmodifiable();
    var headers = new TreeMap<String, Integer>(String.CASE_INSENSITIVE_ORDER);
    headers.put("Accept", 1);
    assertThat(copy(headers).get("ACCEPT")).isEqualTo(1);
    HashSet<Integer> plain = copy(new HashSet<>(List.of(1)));
    assertThat(plain.add(2)).isTrue();
  }

  @Test
  void fields_return_whatever_accessors_and_annotations_say() {
    var order = new Order();
    order.items.add("tea");
    order.tenant = "a";
    order.note = "b";
    order.lines.add(new Line());
    order.lines.getFirst().order = order;
    var copy = copy(order);
    assertThat(copy.getItems()).containsExactly("tea");
    assertThat(copy.tenant + copy.note).isEqualTo("ab");
    assertThat(copy.lock.isLocked()).isFalse();
    assertThat(copy.lines.getFirst().order).isSameAs(copy);
    assertThat(copy(new Priced(500)).cents()).isEqualTo(500);

    var names = new Names();
    names.add("a");
    names.title = "b";
    assertThat(copy(names)).containsExactly("a");
    assertThat(copy(names).title).isEqualTo("b");
  }

  @Test
  void a_value_that_would_change_is_refused() {
    var endless = new ArrayList<Object>();
    endless.add(endless);
    Map.of(
            "another state", new Counting(1),
            "lambda", new TreeSet<String>((a, b) -> a.length() - b.length()),
            "cannot be rebuilt", new IdentityHashMap<>(),
            "200 levels", endless,
            "hidden state", new Exception() {},
            "trusted-packages", new Named(new File("a"), String.class))
        .forEach((reason, value) ->
            assertThatThrownBy(() -> codec.encode(value))
                .hasMessageContainingAll(reason, "ConcordCacheCodec"));
  }

  @Test
  void stored_bytes_select_no_untrusted_class() {
    for (var json :
        List.of(
            "['java.io.File','\\'a\\'']",
            "['java.lang.Class','\\'java.io.File\\'']",
            "['java.net.URL','\\'file:a\\'']",
            "['[Ljava.io.File;',[]]",
            "['#enum','java.util.concurrent.TimeUnit']",
            "['org.springframework.util.StopWatch',{}]",
            "['io.concordkv.springboard.Other',{}]",
            "['" + OWN + "$Box',{'content':['java.io.File','\\'a\\'']}]",
            "['" + OWN + "$Named',{'file':null,'type':['java.lang.Class','\\'int\\'']}]")) {
      assertThatThrownBy(() -> decode(json)).hasMessageContaining("trusted-packages");
    }
  }

  @Test
  void the_format_is_stable_and_other_fields_are_refused() {
    assertThat(
            decode(
                "['"
                    + OWN
                    + "$Box',{'content':['#list',[['java.lang.Long','5'],1],'ArrayList',null,true]}]"))
        .isEqualTo(new Box<>(List.of(5L, 1)));
    for (var fields : List.of("{}", "{'content':1,'more':2}")) {
      assertThatThrownBy(() -> decode("['" + OWN + "$Box'," + fields + "]"))
          .hasMessageContaining("other fields");
    }
  }

  /// Its link comes before its id in the order of the names.
  static final class Entity {
    final Set<Entity> friends = new HashSet<>();
    Long id = 0L;

    static Entity of(long id) {
      var entity = new Entity();
      entity.id = id;
      return entity;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Entity entity && id.equals(entity.id);
    }

    @Override
    public int hashCode() {
      return id.hashCode();
    }
  }

  private static Entity linked(int count) {
    var all = new ArrayList<Entity>();
    for (int id = 1; id <= count; id++) {
      all.add(Entity.of(id));
    }
    all.forEach(
        each -> all.stream().filter(other -> !other.equals(each)).forEach(each.friends::add));
    return all.get(0);
  }

  @Test
  void an_entity_has_its_id_before_it_enters_a_set_in_a_cycle() {
    var first = copy(linked(2));
    assertThat(first.friends.iterator().next().friends.contains(first)).isTrue();
  }

  @Test
  void a_graph_with_many_cycles_is_refused() {
    assertThatThrownBy(() -> copy(linked(12))).hasMessageContaining("its cycles repeat objects");
  }

  private Object decode(String json) {
    return codec.decode(json.replace('\'', '"').getBytes(UTF_8));
  }
}
