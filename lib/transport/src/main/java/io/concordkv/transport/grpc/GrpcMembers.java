package io.concordkv.transport.grpc;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.tls.context.TlsContext;
import io.concordkv.transport.peer.Roster;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Asks a node for the list of members, before this node is a member.
public final class GrpcMembers extends ClientCall.Listener<Bytes> {
  private final CompletableFuture<Bytes> answer = new CompletableFuture<>();

  private GrpcMembers() {}

  /// Asks the node at `address` for a path of its peer port. Blocks for at most `patience`.
  public static Roster.Page ask(
      InetSocketAddress address, Duration patience, @Nullable TlsContext tls, String path)
      throws IOException {
    var found =
        address.isUnresolved()
            ? new InetSocketAddress(address.getHostString(), address.getPort())
            : address;
    if (found.isUnresolved()) {
      throw new IOException("unknown host");
    }
    var channel =
        SecureGrpc.channel(found, tls).maxInboundMetadataSize(GrpcWire.MAX_HEADER_BYTES).build();
    try {
      var listener = new GrpcMembers();
      var options = CallOptions.DEFAULT.withDeadlineAfter(patience.toNanos(), TimeUnit.NANOSECONDS);
      var call = channel.newCall(RawMessages.MEMBERS, options);
      call.start(listener, new Metadata());
      call.request(2);
      call.sendMessage(path.equals("/members") ? Bytes.EMPTY : Bytes.of(path));
      call.halfClose();
      var in = new ByteReader(listener.answer.join());
      return Roster.Page.withoutProbes(in.u64(), in.rest().toUtf8());
    } catch (CompletionException | CorruptionError e) {
      throw new IOException(e.getCause() == null ? e.getMessage() : e.getCause().getMessage(), e);
    } finally {
      channel.shutdownNow();
    }
  }

  @Override
  public void onMessage(Bytes message) {
    answer.complete(message);
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    answer.completeExceptionally(new IOException(GrpcLine.reason(status)));
  }
}
