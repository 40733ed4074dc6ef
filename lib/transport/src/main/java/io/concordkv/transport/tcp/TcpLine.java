package io.concordkv.transport.tcp;

import io.concordkv.base.Bytes;
import io.concordkv.tls.TlsException;
import io.concordkv.tls.context.TlsFailure;
import io.concordkv.transport.Frame;
import io.concordkv.transport.peer.Handshake;
import io.concordkv.transport.peer.Line;
import io.concordkv.transport.peer.PeerTls;
import io.concordkv.transport.peer.Sockets;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An outgoing TCP connection: sends a hello, waits for the response, and then reads the frames of
/// the reverse direction.
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes the connection
final class TcpLine extends ByteToMessageDecoder implements Line {
  private final Channel channel;
  private final TcpSender sender;
  private final Handshake.Hello hello;
  private final Events events;
  private final Sockets sockets;

  /// The thread of the connection after the welcome, or null if it stays.
  private final @Nullable EventLoop loop;

  /// Whether the peer has accepted the hello.
  private boolean opened;

  /// Whether this node has closed the connection, so that its end is no failure.
  private volatile boolean closedHere;

  /// The reason why the connection has failed, or empty.
  private String problem = "";

  private TcpLine(
      Channel channel,
      Handshake.Hello hello,
      Events events,
      Sockets sockets,
      @Nullable EventLoop loop) {
    this.sockets = sockets;
    this.loop = loop;
    this.channel = channel;
    sender = new TcpSender(channel);
    this.hello = hello;
    this.events = events;
  }

  static Line dial(
      Bootstrap bootstrap,
      Sockets sockets,
      @Nullable EventLoop loop,
      InetSocketAddress address,
      PeerTls tls,
      Handshake.Hello hello,
      Events events) {
    var made = bootstrap.handler(new ChannelInboundHandlerAdapter()).register();
    var line = new TcpLine(made.channel(), hello, events, sockets, loop);
    if (made.cause() == null) {
      try {
        var secure = tls.dialing(address);
        if (secure != null) {
          made.channel().pipeline().addLast(secure.handler(made.channel()));
        }
      } catch (TlsException unusable) {
        made.channel().close();
        sockets.thread().execute(() -> events.ended(false, String.valueOf(unusable.getMessage())));
        return line;
      }
      made.channel().pipeline().addLast(line);
      made.channel().connect(address).addListener((ChannelFuture dialed) -> line.dialed(dialed));
    } else {
      sockets.thread().execute(() -> line.dialed(made));
    }
    return line;
  }

  private void dialed(ChannelFuture dialed) {
    if (!dialed.isSuccess()) {
      events.ended(false, closedHere ? "" : "cannot connect: " + dialed.cause().getMessage());
    }
  }

  @Override
  public boolean writable() {
    return sender.writable();
  }

  @Override
  public void write(List<Frame> frames, int bytes, Runnable gone) {
    sender.write(frames, bytes, gone);
  }

  @Override
  public void flush() {
    sender.flush();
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
  public void close() {
    closedHere = true;
    if (opened || channel.isRegistered()) {
      channel.close();
    }
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    context.writeAndFlush(Unpooled.wrappedBuffer(Handshake.write(hello).toByteBuffer()));
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (closedHere || !problem.isEmpty()) {
      in.skipBytes(in.readableBytes());
    } else if (opened) {
      var bytes = in.nioBuffer();
      int before = bytes.position();
      events.read(bytes);
      in.skipBytes(bytes.position() - before);
    } else if (in.readableBytes() >= Handshake.ANSWER_BYTES) {
      var words = new byte[Handshake.ANSWER_BYTES];
      in.readBytes(words);
      var answer = Handshake.readAnswer(Bytes.wrap(words));
      if (answer == Handshake.Answer.WELCOME) {
        opened = true;
        if (loop != null) {
          sender.moveTo(loop, () -> sockets.run(events::writable));
        }
        events.opened();
      } else {
        problem = Handshake.refusal(answer);
        events.refused(answer);
        context.close();
      }
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) throws Exception {
    super.channelReadComplete(context);
    events.handOver();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (opened) {
      sockets.run(events::writable);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    super.channelInactive(context);
    events.handOver();
    if (!opened && problem.isEmpty()) {
      problem = "the peer closed the connection without an answer: its log has the reason";
    }
    boolean closedByPeer = opened && !closedHere && problem.isEmpty();
    var reason = closedHere ? "" : problem;
    sockets.run(() -> events.ended(closedByPeer, reason));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (!Sockets.brokenByPeer(cause)) {
      problem = "connection failed: " + TlsFailure.reason(cause);
    }
    context.close();
  }
}
