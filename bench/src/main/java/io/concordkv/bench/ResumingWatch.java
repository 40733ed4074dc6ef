package io.concordkv.bench;

import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import java.util.List;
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
    ClientWatches.decoded(
            response ->
                response.getEventsList().forEach(event -> receive(event.getKv().getModRevision())),
            _ -> resume())
        .open(channels.connected(turn++), List.of(create.build()));
  }

  private void resume() {
    if (!stopped) {
      var _ = channels.loop().schedule(this::start, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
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
