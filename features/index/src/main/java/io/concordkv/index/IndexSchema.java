package io.concordkv.index;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.index.words.WordAnalyzer;
import io.concordkv.proto.v1.IndexDeclaration;
import io.concordkv.proto.v1.IndexField;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.miscellaneous.PerFieldAnalyzerWrapper;
import org.jspecify.annotations.Nullable;

/// A checked declaration of an index. Immutable.
public final class IndexSchema {
  static final String WHOLE_VALUE = "$";

  private static final int MAX_FIELDS = 64;
  private static final int MAX_PATH_CHARS = 256;

  private final IndexDeclaration declaration;
  private final List<Column> columns = new ArrayList<>();

  /// The columns at each path. The paths on the way to a column have an empty list.
  private final Map<String, List<Column>> byPath = new HashMap<>();

  /// A declared field.
  ///
  /// @param number its position in the declaration
  /// @param name its name in Lucene
  record Column(int number, String name, String path, IndexField.Type type, String language) {
    boolean is(IndexField.Type other) {
      return type == other;
    }

    /// The field of Lucene with the large numbers, as in [OrderedNumbers#exact].
    String largeName() {
      return name + "x";
    }

    /// The same numbers with their repetitions, which a sum needs.
    String largeListName() {
      return name + "r";
    }

    /// The field of Lucene with the times that are local, or with the others.
    String timesName(boolean local) {
      return name + (local ? "l" : "z");
    }

    /// The column in a set of columns.
    long bit() {
      return 1L << number;
    }
  }

  /// @throws ConcordException if the declaration is invalid
  public IndexSchema(IndexDeclaration declaration) {
    this.declaration = withoutBuiltInLanguages(declaration);
    if (declaration.getFieldsCount() == 0 || declaration.getFieldsCount() > MAX_FIELDS) {
      throw badDeclaration("an index has 1 to " + MAX_FIELDS + " fields");
    }
    byPath.put("", new ArrayList<>());
    this.declaration.getFieldsList().forEach(this::add);
  }

  /// Removes the names of the built-in languages, because they change nothing.
  private static IndexDeclaration withoutBuiltInLanguages(IndexDeclaration declaration) {
    var plain = declaration.toBuilder();
    for (int i = 0; i < Math.min(plain.getFieldsCount(), MAX_FIELDS); i++) {
      var field = plain.getFields(i);
      if (field.getType() == IndexField.Type.TEXT
          && WordAnalyzer.BUILT_IN.contains(field.getLanguage().strip().toLowerCase(Locale.ROOT))) {
        plain.setFields(i, field.toBuilder().clearLanguage());
      }
    }
    return plain.build();
  }

  private void add(IndexField field) {
    var path = field.getPath();
    var type = field.getType();
    if (path.isBlank()
        || path.length() > MAX_PATH_CHARS
        || path.matches("(?s)\\$(key|score|\\..*)|\\..*|.*\\.")) {
      throw badDeclaration(
          quoted(path) + " is not a path: write address.city, or $ for the whole value");
    }
    if (type == IndexField.Type.UNSPECIFIED || type == IndexField.Type.UNRECOGNIZED) {
      throw badDeclaration(quoted(path) + " needs a type: TEXT, KEYWORD, NUMBER, TIME or GEO");
    }
    boolean text = type == IndexField.Type.TEXT;
    var language = field.getLanguage().strip().toLowerCase(Locale.ROOT);
    if (!language.isEmpty() && !(text && WordAnalyzer.LANGUAGES.contains(language))) {
      throw badDeclaration(
          "%s cannot have the language %s. A text field may have: %s"
              .formatted(
                  quoted(path), quoted(language), String.join(", ", WordAnalyzer.LANGUAGES)));
    }
    var here =
        byPath.computeIfAbsent(path.equals(WHOLE_VALUE) ? "" : "." + path, _ -> new ArrayList<>());
    if (here.stream().anyMatch(each -> each.is(IndexField.Type.TEXT) == text)) {
      throw badDeclaration(quoted(path) + " is declared twice. It may be text and one other type");
    }
    var column = new Column(columns.size(), Integer.toString(columns.size()), path, type, language);
    columns.add(column);
    here.add(column);
    for (int dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
      byPath.putIfAbsent("." + path.substring(0, dot), new ArrayList<>());
    }
  }

  public IndexDeclaration declaration() {
    return declaration;
  }

  List<Column> columns() {
    return columns;
  }

  List<Column> texts() {
    return columns.stream().filter(each -> each.is(IndexField.Type.TEXT)).toList();
  }

  /// The columns at a path with a dot before each name, or null if no column is at or below it.
  @Nullable List<Column> at(String path) {
    return byPath.get(path);
  }

  /// The set of the columns below a path, which is as in [#at].
  long below(String path) {
    long found = 0;
    for (var column : columns) {
      boolean inside =
          !column.path.equals(WHOLE_VALUE) && ("." + column.path).startsWith(path + ".");
      found |= inside ? column.bit() : 0;
    }
    return found;
  }

  /// The column that a query names.
  ///
  /// @param use what the query does with it, for the error
  /// @param types the permitted ones; none: all
  Column column(String path, String use, IndexField.Type... types) {
    var found =
        columns.stream()
            .filter(each -> each.path.equals(path))
            .min(Comparator.comparing(each -> each.is(IndexField.Type.TEXT)))
            .orElseThrow(() -> unknown(path));
    if (types.length > 0 && !List.of(types).contains(found.type)) {
      throw badQuery(
          "%s needs a field of the type %s, but %s is %s"
              .formatted(
                  use,
                  Stream.of(types).map(Enum::name).collect(Collectors.joining(" or ")),
                  quoted(path),
                  found.type));
    }
    return found;
  }

  private ConcordException unknown(String path) {
    var all = columns.stream().map(Column::path).distinct().collect(Collectors.joining(", "));
    return badQuery(
        "the index has no field %s. Its fields are: %s"
            .formatted(quoted(path), shortened(all, 600)));
  }

  Analyzer analyzer() {
    var byName = new HashMap<String, Analyzer>();
    texts().forEach(each -> byName.put(each.name, WordAnalyzer.of(each.language)));
    return new PerFieldAnalyzerWrapper(WordAnalyzer.of(""), byName);
  }

  /// Text of a user for an error, which must fit into a header.
  public static String quoted(String text) {
    return '"' + shortened(text, 80) + '"';
  }

  static String shortened(String text, int chars) {
    return text.length() > chars ? text.substring(0, chars) + "..." : text;
  }

  static ConcordException badQuery(String reason) {
    return new ConcordException(ErrorCode.BAD_QUERY, ErrorCode.BAD_QUERY.message() + ": " + reason);
  }

  public static ConcordException badDeclaration(String reason) {
    var code = ErrorCode.BAD_DECLARATION;
    return new ConcordException(code, code.message() + ": " + reason);
  }
}
