package io.concordkv.inspection.security;

import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;
import static io.concordkv.edge.spec.ServingMembers.WITH_DATA;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.audit.AuditLog;
import io.concordkv.edge.audit.AuditReader;
import io.concordkv.edge.audit.MergedAudit;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.inspection.MemberAnswers;
import io.concordkv.inspection.MemberSurvey;
import io.concordkv.node.LocalShards;
import io.concordkv.node.api.Reply;
import io.concordkv.proto.v1.AuditEntryOrBuilder;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.MemberAudit;
import io.concordkv.proto.v1.ReadAuditRequest;
import io.concordkv.proto.v1.ReadAuditResponse;
import io.grpc.Status;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/// Serves `ReadAudit`. The entries name the keys of all keyspaces. The root of the default keyspace
/// may see them, because it may also save a snapshot of each keyspace. Without users in the default
/// keyspace, no caller has that right.
public final class AuditCalls implements InspectionCalls {
  private static final MethodSpec<ReadAuditRequest, ReadAuditResponse> READ =
      MethodSpec.reads(InspectionGrpc.getReadAuditMethod(), ROOT).in(CLUSTER).servedBy(WITH_DATA);

  private static final List<String> DECISIONS = List.of("", "permitted", "denied", "failed");

  private static final int MAX_WAITING_SEARCHES = 16;

  private final LocalShards shards;
  private final MemberSurvey survey;
  private final @Nullable AuditLog log;

  /// One search at a time. The thread exists only while it has work.
  private final Executor worker =
      new ThreadPoolExecutor(
          0,
          1,
          10,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_WAITING_SEARCHES),
          Thread.ofPlatform().name("audit-search").daemon(true).factory());

  /// @param log null for none
  public AuditCalls(LocalShards shards, MemberSurvey survey, @Nullable AuditLog log) {
    this.shards = shards;
    this.survey = survey;
    this.log = log;
  }

  @Override
  public void bind(ServiceBuilder service, InspectedKeyspace keyspace) {
    service.unary(READ, (request, call) -> read(keyspace, request, call));
  }

  private void read(
      InspectedKeyspace keyspace, ReadAuditRequest request, UnaryCall<ReadAuditResponse> call) {
    if (!DECISIONS.contains(request.getDecision())) {
      call.fail(
          Status.INVALID_ARGUMENT.withDescription(
              "concordkv: the decision must be permitted, denied or failed"));
      return;
    }
    survey.askAll(
        keyspace,
        request,
        call,
        reply -> call.attemptOnLoop(shards.loop(), () -> readOwn(request, visibleTo(call), reply)),
        all -> merge(request, all));
  }

  /// A caller without a name sees only the keyspaces that this member knows to be without users of
  /// their own. An entry with a user may stem from an earlier keyspace of that name. On the loop.
  private Predicate<AuditEntryOrBuilder> visibleTo(UnaryCall<?> call) {
    if (!call.principal().name().isEmpty()) {
      return _ -> true;
    }
    var map = shards.map();
    var open = new HashSet<String>();
    for (var keyspace : map.keyspaces()) {
      if (!keyspace.isTenant()
          || map.shardsOf(keyspace.id()).stream()
              .map(shard -> shards.find(shard.id()))
              .anyMatch(replica -> replica != null && !replica.stateMachine().auth().enabled())) {
        open.add(keyspace.name());
      }
    }
    return entry -> {
      var name = ShardName.parse(entry.getKeyspace()).keyspace();
      return name.isEmpty()
          || name.equals(KeyspaceSelector.DEFAULT)
          || (open.contains(name) && entry.getUser().isEmpty());
    };
  }

  private void readOwn(
      ReadAuditRequest request,
      Predicate<AuditEntryOrBuilder> visible,
      Reply<ReadAuditResponse> reply) {
    var member = MemberAudit.newBuilder().setId(shards.member());
    if (log == null) {
      reply.done(ReadAuditResponse.newBuilder().addMembers(member).build());
      return;
    }
    var reader = log.reader();
    try {
      worker.execute(() -> {
        if (reply.cancelled()) {
          reply.failed(new ConcordException(ErrorCode.CANCELED));
          return;
        }
        reply.done(search(reader, request, member, visible));
      });
    } catch (RejectedExecutionException full) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    }
  }

  /// A log that cannot be read must not hide those of the other members.
  private static ReadAuditResponse search(
      AuditReader reader,
      ReadAuditRequest request,
      MemberAudit.Builder member,
      Predicate<AuditEntryOrBuilder> visible) {
    try {
      return reader.read(request, member, visible);
    } catch (IOException | RuntimeException failed) {
      LoggerFactory.getLogger(AuditCalls.class).warn("cannot read the audit log", failed);
      return ReadAuditResponse.newBuilder().addMembers(member.setError(failed.toString())).build();
    }
  }

  private static ReadAuditResponse merge(
      ReadAuditRequest request, MemberAnswers<ReadAuditResponse> all) {
    var pages =
        all.answers().stream()
            .map(each -> {
              var page = each.answer().toBuilder();
              page.getMembersBuilder(0).setName(each.name());
              return page.build();
            })
            .toList();
    return MergedAudit.of(request, pages).addAllSilent(all.silent()).build();
  }
}
