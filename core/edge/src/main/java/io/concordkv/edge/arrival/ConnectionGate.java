package io.concordkv.edge.arrival;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.FileUse;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.clients.ClientConnections;
import io.concordkv.tls.context.RefusalLog;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps the connections of all ports for clients within the budgets of files and memory. A
/// connection counts from its acceptance, before any handshake, until it is closed. One beyond a
/// limit is closed at once, so that its client can try another member.
///
/// The ports for probes and metrics have a few connections of their own: the member stays
/// observable while clients hold all others.
public final class ConnectionGate {
  /// The heap for a connection with one small request: about twice that of an idle one. Its buffer
  /// for an incomplete frame is direct memory, whose limit is the size of the heap.
  private static final int PLAIN_BYTES = 12 << 10;

  /// Adds the state of TLS: heap with the JDK, or about 10 KiB of native memory with BoringSSL.
  private static final int TLS_BYTES = PLAIN_BYTES + (12 << 10);

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionGate.class);

  private final FileBudget files;
  private final MemoryBudget memory;
  private final ClientConnections open;
  private final RefusalLog refusals = new RefusalLog(LOG::warn);

  /// @param open lists the admitted connections
  public ConnectionGate(FileBudget files, MemoryBudget memory, ClientConnections open) {
    this.open = open;
    this.files = files;
    this.memory = memory;
  }

  /// Creates listeners whose connections pass this gate.
  ///
  /// @param secure whether they may use TLS
  /// @param probes whether they are for probes and metrics only
  public ChannelFactory<ServerChannel> listeners(
      Class<? extends ServerChannel> type, boolean secure, boolean probes) {
    var plain = new ReflectiveChannelFactory<ServerChannel>(type);
    return () -> {
      var listener = plain.newChannel();
      listener.pipeline().addLast(new Admission(secure ? TLS_BYTES : PLAIN_BYTES, probes));
      return listener;
    };
  }

  private final class Admission extends ChannelInboundHandlerAdapter {
    private final int bytes;
    private final boolean probes;

    Admission(int bytes, boolean probes) {
      this.bytes = bytes;
      this.probes = probes;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
      var connection = (Channel) accepted;
      if (probes && files.tryReserve(FileUse.PROBES)) {
        memory.charge(MemoryUse.CONNECTIONS, bytes);
        admit(context, connection, FileUse.PROBES);
      } else if (!files.tryReserve(FileUse.CLIENTS)) {
        refuse(context, connection, files.refusal(FileUse.CLIENTS));
      } else if (memory.tryReserve(MemoryUse.CONNECTIONS, bytes)) {
        admit(context, connection, FileUse.CLIENTS);
      } else {
        files.release(FileUse.CLIENTS);
        refuse(
            context,
            connection,
            ("%d connections have reached the memory limit for connections. Close unused"
                    + " connections, or raise it with CONCORD_SERVER_JAVA_OPTS=-Xmx...")
                .formatted(files.used(FileUse.CLIENTS)));
      }
    }

    private void admit(ChannelHandlerContext context, Channel connection, FileUse use) {
      var _ =
          connection
              .closeFuture()
              .addListener(_ -> {
                files.release(use);
                memory.release(MemoryUse.CONNECTIONS, bytes);
              });
      open.add(connection);
      context.fireChannelRead(connection);
    }

    private void refuse(ChannelHandlerContext context, Channel connection, String reason) {
      refusals.report(
          "rejected client=%s address=%s reason=\"%s\""
              .formatted(connection.remoteAddress(), context.channel().localAddress(), reason));
      // No event loop has the connection yet, so no other way closes it.
      connection.unsafe().closeForcibly();
    }
  }
}
