package io.concordkv.base.crypt;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.cipher.EncryptionKey;
import io.concordkv.base.cipher.KeyRing;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/// The keys of a store. New files use the last one; the others decrypt older files.
@SuppressWarnings("exports") // for the internal methods
public final class EncryptionKeys implements KeyRing {
  private static final int MAX_KEYS = 1000;

  private final SequencedMap<String, EncryptionKey> keys;
  private final String source;

  private EncryptionKeys(SequencedMap<String, EncryptionKey> keys, String source) {
    this.keys = keys;
    this.source = source;
  }

  /// Reads the text of a key file: a line for each key, oldest first, with its id and 64
  /// hexadecimal digits. Empty lines and lines that begin with `#` are ignored.
  ///
  /// @param source names the origin of `text` in messages
  public static EncryptionKeys parse(String text, String source) {
    var keys = new LinkedHashMap<String, EncryptionKey>();
    int number = 0;
    for (var line : text.lines().toList()) {
      number++;
      var words = line.strip();
      if (words.isEmpty() || words.startsWith("#")) {
        continue;
      }
      var key = key(words.split("\\s+", -1), source + ", line " + number);
      if (keys.putIfAbsent(key.id(), key) != null || keys.size() > MAX_KEYS) {
        throw bad(
            source + ", line " + number,
            "the id " + key.id() + " appears twice, or there are over " + MAX_KEYS + " keys");
      }
    }
    if (keys.isEmpty()) {
      throw bad(source, "there is no key");
    }
    return new EncryptionKeys(keys, source);
  }

  private static EncryptionKey key(String[] words, String place) {
    byte[] secret;
    try {
      secret = words.length == 2 ? HexFormat.of().parseHex(words[1]) : new byte[0];
    } catch (IllegalArgumentException notHex) {
      secret = new byte[0];
    }
    if (secret.length != EncryptionKey.BYTES) {
      throw bad(place, "a line has the id of a key, a space and 64 hexadecimal digits");
    }
    try {
      return EncryptionKey.of(words[0], secret);
    } catch (ConcordException named) {
      throw bad(place, String.valueOf(named.getMessage()));
    }
  }

  private static ConcordException bad(String place, String why) {
    return new ConcordException(
        ErrorCode.BAD_SETTING,
        "encryption keys cannot be read from "
            + place
            + ": "
            + why
            + ". 'concord encryption new-key' prints a line for a new key");
  }

  /// Internal: the key of new files.
  @Override
  public EncryptionKey newest() {
    return keys.lastEntry().getValue();
  }

  /// Internal: the key with this id, or null if there is none.
  @Override
  public @Nullable EncryptionKey find(String id) {
    return keys.get(id);
  }

  /// The origin of the keys, for messages.
  @Override
  public String source() {
    return source;
  }

  /// Returns the origin and the ids, and no part of a key.
  @Override
  public String toString() {
    return source + " " + keys.sequencedKeySet();
  }
}
