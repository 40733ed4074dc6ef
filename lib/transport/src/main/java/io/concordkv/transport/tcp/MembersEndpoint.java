package io.concordkv.transport.tcp;

import io.concordkv.transport.peer.Roster;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// The HTTP paths of the peer port, as in etcd. A joining node learns the cluster id and the
/// members from `/members`. Probes call `/version` and `/raft/probing`.
final class MembersEndpoint {
  private static final byte[] METHOD = {'G', 'E', 'T', ' '};
  private static final ByteBuf END =
      Unpooled.unreleasableBuffer(
          Unpooled.copiedBuffer("\r\n\r\n", StandardCharsets.US_ASCII).asReadOnly());

  /// The same limit as in etcd.
  private static final int MAX_REQUEST_BYTES = 1 << 20;

  private MembersEndpoint() {}

  /// Whether the bytes so far are, or may become, a request for a page.
  static boolean asked(ByteBuf in) {
    int known = Math.min(in.readableBytes(), METHOD.length);
    for (int i = 0; i < known; i++) {
      if (in.getByte(in.readerIndex() + i) != METHOD[i]) {
        return false;
      }
    }
    return true;
  }

  /// The requested path; null if the request is incomplete.
  static @Nullable String path(ByteBuf in) {
    if (ByteBufUtil.indexOf(END, in) < 0) {
      return in.readableBytes() > MAX_REQUEST_BYTES ? "" : null;
    }
    int length = in.bytesBefore((byte) '\r');
    var line = in.toString(in.readerIndex(), length, StandardCharsets.ISO_8859_1);
    in.skipBytes(in.readableBytes());
    var words = line.split(" ", -1);
    return words.length == 3 ? words[1] : "";
  }

  static byte[] answer(String path, Roster.Page page) {
    var plain = path.split("\\?", -1)[0];
    var json = plain.equals("/members") ? page.json() + "\n" : page.probes().apply(plain);
    boolean found = !json.isEmpty();
    var body = found ? json : "404 page not found\n";
    var text =
        "HTTP/1.1 "
            + (found ? "200 OK" : "404 Not Found")
            + "\r\nContent-Type: "
            + (found ? "application/json" : "text/plain; charset=utf-8")
            + "\r\nX-Etcd-Cluster-Id: "
            + Long.toHexString(page.cluster())
            + "\r\nContent-Length: "
            + body.getBytes(StandardCharsets.UTF_8).length
            + "\r\nConnection: close\r\n\r\n"
            + body;
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
