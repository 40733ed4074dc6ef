package io.concordkv.server.plugin;

import static io.concordkv.edge.auth.CallPermission.ANYBODY;
import static io.concordkv.edge.auth.CallPermission.CONTENT;
import static io.concordkv.edge.auth.CallPermission.LATEST_ROOT;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.feature.ServiceScope;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.edge.spec.MethodScope;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.edge.spec.ServingMembers;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.ChangeValidatorResponse;
import io.concordkv.proto.v1.CheckValuesRequest;
import io.concordkv.proto.v1.CheckValuesResponse;
import io.concordkv.proto.v1.CreateValidatorRequest;
import io.concordkv.proto.v1.DropValidatorRequest;
import io.concordkv.proto.v1.ListValidatorsRequest;
import io.concordkv.proto.v1.ListValidatorsResponse;
import io.concordkv.proto.v1.RefreshValidatorsRequest;
import io.concordkv.proto.v1.RefreshValidatorsResponse;
import io.concordkv.proto.v1.ValidatorDefinition;
import io.concordkv.proto.v1.ValidatorsGrpc;
import io.grpc.ServerServiceDefinition;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntConsumer;

/// The service `Validators` of all keyspaces.
public record ValidatorService(
    KnownValidators known, KeyspaceChanges changes, ValidatorNotices notices)
    implements ServerFeature {
  private static final MethodSpec<CreateValidatorRequest, ChangeValidatorResponse> CREATE =
      MethodSpec.writes(ValidatorsGrpc.getCreateMethod(), LATEST_ROOT)
          .audits("name", "prefix", "plugin")
          .that(MethodTrait.CHARGED);
  private static final MethodSpec<DropValidatorRequest, ChangeValidatorResponse> DROP =
      MethodSpec.writes(ValidatorsGrpc.getDropMethod(), LATEST_ROOT).audits("name");
  private static final MethodSpec<ListValidatorsRequest, ListValidatorsResponse> LIST =
      MethodSpec.reads(ValidatorsGrpc.getListMethod(), LATEST_ROOT).that(MethodTrait.CHARGED);
  private static final MethodSpec<CheckValuesRequest, CheckValuesResponse> CHECK =
      MethodSpec.reads(ValidatorsGrpc.getCheckMethod(), LATEST_ROOT)
          .audits("name")
          .that(MethodTrait.CHARGED);
  private static final MethodSpec<CheckValuesRequest, CheckValuesResponse> ADMIT =
      MethodSpec.reads(ValidatorsGrpc.getAdmitMethod(), CONTENT)
          .in(MethodScope.SHARD)
          .that(MethodTrait.CHECKS_KEYS)
          .at();

  /// As `AuthStatus`, it is a linearizable read that reveals no data.
  private static final MethodSpec<RefreshValidatorsRequest, RefreshValidatorsResponse> REFRESH =
      MethodSpec.reads(ValidatorsGrpc.getRefreshMethod(), ANYBODY)
          .in(MethodScope.CLUSTER)
          .servedBy(ServingMembers.WITH_DATA)
          .at();

  private static final int MAX_PAIRS = 1024;

  @Override
  public List<ServerServiceDefinition> services(ServiceScope scope) {
    var service = scope.service(ValidatorsGrpc.SERVICE_NAME);
    var replica = scope.replica();
    return List.of(
        replica == null
            ? bind(service, scope.name())
            : bind(service, new WriteValidation(known, scope.memory().keyspace(), replica)));
  }

  /// The service of a replica.
  public ServerServiceDefinition bind(ServiceBuilder service, WriteValidation writes) {
    service.unary(
        ADMIT,
        (request, call) ->
            writes.admit(
                pairs(request), call, () -> call.answer(CheckValuesResponse.getDefaultInstance())));
    return bind(service, writes.keyspace());
  }

  /// The service of a sharded keyspace.
  public ServerServiceDefinition bind(ServiceBuilder service, String keyspace) {
    return service
        .unary(
            CREATE,
            (request, call) -> latest(keyspace, call, id -> create(keyspace, id, request, call)))
        .unary(
            DROP,
            (request, call) -> latest(keyspace, call, id -> drop(id, request.getName(), call)))
        .unary(LIST, (_, call) -> latest(keyspace, call, _ -> call.answer(list(keyspace))))
        .unary(
            CHECK, (request, call) -> latest(keyspace, call, _ -> check(keyspace, request, call)))
        .unary(
            REFRESH,
            (_, call) ->
                known.refresh(
                    call,
                    () ->
                        call.answer(
                            RefreshValidatorsResponse.newBuilder()
                                .setMember(notices.self())
                                .build())))
        .build();
  }

  /// Passes on the id of the keyspace. The root of a dropped one must not act in a new one of the
  /// same name.
  private void latest(String name, UnaryCall<?> call, IntConsumer next) {
    var before = known.map().keyspace(name);
    known.refresh(
        call,
        () -> {
          var now = known.map().keyspace(name);
          if (now == null || (before != null && before.id() != now.id())) {
            throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
          }
          next.accept(now.id());
        });
  }

  private void create(
      String keyspace,
      int id,
      CreateValidatorRequest request,
      UnaryCall<ChangeValidatorResponse> call) {
    var definition = request.getValidator();
    var names = new HashSet<String>();
    for (var setting : definition.getSettingsList()) {
      if (!names.add(setting.getSetting())) {
        throw refusal("the setting " + setting.getSetting() + " is given twice: remove one");
      }
    }
    var declaration =
        new Declaration(
            id,
            Declaration.Kind.VALIDATOR,
            definition.getName(),
            ThreadLocalRandom.current().nextLong(),
            Bytes.wrap(definition.toByteArray()));
    // The limits of names and sizes hold before a plugin sees the settings.
    var _ = put(known.map(), declaration, request.getReplace());
    var trial = known.trial(keyspace, definition);
    call.whenSent(trial::close);
    WriteValidation.after(
        trial.start(),
        call,
        failure ->
            ErrorStatuses.of(
                failure instanceof ConcordException refused
                    ? refused
                    : refusal(String.valueOf(failure.getMessage()))),
        _ ->
            call.attemptAside(() -> {
              boolean needsAll =
                  !keyspace.equals(KeyspaceSelector.DEFAULT)
                      && known.of(keyspace).stream()
                          .allMatch(
                              each -> each.definition().getName().equals(definition.getName()));
              if (needsAll) {
                requireAll(notices.send(call.remainingNanos()), ErrorCode.BAD_DECLARATION);
              }
              changes.change(
                  map -> put(map, declaration, request.getReplace()), announcing(call, needsAll));
            }));
  }

  /// A member that is cut off would take the keyspace for one without validators.
  private static void requireAll(List<String> unconfirmed, ErrorCode code) {
    if (!unconfirmed.isEmpty()) {
      throw new ConcordException(
          code,
          "%s: the only validator of a keyspace needs all members, but %s did not respond. Start, reconnect or remove it, and repeat the command"
              .formatted(code.message(), String.join(" and ", unconfirmed)));
    }
  }

  /// A repeated creation succeeds, so that a client can resolve an unknown outcome.
  private static ShardMapUpdate put(ShardMap map, Declaration declaration, boolean replace) {
    var present =
        map.declarations().find(declaration.keyspace(), declaration.kind(), declaration.name());
    if (present != null && !replace && !present.message().equals(declaration.message())) {
      throw refusal(
          "another validator is called " + declaration.name() + ": replace it with --replace");
    }
    return map.declarations().put(declaration);
  }

  private void drop(int keyspace, String name, UnaryCall<ChangeValidatorResponse> call) {
    changes.change(
        map -> {
          var present = map.declarations().find(keyspace, Declaration.Kind.VALIDATOR, name);
          if (present == null) {
            throw unknown(name);
          }
          return map.declarations().remove(present);
        },
        announcing(call, false));
  }

  private Reply<ShardMap> announcing(UnaryCall<ChangeValidatorResponse> call, boolean needsAll) {
    return call.handle(_ ->
        known.refresh(
            call,
            () ->
                call.attemptAside(() -> {
                  var unconfirmed = notices.send(call.remainingNanos());
                  if (needsAll) {
                    requireAll(unconfirmed, ErrorCode.TIMEOUT);
                  }
                  call.answer(
                      ChangeValidatorResponse.newBuilder()
                          .addAllUnconfirmedMembers(unconfirmed)
                          .build());
                })));
  }

  private ListValidatorsResponse list(String keyspace) {
    return ListValidatorsResponse.newBuilder()
        .addAllValidators(
            known.of(keyspace).stream()
                .map(DeclaredValidator::definition)
                .sorted(Comparator.comparing(ValidatorDefinition::getName))
                .toList())
        .build();
  }

  private void check(
      String keyspace, CheckValuesRequest request, UnaryCall<CheckValuesResponse> call) {
    var validator =
        known.of(keyspace).stream()
            .filter(each -> each.definition().getName().equals(request.getName()))
            .findFirst()
            .orElseThrow(() -> unknown(request.getName()));
    WriteValidation.after(
        validator.check(pairs(request), MAX_PAIRS),
        call,
        validator::statusOf,
        invalid -> call.answer(CheckValuesResponse.newBuilder().addAllInvalid(invalid).build()));
  }

  private static List<KeyValue> pairs(CheckValuesRequest request) {
    if (request.getPairsCount() > MAX_PAIRS) {
      throw new ConcordException(
          ErrorCode.TRANSACTION_LIMIT,
          ErrorCode.TRANSACTION_LIMIT.message()
              + ": at most "
              + MAX_PAIRS
              + " values in a keyspace");
    }
    if (request.getPairsList().stream().anyMatch(pair -> pair.getKey().isEmpty())) {
      throw new ConcordException(ErrorCode.KEY_EMPTY);
    }
    return request.getPairsList();
  }

  private static ConcordException unknown(String name) {
    return refusal("there is no validator " + name + ": see concord validator list");
  }

  private static ConcordException refusal(String reason) {
    var code = ErrorCode.BAD_DECLARATION;
    return new ConcordException(code, code.message() + ": " + PluginText.line(reason));
  }
}
