package io.concordkv.cli.transfer;

import io.concordkv.cli.rows.RowFields;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/// The program that has exported a row, as far as its fields tell.
enum ExportOrigin {
  /// A row in the `kvs` of a range response.
  RESPONSE("etcd or the console"),

  /// Such a row on its own, as from `jq '.kvs[]'`.
  ETCD("etcd"),

  /// A row of `consul kv export`, or of Consul's HTTP API.
  CONSUL("Consul"),

  UNKNOWN("etcd, Consul or the console");

  private static final String FLAGS = "flags";
  private static final List<String> REVISIONS =
      List.of("create_revision", "mod_revision", "createRevision", "modRevision");
  private static final List<String> OTHERS_OF_ETCD = List.of("version");
  private static final List<String> OF_CONSUL =
      List.of("CreateIndex", "ModifyIndex", "LockIndex", "Session");

  /// Data analysis tools write integers as `2.0`.
  private static final Pattern NUMBER = Pattern.compile("\\d+(\\.0)?");

  final String program;

  ExportOrigin(String program) {
    this.program = program;
  }

  /// @param inDump whether the row is part of a range response
  static ExportOrigin of(JsonNode row, boolean inDump) {
    if (inDump) {
      return RESPONSE;
    } else if (RowFields.find(row, PairRow.KEY) == null) {
      return UNKNOWN;
    } else if (REVISIONS.stream().anyMatch(name -> isNumber(row, name))) {
      return ETCD;
    }
    return isNumber(row, FLAGS)
            && row.propertyNames().stream().anyMatch(name -> RowFields.same(name, PairRow.VALUE))
        ? CONSUL
        : UNKNOWN;
  }

  private static boolean isNumber(JsonNode row, String name) {
    return NUMBER.matcher(text(row, name)).matches();
  }

  private static boolean isZero(JsonNode row, String name) {
    return List.of("", "0", "0.0").contains(text(row, name).strip());
  }

  /// Returns an empty text for a missing field.
  static String text(JsonNode row, String name) {
    var field = RowFields.find(row, name);
    return field == null ? "" : RowFields.text(field);
  }

  /// Whether a field has no meaning outside the exporting cluster. Flags in use are data.
  boolean isMetadata(JsonNode row, String name) {
    Predicate<String> named = each -> RowFields.same(each, name);
    return switch (this) {
      case RESPONSE, ETCD ->
          REVISIONS.stream().anyMatch(named) || OTHERS_OF_ETCD.stream().anyMatch(named);
      case CONSUL -> named.test(FLAGS) ? isZero(row, name) : OF_CONSUL.stream().anyMatch(named);
      case UNKNOWN -> false;
    };
  }

  /// The ID of the row's lease or session. It is an empty text for a leased key without an ID, and
  /// null for a permanent key.
  @Nullable String lease(JsonNode row) {
    var name = this == CONSUL ? "Session" : PairRow.LEASE;
    if (!isZero(row, name)) {
      return text(row, name).strip();
    }
    return text(row, PairRow.LEASED).equalsIgnoreCase("true") ? "" : null;
  }
}
