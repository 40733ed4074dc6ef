package io.concordkv.plugins.schema;

import com.networknt.schema.Schema;
import com.networknt.schema.SchemaException;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import com.networknt.schema.dialect.DefaultDialectRegistry;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.dialect.DialectRegistry;
import io.concordkv.plugin.WriteValidator;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/// Accepts the values that are JSON and match one schema.
final class SchemaValidator implements WriteValidator {
  /// The only documents that a schema may name. The library has them in its jar.
  private static final Pattern DRAFTS =
      Pattern.compile("https?://json-schema\\.org/draft[-/][0-9-]+/(schema|meta/[a-z-]+)#?");

  /// Means "the latest draft", at the time when the schema was written.
  private static final Pattern ANY_DRAFT = Pattern.compile("https?://json-schema\\.org/schema#?");

  private static final SchemaRegistry META = registry(new SchemaPatterns(), () -> {});

  /// The heap of a compiled schema for each character of its text, and without them.
  private static final long CHAR_BYTES = 150;

  private static final long BASE_BYTES = 64 << 10;

  /// The heap of a draft that a schema refers to.
  private static final long DRAFT_BYTES = 256 << 10;

  private static final int MAX_PATH_CHARS = 1000;

  private final AtomicInteger drafts = new AtomicInteger();
  private final SchemaPatterns patterns = new SchemaPatterns();
  private final Schema schema;
  private final int chars;
  private final boolean checksFormats;

  SchemaValidator(String text, boolean checksFormats) {
    this.checksFormats = checksFormats;
    chars = text.length();
    try {
      var tree = StrictJson.parse(text);
      checkPaths(tree, 0);
      var draft = selectDraft(tree, text);
      checkDraft(draft, tree, text);
      schema = registry(patterns, drafts::incrementAndGet).getSchema(tree);
      schema.initializeValidators();
    } catch (SchemaException | IllegalArgumentException e) {
      var reason = e.getCause() instanceof IllegalArgumentException own ? own : e;
      throw new IllegalArgumentException("the schema is invalid: " + reason.getMessage(), e);
    }
  }

  /// Returns the draft of a schema, and replaces a `$schema` that means any draft.
  private static String selectDraft(JsonNode tree, String text) {
    var draft = tree.path("$schema").asString(SpecificationVersion.DRAFT_2020_12.getDialectId());
    if (ANY_DRAFT.matcher(draft).matches()) {
      draft = newestDraftOf(tree, text);
      tree.asObject().put("$schema", draft);
    }
    if (!DRAFTS.matcher(draft).matches()) {
      throw new IllegalArgumentException(
          "this $schema is not allowed; name a draft, or leave it out: " + draft);
    }
    return draft;
  }

  /// Fails if a part of a valid schema would have no effect.
  static void checkKeywords(String text, boolean checksFormats) {
    var tree = StrictJson.parse(text);
    new KnownKeywords(META::getDialect, checksFormats)
        .check(tree, META.getDialect(selectDraft(tree, text)), "");
  }

  private static void checkDraft(String draft, JsonNode tree, String text) {
    BoundedEvaluation.check(
        META.getSchema(SchemaLocation.of(draft)),
        tree,
        text.getBytes(StandardCharsets.UTF_8),
        false);
  }

  private static String newestDraftOf(JsonNode tree, String text) {
    for (var draft :
        List.of(
            SpecificationVersion.DRAFT_2020_12,
            SpecificationVersion.DRAFT_7,
            SpecificationVersion.DRAFT_4)) {
      try {
        checkDraft(draft.getDialectId(), tree, text);
        return draft.getDialectId();
      } catch (IllegalArgumentException _) {
        // An older draft may permit it.
      }
    }
    return SpecificationVersion.DRAFT_2020_12.getDialectId();
  }

  /// The library copies the names and ids above a part of the schema for each such part.
  private static void checkPaths(JsonNode node, int above) {
    int chars =
        above
            + Stream.of("$id", "id")
                .map(node::path)
                .filter(JsonNode::isString)
                .mapToInt(id -> id.asString().length())
                .sum();
    if (chars > MAX_PATH_CHARS) {
      throw new IllegalArgumentException(
          "nested names and ids have more than " + MAX_PATH_CHARS + " characters");
    }
    if (node.isArray()) {
      node.forEach(item -> checkPaths(item, chars));
    } else {
      node.properties()
          .forEach(each -> checkPaths(each.getValue(), chars + each.getKey().length()));
    }
  }

  static long creationBytes(String text) {
    return BASE_BYTES + CHAR_BYTES * text.length() + SchemaPatterns.MAX_BYTES;
  }

  /// The drafts with bounded formats and keywords, for one schema.
  private static DialectRegistry dialects() {
    var standard = new DefaultDialectRegistry();
    var bounded = new ConcurrentHashMap<Dialect, Dialect>();
    return (id, registry) ->
        bounded.computeIfAbsent(
            standard.getDialect(id, registry),
            dialect ->
                Dialect.builder(dialect)
                    .formats(BoundedFormat::replace)
                    .keywords(SortingKeyword.of(dialect))
                    .build());
  }

  private static SchemaRegistry registry(SchemaPatterns patterns, Runnable loading) {
    var config =
        SchemaRegistryConfig.builder()
            .locale(Locale.ENGLISH)
            .regularExpressionFactory(patterns)
            .build();
    return SchemaRegistry.withDefaultDialect(
        SpecificationVersion.DRAFT_2020_12,
        registry ->
            registry
                .dialectRegistry(dialects())
                .schemaRegistryConfig(config)
                .schemaLoader(loader ->
                    loader.allow(iri -> {
                      loading.run();
                      return DRAFTS.matcher(iri.toString()).matches();
                    })));
  }

  @Override
  public Optional<String> validate(byte[] key, byte[] value) {
    try {
      var text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(value)).toString();
      BoundedEvaluation.check(schema, StrictJson.parse(text), value, checksFormats);
      return Optional.empty();
    } catch (CharacterCodingException e) {
      return Optional.of("not JSON: it is not UTF-8");
    } catch (IllegalArgumentException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public long memoryBytes(byte[] value) {
    return StrictJson.memoryBytes(value) + BoundedEvaluation.memoryBytes(value);
  }

  @Override
  public long retainedBytes() {
    return BASE_BYTES + CHAR_BYTES * chars + patterns.memoryBytes() + DRAFT_BYTES * drafts.get();
  }
}
