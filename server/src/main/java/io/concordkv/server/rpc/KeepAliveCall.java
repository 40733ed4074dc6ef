package io.concordkv.server.rpc;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.CallEnd;
import io.concordkv.edge.call.LongCall;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Reply;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;

/// A stream that renews leases, and responds in order. The next request is read when the previous
/// one gets a response and the transport can accept more data.
final class KeepAliveCall extends LongCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
  private final EtcdStore store;
  private final CallEnd end;
  private boolean asking;
  private boolean lastOneAsked;
  private boolean waiting;

  private KeepAliveCall(
      ServerCall<ReceivedMessage<LeaseKeepAliveRequest>, LeaseKeepAliveResponse> call,
      Metadata headers,
      EtcdStore store,
      OpenStreams streams) {
    super(call, headers, streams);
    end = new CallEnd(call);
    this.store = store;
  }

  static ServerCall.Listener<ReceivedMessage<LeaseKeepAliveRequest>> start(
      ServerCall<ReceivedMessage<LeaseKeepAliveRequest>, LeaseKeepAliveResponse> call,
      Metadata headers,
      EtcdStore store,
      OpenStreams streams) {
    var keepAlive = new KeepAliveCall(call, headers, store, streams);
    keepAlive.open();
    return keepAlive.begin();
  }

  @Override
  protected void received(LeaseKeepAliveRequest request) {
    synchronized (this) {
      asking = true;
    }
    store.keepAlive(request.getID(), new Renewal(request.getID()));
  }

  @Override
  public void onHalfClose() {
    boolean idle;
    synchronized (this) {
      lastOneAsked = true;
      idle = !asking;
    }
    if (idle) {
      end(Status.OK);
    }
  }

  @Override
  public synchronized void onReady() {
    if (waiting) {
      waiting = false;
      next();
    }
  }

  @Override
  public void onCancel() {
    end(ErrorStatuses.of(ErrorCode.CANCELED));
  }

  @Override
  protected void ended() {
    end.cancelled();
  }

  private final class Renewal implements Reply<Answer<Long>> {
    private final long lease;

    Renewal(long lease) {
      this.lease = lease;
    }

    @Override
    public void done(Answer<Long> answer) {
      var message =
          LeaseKeepAliveResponse.newBuilder()
              .setHeader(AnswerHeaders.of(answer.header()))
              .setID(lease)
              .setTTL(answer.value())
              .build();
      boolean last;
      synchronized (KeepAliveCall.this) {
        if (!send(message)) {
          return;
        }
        asking = false;
        last = lastOneAsked;
        waiting = !call().isReady();
        if (!last && !waiting) {
          next();
        }
      }
      if (last) {
        end(Status.OK);
      }
    }

    @Override
    public void failed(ConcordException error) {
      end(ErrorStatuses.of(error.code()));
    }

    @Override
    public Caller caller() {
      return sender();
    }

    @Override
    public boolean cancelled() {
      return end.reached();
    }

    @Override
    public void whenCancelled(Runnable task) {
      end.then(task);
    }
  }
}
