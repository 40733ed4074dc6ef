package io.concordkv.embedded.mistakes;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.LockOptions;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.Salvage;
import io.concordkv.embedded.Until;
import io.concordkv.storage.engine.ComputedPairs;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import java.lang.reflect.Parameter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Usual and odd arguments for the parameters of the API. A new type of parameter fails the tests
/// until it is added here.
final class ApiArguments {
  /// The exception of all odd callbacks.
  static final class CallbackFailure extends RuntimeException {}

  private static final Bytes LONG_KEY = Bytes.wrap(new byte[70_000]);
  private static final Bytes TOO_LARGE = Bytes.wrap(new byte[300 << 10]);
  private static final Bytes HIGHEST = Bytes.wrap(new byte[] {-1, -1});

  private final Path scratch;
  private final TriedStore store;
  private int paths;

  /// @param scratch has a backup called `backup`, if the calls need one
  ApiArguments(Path scratch, TriedStore store) {
    this.scratch = scratch;
    this.store = store;
  }

  Object usual(Parameter parameter) {
    return all(parameter).getFirst();
  }

  /// Null, limits, invalid values, and callbacks that throw.
  List<@Nullable Object> odd(Parameter parameter) {
    var odd = new ArrayList<@Nullable Object>(all(parameter));
    odd.removeFirst();
    if (!parameter.getType().isPrimitive()) {
      odd.add(null);
    }
    return odd;
  }

  /// The usual argument, then the odd ones.
  private List<?> all(Parameter parameter) {
    var type = parameter.getType();
    if (type.isEnum()) {
      return List.of(type.getEnumConstants());
    }
    return switch (type.getSimpleName()) {
      case "int" -> List.of(1 << 16, 0, -1, Integer.MAX_VALUE);
      case "long" -> List.of(1L << 20, 0L, -1L, Long.MAX_VALUE);
      case "boolean" -> List.of(true, false);
      case "String" -> List.of(store.options.engine(), "", "../other");
      case "Bytes" -> List.of(TriedStore.KEY, Bytes.EMPTY, HIGHEST, LONG_KEY, TOO_LARGE);
      case "KeyRange" ->
          List.of(
              KeyRange.ALL,
              new KeyRange(HIGHEST, TriedStore.KEY),
              new KeyRange(TriedStore.KEY, TriedStore.KEY),
              new KeyRange(Bytes.EMPTY, Bytes.EMPTY),
              new KeyRange(LONG_KEY, TOO_LARGE));
      case "WriteBatch" -> batches();
      case "ComputedPairs" -> List.of(new OnePair(TriedStore.VALUE), new OnePair(null));
      case "Path" -> paths(parameter.getName());
      case "List" -> lists(parameter);
      case "Map", "SortedMap" ->
          List.of(
              new TreeMap<>(),
              new TreeMap<>(Map.of("unknown", "1")),
              new TreeMap<>(Collections.singletonMap("memtable-bytes", null)));
      case "Duration" -> List.of(Duration.ofSeconds(1), Duration.ofSeconds(Long.MIN_VALUE));
      case "Instant" -> List.of(Instant.EPOCH);
      case "Options" -> List.of(Options.DEFAULT, Options.DEFAULT.withEngine("unknown"));
      case "Durability" -> List.of(Durability.GROUPED);
      case "LockOptions" -> List.of(LockOptions.DEFAULT);
      case "BackupOptions" -> List.of(BackupOptions.DEFAULT);
      case "Order" -> List.of(new Salvage.Order(null, new TreeMap<>(), false));
      case "Until" ->
          List.of(Until.NEWEST, Until.commit(-1), Until.time(Instant.MIN), Until.time(Instant.MAX));
      case "Consumer" -> List.<Consumer<Object>>of(_ -> {}, _ -> fail());
      case "LongConsumer" -> List.<LongConsumer>of(_ -> {}, _ -> fail());
      case "Function" -> List.<Function<Object, Object>>of(_ -> true, _ -> fail());
      case "UnaryOperator" -> List.<UnaryOperator<Object>>of(_ -> TriedStore.VALUE, _ -> fail());
      default -> throw new AssertionError("no arguments for " + parameter);
    };
  }

  private static Object fail() {
    throw new CallbackFailure();
  }

  @SuppressWarnings("NullAway") // the mistake under test
  private static List<WriteBatch> batches() {
    var withNull = new WriteBatch();
    withNull.changes().add(null);
    return List.of(
        new WriteBatch().put(TriedStore.KEY, TriedStore.VALUE),
        new WriteBatch(),
        new WriteBatch().delete(TriedStore.KEY).mark(-1),
        new WriteBatch().putAll(new OnePair(null)),
        withNull);
  }

  private List<Path> paths(String name) {
    var fresh = scratch.resolve("new-" + paths++);
    var own = store.directory;
    return switch (name) {
      case "base", "backup" -> List.of(scratch.resolve("backup"), fresh, own);
      case "target", "to" ->
          List.of(
              fresh, own, own.resolve("log/copy"), own.resolve("engine-99"), own.resolve("STORE"));
      default -> List.of(fresh, own, own.resolve("STORE"));
    };
  }

  private List<List<?>> lists(Parameter parameter) {
    if (parameter.getName().equals("keys")) {
      return List.of(List.of(TriedStore.KEY), List.of(), Arrays.asList(TriedStore.KEY, null));
    }
    return List.of(
        List.of(scratch.resolve("missing")),
        List.of(),
        List.of(scratch),
        List.of(store.directory.resolve("STORE")),
        Arrays.asList(scratch, null));
  }

  private record OnePair(@Nullable Bytes value) implements ComputedPairs {
    @Override
    public long size() {
      return 1;
    }

    @Override
    public long bytes() {
      return 0;
    }

    @Override
    public Bytes key(long at) {
      return TriedStore.KEY;
    }

    @Override
    @SuppressWarnings("NullAway") // the mistake under test
    public Bytes value(long at) {
      return value;
    }
  }
}
