package io.concordkv.backup;

import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A store whose listings can be wrong, and whose single objects can fail.
final class FaultyListings implements ObjectStore {
  /// Changes each listing.
  UnaryOperator<List<String>> fault = names -> names;

  /// The time for which listings lack a new object.
  long delayMillis;

  /// The objects whose reads fail.
  Predicate<String> unreachable = _ -> false;

  /// The objects that lose their last byte when they are written.
  Predicate<String> damages = _ -> false;

  String delay = "";

  private final ObjectStore store;
  private final LongSupplier nowMillis;
  private final Map<String, Long> writtenMillis = new HashMap<>();

  FaultyListings(ObjectStore store, LongSupplier nowMillis) {
    this.store = store;
    this.nowMillis = nowMillis;
  }

  void cutAt(int count) {
    fault = names -> names.stream().limit(count).toList();
  }

  @Override
  public List<String> list(String folder) {
    long until = nowMillis.getAsLong() - delayMillis;
    return fault.apply(
        store.list(folder).stream()
            .filter(name -> delayMillis == 0 || writtenMillis.getOrDefault(name, 0L) <= until)
            .toList());
  }

  @Override
  public void put(String name, Bytes content) {
    store.put(name, damages.test(name) ? content.slice(0, content.length() - 1) : content);
    writtenMillis.put(name, nowMillis.getAsLong());
  }

  @Override
  public boolean replace(String name, @Nullable Bytes expected, Bytes content) {
    return store.replace(name, expected, content);
  }

  @Override
  public @Nullable Bytes get(String name, long offset, int length) {
    if (unreachable.test(name)) {
      throw new BackupException(BackupException.Kind.TARGET, name + " is unreachable");
    }
    return store.get(name, offset, length);
  }

  @Override
  public void delete(String name) {
    store.delete(name);
  }

  @Override
  public String delay() {
    return delay;
  }

  @Override
  public String location() {
    return store.location();
  }
}
