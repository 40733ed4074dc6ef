package io.concordkv.edge.audit;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.AuditEntry;
import io.concordkv.proto.v1.KeyRange;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/// Parses the lines of the audit log.
final class AuditLines {
  private static final int MAX_LINE_BYTES = 16 << 10;
  private static final JsonFactory JSON = new JsonFactory();

  private AuditLines() {}

  /// Returns the entry in a line. A line that is no entry has the event `unreadable` and no time.
  static AuditEntry.Builder parse(byte[] bytes, int from, int length) {
    var entry = AuditEntry.newBuilder();
    try (var json = JSON.createParser(ObjectReadContext.empty(), bytes, from, length)) {
      if (json.nextToken() == JsonToken.START_OBJECT) {
        for (var name = json.nextName(); name != null; name = json.nextName()) {
          json.nextToken();
          field(name, json, entry);
        }
      }
    } catch (JacksonException | DateTimeParseException | ArithmeticException changed) {
      entry.clear();
    }
    if (entry.getTimeMillis() == 0) {
      entry.clear().setEvent("unreadable");
    } else if (entry.getEvent().isEmpty() && entry.getKeyspace().isEmpty()) {
      entry.setKeyspace("default");
    }
    return entry.setLine(
        new String(bytes, from, Math.min(length, MAX_LINE_BYTES), StandardCharsets.UTF_8));
  }

  private static void field(String name, JsonParser json, AuditEntry.Builder entry) {
    switch (name) {
      case "n" -> entry.setNumber(json.getLongValue());
      case "time" -> entry.setTimeMillis(Instant.parse(json.getString()).toEpochMilli());
      case "user" -> entry.setUser(json.getString());
      case "certificate" -> entry.setCertificate(json.getString());
      case "address" -> entry.setAddress(json.getString());
      case "keyspace" -> entry.setKeyspace(json.getString());
      case "rpc" -> entry.setRpc(json.getString());
      case "moreKeys" -> entry.setMoreKeys(json.getLongValue());
      case "decision" -> entry.setDecision(json.getString());
      case "error" -> entry.setError(json.getString());
      case "revision" -> entry.setRevision(json.getLongValue());
      case "event" -> entry.setEvent(json.getString());
      case "keys" -> {
        while (json.nextToken() == JsonToken.START_OBJECT) {
          entry.addKeys(range(json));
        }
      }
      default -> json.skipChildren();
    }
  }

  private static KeyRange.Builder range(JsonParser json) {
    var range = KeyRange.newBuilder();
    for (var name = json.nextName(); name != null; name = json.nextName()) {
      if (name.equals("to")) {
        range.setRangeEnd(key(json));
      } else {
        range.setKey(key(json));
      }
    }
    return range;
  }

  /// Reads the next value, as [AuditJson#key] writes it.
  private static ByteString key(JsonParser json) {
    if (json.nextToken() != JsonToken.START_OBJECT) {
      return ByteString.copyFromUtf8(json.getString());
    }
    var key = ByteString.EMPTY;
    for (var name = json.nextName(); name != null; name = json.nextName()) {
      json.nextToken();
      key = name.equals("base64") ? ByteString.copyFrom(json.getBinaryValue()) : key;
    }
    return key;
  }
}
