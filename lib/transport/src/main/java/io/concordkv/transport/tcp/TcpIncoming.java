package io.concordkv.transport.tcp;

import io.concordkv.base.Bytes;
import io.concordkv.tls.context.TlsFailure;
import io.concordkv.transport.peer.Accepted;
import io.concordkv.transport.peer.Handshake;
import io.concordkv.transport.peer.Incoming;
import io.concordkv.transport.peer.Line;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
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
  private final Predicate<List<InetSocketAddress>> permitsReverse;

  /// The admitted connection, or null.
  private @Nullable Incoming incoming;

  /// Whether the hello was accepted, so that further bytes are frames.
  private boolean greeted;

  /// Whether the connection is closing. Further bytes are discarded.
  private boolean over;

  private TcpIncoming(Channel channel, Predicate<List<InetSocketAddress>> permitsReverse) {
    this.channel = channel;
    this.permitsReverse = permitsReverse;
  }

  /// @param permitsReverse whether the connection may carry frames to a peer with these addresses
  static void start(
      Channel channel, Accepted accepted, Predicate<List<InetSocketAddress>> permitsReverse) {
    var source = new TcpIncoming(channel, permitsReverse);
    source.incoming = accepted.admit(source);
    if (source.incoming == null) {
      channel.close();
    } else {
      channel.pipeline().addLast(source);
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
      incoming.writable();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    super.channelInactive(context);
    if (incoming != null) {
      incoming.handOver();
      incoming.gone();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause.getCause() instanceof SSLException && incoming != null) {
      incoming.refuse(TlsFailure.reason(cause));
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
    return permitsReverse.test(peer) ? new TcpSender(channel) : null;
  }

  @Override
  public String remote() {
    return String.valueOf(channel.remoteAddress());
  }
}
