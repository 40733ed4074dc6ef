package io.concordkv.cli.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A watch without progress notifications that resumes as etcd's Go client does: after the last
/// event, or at the revision of a later response.
final class EtcdWatch implements AutoCloseable {
  private final ManagedChannel channel;
  private final PrefixRange range;

  /// An empty item is the end of a stream.
  private final BlockingQueue<Optional<WatchResponse>> responses = new LinkedBlockingQueue<>();

  private long revision;
  private int notifications;

  EtcdWatch(String address, String keyspace, PrefixRange range) throws InterruptedException {
    this.range = range;
    var headers = new Metadata();
    headers.put(Metadata.Key.of("concord-keyspace", Metadata.ASCII_STRING_MARSHALLER), keyspace);
    channel =
        NettyChannelBuilder.forTarget(address)
            .usePlaintext()
            .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
            .build();
    connect();
    revision = take().orElseThrow().getHeader().getRevision();
  }

  private void connect() {
    var create =
        WatchCreateRequest.newBuilder()
            .setKey(range.key())
            .setRangeEnd(range.end())
            .setStartRevision(revision);
    WatchGrpc.newStub(channel)
        .withWaitForReady()
        .watch(
            new StreamObserver<>() {
              @Override
              public void onNext(WatchResponse response) {
                responses.add(Optional.of(response));
              }

              @Override
              public void onError(Throwable failure) {
                onCompleted();
              }

              @Override
              public void onCompleted() {
                responses.add(Optional.empty());
              }
            })
        .onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
  }

  private Optional<WatchResponse> take() throws InterruptedException {
    var next = responses.poll(TestCluster.READY.toSeconds(), TimeUnit.SECONDS);
    assertThat(next).isNotNull();
    next.ifPresent(response -> {
      assertThat(response.getCanceled() || response.getCompactRevision() > 0)
          .as("ended: %s", response)
          .isFalse();
      if (!response.getCreated() && response.getEventsCount() == 0) {
        revision = response.getHeader().getRevision();
        notifications++;
      }
    });
    return next;
  }

  String nextKey() throws InterruptedException {
    while (true) {
      var next = take();
      if (next.isEmpty()) {
        connect();
      } else if (next.get().getEventsCount() > 0) {
        var pair = next.get().getEvents(0).getKv();
        revision = pair.getModRevision() + 1;
        return pair.getKey().toStringUtf8();
      }
    }
  }

  /// The number of responses without events so far.
  int notifications() {
    return notifications;
  }

  int notificationsUntilEnd() throws InterruptedException {
    for (var next = take(); next.isPresent(); next = take()) {
      assertThat(next.get().getEventsList()).isEmpty();
    }
    return notifications;
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
