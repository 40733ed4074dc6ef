package io.concordkv.index;

import io.concordkv.base.Bytes;
import io.concordkv.proto.v1.GeoPoint;
import io.concordkv.proto.v1.IndexField;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.KeywordField;
import org.apache.lucene.document.LatLonDocValuesField;
import org.apache.lucene.document.LatLonPoint;
import org.apache.lucene.document.LongField;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.document.StringField;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.Term;
import org.apache.lucene.util.BytesRef;

/// The document of a pair: its key, a hash of its value, and the declared fields. It has no value.
final class PairDocuments {
  static final String KEY = "key";
  static final String HASH = "hash";

  /// Has the names of the invalid fields, and [#ANY] if there is one.
  static final String INVALID = "invalid";

  static final String ANY = "any";

  /// Marks the document of a key that is too long. It is counted, but never found.
  static final Term OVERSIZED = new Term(INVALID, KEY);

  private PairDocuments() {}

  static Term id(Bytes key) {
    var kept =
        key.length() <= ExtractedFields.MAX_TERM_BYTES
            ? key
            : key.slice(0, ExtractedFields.MAX_TERM_BYTES).plus(Bytes.wrap(digest(key)));
    return new Term(KEY, ref(kept));
  }

  static BytesRef ref(Bytes bytes) {
    return new BytesRef(bytes.sharedArray(), bytes.sharedOffset(), bytes.length());
  }

  static long hash(Bytes value) {
    return ByteBuffer.wrap(digest(value)).getLong();
  }

  private static byte[] digest(Bytes bytes) {
    try {
      var digest = MessageDigest.getInstance("SHA-256");
      digest.update(bytes.sharedArray(), bytes.sharedOffset(), bytes.length());
      return digest.digest();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  static Document of(IndexSchema schema, Bytes key, Bytes value) {
    var document = new Document();
    document.add(new KeywordField(KEY, id(key).bytes(), Field.Store.NO));
    document.add(new NumericDocValuesField(HASH, hash(value)));
    if (key.length() > ExtractedFields.MAX_TERM_BYTES) {
      markInvalid(document, KEY);
      return document;
    }
    var fields = new ExtractedFields(schema, value);
    for (var column : schema.columns()) {
      fields.of(column).forEach(each -> add(document, column, each));
      if (fields.isInvalid(column)) {
        markInvalid(document, column.name());
      }
    }
    return document;
  }

  private static void markInvalid(Document document, String field) {
    document.add(new StringField(INVALID, field, Field.Store.NO));
    document.add(new StringField(INVALID, ANY, Field.Store.NO));
  }

  private static void add(Document document, IndexSchema.Column column, Object value) {
    var name = column.name();
    switch (value) {
      case Long number -> document.add(new LongField(name, number, Field.Store.NO));
      case GeoPoint place -> {
        document.add(new LatLonPoint(name, place.getLat(), place.getLon()));
        document.add(new LatLonDocValuesField(name, place.getLat(), place.getLon()));
      }
      case String text when column.is(IndexField.Type.TEXT) ->
          document.add(new TextField(name, text, Field.Store.NO));
      default -> document.add(new KeywordField(name, value.toString(), Field.Store.NO));
    }
  }
}
