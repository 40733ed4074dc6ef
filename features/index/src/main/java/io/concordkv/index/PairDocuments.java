package io.concordkv.index;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.Sha256;
import io.concordkv.proto.v1.GeoPoint;
import io.concordkv.proto.v1.IndexField;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.lucene.document.BinaryDocValuesField;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.KeywordField;
import org.apache.lucene.document.LatLonDocValuesField;
import org.apache.lucene.document.LatLonPoint;
import org.apache.lucene.document.LongField;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.document.SortedNumericDocValuesField;
import org.apache.lucene.document.StringField;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.Term;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.BytesRefBuilder;

/// The document of a pair: its key, a hash of its value, and the declared fields. It has no value.
final class PairDocuments {
  static final String KEY = "key";
  static final String HASH = "hash";
  static final String SIZE = "size";

  /// Has [ExtractedFields#objectArrays].
  static final String ARRAYS = "arrays";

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
    var digest = Sha256.start();
    digest.update(bytes.sharedArray(), bytes.sharedOffset(), bytes.length());
    return digest.digest();
  }

  static Document of(IndexSchema schema, Bytes key, Bytes value) {
    var document = new Document();
    document.add(new KeywordField(KEY, id(key).bytes(), Field.Store.NO));
    document.add(new NumericDocValuesField(HASH, hash(value)));
    if (key.length() > ExtractedFields.MAX_TERM_BYTES) {
      markInvalid(document, KEY);
      return document;
    }
    document.add(new NumericDocValuesField(SIZE, value.length()));
    var fields = new ExtractedFields(schema, value);
    fields
        .objectArrays()
        .forEach(each -> document.add(new SortedNumericDocValuesField(ARRAYS, each)));
    for (var column : schema.columns()) {
      fields.of(column).forEach(each -> add(document, column, each));
      addLarge(document, column, fields.of(column));
      if (fields.isInvalid(column)) {
        markInvalid(document, column.name());
      }
    }
    return document;
  }

  private static void addLarge(Document document, IndexSchema.Column column, List<Object> values) {
    var all = new BytesRefBuilder();
    for (var value : values) {
      if (value instanceof Number number && OrderedNumbers.isLarge(number.doubleValue())) {
        var exact = new BytesRef(OrderedNumbers.exact(number));
        document.add(new KeywordField(column.largeName(), exact, Field.Store.NO));
        all.append(exact);
      }
    }
    if (all.length() > 0) {
      document.add(new BinaryDocValuesField(column.largeListName(), all.get()));
    }
  }

  private static void markInvalid(Document document, String field) {
    document.add(new StringField(INVALID, field, Field.Store.NO));
    document.add(new StringField(INVALID, ANY, Field.Store.NO));
  }

  private static void add(Document document, IndexSchema.Column column, Object value) {
    var name = column.name();
    switch (value) {
      case Number number ->
          document.add(
              new LongField(name, OrderedNumbers.of(number.doubleValue()), Field.Store.NO));
      case FieldTime time -> {
        document.add(new LongField(name, time.millis(), Field.Store.NO));
        document.add(new LongField(column.timesName(time.local()), time.millis(), Field.Store.NO));
      }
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
