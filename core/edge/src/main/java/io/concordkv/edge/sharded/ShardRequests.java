package io.concordkv.edge.sharded;

import com.google.protobuf.MessageLite;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.local.CallGroup;
import io.concordkv.edge.local.LocalAnswers;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.local.OneAnswer;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v1.IdentifyRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The requests of one client call to the shards of a keyspace, with the headers and the connection
/// of the client. They end together with the call. Any thread may call it.
public final class ShardRequests {
  private final KeyspaceMethods methods;
  private final String keyspace;
  private final Metadata headers;
  private final Attributes connection;

  private final CallGroup calls = new CallGroup(Context.current());
  private final @Nullable Deadline deadline = Context.current().getDeadline();

  /// A shard has executed its request, but this member has no memory for the response.
  static final class ResponseDropped extends StatusException {
    private ResponseDropped(Status lack) {
      super(lack);
    }
  }

  /// Takes the failure of one shard. The other requests continue unless it throws.
  interface ShardFailures {
    void note(StatusException failure) throws StatusException;
  }

  /// The open request of a shard. Its methods block, so use them on a virtual thread.
  public static final class Answers<A> implements AutoCloseable {
    private final MethodDescriptor<?, A> method;
    private final AssembledAnswer.@Nullable Part part;
    private final LocalAnswers answers;

    private Answers(
        MethodDescriptor<?, A> method, AssembledAnswer.@Nullable Part part, LocalAnswers answers) {
      this.answers = answers;
      this.part = part;
      this.method = method;
    }

    /// Returns the next response, or throws the status of the request if it has ended.
    public A next() throws StatusException {
      var next = answers.next(method);
      if (part != null) {
        try {
          part.keep(next);
        } catch (ConcordException e) {
          throw new ResponseDropped(ErrorStatuses.of(e));
        }
      }
      return next;
    }

    /// Sends a further request of a stream. Returns at once.
    public void send(MessageLite request) {
      answers.send(request);
    }

    @Override
    public void close() {
      answers.close();
    }
  }

  /// Create it on the thread on which the call has arrived.
  ///
  /// @param headers those of the call
  /// @param connection that of the client
  public ShardRequests(
      KeyspaceMethods methods, String keyspace, Metadata headers, Attributes connection) {
    this.methods = methods;
    this.keyspace = keyspace;
    this.headers = headers;
    this.connection = connection;
  }

  /// A copy, because methods add headers.
  private Metadata headers() {
    var copy = new Metadata();
    copy.merge(headers);
    return copy;
  }

  /// Sends a request with one response. Returns at once.
  public <A> void pass(
      long shard,
      MethodDescriptor<?, A> method,
      MessageLite request,
      Consumer<A> done,
      Consumer<Status> failed) {
    pass(shard, method, request, new OneAnswer<>(done, failed));
  }

  /// Sends a request whose one response goes to `answer`. Returns at once.
  public <A> void pass(
      long shard, MethodDescriptor<?, A> method, MessageLite request, OneAnswer<A> answer) {
    methods.find(
        ShardName.of(keyspace, shard),
        found -> calls.send(found, method, headers(), connection, request, answer),
        refused -> answer.closed(ErrorStatuses.of(refused), () -> {}));
  }

  /// Sends a request and returns without its responses. Close the result.
  public <A> Answers<A> start(long shard, MethodDescriptor<?, A> method, MessageLite request)
      throws StatusException {
    return start(ShardName.of(keyspace, shard), method, request, null);
  }

  /// Sends a request for a part of an assembled response, and returns without its responses. Close
  /// the result.
  <A> Answers<A> start(
      long shard, MethodDescriptor<?, A> method, MessageLite request, AssembledAnswer.Part part)
      throws StatusException {
    return start(ShardName.of(keyspace, shard), method, request, part);
  }

  /// Opens a watch stream that reports positions. Close the result.
  Answers<WatchResponse> watch(long shard) throws StatusException {
    var method = WatchGrpc.getWatchMethod();
    var sent = headers();
    sent.put(ShardWatches.POSITIONS, "");
    var found = find(ShardName.of(keyspace, shard));
    return new Answers<>(method, null, calls.open(found, method, sent, connection, null));
  }

  /// Sends a request to the whole keyspace, which finds its shards, and waits for the response.
  public <A> A callKeyspace(
      MethodDescriptor<?, A> method, MessageLite request, AssembledAnswer.Part part)
      throws StatusException {
    try (var answer = start(keyspace, method, request, part)) {
      return answer.next();
    }
  }

  /// Fails if the client may no longer use the keyspace.
  void checkAccess() throws StatusException {
    var request = IdentifyRequest.getDefaultInstance();
    try (var answer = start(keyspace, StoreGrpc.getIdentifyMethod(), request, null)) {
      var _ = answer.next();
    }
  }

  private <A> Answers<A> start(
      String name,
      MethodDescriptor<?, A> method,
      MessageLite request,
      AssembledAnswer.@Nullable Part part)
      throws StatusException {
    var attributes = part == null ? connection : part.with(connection);
    return new Answers<>(
        method, part, calls.open(find(name), method, headers(), attributes, request));
  }

  /// Sends the same request to several shards, and returns their small responses in this order.
  /// Blocks, so use it on a virtual thread.
  public <A> List<A> all(List<Long> shards, MethodDescriptor<?, A> method, MessageLite request)
      throws StatusException {
    return all(shards, method, request, null);
  }

  /// Sends the same request to several shards, and returns their responses in this order. They
  /// count in `memory`. Blocks, so use it on a virtual thread.
  <A> List<A> all(
      List<Long> shards,
      MethodDescriptor<?, A> method,
      MessageLite request,
      @Nullable AssembledAnswer memory)
      throws StatusException {
    var sent = new ArrayList<Answers<A>>(shards.size());
    try {
      for (long shard : shards) {
        var part = memory == null ? null : memory.part();
        sent.add(start(ShardName.of(keyspace, shard), method, request, part));
      }
      var answers = new ArrayList<A>(shards.size());
      for (var each : sent) {
        answers.add(each.next());
      }
      return answers;
    } finally {
      sent.forEach(Answers::close);
    }
  }

  /// Work that finds its shards itself.
  public interface Attempt<T> {
    T run() throws StatusException;
  }

  /// Runs `attempt` again while one of its shards is being split. Blocks.
  public <T> T acrossSplits(Attempt<T> attempt) throws StatusException {
    var retries = new SplitRetries(this);
    while (true) {
      try {
        return attempt.run();
      } catch (StatusException e) {
        retries.await(e.getStatus());
      }
    }
  }

  /// The descendants of a split shard that may have keys of `span`; none if it is not split.
  List<ShardDescriptor> successors(long shard, Span span) {
    return methods.successors(shard, span);
  }

  /// The shard, or all its descendants if it is split.
  List<Long> present(long shard) {
    var found = successors(shard, Span.prefix(Bytes.EMPTY));
    return found.isEmpty() ? List.of(shard) : found.stream().map(ShardDescriptor::id).toList();
  }

  /// Executes a request once in each shard, or in its descendants. The responses have any order.
  <A> List<A> each(
      List<Long> shards, MethodDescriptor<?, A> method, MessageLite request, AssembledAnswer memory)
      throws StatusException {
    return each(
        shards,
        method,
        request,
        memory,
        failure -> {
          throw failure;
        });
  }

  /// Executes a request once in each shard, or in its descendants. The responses have any order,
  /// and lack the shards whose failures `failures` has taken.
  <A> List<A> each(
      List<Long> shards,
      MethodDescriptor<?, A> method,
      MessageLite request,
      AssembledAnswer memory,
      ShardFailures failures)
      throws StatusException {
    var answers = new ArrayList<A>();
    var retries = new SplitRetries(this);
    var left = shards;
    while (true) {
      var refused =
          round(
              left.stream().map(this::present).flatMap(List::stream).toList(),
              method,
              request,
              memory,
              answers,
              failures);
      if (refused.isEmpty()) {
        return answers;
      }
      left = List.copyOf(refused.keySet());
      retries.await(refused.firstEntry().getValue());
    }
  }

  /// Returns the refusals of the shards that have not executed the request, as during a split.
  private <A> SequencedMap<Long, Status> round(
      List<Long> shards,
      MethodDescriptor<?, A> method,
      MessageLite request,
      AssembledAnswer memory,
      List<A> answers,
      ShardFailures failures)
      throws StatusException {
    var sent = new LinkedHashMap<Long, Answers<A>>();
    var refused = new LinkedHashMap<Long, Status>();
    try {
      for (long shard : shards) {
        noteRefusal(
            shard,
            refused,
            failures,
            () -> sent.put(shard, start(shard, method, request, memory.part())) == null);
      }
      for (var each : sent.entrySet()) {
        noteRefusal(each.getKey(), refused, failures, () -> answers.add(each.getValue().next()));
      }
      return refused;
    } finally {
      sent.values().forEach(Answers::close);
    }
  }

  private static void noteRefusal(
      long shard, Map<Long, Status> refused, ShardFailures failures, Attempt<Boolean> attempt)
      throws StatusException {
    try {
      var _ = attempt.run();
    } catch (StatusException e) {
      if (SplitRetries.isRefusal(e.getStatus())) {
        refused.put(shard, e.getStatus());
      } else {
        failures.note(e);
      }
    }
  }

  private LocalMethods find(String name) throws StatusException {
    var methods = new CompletableFuture<LocalMethods>();
    this.methods.find(
        name,
        methods::complete,
        refused -> methods.completeExceptionally(ErrorStatuses.of(refused).asException()));
    try {
      return methods.get();
    } catch (ExecutionException e) {
      throw Status.fromThrowable(e).asException();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asException();
    }
  }

  /// The time until the client's deadline, or [Long#MAX_VALUE] if it has none.
  long remainingNanos() {
    return deadline == null ? Long.MAX_VALUE : deadline.timeRemaining(TimeUnit.NANOSECONDS);
  }

  /// Whether [#end] was called.
  public boolean ended() {
    return calls.ended();
  }

  /// Ends all requests, and lets further ones fail with `why`.
  public void end(Status why) {
    calls.end(why);
  }
}
