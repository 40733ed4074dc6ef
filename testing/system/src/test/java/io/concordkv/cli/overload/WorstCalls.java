package io.concordkv.cli.overload;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.etcdserverpb.AuthRoleGetRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.StatusRequest;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.v1.CheckAccessRequest;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.KeyHistoryRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.ListConnectionsRequest;
import io.concordkv.proto.v1.ListKeysRequest;
import io.concordkv.proto.v1.ListLeasesRequest;
import io.concordkv.proto.v1.ListWatchersRequest;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.MetricsRequest;
import io.concordkv.proto.v1.ReadAuditRequest;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ScanUsageRequest;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v1.WatchesRequest;
import io.concordkv.proto.v1.Write;
import io.concordkv.proto.v3electionpb.CampaignRequest;
import io.concordkv.proto.v3electionpb.LeaderRequest;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;

/// The most expensive calls of each method, for a keyspace with the data of [SmallMembers].
///
/// Each method gets requests that fill its fields up to the size limit ([#shapes]). The table adds
/// the valid requests with the largest responses or effects.
final class WorstCalls {
  /// Just below the limit of a request.
  static final int LARGE_BYTES = 1_200_000;

  /// The length of a list that the member can just hold once it is parsed.
  private static final int ELEMENTS = 150_000;

  /// Just below the longest key that a member with the heap of the test stores.
  private static final int STORED_KEY_BYTES = 400_000;

  /// The default of `--max-txn-ops`.
  private static final int OPERATIONS = 128;

  private static final ByteString LARGE = ByteString.copyFromUtf8("x".repeat(LARGE_BYTES));
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  /// A call with its requests.
  ///
  /// @param unread the number of further copies whose client never reads
  /// @param waits whether the call takes too long to await, so that only these copies are sent
  record Call(List<? extends MessageLite> requests, int unread, boolean waits) {
    Call(List<? extends MessageLite> requests, int unread) {
      this(requests, unread, false);
    }
  }

  private WorstCalls() {}

  /// All methods of all generated services.
  static List<MethodDescriptor<?, ?>> methods() {
    var methods = new ArrayList<MethodDescriptor<?, ?>>();
    for (var type : new ClassFileImporter().importPackages("io.concordkv.proto")) {
      if (type.getSimpleName().endsWith("Grpc")) {
        try {
          var service = type.reflect().getMethod("getServiceDescriptor").invoke(null);
          methods.addAll(((ServiceDescriptor) service).getMethods());
        } catch (ReflectiveOperationException e) {
          throw new LinkageError(e.getMessage(), e);
        }
      }
    }
    methods.sort(Comparator.comparing(WorstCalls::name));
    return methods;
  }

  /// The name without the package, such as `KV/Put`.
  static String name(MethodDescriptor<?, ?> method) {
    return method.getFullMethodName().replaceAll(".*\\.", "");
  }

  /// For each text and each list of a request, one request that is full of it.
  static List<Message> shapes(MethodDescriptor<?, ?> method) {
    var schema =
        (ProtoMethodDescriptorSupplier) Objects.requireNonNull(method.getSchemaDescriptor());
    var type = schema.getMethodDescriptor().getInputType();
    var shapes = new ArrayList<Message>();
    for (var field : type.getFields()) {
      Object element =
          switch (field.getJavaType()) {
            case STRING -> field.isRepeated() ? "" : LARGE.toStringUtf8();
            case BYTE_STRING -> field.isRepeated() ? ByteString.EMPTY : bytes(method, field);
            case MESSAGE ->
                field.isRepeated()
                    ? DynamicMessage.getDefaultInstance(field.getMessageType())
                    : null;
            default -> null;
          };
      if (element != null) {
        var value = field.isRepeated() ? Collections.nCopies(ELEMENTS, element) : element;
        var shape = DynamicMessage.newBuilder(type).setField(field, value);
        if (name(method).matches("Lock/Lock|Election/Campaign")) {
          // With one lease, the copies do not wait for each other.
          shape.setField(type.findFieldByName("lease"), SmallMembers.LEASE);
        }
        shapes.add(shape.build());
      }
    }
    return shapes;
  }

  /// The index of a table has a copy of each version of a long key, and no limit covers it. So
  /// stored keys are shorter.
  private static ByteString bytes(MethodDescriptor<?, ?> method, FieldDescriptor field) {
    boolean stored =
        name(method).matches("KV/Put|Lock/Lock|Election/Campaign")
            && !field.getName().equals("value");
    return stored ? LARGE.substring(0, STORED_KEY_BYTES) : LARGE;
  }

  /// The valid calls of a method. A method with small responses needs none.
  static List<Call> of(String method) {
    return switch (method) {
      case "KV/RangeStream" ->
          List.of(
              new Call(List.of(everything().build()), 100, true),
              unread(30, SmallMembers.FITTING.toBuilder()),
              unread(300, RangeRequest.newBuilder().setKey(SmallMembers.LARGE_KEY)));
      case "KV/Range" ->
          List.of(
              unread(5, everything()),
              unread(30, SmallMembers.FITTING.toBuilder()),
              unread(0, everything().setLimit(1).setSortTarget(RangeRequest.SortTarget.VALUE)),
              unread(300, RangeRequest.newBuilder().setKey(SmallMembers.LARGE_KEY)));
      case "Inspection/ListKeys" ->
          List.of(
              unread(300, ListKeysRequest.newBuilder()),
              unread(300, ListKeysRequest.newBuilder().setSeparator(text("/"))));
      case "Inspection/KeyHistory" ->
          List.of(unread(300, KeyHistoryRequest.newBuilder().setKey(SmallMembers.LARGE_KEY)));
      case "Inspection/ScanUsage" ->
          List.of(unread(300, ScanUsageRequest.newBuilder().setSeparator(text("/")).setDepth(16)));
      case "KV/Put" -> List.of(unread(100, put("again").setPrevKv(true)));
      case "KV/DeleteRange" ->
          List.of(
              unread(
                  5,
                  DeleteRangeRequest.newBuilder().setKey(LARGE).setRangeEnd(ALL).setPrevKv(true)));
      case "KV/Txn" -> List.of(unread(5, reads(OPERATIONS)), unread(30, reads(8)));
      case "Watch/Watch" ->
          List.of(
              new Call(Collections.nCopies(5000, watch(text("quiet/"), 0)), 2),
              new Call(Collections.nCopies(3, watch(LARGE, 0)), 0),
              new Call(List.of(watch(SmallMembers.LARGE_KEY, 1)), 300),
              new Call(List.of(watch(ALL, 0)), 2000));
      case "Store/Watch" ->
          List.of(unread(2000, WatchRangeRequest.newBuilder().setRange(all()).setPrevKv(true)));
      case "Store/Watches" -> {
        var range = WatchRangeRequest.newBuilder().setRange(all()).setPrevKv(true);
        var many =
            LongStream.range(0, 5000)
                .mapToObj(id -> WatchesRequest.newBuilder().setId(id).setRange(range).build())
                .toList();
        yield List.of(new Call(many, 2), new Call(many.subList(0, 1), 2000));
      }
      case "Inspection/ListWatchers" -> List.of(unread(300, ListWatchersRequest.newBuilder()));
      case "Inspection/ListConnections" ->
          List.of(unread(300, ListConnectionsRequest.newBuilder()));
      case "Health/Watch" -> List.of(unread(10_000, HealthCheckRequest.newBuilder()));
      case "Lease/LeaseKeepAlive" ->
          List.of(
              new Call(Collections.nCopies(100, LeaseKeepAliveRequest.getDefaultInstance()), 100));
      case "Lease/LeaseTimeToLive" ->
          List.of(
              unread(
                  300,
                  LeaseTimeToLiveRequest.newBuilder().setID(SmallMembers.LEASE).setKeys(true)));
      case "Store/Read" ->
          List.of(
              unread(5, ReadRequest.newBuilder().addRanges(all())),
              unread(5, ReadRequest.newBuilder().addAllRanges(Collections.nCopies(1000, large()))),
              unread(30, ReadRequest.newBuilder().addAllRanges(Collections.nCopies(8, large()))),
              unread(
                  0, ReadRequest.newBuilder().addAllRanges(Collections.nCopies(10_000, quiet()))));
      case "Store/Lock" ->
          List.of(
              unread(
                  5,
                  LockRequest.newBuilder()
                      .addRanges(large())
                      .addAllReads(Collections.nCopies(1000, large()))));
      case "Store/Commit" ->
          List.of(
              unread(
                  30,
                  CommitRequest.newBuilder()
                      .setIdempotencyKey(ByteString.copyFrom(new byte[16]))
                      .addWrites(Write.newBuilder().setPut(put("committed")))));
      case "Lock/Lock" ->
          List.of(
              new Call(
                  List.of(
                      io.concordkv.proto.v3lockpb.LockRequest.newBuilder()
                          .setName(text("waited"))
                          .build()),
                  300,
                  true));
      // A cancelled campaign deletes its key, so it must not be the leader of `large`.
      case "Election/Campaign" ->
          List.of(
              unread(
                  30,
                  CampaignRequest.newBuilder()
                      .setName(text("contested"))
                      .setLease(SmallMembers.LEASE)
                      .setValue(LARGE)));
      case "Election/Leader", "Election/Observe" ->
          List.of(unread(300, LeaderRequest.newBuilder().setName(text("large"))));
      case "Auth/RoleGrantPermission" ->
          List.of(
              unread(
                  0,
                  AuthRoleGrantPermissionRequest.newBuilder()
                      .setName(SmallMembers.ROLE)
                      .setPerm(Permission.newBuilder().setKey(LARGE))));
      case "Auth/RoleGet" ->
          List.of(unread(300, AuthRoleGetRequest.newBuilder().setRole(SmallMembers.ROLE)));
      case "Inspection/ListOpenTransactions" -> List.of(unread(300, StatusRequest.newBuilder()));
      case "Auth/RoleList", "Auth/UserList", "Lease/LeaseLeases", "Maintenance/Snapshot" ->
          List.of(unread(300, StatusRequest.newBuilder()));
      case "Inspection/DescribeSession",
          "Inspection/Describe",
          "Inspection/Diagnose",
          "Inspection/TransferLeader" ->
          List.of(unread(300, StatusRequest.newBuilder()));
      case "Inspection/Metrics" ->
          List.of(unread(300, MetricsRequest.newBuilder().setMethods(true)));
      case "Inspection/Events", "Inspection/SlowRequests", "Inspection/HotKeys" ->
          List.of(unread(300, StatusRequest.newBuilder()));
      case "Inspection/ListLeases" ->
          List.of(unread(300, ListLeasesRequest.newBuilder().setKeyLimit(1000)));
      case "Inspection/CheckAccess" ->
          List.of(
              unread(
                  300,
                  CheckAccessRequest.newBuilder()
                      .setUser("root")
                      .setKey(ByteString.copyFrom(new byte[1 << 20]))));
      case "Inspection/ReadAudit" ->
          List.of(unread(300, ReadAuditRequest.newBuilder().setVerify(true)));
      case "Maintenance/Hash", "Maintenance/HashKV", "Maintenance/Defragment" ->
          List.of(unread(0, StatusRequest.newBuilder()));
      default -> List.of();
    };
  }

  private static Call unread(int copies, MessageLite.Builder request) {
    return new Call(List.of(request.build()), copies);
  }

  static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  static RangeRequest.Builder everything() {
    return RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL);
  }

  static KeyRange all() {
    return KeyRange.newBuilder().setKey(ALL).setRangeEnd(ALL).build();
  }

  static KeyRange large() {
    return KeyRange.newBuilder().setKey(SmallMembers.LARGE_KEY).build();
  }

  private static KeyRange quiet() {
    return KeyRange.newBuilder().setKey(text("quiet/")).setRangeEnd(text("quiet0")).build();
  }

  private static PutRequest.Builder put(String key) {
    return PutRequest.newBuilder().setKey(text(key)).setValue(LARGE);
  }

  private static TxnRequest.Builder reads(int count) {
    var read =
        RequestOp.newBuilder()
            .setRequestRange(RangeRequest.newBuilder().setKey(SmallMembers.LARGE_KEY))
            .build();
    var compare =
        Compare.newBuilder()
            .setKey(SmallMembers.LARGE_KEY)
            .setValue(ALL)
            .setTarget(Compare.CompareTarget.VALUE)
            .build();
    return TxnRequest.newBuilder()
        .addAllCompare(Collections.nCopies(count, compare))
        .addAllFailure(Collections.nCopies(count, read));
  }

  /// Watches one key from a revision on, or else all keys from `key` on.
  static WatchRequest watch(ByteString key, long revision) {
    var watch =
        WatchCreateRequest.newBuilder().setKey(key).setStartRevision(revision).setPrevKv(true);
    return WatchRequest.newBuilder()
        .setCreateRequest(revision == 0 ? watch.setRangeEnd(ALL) : watch)
        .build();
  }
}
