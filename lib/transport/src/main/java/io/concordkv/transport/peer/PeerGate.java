package io.concordkv.transport.peer;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.FileUse;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.function.BiConsumer;

/// Keeps the connections of all peer ports within their part of the open files, from their
/// acceptance on. Owned by the thread of the [Sockets].
///
/// Anybody who reaches a port can open connections, but a member sends its hello at once. So at a
/// limit, the oldest connection without a hello is closed, and the new one gets its place.
@ChannelHandler.Sharable
final class PeerGate extends ChannelInboundHandlerAdapter {
  /// Limit of the connections without a hello. Each needs memory for its handshake.
  private static final int MAX_STRANGERS = 128;

  /// Limit of the bytes that they have sent together. The largest headers of one call fit.
  private static final long MAX_STRANGER_BYTES = 17 << 20;

  private final FileBudget files;
  private final BiConsumer<String, String> refusals;

  /// The connections without a hello, the oldest first.
  private final SequencedSet<Stranger> strangers = new LinkedHashSet<>();

  /// The bytes that all connections without an accepted hello have sent.
  private long strangerBytes;

  /// @param refusals receives the address and the reason of closed connections
  PeerGate(FileBudget files, BiConsumer<String, String> refusals) {
    this.files = files;
    this.refusals = refusals;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    var stranger = new Stranger((Channel) accepted);
    if (strangers.size() >= MAX_STRANGERS) {
      strangers.getFirst().close("the limit of " + MAX_STRANGERS + " handshakes is reached");
    }
    if (!files.tryReserve(FileUse.MEMBERS)) {
      if (strangers.isEmpty()) {
        refusals.accept(stranger.remote, files.refusal(FileUse.MEMBERS));
        stranger.channel.unsafe().closeForcibly();
        return;
      }
      strangers.getFirst().close(files.refusal(FileUse.MEMBERS));
      files.charge(FileUse.MEMBERS);
    }
    strangers.add(stranger);
    stranger.channel.pipeline().addFirst(stranger);
    var _ =
        stranger
            .channel
            .closeFuture()
            .addListener(_ -> {
              // Only the connection of a member can have moved to another thread.
              if (context.executor().inEventLoop()) {
                stranger.forget();
              }
              files.release(FileUse.MEMBERS);
            });
    context.fireChannelRead(accepted);
  }

  /// The hello of the connection from `remote` is accepted.
  void welcomed(String remote) {
    for (var stranger : List.copyOf(strangers)) {
      if (stranger.remote.equals(remote)) {
        stranger.forget();
        stranger.channel.pipeline().remove(stranger);
      }
    }
  }

  private final class Stranger extends ChannelInboundHandlerAdapter {
    private final Channel channel;
    private final String remote;
    private long bytes;

    Stranger(Channel channel) {
      this.channel = channel;
      remote = String.valueOf(channel.remoteAddress());
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (message instanceof ByteBuf in && strangers.contains(this)) {
        bytes += in.readableBytes();
        strangerBytes += in.readableBytes();
      }
      context.fireChannelRead(message);
      if (strangerBytes > MAX_STRANGER_BYTES) {
        Collections.max(strangers, Comparator.comparingLong(each -> each.bytes))
            .close("the limit of " + MAX_STRANGER_BYTES + " bytes before the hello is reached");
      }
    }

    void forget() {
      if (strangers.remove(this)) {
        strangerBytes -= bytes;
      }
    }

    /// Frees the file at once. The handlers of TLS and gRPC would wait for the other side.
    void close(String why) {
      forget();
      refusals.accept(remote, why);
      channel.unsafe().close(channel.newPromise());
    }
  }
}
