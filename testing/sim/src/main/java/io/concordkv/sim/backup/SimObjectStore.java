package io.concordkv.sim.backup;

import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Objects in memory. A call may fail before or after its effect.
///
/// @param changed gets the name of each written or deleted object
public record SimObjectStore(
    TreeMap<String, Bytes> objects, BooleanSupplier fails, Consumer<String> changed)
    implements ObjectStore {
  /// The present objects, without faults.
  SimObjectStore copy() {
    return new SimObjectStore(new TreeMap<>(objects), () -> false, _ -> {});
  }

  @Override
  public void put(String name, Bytes content) {
    mayFail();
    objects.put(name, content);
    changed.accept(name);
    mayFail();
  }

  @Override
  public @Nullable Bytes get(String name, long offset, int length) {
    mayFail();
    var content = objects.get(name);
    return content == null
        ? null
        : content.slice((int) offset, (int) Math.min(content.length(), offset + length));
  }

  @Override
  public List<String> list(String folder) {
    mayFail();
    return objects.tailMap(folder + "/").keySet().stream()
        .takeWhile(name -> name.startsWith(folder + "/"))
        .toList();
  }

  @Override
  public void delete(String name) {
    mayFail();
    objects.remove(name);
    changed.accept(name);
    mayFail();
  }

  @Override
  public String location() {
    return "sim";
  }

  private void mayFail() {
    if (fails.getAsBoolean()) {
      throw new BackupException(BackupException.Kind.TARGET, "the simulated target fails");
    }
  }
}
