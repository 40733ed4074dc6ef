package io.concordkv.bench.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import java.util.List;
import java.util.Random;

/// Draws valid and invalid requests. The name of a field decides its values, so that requests meet
/// the same few keys, leases, users and revisions.
final class ComparedRequests {
  static final List<String> USERS = List.of("root", "alice", "bob");

  private static final List<String> KEYS =
      List.of("a", "b", "c", "d", "aa", "ab", "a/1", "a/2", "b/1", "b\0", "z");
  private static final List<String> ENDS = List.of("\0", "b", "c", "d", "a0", "zz", "a");
  private static final List<String> VALUES = List.of("", "1", "2", "10", "x");
  private static final List<String> ROLES = List.of("root", "reader", "writer", "none");

  /// Above all drawn ids of leases and watches.
  static final int MAX_ID = 6;

  private static final int MAX_DEPTH = 4;

  /// Fields from this number on are ours. etcd ignores them, and its clients never set them.
  private static final int FIRST_EXTENSION = 10_000;

  private final Random random;
  private final List<ApiMethod> methods = ApiMethod.all();
  private final int weights = methods.stream().mapToInt(ApiMethod::weight).sum();

  /// The last known revision of the servers.
  private long revision = 1;

  ComparedRequests(Random random) {
    this.random = random;
  }

  void revision(long last) {
    revision = last;
  }

  GeneratedRequest next(boolean authenticated) {
    int drawn = random.nextInt(weights);
    for (var method : methods) {
      drawn -= method.weight();
      if (drawn < 0) {
        return new GeneratedRequest(
            method,
            message(method.descriptor().getInputType(), 0),
            authenticated ? user() : chance(0.02) ? "root" : "");
      }
    }
    throw new IllegalStateException("the weights have another sum");
  }

  private String user() {
    return chance(0.05) ? "" : chance(0.03) ? "invalid" : of(USERS);
  }

  private DynamicMessage message(Descriptor type, int depth) {
    var message = DynamicMessage.newBuilder(type);
    for (var union : type.getOneofs()) {
      // The other requests of a watch stream have no response of their own.
      var field = type.getName().equals("WatchRequest") ? union.getField(0) : of(union.getFields());
      if (depth < MAX_DEPTH && (depth == 0 || chance(0.97))) {
        message.setField(field, value(field, depth));
      }
    }
    for (var field : type.getFields()) {
      if (field.getContainingOneof() != null || field.getNumber() >= FIRST_EXTENSION) {
        continue;
      }
      if (field.isRepeated()) {
        for (int left = depth < MAX_DEPTH ? random.nextInt(3) : 0; left > 0; left--) {
          message.addRepeatedField(field, value(field, depth));
        }
      } else if (chance(frequency(field))) {
        message.setField(field, value(field, depth));
      }
    }
    return message.build();
  }

  private static double frequency(FieldDescriptor field) {
    var type = field.getContainingType().getName();
    // After a compaction of revision 0, etcd has a checksum of revision 0 for the latest one. The
    // key of a leader is checked before the user there.
    if (type.equals("CompactionRequest") || type.equals("LeaderKey")) {
      return 1;
    }
    return switch (field.getName()) {
      // Without a time, a lease expires during the run, and not at the same moment on both servers.
      case "TTL" -> 1;
      case "key", "name", "user", "role", "ID", "perm", "leader", "version" -> 0.97;
      case "password", "lease", "revision", "physical" -> 0.6;
      case "value", "range_end", "permType", "target", "result" -> 0.5;
      // A hash must fit the password.
      case "hashedPassword" -> 0;
      case "limit", "ignore_value", "ignore_lease" -> 0.1;
      case "min_mod_revision", "max_mod_revision", "min_create_revision", "max_create_revision" ->
          0.03;
      default -> 0.2;
    };
  }

  private Object value(FieldDescriptor field, int depth) {
    return switch (field.getJavaType()) {
      case MESSAGE -> message(field.getMessageType(), depth + 1);
      case BOOLEAN -> random.nextBoolean();
      case ENUM -> constant(field);
      case INT -> random.nextInt(4);
      case LONG ->
          field.getContainingType().getName().equals("CompactionRequest")
              ? Math.max(1, number(field.getName()))
              : number(field.getName());
      case BYTE_STRING -> ByteString.copyFromUtf8(text(field.getName()));
      case STRING -> text(field.getName());
      case FLOAT, DOUBLE -> throw new IllegalStateException("the API has no " + field);
    };
  }

  /// Unknown numbers of an alarm action would end the process of etcd. An unknown target counts as
  /// equal there, and as true here.
  private EnumValueDescriptor constant(FieldDescriptor field) {
    var type = field.getEnumType().getName();
    return chance(0.02) && !type.equals("AlarmAction") && !type.equals("CompareTarget")
        ? field.getEnumType().findValueByNumberCreatingIfUnknown(9)
        : of(field.getEnumType().getValues());
  }

  private long number(String field) {
    return switch (field) {
      case "ID", "lease", "watch_id" -> random.nextInt(1, MAX_ID);
      case "TTL" -> chance(0.05) ? 10_000_000_000L : random.nextInt(500, 1000);
      case "limit" -> random.nextInt(-1, 4);
      case "version" -> random.nextInt(4);
      case "revision", "start_revision", "mod_revision", "create_revision", "rev" ->
          // etcd says of negative ones that they were compacted, but only in a transaction.
          chance(0.1) ? random.nextInt(2) : Math.max(0, revision + random.nextInt(-30, 3));
      default -> random.nextInt(-1, 6);
    };
  }

  private String text(String field) {
    return switch (field) {
      case "key" -> chance(0.02) ? "" : of(KEYS);
      case "range_end" -> of(ENDS);
      case "value" -> of(VALUES);
      case "role", "roles" -> of(ROLES);
      case "user" -> of(USERS);
      case "name" -> chance(0.5) ? of(USERS) : of(ROLES);
      case "password" -> chance(0.9) ? "secret" : of(VALUES);
      case "version" -> chance(0.5) ? "3.6.0" : of(List.of("3.5.0", "3.7.0", "3", "x"));
      default -> of(VALUES);
    };
  }

  private boolean chance(double probability) {
    return random.nextDouble() < probability;
  }

  private <T> T of(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
