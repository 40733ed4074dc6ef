package io.concordkv.client.index;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.text.Utf8Text;
import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.proto.v1.AggregateResponse;
import io.concordkv.proto.v1.CreateIndexRequest;
import io.concordkv.proto.v1.DropIndexRequest;
import io.concordkv.proto.v1.IndexDeclaration;
import io.concordkv.proto.v1.IndexField;
import io.concordkv.proto.v1.IndexStatus;
import io.concordkv.proto.v1.IndexesGrpc;
import io.concordkv.proto.v1.ListIndexesRequest;
import io.concordkv.proto.v1.ListIndexesResponse;
import io.concordkv.proto.v1.RebuildIndexRequest;
import io.concordkv.proto.v1.SearchHit;
import io.concordkv.proto.v1.SearchResponse;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// One index of the client's keyspace. A query sees all acknowledged writes, and only the keys that
/// the user may read.
///
/// A failed call throws a [io.concordkv.client.ClientException]. After
/// [io.concordkv.client.ClientException.OutcomeUnknown], a change may have been applied: check the
/// current state before you retry.
public final class IndexClient {
  private static final int PAGE_HITS = 500;
  private static final long POLL_MILLIS = 100;

  private final Calls calls;
  private final String name;

  /// Internal: the connection that `ConcordClient` provides.
  public interface Calls {
    /// Sends a request and waits for its response.
    ///
    /// @param repeatable whether several members may execute the call
    /// @param local whether a member without a leader can respond
    <Q, A> A call(MethodDescriptor<Q, A> method, Q request, boolean repeatable, boolean local);
  }

  /// Internal: applications call `ConcordClient.index`.
  public IndexClient(Calls calls, String name) {
    this.calls = calls;
    this.name = name;
  }

  /// Declares the index over the keys with `prefix`, and waits until it is ready. It needs the role
  /// `root`. Repeating an equal declaration changes nothing.
  ///
  /// @param fields from [IndexFields]
  public IndexStatus create(String prefix, IndexField... fields) {
    declare(Utf8Text.encode(prefix), List.of(fields));
    return awaitReady(status -> {});
  }

  /// [Declares the index][#create] over the keys with `prefix`, and returns without waiting until
  /// it is ready.
  public void declare(ByteString prefix, List<IndexField> fields) {
    var index = IndexDeclaration.newBuilder().setName(name).setPrefix(prefix).addAllFields(fields);
    calls.call(
        IndexesGrpc.getCreateMethod(),
        CreateIndexRequest.newBuilder().setIndex(index).build(),
        true,
        false);
  }

  /// Waits until the index is built, and reports its progress.
  ///
  /// @throws IllegalStateException if a problem, such as a full disk, stops it for 10 seconds
  /// @throws CancellationException if the thread is interrupted
  public IndexStatus awaitReady(Consumer<IndexStatus> progress) {
    long troubledMillis = 0;
    long mostKeys = 0;
    while (true) {
      var status = describe().getStatus();
      progress.accept(status);
      if (status.getReady()) {
        return status;
      }
      troubledMillis =
          status.getProblem().isEmpty() || status.getIndexedKeys() > mostKeys
              ? 0
              : troubledMillis + POLL_MILLIS;
      mostKeys = Math.max(mostKeys, status.getIndexedKeys());
      if (troubledMillis >= TimeUnit.SECONDS.toMillis(10)) {
        throw new IllegalStateException(
            "the index is declared, but its build waits: " + status.getProblem());
      }
      ClientThreads.pause(POLL_MILLIS);
    }
  }

  /// The declaration and the status.
  public ListIndexesResponse describe() {
    return describe(false);
  }

  /// Returns the declaration and the build status.
  ///
  /// @param serializable whether a member responds from its own state, without a quorum
  public ListIndexesResponse describe(boolean serializable) {
    var request = ListIndexesRequest.newBuilder().setName(name).setSerializable(serializable);
    return calls.call(IndexesGrpc.getListMethod(), request.build(), true, serializable);
  }

  /// Lets all members build the index again. Queries fail until it is ready.
  public void rebuild() {
    calls.call(
        IndexesGrpc.getRebuildMethod(),
        RebuildIndexRequest.newBuilder().setName(name).build(),
        false,
        false);
  }

  /// Deletes the index. The keys stay.
  public void drop() {
    calls.call(
        IndexesGrpc.getDropMethod(),
        DropIndexRequest.newBuilder().setName(name).build(),
        false,
        false);
  }

  /// Returns one page of hits. [IndexSearch#after] requests the next one.
  ///
  /// @throws io.concordkv.client.ClientException.Rejected with `INDEX_NOT_FOUND`, `INDEX_NOT_READY`
  ///   or `BAD_QUERY`
  public SearchResponse search(IndexSearch search) {
    var request = search.request().toBuilder();
    boolean local = request.getQueryBuilder().setIndex(name).getSerializable();
    return calls.call(IndexesGrpc.getSearchMethod(), request.build(), true, local);
  }

  /// All hits; by key, unless the search has an order. It reads pages of the search's limit as the
  /// stream is consumed. Each page is a query of its own.
  public Stream<SearchHit> searchAll(IndexSearch search) {
    var ordered = search.request().getOrderCount() == 0 ? search.orderBy("$key") : search;
    var paged = search.request().getLimit() == 0 ? ordered.limit(PAGE_HITS) : ordered;
    return Stream.iterate(
            Optional.of(search(paged)),
            Optional::isPresent,
            last ->
                last.filter(page -> !page.getNext().isEmpty())
                    .map(page -> search(paged.after(page))))
        .flatMap(page -> page.orElseThrow().getHitsList().stream());
  }

  /// Returns one row of measures per group. It fails as [#search] does.
  public AggregateResponse aggregate(IndexAggregation aggregation) {
    var request = aggregation.request().toBuilder();
    boolean local = request.getQueryBuilder().setIndex(name).getSerializable();
    return calls.call(IndexesGrpc.getAggregateMethod(), request.build(), true, local);
  }
}
