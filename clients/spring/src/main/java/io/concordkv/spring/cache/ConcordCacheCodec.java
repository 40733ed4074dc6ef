package io.concordkv.spring.cache;

import java.io.IOException;
import org.springframework.util.ClassUtils;

/// The conversion of cached values to bytes and back. A bean of this type replaces the codec of the
/// starter. It must be thread-safe, and never gets null.
public interface ConcordCacheCodec {
  /// Refuses a value by any exception.
  byte[] encode(Object value) throws IOException;

  /// Any exception makes the entry a miss. Each writer of the keyspace can choose the bytes, so
  /// they must not select arbitrary classes.
  Object decode(byte[] bytes) throws IOException;

  /// The name that each entry stores. An entry with another name is a miss, and is not decoded.
  default String format() {
    return ClassUtils.getUserClass(this).getName();
  }
}
