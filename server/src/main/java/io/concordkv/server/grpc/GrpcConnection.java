package io.concordkv.server.grpc;

import io.concordkv.edge.arrival.ArrivingRequest;
import io.concordkv.edge.arrival.ConnectionArrivals;
import io.concordkv.edge.arrival.LargeHeaders;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.clients.ConnectionThread;
import io.concordkv.edge.wire.NetworkLimits;
import io.concordkv.server.http.ClientHttp2Handler;
import io.grpc.Attributes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.handler.codec.http2.AbstractHttp2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.DefaultHttp2LocalFlowController;
import io.netty.handler.codec.http2.DefaultHttp2RemoteFlowController;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.UniformStreamByteDistributor;
import io.netty.util.concurrent.PromiseNotifier;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves the gRPC calls of one HTTP/2 connection.
///
/// Services respond on any thread. Their calls keep the output and join a queue. One task of the
/// connection's thread writes the output of all these calls, and flushes once.
///
/// Closing the channel is graceful: the client is told to start no more calls, and the connection
/// ends after the last one. [ClientConnection#abort] ends it at once.
public final class GrpcConnection extends ClientHttp2Handler {
  private static final Logger LOG = LoggerFactory.getLogger(GrpcConnection.class);

  /// Calls with large responses are served round-robin, one frame at a time.
  private static final int FRAME_BYTES = Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;

  /// Unsent bytes of a socket that need no reservation. Flow control lets responses fill about
  /// half.
  static final int FREE_BACKLOG_BYTES = 128 << 10;

  /// The frames, their promises and their streams take more memory than Netty counts for them.
  private static final int BACKLOG_FACTOR = 4;

  /// Refused calls stay in memory, without a reservation, until the end of a read. A read has at
  /// most 64 KiB, and so fewer calls. Only if the client has left does Netty read all that remains.
  private static final int MAX_CALLS_OF_READ = 10_000;

  private static final long FAREWELL_PING = 0x627965;

  /// An idle client of gRPC's C core reads nothing, and so responses no ping. It repeats its next
  /// write only if it finds the last stream named. So this must end before a drain aborts the
  /// connection.
  private static final long FAREWELL_SECONDS = 1;

  final FloodGate floods = new FloodGate(() -> context().executor().ticker().nanoTime());

  private final GrpcService service;
  private final ConnectionArrivals arrivals;
  private final CallStarts starts;
  private final Http2Connection.PropertyKey callKey = connection().newKey();
  private final ArrivingRequest backlog;

  private final Queue<NetworkCall<?, ?>> due = new ConcurrentLinkedQueue<>();
  private final Queue<Runnable> encodings = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean iterationPosted = new AtomicBoolean();
  private final FrameBatches batches = new FrameBatches();
  private final Runnable iteration = this::iterate;

  private @Nullable ChannelHandlerContext context;
  private @Nullable ConnectionPings pings;
  private int unsentWrites;
  private int callsOfRead;
  private boolean encoding;
  private boolean leaving;
  private boolean lastStreamNamed;

  private GrpcConnection(
      Http2ConnectionDecoder decoder,
      Http2ConnectionEncoder encoder,
      Http2Settings settings,
      Parts parts) {
    super(decoder, encoder, settings);
    service = parts.service;
    arrivals = parts.arrivals;
    backlog = arrivals.begin();
    starts = new CallStarts(this, service, ConnectionThread.addTo(parts.attributes, this::encode));
    decoder.frameListener(new Frames());
    connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamActive(Http2Stream stream) {
                pings().used();
              }

              @Override
              public void onStreamClosed(Http2Stream stream) {
                NetworkCall<?, ?> call = stream.removeProperty(callKey);
                if (call != null) {
                  call.streamClosed();
                }
              }
            });
  }

  /// Returns the handler of a new connection. Give it only the streams whose content type begins
  /// with `application/grpc`.
  ///
  /// @param attributes those of each call
  public static Http2ConnectionHandler open(
      GrpcService service, ConnectionArrivals arrivals, Attributes attributes) {
    return new Parts(service, arrivals, attributes).handler();
  }

  private static final class Parts
      extends AbstractHttp2ConnectionHandlerBuilder<GrpcConnection, Parts> {
    private final GrpcService service;
    private final ConnectionArrivals arrivals;
    private final Attributes attributes;

    Parts(GrpcService service, ConnectionArrivals arrivals, Attributes attributes) {
      this.service = service;
      this.arrivals = arrivals;
      this.attributes = attributes;
    }

    GrpcConnection handler() {
      var unopened = new UnopenedStreams();
      var streams = unopened.connection();
      var distributor = new UniformStreamByteDistributor(streams);
      distributor.minAllocationChunk(FRAME_BYTES);
      streams.remote().flowController(new DefaultHttp2RemoteFlowController(streams, distributor));
      // The window of the connection refills by itself, so a call that pauses stops no other one.
      float ratio = DefaultHttp2LocalFlowController.DEFAULT_WINDOW_UPDATE_RATIO;
      streams.local().flowController(new DefaultHttp2LocalFlowController(streams, ratio, true));
      return connection(streams)
          .frameLogger(unopened)
          .initialSettings(
              new Http2Settings()
                  .initialWindowSize(NetworkLimits.GRPC_WINDOW_BYTES)
                  .maxConcurrentStreams(service.limits().streams())
                  .maxHeaderListSize(service.limits().headerBytes()))
          .validateRequiredPseudoHeaders(true)
          .autoAckPingFrame(false)
          .decoderEnforceMaxRstFramesPerWindow(NetworkLimits.RESETS, NetworkLimits.RESET_SECONDS)
          .encoderEnforceMaxRstFramesPerWindow(NetworkLimits.RESETS, NetworkLimits.RESET_SECONDS)
          .gracefulShutdownTimeoutMillis(-1)
          .build();
    }

    @Override
    protected GrpcConnection build(
        Http2ConnectionDecoder decoder, Http2ConnectionEncoder encoder, Http2Settings settings) {
      return new GrpcConnection(decoder, encoder, settings, this);
    }
  }

  ChannelHandlerContext context() {
    return Objects.requireNonNull(context);
  }

  private ConnectionPings pings() {
    return Objects.requireNonNull(pings);
  }

  ConnectionArrivals arrivals() {
    return arrivals;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) throws Exception {
    context = added;
    added.pipeline().addBefore(added.name(), "batches", batches);
    pings = new ConnectionPings(added, this, service.limits());
    if (added.channel().config().getRecvByteBufAllocator()
        instanceof MaxMessagesRecvByteBufAllocator reads) {
      reads.maxMessagesPerRead(1);
    }
    super.handlerAdded(added);
    int more = NetworkLimits.GRPC_WINDOW_BYTES - Http2CodecUtil.DEFAULT_WINDOW_SIZE;
    decoder().flowController().incrementWindowSize(connection().connectionStream(), more);
  }

  private final class Frames extends Http2FrameAdapter {
    private int latestStream;

    /// The decoder of Netty reports all headers with this method.
    @Override
    public void onHeadersRead(
        ChannelHandlerContext unused,
        int id,
        Http2Headers headers,
        int dependency,
        short weight,
        boolean exclusive,
        int padding,
        boolean last) {
      if (++callsOfRead > MAX_CALLS_OF_READ) {
        ClientConnection.disconnect(context().channel(), "too many calls at once");
        return;
      }
      // Further headers of a stream are its trailers, which only end it.
      if (id > latestStream) {
        latestStream = id;
        var stream = connection().stream(id);
        if (headers.size() > LargeHeaders.MANY_FIELDS) {
          LargeHeaders.decode(() -> starts.start(stream, headers, last));
        } else {
          starts.start(stream, headers, last);
        }
      }
      var call = last ? call(id) : null;
      if (call != null) {
        call.received(Unpooled.EMPTY_BUFFER, true);
      }
    }

    @Override
    public int onDataRead(
        ChannelHandlerContext unused, int id, ByteBuf data, int padding, boolean last) {
      var call = call(id);
      if (call == null) {
        return data.readableBytes() + padding;
      }
      call.received(data, last);
      return padding;
    }

    @Override
    public void onPingRead(ChannelHandlerContext unused, long data) {
      pings().received(data, unsentWrites > 0);
    }

    @Override
    public void onPingAckRead(ChannelHandlerContext unused, long data) {
      if (leaving && data == FAREWELL_PING) {
        nameLastStream();
      }
    }
  }

  private @Nullable NetworkCall<?, ?> call(int id) {
    var stream = connection().stream(id);
    return stream == null ? null : stream.getProperty(callKey);
  }

  /// Gives `call` the frames of its stream.
  void add(Http2Stream stream, NetworkCall<?, ?> call) {
    stream.setProperty(callKey, call);
  }

  /// Discards further frames of a stream whose call has ended.
  void remove(Http2Stream stream) {
    stream.removeProperty(callKey);
  }

  /// Lets `call` advance in the next loop iteration. Any thread may call it.
  void schedule(NetworkCall<?, ?> call) {
    due.add(call);
    if (!(context().executor().inEventLoop() && encoding)) {
      postIteration();
    }
  }

  /// Runs `task` on the thread of the connection. All tasks of an iteration share one wake-up.
  private void encode(Runnable task) {
    if (context().executor().inEventLoop()) {
      task.run();
    } else {
      encodings.add(task);
      postIteration();
    }
  }

  private void postIteration() {
    if (iterationPosted.compareAndSet(false, true)) {
      try {
        context().executor().execute(iteration);
      } catch (RejectedExecutionException stopped) {
        LOG.debug("the thread of a connection has ended before its calls", stopped);
      }
    }
  }

  /// Calls that become due during the flush wait for the next iteration, so other connections can
  /// continue.
  private void iterate() {
    iterationPosted.set(false);
    if (advanceCalls()) {
      flush(context());
    }
  }

  private boolean advanceCalls() {
    encoding = true;
    try {
      for (var task = encodings.poll(); task != null; task = encodings.poll()) {
        task.run();
      }
    } finally {
      encoding = false;
    }
    boolean any = false;
    for (var call = due.poll(); call != null; call = due.poll()) {
      call.advance();
      any = true;
    }
    return any;
  }

  /// Returns the promise of a write. Its listener must call [#written()].
  ChannelPromise writing() {
    pings().reply();
    unsentWrites++;
    return context().newPromise();
  }

  /// Queues `slices` after the stream's earlier frames. `call` must then call [#written()].
  void write(NetworkCall<?, ?> call, Http2Stream stream, AnswerPart.Slices slices) {
    pings().reply();
    unsentWrites++;
    var data = new SlicedData(call, stream.id(), batches, slices);
    if (stream.state().localSideOpen()) {
      encoder().flowController().addFlowControlled(stream, data);
    } else {
      data.complete(false);
    }
  }

  void written() {
    pings().used();
    unsentWrites--;
  }

  /// Writes a response that has only headers, without a flush.
  ///
  /// @param complete whether the client has ended its side of the stream
  void refuse(Http2Stream stream, Http2Headers response, boolean complete) {
    pings().reply();
    pings().used();
    var _ =
        encoder().writeHeaders(context(), stream.id(), response, 0, true, context().newPromise());
    if (!complete) {
      reset(stream, Http2Error.NO_ERROR);
    }
  }

  /// Ends a stream without a flush.
  void reset(Http2Stream stream, Http2Error error) {
    if (stream.state() != Http2Stream.State.CLOSED) {
      var _ =
          encoder().writeRstStream(context(), stream.id(), error.code(), context().newPromise());
    }
  }

  /// Lets the client send `bytes` more on a stream.
  void widenWindow(Http2Stream stream, int bytes) {
    try {
      boolean _ = decoder().flowController().consumeBytes(stream, bytes);
    } catch (Http2Exception e) {
      onError(context(), false, e);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext read) throws Exception {
    callsOfRead = 0;
    pings().read();
    boolean _ = advanceCalls();
    super.channelReadComplete(read);
    reserveBacklog();
  }

  /// Statuses and control frames do not wait for a window. So a client that sends requests and
  /// reads nothing could fill the memory with their responses.
  private void reserveBacklog() {
    var channel = context().channel();
    long unsent = channel.bytesBeforeWritable();
    // A closed or half-closed channel reports the maximum.
    long excess = channel.isActive() && unsent < Long.MAX_VALUE ? unsent - FREE_BACKLOG_BYTES : 0;
    if (!backlog.resize(BACKLOG_FACTOR * Math.max(0, excess))) {
      ClientConnection.disconnect(channel, "no memory for the responses that it has not read");
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext changed) throws Exception {
    if (changed.channel().isWritable()) {
      backlog.end();
    }
    super.channelWritabilityChanged(changed);
  }

  /// Calls may be on their way when the client gets the first GOAWAY, so it names no last stream.
  /// The reply to a ping shows that they have arrived (RFC 9113, section 6.8).
  @Override
  public void close(ChannelHandlerContext closing, ChannelPromise promise) {
    if (!closing.channel().isActive()) {
      var _ = closing.close(promise);
      return;
    }
    var _ = closing.channel().closeFuture().addListener(new PromiseNotifier<>(promise.unvoid()));
    if (!leaving) {
      leaving = true;
      ClientConnection.lingerAtClose(closing.channel());
      if (!connection().goAwaySent()) {
        goAway(Integer.MAX_VALUE);
      }
      var _ = encoder().writePing(closing, false, FAREWELL_PING, closing.newPromise());
      var _ = closing.executor().schedule(this::nameLastStream, FAREWELL_SECONDS, TimeUnit.SECONDS);
      closing.flush();
    }
  }

  private void nameLastStream() {
    if (lastStreamNamed || !context().channel().isActive()) {
      return;
    }
    lastStreamNamed = true;
    goAway(connection().remote().lastStreamCreated());
    try {
      super.close(context(), context().newPromise());
    } catch (Exception e) {
      onError(context(), true, e);
    }
  }

  private void goAway(int lastStream) {
    long code = Http2Error.NO_ERROR.code();
    var _ = goAway(context(), lastStream, code, Unpooled.EMPTY_BUFFER, context().newPromise());
  }

  @Override
  protected void onConnectionError(
      ChannelHandlerContext failed,
      boolean outbound,
      Throwable cause,
      @Nullable Http2Exception ofProtocol) {
    if (ofProtocol == null && !outbound) {
      LOG.error("connection failed client={}", failed.channel().remoteAddress(), cause);
    }
    super.onConnectionError(failed, outbound, cause, ofProtocol);
  }

  /// An error of the socket or of TLS. The connection cannot continue.
  @Override
  public void exceptionCaught(ChannelHandlerContext failed, Throwable cause) {
    if (cause instanceof Error) {
      LOG.error("connection failed client={}", failed.channel().remoteAddress(), cause);
    }
    ClientConnection.abort(failed.channel());
  }

  @Override
  public void channelInactive(ChannelHandlerContext closed) throws Exception {
    pings().close();
    backlog.end();
    super.channelInactive(closed);
  }
}
