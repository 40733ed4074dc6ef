package io.concordkv.inspection.cluster;

import static io.concordkv.edge.auth.CallPermission.CONTENT;
import static io.concordkv.edge.spec.MethodTrait.CHECKS_KEYS;
import static io.concordkv.edge.spec.ServingMembers.WITH_DATA;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.edge.wire.ProgramBuild;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.node.HostedShard;
import io.concordkv.node.LocalShards;
import io.concordkv.node.api.CallerCredentials;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.AuthStore;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.v1.DescribeSessionRequest;
import io.concordkv.proto.v1.DescribeSessionResponse;
import io.concordkv.proto.v1.EndSessionRequest;
import io.concordkv.proto.v1.EndSessionResponse;
import io.concordkv.proto.v1.InspectionGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Serves the session of a console: the facts that it needs before its first page, and its logout.
public final class SessionCalls implements InspectionCalls {
  private static final MethodSpec<DescribeSessionRequest, DescribeSessionResponse>
      DESCRIBE_SESSION =
          MethodSpec.reads(InspectionGrpc.getDescribeSessionMethod(), CONTENT)
              .servedBy(WITH_DATA)
              .that(CHECKS_KEYS);

  private static final MethodSpec<EndSessionRequest, EndSessionResponse> END_SESSION =
      MethodSpec.writes(InspectionGrpc.getEndSessionMethod(), CONTENT)
          .servedBy(WITH_DATA)
          .that(CHECKS_KEYS);

  private static final int MAX_PERMISSIONS = 1000;

  /// Limit of the keys in the permissions of a response.
  private static final int MAX_PERMISSION_BYTES = 1 << 20;

  private final LocalShards shards;
  private final List<String> features;

  /// @param features the optional functions of this server that are on
  public SessionCalls(LocalShards shards, List<String> features) {
    this.shards = shards;
    this.features = List.copyOf(features);
  }

  @Override
  public void bind(ServiceBuilder service, InspectedKeyspace keyspace) {
    service.unary(
        DESCRIBE_SESSION,
        (_, call) ->
            call.attemptOnLoop(shards.loop(), () -> prove(keyspace, usersOf(keyspace), call)));
    service.unary(
        END_SESSION,
        (_, call) ->
            call.attemptOnLoop(
                shards.loop(),
                () ->
                    usersOf(keyspace)
                        .accounts()
                        .logOut(call.reply(_ -> EndSessionResponse.getDefaultInstance()))));
  }

  private KeyspaceDescriptor descriptor(InspectedKeyspace keyspace) {
    var known = shards.map().keyspace(keyspace.keyspace());
    if (known == null) {
      throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
    }
    return known;
  }

  /// Returns the shard whose users may use the keyspace.
  private HostedShard usersOf(InspectedKeyspace keyspace) {
    var known = descriptor(keyspace);
    var own = keyspace.replica();
    if (own == null || !known.isTenant()) {
      return shards.defaultShard();
    } else if (keyspace.replicas(shards).isEmpty()) {
      throw new ConcordException(ErrorCode.NO_REPLICA_HERE);
    }
    return shards.defaultShard().stateMachine().auth().enabled()
            && !own.stateMachine().auth().enabled()
        ? shards.defaultShard()
        : own;
  }

  private void prove(
      InspectedKeyspace keyspace, HostedShard users, UnaryCall<DescribeSessionResponse> call) {
    Runnable answer =
        () ->
            call.attemptOnLoop(
                shards.loop(), () -> call.answer(describe(keyspace, users, call.principal())));
    if (call.credentials() instanceof CallerCredentials.None) {
      answer.run();
    } else {
      users.access().requireUser(call.handle(_ -> {}), answer);
    }
  }

  private DescribeSessionResponse describe(
      InspectedKeyspace keyspace, HostedShard users, Principal caller) {
    var known = descriptor(keyspace);
    var auth = users.stateMachine().auth();
    var session =
        DescribeSessionResponse.newBuilder()
            .setKeyspace(known.name())
            .setAuthentication(auth.enabled())
            .setHasLeader(users.status().leader() != 0);
    var user = auth.enabled() ? auth.userOf(caller) : null;
    if (auth.enabled() && user == null) {
      return session.build();
    }
    session.setRoot(user == null || user.isRoot());
    if (user != null) {
      session.setUser(user.name()).addAllRoles(user.roles());
      session.addAllPermissions(user.isRoot() ? List.of() : permissions(auth, user, known));
    }
    var cluster = shards.defaultShard().stateMachine();
    for (var member : cluster.members()) {
      if (member.id() == shards.member()) {
        session.setMemberName(member.name());
      } else if (!member.witness()) {
        session.addAllOtherUrls(member.clientUrls());
      }
    }
    return session
        .setUsersOf(cluster.shardMap().nameOfShard(users.id()))
        .setShards(known.isSharded() ? cluster.shardMap().shardsOf(known.id()).size() : 0)
        .setTransactions(known.settings().transactions())
        .setMemberId(shards.member())
        .setVersion(ProgramBuild.VERSION)
        .addAllFeatures(features)
        .build();
  }

  private static List<Permission> permissions(
      AuthStore auth, AuthUser user, KeyspaceDescriptor keyspace) {
    var name = keyspace.isSharded() ? keyspace.name() : AuthRole.OWN_KEYSPACE;
    var granted =
        user.roles().stream()
            .map(auth::role)
            .filter(Objects::nonNull)
            .flatMap(role -> role.permissionsIn(name).stream())
            .limit(MAX_PERMISSIONS)
            .toList();
    var listed = new ArrayList<Permission>();
    long bytes = 0;
    for (var each : granted) {
      bytes += each.span().key().length() + each.span().end().length();
      if (bytes > MAX_PERMISSION_BYTES) {
        break;
      }
      listed.add(
          Permission.newBuilder()
              .setPermTypeValue(each.type())
              .setKey(ByteStrings.of(each.span().key()))
              .setRangeEnd(ByteStrings.of(each.span().end()))
              .build());
    }
    return listed;
  }
}
