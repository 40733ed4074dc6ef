package io.concordkv.edge.audit;

import com.google.protobuf.Message;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.secure.ClientCertificate;
import io.concordkv.edge.secure.PassedClient;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.api.Caller;
import io.concordkv.proto.v1.IdentifyResponse;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Writes the log entries of one gRPC call: one for each request and each keyspace that it names,
/// when its outcome is known.
public final class AuditedCall {
  /// The denials that can have another status code. As in etcd, some are invalid arguments, and the
  /// calls for locks report all errors as unknown.
  private static final List<ErrorCode> DENIALS =
      List.of(
          ErrorCode.PERMISSION_DENIED,
          ErrorCode.KEYSPACE_CLOSED,
          ErrorCode.PORT_OF_OTHER_KEYSPACE,
          ErrorCode.CERTIFICATE_OF_OTHER_KEYSPACE,
          ErrorCode.CERTIFICATE_BLOCKED,
          ErrorCode.TENANT_NEEDS_CLUSTER_ROOT,
          ErrorCode.INVALID_AUTH_TOKEN,
          ErrorCode.USER_EMPTY,
          ErrorCode.LOGIN_FAILED,
          ErrorCode.LOGIN_WITHOUT_PASSWORD);

  private static final Attributes.Key<AuditedCall> KEY =
      Attributes.Key.create("io.concordkv.audited-call");

  private static final String DEFAULT = "default";

  /// Limit of requests of a stream without a response.
  private static final int MAX_OPEN = 1000;

  private final AuditLog log;
  private final ServerCall<?, ?> call;

  /// The name of the keyspace, or `KEYSPACE/ID` of its shard.
  private final String place;

  private final String keyspace;
  private final boolean passedOn;

  /// The call that has made this one, or null if a client has.
  private final @Nullable AuditedCall outer;

  private final String method;
  private final MethodSpec<?, ?> spec;
  private final boolean stream;
  private final ArrayDeque<Request> open = new ArrayDeque<>();
  private final CallUsers users;

  /// Whether the cluster's root has made the call.
  private volatile boolean byClusterRoot;

  /// Whether a response has been sent.
  private boolean answered;

  /// The revision in the response, or 0 if it has none.
  private long revision;

  /// @param parts the request by keyspace
  private record Request(Map<String, AuditedRequest> parts, boolean writes) {}

  /// @param keyspace the name of the keyspace, or empty for the default one
  /// @param passedOn whether another member serves the call
  public AuditedCall(AuditLog log, ServerCall<?, ?> call, String keyspace, boolean passedOn) {
    this.log = log;
    this.passedOn = passedOn;
    place = keyspace.isEmpty() ? DEFAULT : keyspace;
    this.keyspace = place.split("/", 2)[0];
    users = new CallUsers(this.keyspace);
    outer = of(call);
    this.call = call;
    var full = call.getMethodDescriptor().getFullMethodName();
    method = full.substring(full.indexOf('.') + 1);
    spec = MethodSpec.of(call.getMethodDescriptor());
    stream = !call.getMethodDescriptor().getType().clientSendsOneMessage();
  }

  /// `caller` will know the user once the node has checked the credentials.
  public void sentBy(Caller caller) {
    users.add(caller);
  }

  /// Marks the user as one of the default keyspace, in a keyspace with users of its own.
  public void byClusterRoot() {
    byClusterRoot = true;
  }

  /// Returns the attributes with which this call and its inner calls find this object.
  public Attributes addTo(Attributes connection) {
    return connection.toBuilder().set(KEY, this).build();
  }

  /// Returns the object of `call`, or else of the call that has made it. Returns null if there is
  /// no audit log.
  public static @Nullable AuditedCall of(ServerCall<?, ?> call) {
    return call.getAttributes().get(KEY);
  }

  /// Adds a detail that no field of the request shows. An empty `text` is left out.
  public static void describe(Attributes call, String name, String text) {
    var audited = call.get(KEY);
    if (audited != null && !text.isEmpty()) {
      audited.describe(name, text);
    }
  }

  private synchronized void describe(String name, String text) {
    open.forEach(request -> request.parts.values().forEach(part -> part.describe(name, text)));
  }

  /// The call sends headers or trailers. Members tell each other the users in them.
  public void answering(Metadata headers) {
    users.take(headers);
    if (outer != null) {
      outer.users.add(keyspace, users.of(keyspace));
    } else if (PassedClient.of(call) != null) {
      users.tell(headers);
    }
  }

  public synchronized void received(Object request) {
    if (request instanceof Message message && open.size() < MAX_OPEN && !asksForProgress(message)) {
      open.add(new Request(AuditedRequest.parts(spec, message, keyspace), spec.isWrite(message)));
    }
  }

  /// Whether no response belongs to the request of a watch stream.
  private static boolean asksForProgress(Message message) {
    var progress = message.getDescriptorForType().findFieldByName("progress_request");
    return progress != null && message.hasField(progress);
  }

  public synchronized void sent(Object answer) {
    if (outer != null) {
      // A member without an audit log tells the user in no header.
      outer.users.add(
          keyspace,
          answer instanceof IdentifyResponse identity ? identity.getUser() : users.of(keyspace));
    }
    if (answer instanceof Message message) {
      var header = message.getDescriptorForType().findFieldByName("header");
      if (header != null && message.hasField(header)) {
        var fields = (Message) message.getField(header);
        var field = fields.getDescriptorForType().findFieldByName("revision");
        revision = field == null ? 0 : (long) fields.getField(field);
      }
      answered = true;
      if (stream && answers(message)) {
        var request = open.poll();
        if (request != null) {
          var cancelled = message.getDescriptorForType().findFieldByName("cancel_reason");
          var why = cancelled == null ? "" : (String) message.getField(cancelled);
          write(request, decision(why.isEmpty() ? Status.OK : Status.UNKNOWN, why), why);
        }
      }
    }
  }

  /// Whether a response of a stream belongs to a request. Events of a watch do not.
  private static boolean answers(Message message) {
    var type = message.getDescriptorForType();
    var created = type.findFieldByName("created");
    var cancelled = type.findFieldByName("canceled");
    return created == null
        || cancelled == null
        || (boolean) message.getField(created)
        || (boolean) message.getField(cancelled);
  }

  /// The server ended the call with `status`.
  public synchronized void closed(Status status) {
    var why =
        status.getDescription() == null
            ? ""
            : ErrorTexts.withoutValues(spec.name(), status.getDescription());
    if (open.isEmpty() && !answered && !status.isOk()) {
      write(null, decision(status, why), why);
    }
    for (var request = open.poll(); request != null; request = open.poll()) {
      write(request, decision(status, why), status.isOk() ? "" : status.getCode() + ": " + why);
    }
  }

  /// The client ended the call. Requests without a response may have been executed.
  public synchronized void cancelled() {
    if (answered && call.getMethodDescriptor().getType().serverSendsOneMessage()) {
      // A local caller may release the call between its only response and its status.
      closed(Status.OK);
    }
    for (var request = open.poll(); request != null; request = open.poll()) {
      write(request, "failed", "the client ended the call; the outcome is unknown");
    }
  }

  private static String decision(Status status, String why) {
    if (status.isOk()) {
      return "permitted";
    }
    boolean denied =
        status.getCode() == Status.Code.PERMISSION_DENIED
            || status.getCode() == Status.Code.UNAUTHENTICATED
            || DENIALS.stream().anyMatch(code -> ErrorStatuses.mentions(why, code));
    return denied ? "denied" : "failed";
  }

  /// @param request the request of the call, or null if none has arrived
  private void write(@Nullable Request request, String decision, String error) {
    boolean writes = request == null ? spec.effect() == MethodSpec.Effect.WRITES : request.writes();
    boolean wanted =
        switch (log.scope()) {
          case ALL -> true;
          case WRITES -> writes || decision.equals("denied");
          case DENIED -> decision.equals("denied");
        };
    // The outer call has an entry here, and the serving member writes one for the inner call.
    if (!wanted || (passedOn && outer != null)) {
      return;
    }
    if (request == null) {
      log.add(outcome(origin(keyspace), decision, error));
      return;
    }
    var parts = request.parts();
    int number = 0;
    for (var part : parts.entrySet()) {
      var entry = origin(part.getKey());
      if (parts.size() > 1) {
        entry.number("part", ++number).number("parts", parts.size());
      }
      part.getValue().writeTo(entry);
      log.add(outcome(entry, decision, error));
    }
  }

  /// Begins the entry about the part of the call in a keyspace.
  private AuditJson origin(String part) {
    var entry =
        new AuditJson()
            .text("user", users.of(part))
            .text("certificate", Objects.requireNonNullElse(ClientCertificate.commonName(call), ""))
            .text("address", PassedClient.addressOf(call));
    boolean selected = part.equals(keyspace);
    if (!part.equals(DEFAULT)) {
      entry.text("keyspace", selected ? place : part);
    }
    entry.text("rpc", method);
    if (!selected) {
      entry.text("selected", place);
    } else if (byClusterRoot && !users.of(part).isEmpty()) {
      entry.raw("clusterRoot", "true");
    }
    var client = PassedClient.of(call);
    if (client != null) {
      entry.text("passedBy", Long.toHexString(client.member()));
    }
    return passedOn ? entry.raw("passedOn", "true") : entry;
  }

  private AuditJson outcome(AuditJson entry, String decision, String error) {
    entry.text("decision", decision);
    if (!error.isEmpty()) {
      entry.text("error", error);
    }
    return revision > 0 ? entry.number("revision", revision) : entry;
  }
}
