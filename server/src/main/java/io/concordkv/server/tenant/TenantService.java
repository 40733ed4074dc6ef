package io.concordkv.server.tenant;

import static io.concordkv.edge.auth.CallPermission.LATEST_ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;
import static io.concordkv.node.cluster.CertificateBindings.refusal;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.feature.ServiceScope;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.secure.ClientCertificate;
import io.concordkv.edge.secure.ServerTls;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.cluster.CertificateBindings.Binding;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.proto.v1.BindCertificateRequest;
import io.concordkv.proto.v1.BindingResponse;
import io.concordkv.proto.v1.CertificateBinding;
import io.concordkv.proto.v1.CheckBindingRequest;
import io.concordkv.proto.v1.CheckBindingResponse;
import io.concordkv.proto.v1.CreateTenantRequest;
import io.concordkv.proto.v1.ListBindingsRequest;
import io.concordkv.proto.v1.ListBindingsResponse;
import io.concordkv.proto.v1.TenantsGrpc;
import io.concordkv.proto.v1.UnbindCertificateRequest;
import io.concordkv.tls.context.CertificateNames;
import io.grpc.ServerServiceDefinition;
import java.security.SecureRandom;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Serves `concordkv.v1.Tenants`.
///
/// @param tls the TLS of the ports for clients, or null if they have none
public record TenantService(
    HostedKeyspaces keyspaces, ClusterJournals journals, @Nullable ServerTls tls)
    implements ServerFeature {
  private static final MethodSpec<CreateTenantRequest, BindingResponse> CREATE =
      MethodSpec.writes(TenantsGrpc.getCreateMethod(), LATEST_ROOT)
          .in(CLUSTER)
          .audits("name", "certificate_name", "quota_bytes", "replicas");
  private static final MethodSpec<BindCertificateRequest, BindingResponse> BIND =
      MethodSpec.writes(TenantsGrpc.getBindMethod(), LATEST_ROOT)
          .in(CLUSTER)
          .audits("name", "certificate_name", "user");
  private static final MethodSpec<UnbindCertificateRequest, BindingResponse> UNBIND =
      MethodSpec.writes(TenantsGrpc.getUnbindMethod(), LATEST_ROOT)
          .in(CLUSTER)
          .audits("certificate_name", "forget");
  private static final MethodSpec<ListBindingsRequest, ListBindingsResponse> LIST =
      MethodSpec.reads(TenantsGrpc.getListMethod(), LATEST_ROOT).in(CLUSTER);
  private static final MethodSpec<CheckBindingRequest, CheckBindingResponse> CHECK =
      MethodSpec.reads(TenantsGrpc.getCheckMethod(), LATEST_ROOT)
          .in(CLUSTER)
          .audits("certificate_name");

  private static final int MAX_REPLICAS = 255;
  private static final SecureRandom IDS = new SecureRandom();

  @Override
  public List<ServerServiceDefinition> services(ServiceScope scope) {
    return !scope.isCluster()
        ? List.of()
        : List.of(
            scope
                .service(TenantsGrpc.SERVICE_NAME)
                .unary(CREATE, this::create)
                .unary(BIND, this::bind)
                .unary(UNBIND, this::unbind)
                .unary(LIST, this::list)
                .unary(CHECK, this::check)
                .build());
  }

  private void create(CreateTenantRequest request, UnaryCall<BindingResponse> call) {
    int replicas = request.getReplicas();
    if (replicas < 0 || replicas > MAX_REPLICAS || request.getQuotaBytes() < 0) {
      throw new ConcordException(ErrorCode.BAD_SETTING);
    }
    var settings =
        KeyspaceSettings.DEFAULT
            .withClosed(true)
            .withReplicas(replicas)
            .withQuotaBytes(request.getQuotaBytes());
    var name = request.getName();
    var certificate = request.getCertificateName();
    long id = IDS.nextLong();
    change(
        certificate,
        call,
        map -> {
          checkCertificate(certificate, map, call);
          if (map.keyspace(name) != null) {
            return repeated(map, name, certificate);
          }
          var founders = keyspaces.changes().founders(map, replicas, 1).getFirst();
          var creation = map.create(name, settings, founders);
          var binding = map.with(creation).bindings().bind(certificate, name, AuthUser.ROOT, id);
          return creation.and(binding.rows());
        });
  }

  /// A mistyped name must not give the data of one tenant to another one.
  private static ShardMapUpdate repeated(ShardMap map, String name, String certificate) {
    var known = map.bindings().find(certificate);
    if (known == null || !known.keyspaceName().equals(name)) {
      throw refusal(
          "the keyspace %s exists, and this certificate is not bound to it. Choose another name, or give the certificate its data with `concord tenant bind`"
              .formatted(name));
    }
    return map.bindings().bind(certificate, name, known.user(), 0);
  }

  private void bind(BindCertificateRequest request, UnaryCall<BindingResponse> call) {
    var certificate = request.getCertificateName();
    long id = IDS.nextLong();
    change(
        certificate,
        call,
        map -> {
          checkCertificate(certificate, map, call);
          return map.bindings().bind(certificate, request.getName(), request.getUser(), id);
        });
  }

  /// Refuses a first binding that would lock out an operator, an application or a member. On the
  /// loop.
  private void checkCertificate(String certificate, ShardMap map, UnaryCall<?> call) {
    if (map.bindings().find(certificate) != null) {
      return;
    }
    var own = tls == null ? null : tls.context().certificate();
    String owner = null;
    if (keyspaces.local().defaultShard().stateMachine().auth().user(certificate) != null) {
      owner = "a user of default";
    } else if (certificate.equals(ClientCertificate.commonName(call.serverCall()))) {
      owner = "the certificate of this call";
    } else if (own != null && certificate.equals(CertificateNames.common(own))) {
      owner = "the certificate of this member";
    }
    if (owner != null) {
      throw refusal(
          "%s has this name, and would lose its access. Issue a certificate with another common name"
              .formatted(owner));
    }
  }

  private void unbind(UnbindCertificateRequest request, UnaryCall<BindingResponse> call) {
    var certificate = request.getCertificateName();
    change(
        certificate,
        call,
        map -> {
          if (request.getForget()
              && map.bindings().find(certificate) != null
              && keyspaces.local().defaultShard().stateMachine().auth().user(certificate) != null) {
            throw refusal(
                "default has a user with this name, and the certificate would then authenticate as that user. Delete that user first, or omit --forget");
          }
          return map.bindings().unbind(certificate, request.getForget());
        });
  }

  /// Responds as soon as the change is in effect on this member.
  private void change(
      String certificate,
      UnaryCall<BindingResponse> call,
      Function<ShardMap, ShardMapUpdate> edit) {
    requireClusterRoot(call);
    keyspaces
        .changes()
        .change(
            edit,
            call.handle(map -> {
              var binding = map.bindings().find(certificate);
              var response = BindingResponse.newBuilder();
              if (binding != null) {
                response.setBinding(message(binding));
              }
              keyspaces.whenServed(
                  map, response.getBinding().getKeyspace(), () -> call.answer(response.build()));
            }));
  }

  /// The caller has a name exactly if the default keyspace has authentication.
  private static void requireClusterRoot(UnaryCall<?> call) {
    if (call.principal().name().isEmpty()) {
      throw refusal(
          "the default keyspace has no authentication, so any client could bind its certificate to any keyspace. Run `concord user add root` and `concord auth enable` first");
    }
  }

  private void list(ListBindingsRequest request, UnaryCall<ListBindingsResponse> call) {
    keyspaces
        .changes()
        .map(
            call.reply(map ->
                ListBindingsResponse.newBuilder()
                    .addAllBindings(
                        map.bindings().all().values().stream().map(TenantService::message).toList())
                    .build()));
  }

  private void check(CheckBindingRequest request, UnaryCall<CheckBindingResponse> call) {
    requireClusterRoot(call);
    keyspaces
        .changes()
        .map(
            call.handle(map -> {
              var binding = map.bindings().find(request.getCertificateName());
              if (binding == null || binding.isBlocked()) {
                call.fail(ErrorStatuses.of(refusal("no certificate of this name is bound")));
                return;
              }
              journals
                  .shards()
                  .users(
                      map.shardsOf(binding.keyspace()).getFirst().id(),
                      Completion.of(
                          users -> call.answer(checked(binding, users)),
                          error -> call.fail(ErrorStatuses.of(error))));
            }));
  }

  private static CheckBindingResponse checked(Binding binding, AuthCopy users) {
    var user = users.users().stream().filter(each -> each.name().equals(binding.user())).findAny();
    return CheckBindingResponse.newBuilder()
        .setBinding(message(binding))
        .setAuthentication(users.enabled())
        .setUserExists(user.isPresent())
        .setUserIsRoot(user.filter(AuthUser::isRoot).isPresent())
        .build();
  }

  private static CertificateBinding message(Binding binding) {
    return CertificateBinding.newBuilder()
        .setCertificateName(binding.certificate())
        .setKeyspace(binding.keyspaceName())
        .setKeyspaceId(binding.keyspace())
        .setUser(binding.user())
        .build();
  }
}
