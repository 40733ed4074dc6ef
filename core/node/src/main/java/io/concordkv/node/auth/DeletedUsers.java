package io.concordkv.node.auth;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// The times at which external users were deleted. Without them, an old token of the identity
/// provider would create its user again.
final class DeletedUsers {
  /// Above this number, the oldest deletion counts for all users.
  static final int MAX_USERS = 1000;

  /// No user has this name.
  private static final String ALL = "";

  final TreeMap<String, Long> millis = new TreeMap<>();
  private final int maxUsers;

  /// @param maxUsers equal on all replicas; [#MAX_USERS] outside of tests
  DeletedUsers(int maxUsers) {
    this.maxUsers = maxUsers;
  }

  void load(Engine engine) {
    millis.clear();
    try (var cursor = engine.scan(KeyRange.prefix(StoredAuth.DELETED), Order.ASCENDING)) {
      while (cursor.next()) {
        millis.put(
            cursor.key().slice(StoredAuth.DELETED.length()).toUtf8(),
            new ByteReader(cursor.value()).varint());
      }
    }
  }

  int size() {
    return millis.size();
  }

  boolean wasDeletedSince(String user, long issuedMillis) {
    return issuedMillis <= Math.max(millis.getOrDefault(user, -1L), millis.getOrDefault(ALL, -1L));
  }

  void add(String user, long atMillis, WriteBatch batch) {
    put(user, atMillis, batch);
    var named = millis.tailMap(ALL, false);
    if (named.size() > maxUsers) {
      var oldest = Collections.min(named.entrySet(), Map.Entry.comparingByValue()).getKey();
      batch.delete(key(oldest));
      put(ALL, Objects.requireNonNull(millis.remove(oldest)), batch);
    }
  }

  private void put(String user, long atMillis, WriteBatch batch) {
    write(user, millis.merge(user, atMillis, Math::max), batch);
  }

  static void write(String user, long atMillis, WriteBatch batch) {
    batch.put(key(user), new ByteWriter().varint(atMillis).finish());
  }

  private static Bytes key(String user) {
    return StoredAuth.DELETED.plus(Bytes.of(user));
  }
}
