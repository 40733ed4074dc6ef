package io.concordkv.backup.store;

import io.concordkv.base.Bytes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Named objects that never change. A name is `NAME` or `FOLDER/NAME`.
///
/// All methods block, and fail with a [BackupException]. A failed `put` or `delete` may have taken
/// effect.
public interface ObjectStore extends AutoCloseable {
  /// Stores an object durably. Readers see it completely or not at all.
  void put(String name, Bytes content);

  /// Reads `length` bytes from `offset` on, or fewer at the end. Null: there is no such object.
  @Nullable Bytes get(String name, long offset, int length);

  /// The names of the objects in a folder, with the folder, in ascending order. The remains of an
  /// interrupted `put` may appear under its name with a suffix.
  List<String> list(String folder);

  /// Deletes an object durably, if it exists. It also takes the name of an empty folder.
  void delete(String name);

  /// The place of the objects, for messages. It contains no secret.
  String location();

  @Override
  default void close() {}
}
