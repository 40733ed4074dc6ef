package io.concordkv.spring.cache;

import java.io.IOException;
import org.springframework.util.ClassUtils;

/// The conversion of cached values to bytes and back. A bean of this type replaces the codec of the
/// starter. It must be thread-safe, and never gets null.
public interface ConcordCacheCodec {
  /// Serializes a value. Throw any exception to reject the value.
  byte[] encode(Object value) throws IOException;

  /// Deserializes a value. Any exception makes the entry a cache miss. Anyone who can write to the
  /// keyspace controls the bytes, so never let them select arbitrary classes.
  Object decode(byte[] bytes) throws IOException;

  /// The name that each entry stores. An entry with another name is a miss, and is not decoded.
  default String format() {
    return ClassUtils.getUserClass(this).getName();
  }
}
