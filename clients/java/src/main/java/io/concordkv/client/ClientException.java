package io.concordkv.client;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.failure.CounterTrailers;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.failure.FailureText;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/// The failure of a call. The types differ in the state of a write: after [Rejected] and
/// [Unreachable] it was not executed, after [OutcomeUnknown] it may have been. There are two
/// exceptions:
///
/// - A lease revocation or series append across shards can be partly applied before it is rejected.
/// - Some changes are safe to repeat, so they are retried like reads: opening or closing a [Lease],
///   creating an index, scheduling or recording a backup, and finalizing an upgrade. They never
///   throw [OutcomeUnknown], and may have been applied after [Overdue] or a temporary [Rejected].
public abstract sealed class ClientException extends RuntimeException {
  private ClientException(String message, Throwable cause) {
    super(message, cause);
  }

  /// The name of the error, such as `PERMISSION_DENIED`, or an empty string if it has none. Unlike
  /// the message, it is the same in all releases.
  public String errorName() {
    return ErrorNames.of(getCause());
  }

  /// A server refused the call, or a read lost its connection to each member that got it
  /// ([#isConnectionLost()]).
  public static final class Rejected extends ClientException {
    private static final Metadata.Key<String> LIMIT =
        Metadata.Key.of("concord-limit", Metadata.ASCII_STRING_MARSHALLER);

    private final Status.Code code;
    private final Endpoint endpoint;
    private final boolean connectionLost;
    private ByteString earlierResult = ByteString.EMPTY;

    Rejected(
        Status.Code code,
        String message,
        Endpoint endpoint,
        Throwable cause,
        boolean connectionLost) {
      super(message, cause);
      this.code = code;
      this.endpoint = endpoint;
      this.connectionLost = connectionLost;
    }

    static Rejected of(Status status, Endpoint endpoint) {
      return of(status.asRuntimeException(), endpoint);
    }

    static Rejected of(Throwable failure, Endpoint endpoint) {
      var status = Status.fromThrowable(failure);
      return new Rejected(status.getCode(), FailureText.of(status), endpoint, failure, false);
    }

    /// Returns the error that a member has replaced by a response with `earlierResult`.
    static Rejected alreadyCommitted(ByteString earlierResult, Endpoint endpoint) {
      var status =
          Status.FAILED_PRECONDITION.withDescription(
              "concordkv: a transaction with this idempotency key was committed before");
      var error = of(status.asRuntimeException(ErrorNames.trailers("ALREADY_COMMITTED")), endpoint);
      error.earlierResult = earlierResult;
      return error;
    }

    Rejected withAdvice(String advice) {
      var cause = Objects.requireNonNull(getCause());
      return new Rejected(code, getMessage() + ": " + advice, endpoint, cause, connectionLost);
    }

    /// Whether no member responded: the connection failed, and the message is that of the network.
    /// The call is safe to retry.
    public boolean isConnectionLost() {
      return connectionLost;
    }

    /// The limit that caused `etcdserver: too many requests`, with its values. Empty if the server
    /// named none.
    public Optional<String> limit() {
      return Optional.ofNullable(getCause())
          .map(Status::trailersFromThrowable)
          .map(trailers -> trailers.get(LIMIT));
    }

    /// For `ALREADY_COMMITTED`, the
    /// [result][io.concordkv.client.transaction.Transaction#setResult(ByteString)] of the run that
    /// has committed. Empty if that run has set none, and for other errors.
    public ByteString earlierResult() {
      return earlierResult;
    }

    /// For `OUT_OF_BOUNDS`, the key of the add. Empty for other errors.
    public Optional<ByteString> key() {
      return CounterTrailers.key(getCause());
    }

    /// For `OUT_OF_BOUNDS`, the time until [#key()] expires, if the member has reported it.
    public Optional<Duration> ttl() {
      return CounterTrailers.ttl(getCause());
    }

    /// The message with the limit. [#getMessage()] is the text of etcd, which programs compare.
    @Override
    public String getLocalizedMessage() {
      return getMessage() + limit().map(limit -> " (" + limit + ")").orElse("");
    }

    /// The gRPC status code. [#errorName()] distinguishes errors that share a code.
    public Status.Code code() {
      return code;
    }

    /// Whether the object of the call, such as a lease, does not exist.
    public boolean isNotFound() {
      return code == Status.Code.NOT_FOUND;
    }

    /// Whether the request itself is wrong.
    public boolean isInvalidArgument() {
      return code == Status.Code.INVALID_ARGUMENT;
    }

    /// Whether the server does not offer the call.
    public boolean isUnsupported() {
      return code == Status.Code.UNIMPLEMENTED;
    }

    /// Whether this member or keyspace cannot serve the call in its present state.
    public boolean isFailedPrecondition() {
      return code == Status.Code.FAILED_PRECONDITION;
    }

    /// Whether the same call may succeed later, because the cluster is overloaded or has no leader,
    /// because a connection was lost, or because a transaction met conflicts.
    public boolean isTemporary() {
      return code == Status.Code.UNAVAILABLE
          || code == Status.Code.ABORTED
          || connectionLost
          || limit().isPresent()
          || errorName().equals("TOO_MANY_REQUESTS");
    }

    /// The endpoint of the failed call. For an error that the client detected itself, this is its
    /// preferred endpoint.
    public Endpoint endpoint() {
      return endpoint;
    }
  }

  /// A watch needs a revision that is compacted, or belongs to another history. A read of a
  /// compacted revision throws [Rejected] with `COMPACTED` instead.
  public static final class Compacted extends ClientException {
    private static final String TEXT = "etcdserver: mvcc: required revision has been compacted";

    private final long revision;
    private final ResponseHeader header;
    private String name = "COMPACTED";

    /// @param reason the server's text for a watch over shards
    Compacted(String reason, String name) {
      this(
          reason.startsWith(TEXT) || !name.equals("COMPACTED") ? reason : TEXT + ": " + reason,
          WatchResponse.getDefaultInstance());
      this.name = name;
    }

    Compacted(WatchResponse last) {
      this(TEXT, last);
    }

    private Compacted(String message, WatchResponse last) {
      super(message, new CompactedAt(last.getCompactRevision()));
      this.revision = last.getCompactRevision();
      this.header = last.getHeader();
    }

    static Compacted otherHistory() {
      return new Compacted(
          TEXT + ": the keyspace has another history, as after a restore",
          WatchResponse.getDefaultInstance());
    }

    /// `COMPACTED`, or `FOREIGN_SNAPSHOT` for a cursor of another keyspace or range.
    @Override
    public String errorName() {
      return name;
    }

    /// The message with the next step. For `COMPACTED`, [#getMessage()] starts with etcd's text.
    @Override
    public String getLocalizedMessage() {
      return getMessage() + " (to miss no change, use scanSnapshot and watch().after)";
    }

    /// The oldest revision at which a watch can start. 0 in a sharded keyspace, and in another
    /// history: scan a snapshot of the range, and watch after it.
    public long revision() {
      return revision;
    }

    /// The header of the message that ended the watch. It is empty if [#revision()] is 0.
    public ResponseHeader header() {
      return header;
    }
  }

  /// No endpoint accepted a connection or responded, so the request was not sent.
  public static final class Unreachable extends ClientException {
    private final List<Failure> failures;

    Unreachable(List<Failure> failures, Throwable cause) {
      super(text(failures), cause);
      this.failures = List.copyOf(failures);
    }

    /// One failure per endpoint, in the order of the attempts.
    public List<Failure> failures() {
      return failures;
    }

    /// @param failures the failure of each tried member, at least one
    static Unreachable of(Map<MemberConnection, Status> failures) {
      var all = new ArrayList<Failure>();
      failures.forEach((member, status) ->
          all.add(new Failure(member.endpoint(), member.explain(reason(member, status)))));
      return new Unreachable(all, failures.values().iterator().next().asRuntimeException());
    }

    /// A server of another program may close a connection without TLS silently.
    private static String reason(MemberConnection member, Status status) {
      var text = FailureText.of(status);
      if (text.equals("connection closed") && !member.secure()) {
        text += " (if the server speaks TLS, use https://)";
      }
      return member.endpoint().unix()
          ? text.replace("http:", "unix:").replace("https:", "unixs:")
          : text;
    }

    /// Formats failures as `cannot reach A, B: connection refused; C: unknown host (3 endpoints
    /// tried, 0 answered)`.
    private static String text(List<Failure> failures) {
      var endpoints = new LinkedHashMap<String, List<String>>();
      for (var failure : failures) {
        endpoints
            .computeIfAbsent(failure.reason(), ignored -> new ArrayList<>())
            .add(failure.endpoint().toString());
      }
      var reasons = new StringJoiner("; ");
      endpoints.forEach((reason, which) -> reasons.add(String.join(", ", which) + ": " + reason));
      return "cannot reach "
          + reasons
          + " ("
          + (failures.size() == 1 ? "1 endpoint" : failures.size() + " endpoints")
          + " tried, 0 responded)";
    }
  }

  /// The write was sent, but no definite response arrived before its deadline, or the cluster can
  /// no longer tell its outcome. It may have been applied, or may still be applied later. Repeat it
  /// with its [#idempotencyKey()]. Without a key, repeat it only if it is idempotent or has a
  /// condition that prevents a second execution.
  public static final class OutcomeUnknown extends ClientException {
    private static final String CHECK = "; check before you repeat it";

    private final Endpoint endpoint;

    /// The message without its advice.
    private final String summary;

    private final String reason;
    private final @Nullable String key;

    OutcomeUnknown(String call, Endpoint endpoint, String reason, Throwable cause) {
      this(
          call + " at " + endpoint + " may or may not have been applied: " + reason,
          reason,
          null,
          endpoint,
          cause);
    }

    OutcomeUnknown(
        String summary, String reason, @Nullable String key, Endpoint endpoint, Throwable cause) {
      super(summary + (key == null ? "" : " (idempotency key " + key + ")") + CHECK, cause);
      this.summary = summary;
      this.reason = reason;
      this.key = key;
      this.endpoint = endpoint;
    }

    /// Returns this failure as that of a whole write.
    ///
    /// @param key the idempotency key, or null if the application cannot ask again
    /// @param resend the failure of a resent request, or null if there was none
    OutcomeUnknown of(@Nullable String key, @Nullable ClientException resend) {
      var later =
          resend == null
              ? reason
              : resend instanceof OutcomeUnknown lost ? lost.reason : resend.getMessage();
      var text = reason.equals(later) ? summary : summary + "; a resent request failed: " + later;
      var whole =
          new OutcomeUnknown(text, reason, key, endpoint, Objects.requireNonNull(getCause()));
      if (resend != null) {
        whole.addSuppressed(resend);
      }
      return whole;
    }

    /// The key with which the same call asks for the outcome: pass it to
    /// [KvClient#withIdempotencyKey], or to `transact`. It is empty for a transaction without a
    /// chosen key, and for calls that have no key, such as a lease grant.
    public Optional<String> idempotencyKey() {
      return Optional.ofNullable(key);
    }

    /// The endpoint to which the write was sent.
    public Endpoint endpoint() {
      return endpoint;
    }
  }

  /// A read, or a change that is safe to repeat, received no response within the call timeout. Or a
  /// transaction has reached its deadline, and has written nothing.
  public static final class Overdue extends ClientException {
    Overdue(String call, Endpoint endpoint, Duration timeout, String reason, Throwable cause) {
      super(
          call
              + " at "
              + endpoint
              + " got no response within "
              + timeout.toMillis()
              + " ms: "
              + reason,
          cause);
    }
  }

  /// Some puts of [KvClient#putAll] have failed. The others are committed. The cause is the first
  /// unknown outcome, or else the first failure.
  public static final class PutsFailed extends ClientException {
    private final List<ByteString> keys;
    private final List<PutResult> results;

    PutsFailed(List<ByteString> keys, List<PutResult> results, int failed, ClientException cause) {
      super(failed + " of " + results.size() + " puts have failed: " + cause.getMessage(), cause);
      this.keys = keys;
      this.results = results;
    }

    /// One result for each put, in the order of the puts.
    public List<PutResult> results() {
      return results;
    }

    /// The result of the last put of each key, by the key as UTF-8 text.
    public Map<String, PutResult> resultsByKey() {
      var byKey = new LinkedHashMap<String, PutResult>();
      for (int i = 0; i < keys.size(); i++) {
        byKey.put(keys.get(i).toStringUtf8(), results.get(i));
      }
      return byKey;
    }
  }

  /// The reason why one endpoint was unreachable.
  ///
  /// @param reason readable text such as `connection refused`
  public record Failure(Endpoint endpoint, String reason) {}

  private static final class CompactedAt extends RuntimeException {
    CompactedAt(long revision) {
      super("compacted at revision " + revision, null, false, false);
    }
  }
}
