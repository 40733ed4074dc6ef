package io.concordkv.cli.overload;

import static io.netty.handler.codec.http2.Http2FrameTypes.CONTINUATION;
import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.GO_AWAY;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static io.netty.handler.codec.http2.Http2FrameTypes.RST_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.SETTINGS;
import static io.netty.handler.codec.http2.Http2FrameTypes.WINDOW_UPDATE;

import com.google.protobuf.MessageLite;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.GZIPOutputStream;

/// A client of HTTP/2 that sends any frames, whatever the windows of the member allow. It reads
/// only in [#outcome]. After a disconnection, it sends nothing.
final class RawFrames implements AutoCloseable {
  static final String DISCONNECTED = "disconnected";

  private static final int FRAME_BYTES = Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;
  private static final int BATCH_BYTES = 1 << 20;
  private static final int PATIENCE_MILLIS = 120_000;

  /// A member ignores such frames.
  private static final byte UNKNOWN_TYPE = 0x7f;

  private final Socket socket = new Socket();
  private final DataInputStream in;
  private final ByteArrayOutputStream unsent = new ByteArrayOutputStream();
  private final DefaultHttp2HeadersEncoder encoder =
      new DefaultHttp2HeadersEncoder((_, _) -> false, true);
  private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();
  private int latestStream = -1;
  private long answerBytes;
  private boolean connected = true;

  /// @param windowBytes the bytes of responses that the member may send on each stream
  RawFrames(int port, int windowBytes) throws IOException {
    socket.setReceiveBufferSize(64 << 10);
    socket.setSoTimeout(PATIENCE_MILLIS);
    socket.setTcpNoDelay(true);
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    unsent.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    var window = ByteBuffer.allocate(6).putChar(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE);
    frame(SETTINGS, 0, 0, window.putInt(windowBytes).array());
    frame(SETTINGS, Http2Flags.ACK, 0, new byte[0]);
    frame(WINDOW_UPDATE, 0, 0, number(1 << 30));
  }

  static byte[] number(int value) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(value).array();
  }

  static byte[] message(MessageLite request) {
    return prefixed(0, request.toByteArray());
  }

  static byte[] prefixed(int flag, byte[] bytes) {
    return ByteBuffer.allocate(5 + bytes.length)
        .put((byte) flag)
        .putInt(bytes.length)
        .put(bytes)
        .array();
  }

  static byte[] compressed(MessageLite request) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(bytes)) {
      request.writeTo(gzip);
    }
    return prefixed(1, bytes.toByteArray());
  }

  static Http2Headers headers(String method) {
    return new DefaultHttp2Headers()
        .method("POST")
        .scheme("http")
        .path("/" + method)
        .add("content-type", "application/grpc");
  }

  /// Begins a call, and returns its stream.
  ///
  /// @param last whether the call has no requests
  int begin(Http2Headers headers, boolean last) {
    latestStream += 2;
    var buffer = Unpooled.buffer();
    try {
      encoder.encodeHeaders(latestStream, headers, buffer);
    } catch (Http2Exception e) {
      throw new IllegalArgumentException(e);
    }
    var block = ByteBufUtil.getBytes(buffer);
    buffer.release();
    for (int at = 0; at < block.length; at += FRAME_BYTES) {
      int end = Math.min(block.length, at + FRAME_BYTES);
      int flags =
          ((at == 0 && last) ? Http2Flags.END_STREAM : 0)
              | (end == block.length ? Http2Flags.END_HEADERS : 0);
      frame(at == 0 ? HEADERS : CONTINUATION, flags, latestStream, block, at, end);
    }
    return latestStream;
  }

  /// Begins a call with these bytes, and returns its stream.
  int call(Http2Headers headers, byte[] requests, boolean last) {
    int stream = begin(headers, false);
    send(stream, requests, FRAME_BYTES, last);
    return stream;
  }

  void send(int stream, byte[] bytes, int frameBytes, boolean last) {
    for (int at = 0; at < bytes.length; at += frameBytes) {
      int end = Math.min(bytes.length, at + frameBytes);
      frame(
          DATA, (last && end == bytes.length) ? Http2Flags.END_STREAM : 0, stream, bytes, at, end);
    }
  }

  void frame(byte type, int flags, int stream, byte[] payload) {
    frame(type, flags, stream, payload, 0, payload.length);
  }

  private void frame(byte type, int flags, int stream, byte[] bytes, int from, int to) {
    unsent.writeBytes(number(((to - from) << Byte.SIZE) | type));
    unsent.write(flags);
    unsent.writeBytes(number(stream));
    unsent.write(bytes, from, to - from);
    if (unsent.size() >= BATCH_BYTES) {
      flush();
    }
  }

  private void flush() {
    try {
      if (connected) {
        unsent.writeTo(socket.getOutputStream());
      }
    } catch (IOException reset) {
      connected = false;
    }
    unsent.reset();
  }

  /// Sends all frames. It may take further calls to notice a disconnection.
  boolean isConnected() {
    frame(UNKNOWN_TYPE, 0, 0, new byte[0]);
    flush();
    return connected;
  }

  /// Sends all frames and the end of the output.
  void leave() throws IOException {
    if (isConnected()) {
      socket.shutdownOutput();
    }
  }

  /// Reads to the end of a stream, and widens its window by the bytes of each frame. Returns the
  /// code and the text of its status, or else the kind of its end.
  String outcome(int stream) throws IOException, Http2Exception {
    return read(stream, true);
  }

  /// Reads to the first headers of a stream.
  void awaitHeaders(int stream) throws IOException, Http2Exception {
    var _ = read(stream, false);
  }

  private String read(int stream, boolean toEnd) throws IOException, Http2Exception {
    try {
      while (true) {
        flush();
        int start = in.readInt();
        byte type = (byte) start;
        boolean last = (in.readByte() & Http2Flags.END_STREAM) != 0;
        boolean wanted = in.readInt() == stream;
        var payload = new byte[start >>> Byte.SIZE];
        in.readFully(payload);
        if (type == HEADERS) {
          var headers = decoder.decodeHeaders(stream, Unpooled.wrappedBuffer(payload));
          if (wanted && (last || !toEnd)) {
            return headers.contains("grpc-status")
                ? headers.get("grpc-status") + " " + headers.get("grpc-message", "")
                : "HTTP " + headers.status();
          }
        } else if (type == DATA && wanted && payload.length > 0) {
          answerBytes += payload.length;
          frame(WINDOW_UPDATE, 0, stream, number(payload.length));
        } else if (type == RST_STREAM && wanted) {
          return "reset " + ByteBuffer.wrap(payload).getInt();
        } else if (type == GO_AWAY) {
          return DISCONNECTED;
        }
      }
    } catch (EOFException | SocketException closed) {
      return DISCONNECTED;
    }
  }

  /// The bytes of the responses that [#outcome] has read.
  long answerBytes() {
    return answerBytes;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
