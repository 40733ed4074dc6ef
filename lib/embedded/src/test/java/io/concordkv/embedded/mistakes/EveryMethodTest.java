package io.concordkv.embedded.mistakes;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.Backups;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Control;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.LockOptions;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.PreparedTable;
import io.concordkv.embedded.Salvage;
import io.concordkv.embedded.Snapshot;
import io.concordkv.embedded.StoppedException;
import io.concordkv.embedded.Transaction;
import io.concordkv.embedded.Until;
import io.concordkv.embedded.Verification;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Calls each public method, found by reflection, in each wrong way. The call must return or throw
/// a clear exception, and the store must work afterwards.
@Tag("heavy")
final class EveryMethodTest {
  /// Methods that need no open store, snapshot, transaction or cursor.
  private static final Set<String> ALWAYS_VALID =
      Set.of("close", "number", "sequence", "replayBytes");

  @TempDir Path directory;

  private final List<String> faults = new ArrayList<>();

  /// An object of the API, with the transaction or snapshot that it belongs to.
  private record Subject(Class<?> type, AutoCloseable target, AutoCloseable owner) {
    static Subject of(Class<?> type, AutoCloseable target) {
      return new Subject(type, target, target);
    }
  }

  static List<String> engines() {
    return TriedStore.engines();
  }

  @AfterEach
  void no_call_went_wrong() {
    var _ = Thread.interrupted();
    assertThat(faults).isEmpty();
  }

  private static List<Supplier<Subject>> readersAndTransactions(ConcordDb db) {
    var all = new ArrayList<Supplier<Subject>>();
    all.add(() -> Subject.of(Snapshot.class, db.snapshot()));
    all.add(() -> Subject.of(Cursor.class, positioned(db.scan(KeyRange.ALL, Order.ASCENDING))));
    all.add(() -> {
      var snapshot = db.snapshot();
      var cursor = positioned(snapshot.scan(KeyRange.ALL, Order.DESCENDING));
      return new Subject(Cursor.class, cursor, snapshot);
    });
    for (var control : Control.values()) {
      for (var isolation : Isolation.values()) {
        all.add(() -> Subject.of(Transaction.class, db.begin(isolation, control)));
        all.add(() -> {
          var tx = db.begin(isolation, control);
          return new Subject(Cursor.class, positioned(tx.scan(KeyRange.ALL, Order.ASCENDING)), tx);
        });
      }
    }
    return all;
  }

  private static Cursor positioned(Cursor cursor) {
    assertThat(cursor.next()).isTrue();
    return cursor;
  }

  private static List<Method> methods(Class<?> type) {
    return Arrays.stream(type.getDeclaredMethods())
        .filter(method -> Modifier.isPublic(method.getModifiers()) && !method.isSynthetic())
        .filter(method -> !method.getName().matches("equals|belongsTo"))
        .sorted(Comparator.comparing(Method::toString))
        .toList();
  }

  private static List<Method> storeMethods() {
    return methods(ConcordDb.class).stream()
        .filter(method -> !Modifier.isStatic(method.getModifiers()))
        .filter(method -> !method.getName().equals("close"))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("engines")
  void odd_arguments_harm_nothing(String engine) {
    try (var store = new TriedStore(directory.resolve("db"), engine)) {
      var arguments = withBackup(store);
      for (var method : storeMethods()) {
        forOddArguments(method, arguments, odd -> check(method, store.db, odd, store));
      }
      for (var subjects : readersAndTransactions(store.db)) {
        var first = subjects.get();
        end(first);
        for (var method : methods(first.type)) {
          forOddArguments(
              method,
              arguments,
              odd -> {
                var subject = subjects.get();
                check(method, odd, call(method, subject.target, odd));
                if (subject.target instanceof Transaction tx) {
                  commitUnlessTooLarge(tx);
                }
                end(subject);
                store.assertWorks();
              });
        }
      }
    }
  }

  @Test
  void odd_arguments_of_tools_options_and_batches_harm_nothing() {
    try (var store = new TriedStore(directory.resolve("db"), "lsm")) {
      var arguments = withBackup(store);
      for (var type :
          List.of(
              ConcordDb.class,
              Backups.class,
              PreparedTable.class,
              Salvage.class,
              Verification.class,
              Durability.class,
              Until.class,
              KeyRange.class)) {
        for (var method : methods(type)) {
          if (Modifier.isStatic(method.getModifiers())) {
            forOddArguments(method, arguments, odd -> check(method, null, odd, store));
          }
        }
      }
      for (var options : List.of(Options.DEFAULT, LockOptions.DEFAULT, BackupOptions.DEFAULT)) {
        for (var method : methods(options.getClass())) {
          forOddArguments(method, arguments, odd -> check(method, options, odd, store));
        }
      }
      for (var name : List.of("put", "delete", "deleteRange")) {
        var method = methods(WriteBatch.class).stream().filter(it -> it.getName().equals(name));
        method.forEach(it -> forOddArguments(it, arguments, odd -> checkBatch(it, odd)));
      }
    }
  }

  private void checkBatch(Method method, @Nullable Object[] odd) {
    var batch = new WriteBatch();
    var thrown = call(method, batch, odd);
    check(method, odd, thrown);
    if (thrown != null && !batch.isEmpty()) {
      faults.add(method + " kept the change that it refused");
    }
  }

  @ParameterizedTest
  @MethodSource("engines")
  void a_closed_object_refuses_every_call(String engine) throws Exception {
    try (var store = new TriedStore(directory.resolve("db"), engine)) {
      var arguments = new ApiArguments(directory, store);
      for (var subjects : readersAndTransactions(store.db)) {
        var subject = subjects.get();
        // The end of a transaction closes its cursors.
        (subject.owner instanceof Transaction ? subject.owner : subject.target).close();
        refusesAll(methods(subject.type), subject.target, arguments, IllegalStateException.class);
        end(subject);
        store.assertWorks();
      }
    }
  }

  @ParameterizedTest
  @MethodSource("engines")
  void the_objects_of_a_closed_store_refuse_every_call(String engine) {
    try (var store = new TriedStore(directory.resolve("db"), engine)) {
      store.db.compact(_ -> {});
      var arguments = new ApiArguments(directory, store);
      var subjects = readersAndTransactions(store.db).stream().map(Supplier::get).toList();
      store.db.close();
      refusesAll(storeMethods(), store.db, arguments, StoppedException.class);
      for (var subject : subjects) {
        var methods = new ArrayList<>(methods(subject.type));
        // A commit ends the transaction.
        methods.sort(Comparator.comparing(method -> method.getName().equals("commit")));
        refusesAll(methods, subject.target, arguments, StoppedException.class);
        end(subject);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("engines")
  void an_interrupted_thread_gets_the_same_results_and_stays_interrupted(String engine) {
    Thread.currentThread().interrupt();
    try (var store = new TriedStore(directory.resolve("db"), engine)) {
      var arguments = withBackup(store);
      for (var method : storeMethods()) {
        var thrown = call(method, store.db, usual(method, arguments));
        if (thrown != null && !method.getName().equals("ingest")) {
          faults.add(method + " threw " + thrown);
        }
        store.assertWorks();
      }
      var _ = Backups.verify(directory.resolve("backup"));
      var _ = Backups.restore(directory.resolve("backup"), directory.resolve("restored"));
    }
    assertThat(Verification.of(directory.resolve("restored"), null, _ -> {}).isWhole()).isTrue();
    ConcordDb.destroy(directory.resolve("db"));
    assertThat(Thread.interrupted()).isTrue();
  }

  private ApiArguments withBackup(TriedStore store) {
    var _ = store.db.backup(directory.resolve("backup"), _ -> {});
    return new ApiArguments(directory, store);
  }

  private static @Nullable Object[] usual(Method method, ApiArguments arguments) {
    return Arrays.stream(method.getParameters()).map(arguments::usual).toArray();
  }

  /// Passes each list of arguments in which one is odd.
  private static void forOddArguments(
      Method method, ApiArguments arguments, Consumer<@Nullable Object[]> test) {
    var parameters = method.getParameters();
    for (int at = 0; at < parameters.length; at++) {
      for (var odd : arguments.odd(parameters[at])) {
        var all = usual(method, arguments);
        all[at] = odd;
        test.accept(all);
      }
    }
  }

  private void check(
      Method method, @Nullable Object target, @Nullable Object[] odd, TriedStore store) {
    check(method, odd, call(method, target, odd));
    store.assertWorks();
  }

  private void check(Method method, @Nullable Object[] odd, @Nullable Throwable thrown) {
    int missing = Arrays.asList(odd).indexOf(null);
    boolean mustRefuse =
        missing >= 0
            && !method.getAnnotatedParameterTypes()[missing].isAnnotationPresent(Nullable.class);
    boolean clear =
        switch (thrown) {
          case null -> !mustRefuse;
          // The messages of the JVM begin with this word.
          case NullPointerException it ->
              it.getMessage() != null && !it.getMessage().startsWith("Cannot");
          case ApiArguments.CallbackFailure _, IllegalArgumentException _ -> !mustRefuse;
          case IllegalStateException _, ConcordException _ -> !mustRefuse;
          case FileException it -> !mustRefuse && !(it.getCause() instanceof RuntimeException);
          // A directory without a manifest counts as a damaged backup.
          case CorruptionError _ ->
              !mustRefuse
                  && Arrays.stream(odd).anyMatch(it -> it instanceof Path || it instanceof List);
          default -> false;
        };
    if (!clear) {
      faults.add("%s with %.150s: %s".formatted(method, Arrays.toString(odd), thrown));
    }
  }

  private void refusesAll(
      List<Method> methods, Object target, ApiArguments arguments, Class<?> expected) {
    for (var method : methods) {
      if (!ALWAYS_VALID.contains(method.getName())) {
        var thrown = call(method, target, usual(method, arguments));
        if (!expected.isInstance(thrown)) {
          faults.add(method + " threw " + thrown);
        }
      }
    }
  }

  /// Returns the exception of the call, or null. Closes the result.
  private static @Nullable Throwable call(
      Method method, @Nullable Object target, @Nullable Object[] arguments) {
    try {
      var result = method.invoke(target, arguments);
      if (result instanceof Cursor cursor) {
        var _ = cursor.next();
      }
      if (result instanceof AutoCloseable open) {
        open.close();
      }
      return null;
    } catch (InvocationTargetException failed) {
      return failed.getCause();
    } catch (Exception unexpected) {
      throw new AssertionError(method.toString(), unexpected);
    }
  }

  private static void commitUnlessTooLarge(Transaction tx) {
    try {
      tx.commit();
    } catch (ConcordException refused) {
      assertThat(refused).hasMessageContaining("exceeds the limit");
    }
  }

  private static void end(Subject subject) {
    try {
      subject.target.close();
      subject.owner.close();
    } catch (Exception unexpected) {
      throw new AssertionError(unexpected);
    }
  }
}
