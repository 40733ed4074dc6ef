package io.concordkv.embedded.files;

import io.concordkv.base.Bytes;

/// The key codec and the value codec of a named map.
public record MapCodecs(CodecType keys, CodecType values) {
  public static final MapCodecs RAW = new MapCodecs(CodecType.RAW, CodecType.RAW);

  /// The type of a codec.
  public enum CodecType {
    /// `BYTES`, a custom codec or an unknown one. It is compatible with every type.
    RAW,
    STRING,
    INTEGER,
    LONG,
    DOUBLE
  }

  /// Whether the two have different built-in codecs for keys or for values.
  public boolean conflictsWith(MapCodecs other) {
    return conflict(keys, other.keys) || conflict(values, other.values);
  }

  private static boolean conflict(CodecType one, CodecType other) {
    return one != other && one != CodecType.RAW && other != CodecType.RAW;
  }

  /// Returns these codecs, with the types of `other` in place of raw ones.
  public MapCodecs merge(MapCodecs other) {
    return new MapCodecs(
        keys == CodecType.RAW ? other.keys : keys, values == CodecType.RAW ? other.values : values);
  }

  /// Returns the error message for a map that has these codecs, but is used with `used`.
  ///
  /// @param prefix the map's key prefix, which contains its name
  public String describeConflict(Bytes prefix, MapCodecs used) {
    boolean inKeys = conflict(keys, used.keys);
    return "the map '%s' has %s %s, but was opened with Codec.%s: use the codec that wrote them, or clear the map"
        .formatted(
            prefix.slice(2, prefix.length() - 1).toUtf8(),
            inKeys ? keys : values,
            inKeys ? "keys" : "values",
            inKeys ? used.keys : used.values);
  }
}
