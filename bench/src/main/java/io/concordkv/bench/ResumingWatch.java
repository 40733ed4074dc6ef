package io.concordkv.bench;

import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.TimeUnit;

/// Watches a range, and resumes at another member when its stream ends. Every revision must change
/// one key of the range; a gap counts as a failure.
final class ResumingWatch implements ClientLoad {
  private static final long RETRY_MILLIS = 25;

  private final ClientChannels channels;
  private final AnswerCounter tally;
  private final WatchCreateRequest.Builder create;
  private int turn;
  private boolean stopped;

  /// @param create has the start revision
  ResumingWatch(ClientChannels channels, AnswerCounter tally, WatchCreateRequest create) {
    this.channels = channels;
    this.tally = tally;
    this.create = create.toBuilder();
  }

  @Override
  public void start() {
    var call = channels.connected(turn++).newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(WatchResponse response) {
            call.request(1);
            response.getEventsList().forEach(event -> receive(event.getKv().getModRevision()));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (!stopped) {
              var _ =
                  channels
                      .loop()
                      .schedule(ResumingWatch.this::start, RETRY_MILLIS, TimeUnit.MILLISECONDS);
            }
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
  }

  private void receive(long revision) {
    if (revision != create.getStartRevision()) {
      tally.failed(
          "a watch expected revision %d, but got %d"
              .formatted(create.getStartRevision(), revision));
    }
    create.setStartRevision(revision + 1);
  }

  boolean hasSeen(long revision) {
    return create.getStartRevision() > revision;
  }

  /// The stream ends with its connection.
  @Override
  public void stop() {
    stopped = true;
  }

  @Override
  public boolean idle() {
    return true;
  }
}
