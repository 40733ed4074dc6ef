package io.concordkv.edge.audit;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The parts of a request that the log may contain: key ranges and the fields that its method
/// names. Values, passwords and tokens are never among them.
final class AuditedRequest {
  /// Limit of the keyspaces with entries of their own in one request.
  static final int MAX_PARTS = 128;

  /// Stands for the keyspaces above [#MAX_PARTS].
  private static final String OTHERS = "(others)";

  private static final int MAX_RANGES = 100;

  private final List<String> fields;
  private final List<String> ranges = new ArrayList<>();
  private final AuditJson details = new AuditJson();

  /// The number of key ranges that the entry omits.
  private int more;

  private AuditedRequest(MethodSpec<?, ?> method) {
    fields = method.auditedFields();
  }

  static AuditedRequest of(MethodSpec<?, ?> method, Message request) {
    var audited = new AuditedRequest(method);
    audited.visit(request);
    return audited;
  }

  /// Divides a request by the keyspaces that it names. Most requests name none, and so have one
  /// part.
  ///
  /// @param selected the keyspace of the call
  static Map<String, AuditedRequest> parts(
      MethodSpec<?, ?> method, Message request, String selected) {
    var parts = new LinkedHashMap<String, AuditedRequest>();
    if (method.has(MethodTrait.NAMES_KEYSPACES)) {
      divide(method, request, selected, parts);
    }
    return parts.isEmpty() ? Map.of(selected, of(method, request)) : parts;
  }

  private static void divide(
      MethodSpec<?, ?> method, Object value, String selected, Map<String, AuditedRequest> parts) {
    if (value instanceof List<?> all) {
      all.forEach(each -> divide(method, each, selected, parts));
    } else if (value instanceof Message message) {
      var field = message.getDescriptorForType().findFieldByName("keyspace");
      if (field != null && message.getField(field) instanceof String named) {
        var name = named.isEmpty() ? selected : named;
        var part = parts.size() < MAX_PARTS || parts.containsKey(name) ? name : OTHERS;
        parts.computeIfAbsent(part, _ -> new AuditedRequest(method)).visit(message);
      } else {
        message.getAllFields().values().forEach(each -> divide(method, each, selected, parts));
      }
    }
  }

  void describe(String name, String text) {
    details.text(name, text);
  }

  void writeTo(AuditJson entry) {
    if (!ranges.isEmpty()) {
      entry.raw("keys", "[" + String.join(",", ranges) + "]");
    }
    if (more > 0) {
      entry.number("moreKeys", more);
    }
    var text = details.toString();
    if (!text.isEmpty()) {
      entry.raw("details", "{" + text + "}");
    }
  }

  private void visit(Message message) {
    var type = message.getDescriptorForType();
    var key = type.findFieldByName("key");
    if (key != null && key.getJavaType() == JavaType.BYTE_STRING) {
      range(message, key, type.findFieldByName("range_end"));
    }
    for (var field : message.getAllFields().entrySet()) {
      var descriptor = field.getKey();
      if (descriptor.getJavaType() == JavaType.MESSAGE) {
        if (descriptor.isRepeated()) {
          ((List<?>) field.getValue()).forEach(part -> visit((Message) part));
        } else {
          visit((Message) field.getValue());
        }
      } else if (fields.contains(descriptor.getName())) {
        if (field.getValue() instanceof ByteString bytes) {
          add("{\"key\":" + AuditJson.key(bytes) + "}");
        } else {
          detail(descriptor, field.getValue());
        }
      }
    }
  }

  private void detail(FieldDescriptor field, Object value) {
    if (more > 0 || details.toString().length() > 8 * AuditJson.MAX_TEXT) {
      return;
    }
    if (value instanceof Number number && !field.isRepeated()) {
      details.raw(field.getName(), Long.toUnsignedString(number.longValue()));
    } else if (field.getJavaType() == JavaType.LONG && value instanceof List<?> numbers) {
      details.raw(
          field.getName(),
          numbers.stream()
              .limit(MAX_RANGES)
              .map(each -> Long.toUnsignedString((Long) each))
              .collect(Collectors.joining(",", "[", "]")));
    } else {
      details.text(field.getName(), value.toString());
    }
  }

  private void range(Message message, FieldDescriptor key, @Nullable FieldDescriptor rangeEnd) {
    var from = (ByteString) message.getField(key);
    var to = rangeEnd == null ? ByteString.EMPTY : (ByteString) message.getField(rangeEnd);
    add(
        to.isEmpty()
            ? "{\"key\":" + AuditJson.key(from) + "}"
            : "{\"from\":" + AuditJson.key(from) + ",\"to\":" + AuditJson.key(to) + "}");
  }

  private void add(String range) {
    if (ranges.size() == MAX_RANGES) {
      more++;
    } else if (!ranges.contains(range)) {
      ranges.add(range);
    }
  }
}
