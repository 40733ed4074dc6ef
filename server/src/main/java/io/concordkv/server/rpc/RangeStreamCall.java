package io.concordkv.server.rpc;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.CallEnd;
import io.concordkv.edge.call.LongCall;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.KvAnswers;
import io.concordkv.edge.wire.KvRequests;
import io.concordkv.edge.wire.RequestChecks;
import io.concordkv.edge.wire.StreamedRanges;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Reply;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeStreamResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/// Reads a range page by page and sends each page as a message. All pages have the revision of the
/// first one. Only the last page has the header, the count and the `more` flag, so that the merged
/// pages equal the response of `Range`.
///
/// It reads a page after the previous one is sent, so a slow client occupies the memory of one
/// page.
final class RangeStreamCall extends LongCall<RangeRequest, RangeStreamResponse>
    implements Reply<Answer<Result.Ranged>> {
  private static final int FIRST_PAGE = 10;
  private static final int LARGEST_PAGE = 10_000;

  /// Limit of a page with more than one key.
  private static final int PAGE_BYTES = 1 << 20;

  private final EtcdStore store;
  private final CallEnd end;
  private @Nullable RangeRequest request;

  private RangeQuery query = RangeQuery.of(Span.of(Bytes.EMPTY));
  private boolean serializable;
  private long left;
  private long pageSize = FIRST_PAGE;
  private long total;
  private @Nullable ResponseHeader header;
  private boolean waiting;

  /// Releases the memory of the page that the client has not read.
  private Runnable sent = () -> {};

  private boolean closed;

  private volatile boolean ended;

  RangeStreamCall(
      ServerCall<ReceivedMessage<RangeRequest>, RangeStreamResponse> call,
      Metadata headers,
      EtcdStore store,
      OpenStreams streams) {
    super(call, headers, streams);
    this.store = store;
    end = new CallEnd(call);
  }

  /// A stopping server lets this call finish.
  @Override
  public boolean endless() {
    return false;
  }

  @Override
  protected void received(RangeRequest message) {
    request = message;
  }

  @Override
  public void onHalfClose() {
    if (request == null) {
      end(Status.INTERNAL.withDescription("Half-closed without a request"));
    } else if (!ended) {
      start(request);
    }
  }

  private void start(RangeRequest range) {
    try {
      RequestChecks.check(range);
    } catch (ConcordException e) {
      failed(e);
      return;
    }
    query = KvRequests.range(range);
    var refusal = StreamedRanges.refusal(query);
    if (refusal != null) {
      end(refusal);
    } else {
      serializable = range.getSerializable();
      left = query.limit() <= 0 ? Long.MAX_VALUE : query.limit();
      // Pages continue by key, so a response in another order is a single one.
      pageSize = query.target() == RangeQuery.SortTarget.KEY ? FIRST_PAGE : left;
      readPage();
    }
  }

  private void readPage() {
    var page = query.target() == RangeQuery.SortTarget.KEY ? query.page(PAGE_BYTES) : query;
    store.range(page.limit(Math.min(left, pageSize)), serializable, this);
  }

  @Override
  public synchronized void done(Answer<Result.Ranged> answer) {
    if (ended) {
      return;
    }
    var page = answer.value();
    if (header == null) {
      header = AnswerHeaders.at(answer.header(), page.revision());
      total = page.count();
      open();
    }
    left -= page.pairs().size();
    if (!page.more() || left == 0 || page.pairs().isEmpty()) {
      sendPage(header, new Result.Ranged(page.revision(), page.pairs(), page.more(), total));
      end(Status.OK);
      return;
    }
    sendPage(null, new Result.Ranged(page.revision(), page.pairs(), false, 0));
    continueBehind(page);
    resume();
  }

  @Override
  public void failed(ConcordException error) {
    end(ErrorStatuses.of(error));
  }

  @Override
  public Caller caller() {
    return sender();
  }

  @Override
  public boolean cancelled() {
    return ended || end.reached();
  }

  @Override
  public void whenCancelled(Runnable task) {
    end.then(task);
  }

  @Override
  public void onCancel() {
    end(ErrorStatuses.of(ErrorCode.CANCELED));
    end.cancelled();
    onComplete();
  }

  @Override
  public synchronized void onComplete() {
    closed = true;
    sent.run();
  }

  @Override
  public synchronized void whenSent(Runnable task) {
    if (!closed && (waiting || ended)) {
      sent = task;
    } else {
      task.run();
    }
  }

  private void sendPage(@Nullable ResponseHeader header, Result.Ranged page) {
    var range = KvAnswers.range(ResponseHeader.getDefaultInstance(), page).toBuilder();
    if (header == null) {
      range.clearHeader();
    } else {
      range.setHeader(header);
    }
    boolean _ = send(RangeStreamResponse.newBuilder().setRangeResponse(range).build());
  }

  private void continueBehind(Result.Ranged page) {
    var largest = page.pairs().getLast().key();
    pageSize = Math.min(LARGEST_PAGE, 2L * page.pairs().size());
    long revision = query.revision() > 0 ? query.revision() : page.revision();
    query = rest(largest.successor()).at(revision);
    serializable = true;
  }

  private RangeQuery rest(Bytes from) {
    return new RangeQuery(
        new Span(from, query.span().end()),
        0,
        0,
        query.order(),
        query.target(),
        query.keysOnly(),
        query.countOnly(),
        0,
        0,
        0,
        0,
        0);
  }

  private synchronized void resume() {
    if (call().isReady()) {
      readPage();
    } else {
      waiting = true;
    }
  }

  @Override
  public synchronized void onReady() {
    if (waiting) {
      waiting = false;
      sent.run();
      readPage();
    }
  }

  @Override
  protected void ended() {
    ended = true;
  }
}
