package io.concordkv.bench.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Status;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/// What a server responded, without the values that differ between any two servers.
///
/// @param kind `ok` or the code of the error
/// @param revision of the header; 0 if there is none
record ComparedAnswer(String kind, String text, long revision) {
  /// Sizes, times, ids and checksums of one server.
  private static final Set<String> OWN_VALUES =
      Set.of(
          "cluster_id",
          "member_id",
          "raft_term",
          "raftTerm",
          "raftIndex",
          "raftAppliedIndex",
          "leader",
          "dbSize",
          "dbSizeInUse",
          "dbSizeQuota",
          "hash",
          "token",
          "memberID",
          "peerURLs",
          "clientURLs",
          "remaining_TTL");

  static ComparedAnswer error(Status status) {
    return new ComparedAnswer(
        status.getCode().toString(), String.valueOf(status.getDescription()), 0);
  }

  /// The parts of a streamed range are one response.
  static ComparedAnswer of(GeneratedRequest request, List<DynamicMessage> messages) {
    var whole = DynamicMessage.newBuilder(request.method().descriptor().getOutputType());
    messages.forEach(whole::mergeFrom);
    var masked = whole.build().toBuilder();
    mask(request, masked);
    var text = TextFormat.printer().emittingSingleLine(true).printToString(masked.build());
    return new ComparedAnswer("ok", text, revision(whole.build()));
  }

  private static long revision(Message message) {
    for (var field : message.getAllFields().entrySet()) {
      if (field.getKey().getName().equals("header") && field.getValue() instanceof Message header) {
        var revision = header.getDescriptorForType().findFieldByName("revision");
        return (Long) header.getField(revision);
      }
    }
    return 0;
  }

  private static void mask(GeneratedRequest request, Message.Builder message) {
    sort(message);
    for (var field : List.copyOf(message.getAllFields().keySet())) {
      if (isOwn(request, message, field)) {
        message.clearField(field);
      } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        if (field.isRepeated()) {
          for (int i = 0; i < message.getRepeatedFieldCount(field); i++) {
            var part = ((Message) message.getRepeatedField(field, i)).toBuilder();
            mask(request, part);
            message.setRepeatedField(field, i, part.build());
          }
        } else {
          var part = ((Message) message.getField(field)).toBuilder();
          mask(request, part);
          message.setField(field, part.build());
        }
      }
    }
  }

  /// The order of leases and of their keys is not defined, and each server chooses other ids.
  private static void sort(Message.Builder message) {
    if (message.getDescriptorForType().getName().equals("LeaseLeasesResponse")) {
      var leases = message.getDescriptorForType().findFieldByName("leases");
      var id = leases.getMessageType().findFieldByName("ID");
      var known =
          IntStream.range(0, message.getRepeatedFieldCount(leases))
              .mapToObj(i -> (Message) message.getRepeatedField(leases, i))
              .filter(lease -> (Long) lease.getField(id) < ComparedRequests.MAX_ID)
              .sorted(Comparator.comparing(lease -> (Long) lease.getField(id)))
              .toList();
      message.setField(leases, known);
    } else if (message.getDescriptorForType().getName().equals("LeaseTimeToLiveResponse")) {
      var keys = message.getDescriptorForType().findFieldByName("keys");
      var sorted =
          IntStream.range(0, message.getRepeatedFieldCount(keys))
              .mapToObj(i -> (ByteString) message.getRepeatedField(keys, i))
              .sorted(ByteString.unsignedLexicographicalComparator())
              .toList();
      message.setField(keys, sorted);
    }
  }

  /// The remaining time of a lease differs with the moment, and the id of a member with its URL.
  private static boolean isOwn(
      GeneratedRequest request, Message.Builder message, FieldDescriptor field) {
    var type = field.getContainingType().getName();
    return OWN_VALUES.contains(field.getName())
        || (type.equals("LeaseTimeToLiveResponse") && field.getName().equals("TTL"))
        || (type.equals("KeyValue")
            && field.getName().equals("lease")
            && (Long) message.getField(field) >= ComparedRequests.MAX_ID)
        || (type.equals("Member") && field.getName().equals("ID"))
        || (type.equals("LeaseGrantResponse")
            && field.getName().equals("ID")
            && request.message().getAllFields().keySet().stream()
                .noneMatch(asked -> asked.getName().equals("ID")));
  }
}
