package io.concordkv.testkit;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/// A DNS server on the loopback interface with SRV records.
public final class NameServer implements AutoCloseable {
  private static final int SRV = 33;
  private static final int SERVER_FAILURE = 2;
  private static final int NO_SUCH_NAME = 3;

  /// @param host ends with a dot
  public record Target(String host, int port) {}

  private final DatagramSocket socket;
  private final Map<String, List<Target>> records;

  /// @param records targets by the name of the service, without a final dot. The lookup of a name
  ///   with an empty list fails
  public NameServer(Map<String, List<Target>> records) throws IOException {
    this.records = Map.copyOf(records);
    this.socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    Thread.ofVirtual().start(this::serve);
  }

  public String url() {
    return "dns://127.0.0.1:" + socket.getLocalPort();
  }

  private void serve() {
    try {
      while (true) {
        var query = new DatagramPacket(new byte[512], 512);
        socket.receive(query);
        var answer = answer(query.getData(), query.getLength());
        socket.send(new DatagramPacket(answer, answer.length, query.getSocketAddress()));
      }
    } catch (IOException closed) {
      // The test has ended.
    }
  }

  private byte[] answer(byte[] query, int length) throws IOException {
    var name = new StringBuilder();
    int at = 12;
    while (query[at] != 0) {
      name.append(name.isEmpty() ? "" : ".")
          .append(new String(query, at + 1, query[at], StandardCharsets.US_ASCII));
      at += query[at] + 1;
    }
    int questionEnd = Math.min(length, at + 5);
    var targets = records.getOrDefault(name.toString(), List.of());
    var bytes = new ByteArrayOutputStream();
    var out = new DataOutputStream(bytes);
    out.write(query, 0, 2);
    int error = records.containsKey(name.toString()) ? SERVER_FAILURE : NO_SUCH_NAME;
    out.writeShort(0x8580 | (targets.isEmpty() ? error : 0));
    out.writeShort(1);
    out.writeShort(targets.size());
    out.writeInt(0);
    out.write(query, 12, questionEnd - 12);
    for (var target : targets) {
      var data = new ByteArrayOutputStream();
      var fields = new DataOutputStream(data);
      fields.writeInt(0);
      fields.writeShort(target.port());
      for (var label : target.host().split("\\.")) {
        fields.writeByte(label.length());
        fields.writeBytes(label);
      }
      fields.writeByte(0);
      out.writeShort(0xc00c);
      out.writeShort(SRV);
      out.writeShort(1);
      out.writeInt(60);
      out.writeShort(data.size());
      data.writeTo(out);
    }
    return bytes.toByteArray();
  }

  @Override
  public void close() {
    socket.close();
  }
}
