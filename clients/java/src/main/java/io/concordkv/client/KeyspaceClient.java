package io.concordkv.client;

import io.concordkv.client.internal.shard.LockNameAdvice;
import io.concordkv.proto.v1.AlterKeyspaceRequest;
import io.concordkv.proto.v1.BindCertificateRequest;
import io.concordkv.proto.v1.CertificateBinding;
import io.concordkv.proto.v1.CheckBindingRequest;
import io.concordkv.proto.v1.CheckBindingResponse;
import io.concordkv.proto.v1.CompactKeyspaceRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.CreateTenantRequest;
import io.concordkv.proto.v1.DropKeyspaceRequest;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.ListBindingsRequest;
import io.concordkv.proto.v1.ListKeyspacesRequest;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.proto.v1.ResetRootRequest;
import io.concordkv.proto.v1.TenantsGrpc;
import io.concordkv.proto.v1.UnbindCertificateRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;

/// Manages the keyspaces of the cluster. Each one is an independent store. An etcd keyspace has its
/// own revisions, leases, users and alarms. A sharded keyspace partitions its keys across shards.
/// [ClientOptions#withKeyspace] selects one.
///
/// A failed call throws a [ClientException]. After [ClientException.OutcomeUnknown], a change may
/// have been applied: check the current state before you retry.
public final class KeyspaceClient {
  static final Metadata.Key<String> HEADER =
      Metadata.Key.of("concord-keyspace", Metadata.ASCII_STRING_MARSHALLER);

  private final CallRouter calls;

  KeyspaceClient(CallRouter calls) {
    this.calls = calls;
  }

  /// Adds the header that selects a keyspace to each call that has none.
  static ClientInterceptor selecting(String keyspace) {
    return new ClientInterceptor() {
      @Override
      public <Q, A> ClientCall<Q, A> interceptCall(
          MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
          @Override
          public void start(Listener<A> listener, Metadata headers) {
            if (!headers.containsKey(HEADER)) {
              headers.put(HEADER, keyspace);
            }
            super.start(listener, headers);
          }
        };
      }
    };
  }

  /// The header that selects a keyspace.
  static Metadata header(String keyspace) {
    var header = new Metadata();
    header.put(HEADER, keyspace);
    return header;
  }

  /// Checks that a lock or an election can have this name in the client's keyspace. Locks and
  /// elections call it themselves. Before the keyspace's first response, and while it has only one
  /// shard, it accepts all names.
  ///
  /// @throws ClientException.Rejected if its keys can be in several shards, whose revisions would
  ///   give them no order. The message shows a name that works
  public void checkLockName(String name) {
    var advice = ownPartitioning().flatMap(partitioning -> LockNameAdvice.of(partitioning, name));
    if (advice.isPresent()) {
      var text =
          "concordkv: a sharded keyspace does not support the lock or election \""
              + name
              + "\", whose keys can be in several shards: "
              + advice.get();
      throw calls.rejected(Status.FAILED_PRECONDITION, text);
    }
  }

  private Optional<Partitioning> ownPartitioning() {
    if (!calls.shards().sharded()) {
      return Optional.empty();
    }
    try {
      return CallRouter.await(calls.shards().list(CallKind.LOCAL_READ)).getKeyspacesList().stream()
          .filter(each -> each.hasPartitioning() && each.getShardsCount() > 1)
          .map(Keyspace::getPartitioning)
          .findFirst();
    } catch (ClientException.Rejected e) {
      return Optional.empty(); // members reject the queue themselves once it spans shards
    }
  }

  /// Creates an empty keyspace.
  ///
  /// @param name 1 to 63 lower-case letters, digits and hyphens, with no hyphen at an end
  /// @throws ClientException.Rejected with `KEYSPACE_EXISTS` or `BAD_KEYSPACE_NAME`
  public Keyspace create(String name) {
    return create(name, KeyspaceSettings.getDefaultInstance());
  }

  /// Creates an empty keyspace with these settings. Settings that are not set have their defaults.
  public Keyspace create(String name, KeyspaceSettings settings) {
    var request = CreateKeyspaceRequest.newBuilder().setName(name).setSettings(settings).build();
    return calls.awaitWrite(KeyspacesGrpc.getCreateMethod(), request).getKeyspace();
  }

  /// Creates a keyspace that divides its keys over shards by a hash. It permits transactions,
  /// unless the settings forbid them.
  ///
  /// @param shards the number of shards, 1 to 1,024. Splits add more
  /// @param partitioning the hashed part of a key
  public Keyspace createSharded(
      String name, KeyspaceSettings settings, int shards, Partitioning partitioning) {
    var request =
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setSettings(settings)
            .setShards(shards)
            .setPartitioning(partitioning)
            .build();
    return calls.awaitWrite(KeyspacesGrpc.getCreateMethod(), request).getKeyspace();
  }

  /// All keyspaces, in the order of their creation.
  public List<Keyspace> list() {
    return list("");
  }

  /// Returns the settings and shards of a keyspace.
  ///
  /// @throws ClientException.Rejected with `KEYSPACE_NOT_FOUND`
  public Keyspace describe(String name) {
    return list(name).get(0);
  }

  private List<Keyspace> list(String name) {
    var request = ListKeyspacesRequest.newBuilder().setName(name).build();
    return calls.awaitRead(KeyspacesGrpc.getListMethod(), request).getKeyspacesList();
  }

  /// Changes settings, and places the replicas on present members. Settings that are not set stay
  /// as they are.
  public Keyspace alter(String name, KeyspaceSettings settings) {
    var request = AlterKeyspaceRequest.newBuilder().setName(name).setSettings(settings).build();
    return calls.awaitWrite(KeyspacesGrpc.getAlterMethod(), request).getKeyspace();
  }

  /// Moves the keyspace's replicas to these members. It stays available meanwhile.
  public Keyspace place(String name, List<Long> members) {
    var request = AlterKeyspaceRequest.newBuilder().setName(name).addAllMembers(members).build();
    return calls.awaitWrite(KeyspacesGrpc.getAlterMethod(), request).getKeyspace();
  }

  /// Sets the password of the user `root` of a keyspace, enables authentication there, and ends all
  /// its tokens. It takes the root of the cluster.
  ///
  /// @return the other users of the keyspace with the role `root`, who keep their passwords
  public List<String> resetRoot(String name, String password) {
    var request = ResetRootRequest.newBuilder().setName(name).setPassword(password).build();
    return calls.awaitWrite(KeyspacesGrpc.getResetRootMethod(), request).getOtherRootsList();
  }

  /// Creates a keyspace, and binds a certificate to its user `root`, which [#resetRoot] creates. It
  /// changes nothing if the certificate is bound to that keyspace already.
  public CertificateBinding createTenant(CreateTenantRequest request) {
    return calls.awaitWrite(TenantsGrpc.getCreateMethod(), request).getBinding();
  }

  /// Makes each client whose certificate has this common name a user of one keyspace. All other
  /// keyspaces then refuse it.
  public CertificateBinding bind(String name, String certificateName, String user) {
    var request =
        BindCertificateRequest.newBuilder()
            .setName(name)
            .setCertificateName(certificateName)
            .setUser(user)
            .build();
    return calls.awaitWrite(TenantsGrpc.getBindMethod(), request).getBinding();
  }

  /// Removes the binding of a certificate, and ends its connections.
  ///
  /// @param forget if true, the certificate is like one that was never bound. Otherwise all
  ///   keyspaces refuse it
  public void unbind(String certificateName, boolean forget) {
    var request =
        UnbindCertificateRequest.newBuilder()
            .setCertificateName(certificateName)
            .setForget(forget)
            .build();
    calls.awaitWrite(TenantsGrpc.getUnbindMethod(), request);
  }

  /// The bound and the blocked certificates, in the order of their names.
  public List<CertificateBinding> bindings() {
    var request = ListBindingsRequest.getDefaultInstance();
    return calls.awaitRead(TenantsGrpc.getListMethod(), request).getBindingsList();
  }

  /// Tells whether the keyspace of a bound certificate has authentication, and has its user.
  public CheckBindingResponse checkBinding(String certificateName) {
    var request = CheckBindingRequest.newBuilder().setCertificateName(certificateName).build();
    return calls.awaitRead(TenantsGrpc.getCheckMethod(), request);
  }

  /// Deletes the history of a sharded keyspace up to now. The keys stay.
  public void compact(String name) {
    var request = CompactKeyspaceRequest.newBuilder().setName(name).build();
    calls.awaitWrite(KeyspacesGrpc.getCompactMethod(), request);
  }

  /// Deletes a keyspace and all its data. Fails while other keyspaces may need the outcome of a
  /// transaction from it. The keyspace then stays closed, and is deleted when they have it.
  public void drop(String name) {
    var request = DropKeyspaceRequest.newBuilder().setName(name).build();
    calls.awaitWrite(KeyspacesGrpc.getDropMethod(), request);
  }

  /// Deletes a keyspace even if it is the only one that knows the outcome of transactions.
  ///
  /// @return the known transactions that the other keyspaces settle without it. They undo each one
  ///   that none of them has applied, even an acknowledged one
  public List<String> dropByForce(String name) {
    var request = DropKeyspaceRequest.newBuilder().setName(name).setForce(true).build();
    return calls.awaitWrite(KeyspacesGrpc.getDropMethod(), request).getUnsettledTransactionsList();
  }
}
