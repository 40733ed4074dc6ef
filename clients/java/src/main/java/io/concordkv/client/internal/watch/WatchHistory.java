package io.concordkv.client.internal.watch;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.scan.CursorText;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/// The history of a keyspace, as far as a watch has seen it. In another history, the position of
/// the watch has no meaning.
public final class WatchHistory {
  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("concord-history", Metadata.ASCII_STRING_MARSHALLER);

  /// Empty until a member names it. Etcd never does.
  private volatile String id = "";

  /// 0 before the first response, and for a watch over shards.
  private long cluster;

  /// The highest revision that a member has reported.
  private long revision;

  /// The revision of a stored cursor, until the keyspace is known to have reached it; else 0.
  private long expected;

  /// The state of a member that does not lag.
  ///
  /// @param named the id of its history, or an empty string if it names none
  public record Latest(String named, ResponseHeader header) {}

  /// Makes a linearizable read that any user of a watch from `key` on may make.
  public static CompletableFuture<Latest> latest(
      ClientCall<RangeRequest, RangeResponse> call, ByteString key) {
    var latest = new CompletableFuture<Latest>();
    call.start(
        new ClientCall.Listener<>() {
          private String history = "";

          @Override
          public void onHeaders(Metadata headers) {
            history = named(headers);
          }

          @Override
          public void onMessage(RangeResponse answer) {
            latest.complete(new Latest(history, answer.getHeader()));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            latest.completeExceptionally(status.asRuntimeException(trailers));
          }
        },
        new Metadata());
    call.request(1);
    var first = key.isEmpty() ? ByteString.copyFrom(new byte[1]) : key;
    call.sendMessage(RangeRequest.newBuilder().setKey(first).setCountOnly(true).build());
    call.halfClose();
    return latest;
  }

  /// The id of the history in the headers of a response, or an empty string if they have none.
  public static String named(Metadata headers) {
    return Objects.requireNonNullElse(headers.get(HEADER), "");
  }

  /// Requires that the keyspace has the history of a stored cursor, and has reached its revision.
  public void expect(CursorText.Revision reached) {
    expected = reached.number();
    id = reached.history();
  }

  /// The ID of the history, or empty if it is unknown. Any thread may call this.
  public String id() {
    return id;
  }

  /// Whether the latest state belongs to this history, and is no older than the earlier responses.
  /// A watch over shards has no revision in its responses, so it relies on this check of the
  /// expected one.
  public boolean confirm(Latest latest) {
    boolean fits = fits(latest.named(), latest.header());
    expected = fits ? 0 : expected;
    return fits;
  }

  /// Whether a response belongs to this history, and is no older than the earlier ones. The
  /// response of a member that lags may fail this check.
  public boolean fits(String named, ResponseHeader header) {
    boolean same =
        id.isEmpty() ? cluster == 0 || cluster == header.getClusterId() : id.equals(named);
    return same && header.getRevision() >= Math.max(revision, expected);
  }

  /// Takes note of a response on a connection that fits.
  public void note(String named, WatchResponse answer) {
    id = named;
    expected = 0;
    cluster = answer.getHeader().getClusterId();
    revision = Math.max(revision, answer.getHeader().getRevision());
  }
}
