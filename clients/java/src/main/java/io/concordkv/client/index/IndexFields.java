package io.concordkv.client.index;

import io.concordkv.proto.v1.IndexField;

/// The fields of an index. A path leads into a JSON value, as `address.city`; `$` is the whole
/// value.
public final class IndexFields {
  private IndexFields() {}

  /// Words, without stemming.
  public static IndexField text(String path) {
    return of(path, IndexField.Type.TEXT);
  }

  /// Words of a language, such as `english`: `cake` then finds `cakes`.
  public static IndexField text(String path, String language) {
    return text(path).toBuilder().setLanguage(language).build();
  }

  /// A value that is compared as a whole.
  public static IndexField keyword(String path) {
    return of(path, IndexField.Type.KEYWORD);
  }

  /// A numeric value, for range conditions, sorting and aggregation.
  public static IndexField number(String path) {
    return of(path, IndexField.Type.NUMBER);
  }

  /// RFC 3339, a date, or milliseconds since 1970.
  public static IndexField time(String path) {
    return of(path, IndexField.Type.TIME);
  }

  /// An object with `lat` and `lon`, or a GeoJSON point.
  public static IndexField geo(String path) {
    return of(path, IndexField.Type.GEO);
  }

  private static IndexField of(String path, IndexField.Type type) {
    return IndexField.newBuilder().setPath(path).setType(type).build();
  }
}
