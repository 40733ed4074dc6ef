package io.concordkv.transport.tcp;

import io.concordkv.base.Bytes;
import io.concordkv.tls.context.TlsFailure;
import io.concordkv.transport.Lane;
import io.concordkv.transport.peer.Accepted;
import io.concordkv.transport.peer.Handshake;
import io.concordkv.transport.peer.Incoming;
import io.concordkv.transport.peer.Line;
import io.concordkv.transport.peer.Sockets;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Predicate;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// Reads one accepted connection: a hello, then frames.
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes the connection
final class TcpIncoming extends ByteToMessageDecoder implements Incoming.Source {
  /// Offset of the address length in a hello.
  private static final int ADDRESS_LENGTH = 39;

  private final Channel channel;
  private final TcpSender sender;
  private final Sockets sockets;

  /// The thread of a data connection after the welcome, or null if it stays.
  private final @Nullable EventLoop dataLoop;

  private final Predicate<List<InetSocketAddress>> permitsReverse;

  /// The admitted connection, or null.
  private @Nullable Incoming incoming;

  /// Whether the hello was accepted, so that further bytes are frames.
  private boolean greeted;

  /// Whether the connection is closing. Further bytes are discarded.
  private volatile boolean over;

  /// @param permitsReverse whether the connection may carry frames to a peer with these addresses
  TcpIncoming(
      Channel channel,
      Sockets sockets,
      @Nullable EventLoop dataLoop,
      Predicate<List<InetSocketAddress>> permitsReverse) {
    this.channel = channel;
    sender = new TcpSender(channel);
    this.sockets = sockets;
    this.dataLoop = dataLoop;
    this.permitsReverse = permitsReverse;
  }

  void start(Accepted accepted) {
    incoming = accepted.admit(this);
    if (incoming == null) {
      channel.close();
    } else {
      channel.pipeline().addLast(this);
    }
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    var to = incoming;
    if (over || to == null) {
      in.skipBytes(in.readableBytes());
    } else if (greeted) {
      var bytes = in.internalNioBuffer(in.readerIndex(), in.readableBytes());
      int before = bytes.position();
      to.read(bytes);
      in.skipBytes(bytes.position() - before);
    } else if (in.getByte(in.readerIndex()) == TlsFailure.FIRST_BYTE) {
      to.refuse(TlsFailure.UNEXPECTED_TLS);
    } else if (MembersEndpoint.asked(in)) {
      page(context, to, in);
    } else if (in.readableBytes() >= Handshake.HELLO_BYTES) {
      int bytes = Handshake.helloBytes(in.getUnsignedByte(in.readerIndex() + ADDRESS_LENGTH));
      if (in.readableBytes() >= bytes) {
        var words = new byte[bytes];
        in.readBytes(words);
        greet(context, to, Bytes.wrap(words));
      }
    }
  }

  private void page(ChannelHandlerContext context, Incoming to, ByteBuf in) {
    var path = MembersEndpoint.path(in);
    if (path != null) {
      over = true;
      context
          .writeAndFlush(Unpooled.wrappedBuffer(MembersEndpoint.answer(path, to.page())))
          .addListener(ChannelFutureListener.CLOSE);
    }
  }

  private void greet(ChannelHandlerContext context, Incoming to, Bytes words) {
    var answer = to.greet(words);
    greeted = answer == Handshake.Answer.WELCOME;
    over |= !greeted;
    if (answer != null) {
      var reply = Unpooled.wrappedBuffer(Handshake.write(answer).toByteBuffer());
      var sent = context.writeAndFlush(reply);
      if (!greeted) {
        sent.addListener(ChannelFutureListener.CLOSE);
      } else if (dataLoop != null && to.lane() == Lane.DATA) {
        sender.moveTo(dataLoop, () -> sockets.run(to::writable));
      }
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) throws Exception {
    super.channelReadComplete(context);
    if (incoming != null) {
      incoming.handOver();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (incoming != null) {
      sockets.run(incoming::writable);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    super.channelInactive(context);
    if (incoming != null) {
      incoming.handOver();
      sockets.run(incoming::gone);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    var to = incoming;
    if (cause.getCause() instanceof SSLException && to != null) {
      sockets.run(() -> to.refuse(TlsFailure.reason(cause)));
    }
    context.close();
  }

  @Override
  public void close() {
    over = true;
    channel.close();
  }

  @Override
  public void afterTls(Runnable task) {
    TcpWire.afterTls(channel, task);
  }

  @Override
  public void pause(boolean paused) {
    channel.config().setAutoRead(!paused);
  }

  @Override
  public @Nullable Line reverse(List<InetSocketAddress> peer) {
    return permitsReverse.test(peer) ? sender : null;
  }

  @Override
  public String remote() {
    return String.valueOf(channel.remoteAddress());
  }
}
