package io.concordkv.backup.store;

import io.concordkv.base.Bytes;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Named objects, of which only a few small ones ever change. A name is `NAME` or `FOLDER/NAME`.
///
/// All methods block, and fail with a [BackupException]. A failed `put` or `delete` may have taken
/// effect.
public interface ObjectStore extends AutoCloseable {
  /// Stores an object durably. Readers see it completely or not at all.
  void put(String name, Bytes content);

  /// Stores a small object only if it still has the `expected` content. Returns false if it does
  /// not, or if the outcome is unknown.
  ///
  /// This is atomic only if the target has conditional writes. The default compares, then writes.
  ///
  /// @param expected the content to replace, or null if the object must not exist
  default boolean replace(String name, @Nullable Bytes expected, Bytes content) {
    if (!Objects.equals(expected, get(name, 0, expected == null ? 1 : expected.length() + 1))) {
      return false;
    }
    put(name, content);
    return true;
  }

  /// Reads `length` bytes from `offset` on, or fewer at the end. Returns null if there is no such
  /// object.
  @Nullable Bytes get(String name, long offset, int length);

  /// Announces the next reads of whole objects that never change, in place of earlier
  /// announcements. A store may start these reads. It neither blocks nor fails.
  default void readAhead(List<String> names) {}

  /// Runs tasks that only read this store, and returns their results in order. A store may run them
  /// on several threads.
  default <T> List<T> readAll(List<Supplier<T>> tasks) {
    return tasks.stream().map(Supplier::get).toList();
  }

  /// The names of the objects in a folder, with the folder, in ascending order. The remains of an
  /// interrupted `put` may appear under its name with a suffix.
  List<String> list(String folder);

  /// Deletes an object durably, if it exists. It also takes the name of an empty folder.
  void delete(String name);

  /// The reason why a request has been waiting for a while, or empty if none has. Any thread may
  /// call it, and it does not block.
  default String delay() {
    return "";
  }

  /// The place of the objects, for messages. It contains no secret.
  String location();

  @Override
  default void close() {}
}
