package io.concordkv.spring.cache;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The name of the entry of a cache key: the SHA-256 of its classes and fields.
///
/// A key is accepted only if the copy that is built from this state equals it. So two keys with the
/// same state are equal. A key that depends on the identity of an object fails this test.
final class KeyDigest {
  private KeyDigest() {}

  static String of(Object key) {
    // A key that stores its hash on first use has the same fields from now on.
    int _ = key.hashCode();
    try {
      return digest(state(key, false));
    } catch (RuntimeException withoutTransients) {
      // A transient field usually holds a hash of this process. But `equals` may compare it.
      try {
        return digest(state(key, true));
      } catch (RuntimeException e) {
        throw new IllegalArgumentException(
            "cannot tell a cache key of "
                + key.getClass()
                + " from other keys: "
                + e.getMessage()
                + ". Use text, numbers, records, or classes whose equals compares fields",
            e);
      }
    }
  }

  private static @Nullable Object state(Object key, boolean withTransients) {
    var classes = new PermittedClasses.Seen();
    var tree = NormalState.sort(new StateWriter(classes, withTransients).write(key));
    if (!Objects.deepEquals(key, new StateReader(classes).read(tree))) {
      throw new IllegalArgumentException("it does not equal a copy of its fields");
    }
    return tree;
  }

  private static String digest(@Nullable Object tree) {
    var text = NormalState.text(tree);
    // UTF-8 would turn each unpaired surrogate into the same letter.
    var bytes = ByteBuffer.allocate(text.length() * Character.BYTES);
    bytes.asCharBuffer().put(text);
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes.array()));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
