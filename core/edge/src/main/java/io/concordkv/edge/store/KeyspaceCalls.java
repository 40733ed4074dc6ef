package io.concordkv.edge.store;

import com.google.protobuf.MessageLite;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.CallCredentials;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.local.CallGroup;
import io.concordkv.edge.local.OneAnswer;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// The calls that one request makes to its keyspaces, each with the token of its keyspace. They end
/// together: after the first failure, and when the client ends the request.
///
/// Any thread may call it.
public final class KeyspaceCalls {
  /// The header with the token for a keyspace is this text and the name of the keyspace.
  public static final String TOKEN_PREFIX = "concord-token-";

  /// In the attributes of a grant: the only key that the lease will have.
  public static final Attributes.Key<Bytes> LEASED_KEY =
      Attributes.Key.create("io.concordkv.leased-key");

  private static final Metadata.Key<String> TOKEN = header("token");

  /// The headers that identify the user of the selected keyspace.
  private static final List<Metadata.Key<String>> OWN = List.of(TOKEN, header("authorization"));

  private final KeyspaceMethods methods;
  private final String selected;
  private final Metadata received;
  private final Attributes connection;
  private final Consumer<Status> failed;
  private final Context context;
  private final CallGroup calls;

  /// Create it on the thread on which the request has arrived.
  ///
  /// @param selected the keyspace that the request selects
  /// @param received the headers of the request
  /// @param connection the connection of the client, which may prove a user
  /// @param failed gets the first failure
  public KeyspaceCalls(
      KeyspaceMethods methods,
      String selected,
      Metadata received,
      Attributes connection,
      Consumer<Status> failed) {
    this(methods, selected, received, connection, failed, Context.current());
  }

  private KeyspaceCalls(
      KeyspaceMethods methods,
      String selected,
      Metadata received,
      Attributes connection,
      Consumer<Status> failed,
      Context context) {
    this.context = context;
    calls = new CallGroup(context);
    this.methods = methods;
    this.selected = selected;
    this.received = received;
    this.connection = connection;
    this.failed = failed;
  }

  /// Returns calls for the same request, whose failure does not end these.
  KeyspaceCalls separate(Consumer<Status> failed) {
    return new KeyspaceCalls(methods, selected, received, connection, failed, context);
  }

  private static Metadata.Key<String> header(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /// Returns the keyspace that a message names. An empty name means the selected one.
  public String keyspace(String name) {
    return name.isEmpty() ? selected : name;
  }

  /// Calls a method of a keyspace. `done` gets the response, unless a call has failed before.
  ///
  /// @param shard the shard that gets the call; [ShardQueries#ONLY]: the only one
  public <A> void call(
      String keyspace,
      long shard,
      MethodDescriptor<?, A> method,
      MessageLite request,
      Consumer<A> done) {
    call(keyspace, shard, method, request, connection, done);
  }

  /// Grants a lease. In a sharded keyspace, the shard of `key` becomes its home.
  void grant(String keyspace, Bytes key, long ttlSeconds, LongConsumer done) {
    call(
        keyspace,
        ShardQueries.ONLY,
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build(),
        connection.toBuilder().set(LEASED_KEY, key).build(),
        granted -> done.accept(granted.getID()));
  }

  /// Calls a method of a keyspace for a part of a response. `done` gets the response, unless a call
  /// has failed before.
  <A> void read(
      String keyspace,
      long shard,
      MethodDescriptor<?, A> method,
      MessageLite request,
      AssembledAnswer.Part part,
      Consumer<A> done) {
    call(
        keyspace,
        shard,
        method,
        request,
        part.with(connection),
        answer -> {
          try {
            part.keep(answer);
          } catch (ConcordException e) {
            refuse(keyspace, e);
            return;
          }
          done.accept(answer);
        });
  }

  private <A> void call(
      String keyspace,
      long shard,
      MethodDescriptor<?, A> method,
      MessageLite request,
      Attributes attributes,
      Consumer<A> done) {
    if (calls.ended()) {
      return;
    }
    var answer = new OneAnswer<A>(value -> received(value, done), status -> fail(keyspace, status));
    methods.find(
        shard == ShardQueries.ONLY ? keyspace : ShardName.of(keyspace, shard),
        found -> calls.send(found, method, headers(keyspace), attributes, request, answer),
        error -> refuse(keyspace, error));
  }

  /// Whether the client proves no user of the keyspace, not even by a certificate.
  boolean isAnonymous(String keyspace) {
    return connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null
        && headers(keyspace).keys().isEmpty();
  }

  /// Ends all calls, because a keyspace cannot serve the request.
  void refuse(String keyspace, ConcordException why) {
    fail(keyspace, ErrorStatuses.of(why));
  }

  private <A> void received(A answer, Consumer<A> done) {
    if (!calls.ended()) {
      done.accept(answer);
    }
  }

  /// The headers that prove the user of a call to `keyspace`.
  ///
  /// A certificate proves users of one keyspace only. Each keyspace checks that itself, and the
  /// header for proxies excludes the certificate of a member that passed the request on.
  public Metadata headers(String keyspace) {
    var headers = new Metadata();
    var users = methods.usersOf(keyspace);
    var token = received.get(header(TOKEN_PREFIX + users));
    if (token != null) {
      headers.put(TOKEN, token);
      return headers;
    }
    if (users.equals(methods.usersOf(selected))) {
      OWN.forEach(key -> copy(key, headers));
    }
    boolean ofCluster = methods.usersOf(selected).equals(KeyspaceSelector.DEFAULT);
    if (!CallCredentials.hasToken(headers)) {
      CallCredentials.offerClusterToken(received, ofCluster, headers);
    }
    CallCredentials.copyProxyMarks(received, headers);
    if (!ofCluster) {
      // The call passes the check of its keyspace, where a certificate may prove the cluster's
      // root.
      CallCredentials.undoWithoutCertificates(headers);
    }
    return headers;
  }

  private void copy(Metadata.Key<String> key, Metadata to) {
    var value = received.get(key);
    if (value != null) {
      to.put(key, value);
    }
  }

  private void fail(String keyspace, Status status) {
    if (end()) {
      var text = String.valueOf(status.getDescription());
      // Clients know the refusal of a standby by its first words.
      failed.accept(
          ErrorStatuses.codeOf(status) == ErrorCode.NOT_PRIMARY
              ? status
              : status.withDescription("keyspace " + keyspace + ": " + text));
    }
  }

  /// Ends all calls. Their responses are ignored. Returns false if they have ended before.
  public boolean end() {
    return calls.end(Status.CANCELLED);
  }
}
