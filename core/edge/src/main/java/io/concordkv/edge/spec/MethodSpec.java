package io.concordkv.edge.spec;

import com.google.protobuf.Descriptors;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.concordkv.edge.auth.CallPermission;
import io.concordkv.edge.wire.NetworkLimits;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.protobuf.ProtoUtils;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The description of a gRPC method: everything that the rules for calls must know about it. It is
/// immutable.
///
/// Begin with [#reads] or [#writes]. By default, voters serve the method in all keyspaces, and a
/// method of `concordkv.v1` has the HTTP path `/v3/concordkv/SERVICE/METHOD` in lower case.
///
/// The server's descriptor of the method carries the description as its schema; [#of] returns it.
public final class MethodSpec<Q extends Message, A> implements ProtoMethodDescriptorSupplier {
  /// The start of the HTTP paths that etcd does not have.
  public static final String OWN_PATHS = "/v3/concordkv/";

  private static final String OWN_PACKAGE = "concordkv.v1.";

  /// Whether the calls of a method change anything.
  public enum Effect {
    READS,
    WRITES,
    BY_REQUEST
  }

  private final MethodDescriptor<Q, A> method;
  private final CallPermission permission;

  /// Whether the method reads or writes.
  private Effect effect;

  /// Tells whether one request of a writing method writes.
  private Predicate<Q> writesIf = _ -> true;

  /// The permission for one request, or null if all requests need the same.
  private @Nullable Function<Q, CallPermission> permissionOf;

  /// The part of the cluster that the method concerns.
  private MethodScope scope = MethodScope.KEYSPACE;

  /// The types of members that serve the method.
  private ServingMembers members = ServingMembers.VOTERS;

  /// Selects the requests for which `members` holds, or null for all. Others need a voter.
  private @Nullable Predicate<Q> membersIf;

  /// The HTTP paths of the method.
  private List<String> paths = List.of();

  /// The fields of a request that the audit log may contain.
  private List<String> auditedFields = List.of();

  /// The further rules that apply to the method.
  private Set<MethodTrait> traits = Set.of();

  private MethodSpec(MethodDescriptor<Q, A> method, CallPermission permission, Effect effect) {
    this.method = "Txn".equals(method.getBareMethodName()) ? withDeepResponses(method) : method;
    this.permission = permission;
    this.effect = effect;
  }

  /// The gateway and forwarding members parse responses, which are as deep as their transactions.
  private static <Q, A> MethodDescriptor<Q, A> withDeepResponses(MethodDescriptor<Q, A> method) {
    var responses = (MethodDescriptor.PrototypeMarshaller<A>) method.getResponseMarshaller();
    var empty = (Message) Objects.requireNonNull(responses.getMessagePrototype());
    @SuppressWarnings("unchecked") // It has the same prototype.
    var deep =
        (MethodDescriptor.Marshaller<A>)
            ProtoUtils.marshallerWithRecursionLimit(empty, NetworkLimits.MESSAGE_DEPTH);
    return method.toBuilder().setResponseMarshaller(deep).build();
  }

  /// A method that changes nothing. The server may refuse a call after its execution, and
  /// `--audit-log=writes` leaves permitted calls out.
  public static <Q extends Message, A> MethodSpec<Q, A> reads(
      MethodDescriptor<Q, A> method, CallPermission permission) {
    return new MethodSpec<>(method, permission, Effect.READS).withOwnPath();
  }

  /// A method that changes data, or the state of a member.
  public static <Q extends Message, A> MethodSpec<Q, A> writes(
      MethodDescriptor<Q, A> method, CallPermission permission) {
    return new MethodSpec<>(method, permission, Effect.WRITES).withOwnPath();
  }

  private MethodSpec<Q, A> withOwnPath() {
    return name().startsWith(OWN_PACKAGE)
        ? at(OWN_PATHS + name().substring(OWN_PACKAGE.length()).toLowerCase(Locale.ROOT))
        : this;
  }

  /// Returns the description of a method that this server has.
  public static MethodSpec<?, ?> of(MethodDescriptor<?, ?> served) {
    if (served.getSchemaDescriptor() instanceof MethodSpec<?, ?> spec) {
      return spec;
    }
    throw new IllegalStateException(served.getFullMethodName() + " has no MethodSpec");
  }

  /// Only the requests that match write; the others read.
  public MethodSpec<Q, A> onlyIf(Predicate<Q> writes) {
    return with(copy -> {
      copy.effect = Effect.BY_REQUEST;
      copy.writesIf = writes;
    });
  }

  /// Some requests of a unary method need less than its permission.
  public MethodSpec<Q, A> permittedBy(Function<Q, CallPermission> needed) {
    return with(copy -> copy.permissionOf = needed);
  }

  public MethodSpec<Q, A> in(MethodScope serving) {
    return with(copy -> copy.scope = serving);
  }

  public MethodSpec<Q, A> servedBy(ServingMembers serving) {
    return with(copy -> copy.members = serving);
  }

  /// Sets the members that serve the matching requests of a unary method. Voters serve all
  /// requests.
  public MethodSpec<Q, A> servedBy(ServingMembers serving, Predicate<Q> requests) {
    return servedBy(serving).with(copy -> copy.membersIf = requests);
  }

  /// Replaces the paths in the JSON gateway. Without a path, only gRPC has the method.
  public MethodSpec<Q, A> at(String... httpPaths) {
    return with(copy -> copy.paths = List.of(httpPaths));
  }

  /// Names the fields, at any depth of the request, that the audit log shows. Fields of bytes are
  /// shown as keys; `key` and `range_end` always are. Never name a value, a password or a token.
  public MethodSpec<Q, A> audits(String... fields) {
    return with(copy -> copy.auditedFields = List.of(fields));
  }

  /// Replaces the traits.
  public MethodSpec<Q, A> that(MethodTrait... all) {
    return with(copy -> copy.traits = Set.of(all));
  }

  private MethodSpec<Q, A> with(Consumer<MethodSpec<Q, A>> change) {
    var copy = new MethodSpec<>(method, permission, effect);
    copy.writesIf = writesIf;
    copy.permissionOf = permissionOf;
    copy.scope = scope;
    copy.members = members;
    copy.membersIf = membersIf;
    copy.paths = paths;
    copy.auditedFields = auditedFields;
    copy.traits = traits;
    change.accept(copy);
    return copy;
  }

  /// The generated descriptor.
  public MethodDescriptor<Q, A> method() {
    return method;
  }

  /// The full name, such as `etcdserverpb.KV/Put`.
  public String name() {
    return method.getFullMethodName();
  }

  @SuppressWarnings("unchecked") // A generated message has the parser of its own type.
  public Parser<Q> parser() {
    return (Parser<Q>) emptyRequest().getParserForType();
  }

  /// The request without any field.
  public Q emptyRequest() {
    var requests = (MethodDescriptor.PrototypeMarshaller<Q>) method.getRequestMarshaller();
    return Objects.requireNonNull(requests.getMessagePrototype());
  }

  /// The highest permission that a call needs.
  public CallPermission permission() {
    return permission;
  }

  public CallPermission permission(Q request) {
    return permissionOf == null ? permission : permissionOf.apply(request);
  }

  public Effect effect() {
    return effect;
  }

  /// Whether `request`, a message of this method, changes anything.
  @SuppressWarnings("unchecked") // Interceptors do not know the type of their messages.
  public boolean isWrite(Message request) {
    return effect != Effect.READS && writesIf.test((Q) request);
  }

  /// Whether a call with this encoded request is known to change nothing.
  ///
  /// @param request the encoded request, or null if it has not arrived
  public boolean onlyReads(byte @Nullable [] request) {
    try {
      return (effect == Effect.BY_REQUEST && request != null)
          ? !isWrite(parser().parseFrom(request))
          : effect == Effect.READS;
    } catch (InvalidProtocolBufferException e) {
      return false;
    }
  }

  public MethodScope scope() {
    return scope;
  }

  /// The members that serve each call.
  public ServingMembers members() {
    return membersIf == null ? members : ServingMembers.VOTERS;
  }

  public ServingMembers members(Q request) {
    return membersIf == null || membersIf.test(request) ? members : ServingMembers.VOTERS;
  }

  public List<String> paths() {
    return paths;
  }

  public List<String> auditedFields() {
    return auditedFields;
  }

  public boolean has(MethodTrait trait) {
    return traits.contains(trait);
  }

  @Override
  public Descriptors.MethodDescriptor getMethodDescriptor() {
    return schema().getMethodDescriptor();
  }

  @Override
  public Descriptors.ServiceDescriptor getServiceDescriptor() {
    return schema().getServiceDescriptor();
  }

  @Override
  public Descriptors.FileDescriptor getFileDescriptor() {
    return schema().getFileDescriptor();
  }

  private ProtoMethodDescriptorSupplier schema() {
    return (ProtoMethodDescriptorSupplier) Objects.requireNonNull(method.getSchemaDescriptor());
  }

  /// One line with the complete description. `?` marks a value that depends on the request.
  @Override
  public String toString() {
    return "%-45s %-10s %-11s %-8s %-10s paths=%s audits=%s traits=%s"
        .formatted(
            name(),
            effect,
            permission + (permissionOf == null ? "" : "?"),
            scope,
            members + (membersIf == null ? "" : "?"),
            paths,
            auditedFields,
            traits.stream().sorted().toList());
  }
}
