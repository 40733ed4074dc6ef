package io.concordkv.spring.cache;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.google.protobuf.ByteString;
import io.concordkv.client.KvClient;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.proto.etcdserverpb.Compare;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/// Carries puts and evictions between this release and instances with the first format of entries.
///
/// That format stores an entry under the JSON of its key, which unequal keys can share. So these
/// older entries are never read. Instead, a put leaves a marker under the older key:
///
/// - The marker replaces the older entry, and is a miss for older instances.
/// - The entry of the put is valid only while this marker exists. A put or an eviction of an older
///   instance replaces or deletes the marker, and so ends the entry.
/// - A marker is never written over an older entry. So its create revision identifies it.
final class ReleaseMarkers {
  /// Older entries are JSON objects, which sort after it.
  private static final ByteString MARKER = ByteString.copyFromUtf8("null");

  private static final int MAX_ATTEMPTS = 3;

  /// Part of the first format: do not change it.
  private static final JsonMapper OLDER_KEYS =
      JsonMapper.builder()
          .changeDefaultVisibility(
              rules -> rules.withFieldVisibility(JsonAutoDetect.Visibility.ANY))
          .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
          .build();

  private final KvClient kv;
  private final String prefix;
  private final boolean enabled;

  /// @param name the key below the prefix of the cache
  record Marker(String name, long createRevision) {}

  ReleaseMarkers(KvClient kv, String prefix, boolean enabled) {
    this.kv = kv;
    this.prefix = prefix;
    this.enabled = enabled;
  }

  /// Writes the marker of a key, or extends its life. Returns null if the key needs none.
  @Nullable Marker place(Object key, long lease) {
    var name = olderName(key);
    if (name == null) {
      return null;
    }
    var place = ByteString.copyFromUtf8(prefix + name);
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      var answer = kv.txn(deleteOlderEntry(place).otherwise().put(place, MARKER, lease).get(place));
      if (!answer.getSucceeded()) {
        var written = answer.getResponses(1).getResponseRange().getKvs(0);
        return new Marker(name, written.getCreateRevision());
      }
    }
    // Older instances keep writing the key. No marker has this revision, so the entry is a miss.
    return new Marker(name, 0);
  }

  boolean isIntact(@Nullable Marker marker) {
    return marker == null
        || kv.get(prefix + marker.name())
            .filter(pair -> pair.getValue().equals(MARKER))
            .filter(pair -> pair.getCreateRevision() == marker.createRevision())
            .isPresent();
  }

  /// Returns whether an older entry existed. A marker stays: other keys may share it.
  boolean evictOlderEntry(Object key) {
    var name = olderName(key);
    return name != null
        && kv.txn(deleteOlderEntry(ByteString.copyFromUtf8(prefix + name))).getSucceeded();
  }

  private static KvBatch deleteOlderEntry(ByteString place) {
    var isOlder =
        Compare.newBuilder()
            .setKey(place)
            .setTarget(Compare.CompareTarget.VALUE)
            .setResult(Compare.CompareResult.GREATER)
            .setValue(MARKER);
    return new KvBatch().ifTrue(isOlder.build()).delete(place);
  }

  private @Nullable String olderName(Object key) {
    var type = key.getClass().getName();
    try {
      return enabled
          ? (type.startsWith("java.") ? "" : type) + OLDER_KEYS.writeValueAsString(key)
          : null;
    } catch (JacksonException olderInstancesRefuseTheKey) {
      return null;
    }
  }
}
