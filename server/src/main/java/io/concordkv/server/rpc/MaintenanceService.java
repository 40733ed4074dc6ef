package io.concordkv.server.rpc;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.secure.ClientCertificate;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.edge.wire.ApiLevel;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.api.NodeStatus;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.MemberType;
import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.AlarmRequest;
import io.concordkv.proto.etcdserverpb.AlarmResponse;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.etcdserverpb.DefragmentRequest;
import io.concordkv.proto.etcdserverpb.DefragmentResponse;
import io.concordkv.proto.etcdserverpb.DowngradeInfo;
import io.concordkv.proto.etcdserverpb.DowngradeRequest;
import io.concordkv.proto.etcdserverpb.DowngradeResponse;
import io.concordkv.proto.etcdserverpb.HashKVRequest;
import io.concordkv.proto.etcdserverpb.HashKVResponse;
import io.concordkv.proto.etcdserverpb.HashRequest;
import io.concordkv.proto.etcdserverpb.HashResponse;
import io.concordkv.proto.etcdserverpb.MoveLeaderRequest;
import io.concordkv.proto.etcdserverpb.MoveLeaderResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.StatusRequest;
import io.concordkv.proto.etcdserverpb.StatusResponse;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The `Maintenance` service: status, leader transfer and other requests of operators.
final class MaintenanceService {
  /// The hash of an empty store in etcd. It replaces 0, which JSON would omit.
  private static final int EMPTY_HASH = 1084519789;

  private static final Status UNKNOWN_ACTION =
      Status.INVALID_ARGUMENT.withDescription("concordkv: the alarm request has an unknown action");

  /// It would make the cluster's operator replace a healthy member.
  private static final Status TENANT_ALARM =
      Status.PERMISSION_DENIED.withDescription(
          "concordkv: permission denied: a bound certificate cannot raise an alarm");

  private static final Status UNKNOWN_METHOD =
      Status.UNKNOWN.withDescription("etcdserver: unknown method");
  private static final Status NO_TARGET =
      Status.INVALID_ARGUMENT.withDescription("etcdserver: invalid downgrade target version");
  private static final Status NO_VERSION =
      Status.INVALID_ARGUMENT.withDescription("etcdserver: wrong downgrade target version format");

  /// Matches `3.6`, `3.6.1` and `3.6.1-rc.0`. The first group is the minor version.
  private static final Pattern VERSION =
      Pattern.compile("(\\d+\\.\\d+)(\\.\\d+([-+][0-9A-Za-z.+-]+)?)?");

  private final EtcdStore store;
  private final RequestLimits limits;
  private final OpenStreams streams;
  private final ConfirmedHeader confirmed;

  MaintenanceService(EtcdStore store, RequestLimits limits, OpenStreams streams) {
    this.streams = streams;
    this.store = store;
    this.limits = limits;
    confirmed = new ConfirmedHeader(store);
  }

  ServerServiceDefinition bind(ServiceBuilder service) {
    return service
        .unary(EtcdMethods.STATUS, this::status)
        .unary(EtcdMethods.HASH, this::hash)
        .unary(EtcdMethods.HASH_KV, this::hashKeyspace)
        .unary(EtcdMethods.MOVE_LEADER, this::moveLeader)
        .unary(EtcdMethods.ALARM, this::alarm)
        .stream(
            EtcdMethods.SNAPSHOT,
            (call, headers) -> new SnapshotCall(call, headers, store, streams).begin())
        .unary(EtcdMethods.DEFRAGMENT, this::defragment)
        .unary(EtcdMethods.DOWNGRADE, this::downgrade)
        .build();
  }

  private void status(StatusRequest request, UnaryCall<StatusResponse> call) {
    store.status(call.reply(this::status));
  }

  private StatusResponse status(Answer<NodeStatus> answer) {
    var status = answer.value();
    return StatusResponse.newBuilder()
        .setHeader(AnswerHeaders.of(answer.header()))
        .setVersion(ApiLevel.SERVER)
        .setStorageVersion(ApiLevel.STORAGE)
        .setDbSize(status.databaseBytes())
        .setDbSizeInUse(status.liveBytes())
        .setDbSizeQuota(store.quotaBytes() == 0 ? limits.quotaBytes() : store.quotaBytes())
        .setLeader(status.leader())
        .setRaftIndex(status.committedIndex())
        .setRaftAppliedIndex(status.appliedIndex())
        .setRaftTerm(status.term())
        .setIsLearner(status.memberType() == MemberType.LEARNER)
        .setIsWitness(status.memberType() == MemberType.WITNESS)
        .addAllErrors(status.errors())
        .addAllErrors(
            status.conditions().stream()
                .filter(each -> each.kind() != MemberCondition.Kind.DISK_LOW)
                .map(String::valueOf)
                .toList())
        .addAllErrors(status.alarms().stream().map(Alarm::toString).toList())
        .setDowngradeInfo(
            DowngradeInfo.newBuilder()
                .setEnabled(!status.downgradeTarget().isEmpty())
                .setTargetVersion(status.downgradeTarget()))
        .build();
  }

  private void hash(HashRequest request, UnaryCall<HashResponse> call) {
    store.hash(
        call.reply(answer ->
            HashResponse.newBuilder()
                .setHeader(AnswerHeaders.of(answer.header()))
                .setHash(answer.value())
                .build()));
  }

  private void hashKeyspace(HashKVRequest request, UnaryCall<HashKVResponse> call) {
    store.hashKeyspace(request.getRevision(), call.reply(MaintenanceService::keyspaceHash));
  }

  private static HashKVResponse keyspaceHash(Answer<KeyspaceHash> answer) {
    var hash = answer.value();
    return HashKVResponse.newBuilder()
        .setHeader(AnswerHeaders.of(answer.header()))
        .setHash(hash.hash() == 0 ? EMPTY_HASH : hash.hash())
        .setHashRevision(hash.revision())
        .setCompactRevision(hash.compactRevision())
        .build();
  }

  /// The response is empty, even without a header, as in etcd.
  private void moveLeader(MoveLeaderRequest request, UnaryCall<MoveLeaderResponse> call) {
    store.moveLeader(
        request.getTargetID(), call.reply(_ -> MoveLeaderResponse.getDefaultInstance()));
  }

  private void alarm(AlarmRequest request, UnaryCall<AlarmResponse> call) {
    var alarm = new Alarm(request.getMemberID(), request.getAlarmValue());
    // Without a type, etcd raises and ends nothing.
    boolean typed = alarm.type() != AlarmType.NONE_VALUE;
    switch (request.getAction()) {
      case GET -> list(alarm.type(), call);
      case ACTIVATE -> {
        if (typed && ClientCertificate.binding(call.serverCall()) != null) {
          call.fail(TENANT_ALARM);
        } else if (typed) {
          store.alarms().raise(alarm, call.reply(MaintenanceService::alarms));
        } else {
          confirmed.answer(call, MaintenanceService::noAlarms);
        }
      }
      case DEACTIVATE -> {
        if (typed) {
          store.alarms().end(alarm, call.reply(MaintenanceService::alarms));
        } else {
          confirmed.answer(call, MaintenanceService::noAlarms);
        }
      }
      case UNRECOGNIZED -> call.fail(UNKNOWN_ACTION);
    }
  }

  /// `etcdctl endpoint health` judges a member by this list. In etcd it passes through the log, so
  /// it fails at a member that cannot write.
  ///
  /// @param type the type of the alarms to list, or 0 for all
  private void list(int type, UnaryCall<AlarmResponse> call) {
    store.status(
        call.handle(answer -> {
          var status = answer.value();
          if (status.stall() != null) {
            var code = ErrorCode.MEMBER_STALLED;
            call.fault(new ConcordException(code, code.message() + ": " + status.stall()));
          } else {
            var full = new Alarm(answer.header().memberId(), Alarm.NO_SPACE);
            list(type, status.isDiskFull() ? List.of(full) : List.of(), call);
          }
        }));
  }

  /// @param own the alarms that only this member has, as long as their cause lasts
  private void list(int type, List<Alarm> own, UnaryCall<AlarmResponse> call) {
    store
        .alarms()
        .list(
            call.reply(answer ->
                alarms(
                    new Answer<>(
                        answer.header(),
                        Stream.concat(answer.value().stream(), own.stream())
                            .distinct()
                            .filter(alarm -> type == 0 || alarm.type() == type)
                            .toList()))));
  }

  private static AlarmResponse noAlarms(ResponseHeader header) {
    return AlarmResponse.newBuilder().setHeader(header).build();
  }

  private static AlarmResponse alarms(Answer<List<Alarm>> answer) {
    var response = AlarmResponse.newBuilder().setHeader(AnswerHeaders.of(answer.header()));
    for (var alarm : answer.value()) {
      response.addAlarms(
          AlarmMember.newBuilder().setMemberID(alarm.member()).setAlarmValue(alarm.type()));
    }
    return response.build();
  }

  /// The response has no header, as in etcd.
  private void defragment(DefragmentRequest request, UnaryCall<DefragmentResponse> call) {
    store.defragment(call.reply(_ -> DefragmentResponse.getDefaultInstance()));
  }

  /// As in etcd, except that the announcement has no effect on the version of the cluster.
  private void downgrade(DowngradeRequest request, UnaryCall<DowngradeResponse> call) {
    switch (request.getAction()) {
      case VALIDATE -> {
        if (isTarget(request.getVersion(), call)) {
          store
              .alarms()
              .downgradeTarget(
                  call.handle(answer -> {
                    if (answer.value().isEmpty()) {
                      call.answer(downgrade(answer));
                    } else {
                      call.fail(ErrorCode.DOWNGRADE_IN_PROCESS);
                    }
                  }));
        }
      }
      case ENABLE -> {
        if (isTarget(request.getVersion(), call)) {
          store
              .alarms()
              .announceDowngrade(
                  ApiLevel.DOWNGRADE_TARGET, call.reply(MaintenanceService::downgrade));
        }
      }
      case CANCEL ->
          store.alarms().announceDowngrade("", call.reply(MaintenanceService::downgrade));
      case UNRECOGNIZED -> call.fail(UNKNOWN_METHOD);
    }
  }

  /// Whether `version` is the one minor version below that of the cluster. If not, the call fails.
  private static boolean isTarget(String version, UnaryCall<DowngradeResponse> call) {
    var parts = VERSION.matcher(version);
    if (!parts.matches()) {
      call.fail(NO_VERSION);
      return false;
    }
    if (!ApiLevel.DOWNGRADE_TARGET.equals(parts.group(1) + ".0")) {
      call.fail(NO_TARGET);
      return false;
    }
    return true;
  }

  private static DowngradeResponse downgrade(Answer<String> answer) {
    return DowngradeResponse.newBuilder()
        .setHeader(AnswerHeaders.of(answer.header()))
        .setVersion(ApiLevel.CLUSTER_MINOR)
        .build();
  }
}
