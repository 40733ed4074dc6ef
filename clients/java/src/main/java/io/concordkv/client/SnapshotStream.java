package io.concordkv.client;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.SnapshotRequest;
import io.concordkv.proto.etcdserverpb.SnapshotResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/// One member's state as a stream of bytes, for a single reader thread. The last 32 bytes are the
/// SHA-256 of all others, which the stream verifies.
///
/// Memory is bounded: the member sends only a few messages ahead of the reader.
public final class SnapshotStream implements AutoCloseable {
  private static final int WINDOW = 4;
  private static final int CHECKSUM_BYTES = 32;

  private final Endpoint endpoint;
  private final LinkedBlockingQueue<Item> items = new LinkedBlockingQueue<>();
  private final ClientCall<SnapshotRequest, SnapshotResponse> call;
  private final MessageDigest digest = sha256();

  /// The end of the received bytes, which may be the checksum.
  private ByteString tail = ByteString.EMPTY;

  private @Nullable SnapshotResponse first;
  private String version = "";
  private long receivedBytes;
  private long totalBytes;
  private boolean over;

  private SnapshotStream(MemberConnection member, String token, Set<SnapshotOption> options) {
    this.endpoint = member.endpoint();
    this.call = member.call(MaintenanceGrpc.getSnapshotMethod(), CallOptions.DEFAULT, false, token);
    var headers = new Metadata();
    if (options.contains(SnapshotOption.PLAINTEXT)) {
      headers.put(Metadata.Key.of("concord-plaintext", Metadata.ASCII_STRING_MARSHALLER), "true");
    }
    if (options.contains(SnapshotOption.SERIALIZABLE)) {
      headers.put(
          Metadata.Key.of("concord-consistency", Metadata.ASCII_STRING_MARSHALLER), "serializable");
    }
    call.start(new Listener(), headers);
    call.request(WINDOW);
    call.sendMessage(SnapshotRequest.getDefaultInstance());
    call.halfClose();
  }

  /// Starts a stream and waits for its first message.
  static SnapshotStream open(MemberConnection member, LoginToken login, Set<SnapshotOption> options)
      throws InterruptedException {
    member.requireKeyspaces();
    for (int logins = 1; ; logins++) {
      var token = CallRouter.await(login.token());
      var stream = new SnapshotStream(member, token, options);
      try {
        stream.first = stream.receive();
        return stream;
      } catch (ClientException.Rejected e) {
        if (logins == LoginToken.MAX_LOGINS || !login.renews(token, e.errorName())) {
          throw e;
        }
      }
    }
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Returns the next bytes, or null at the end.
  ///
  /// @throws ClientException.Rejected if the stream is incomplete or damaged, or the member refused
  ///   it
  public @Nullable ByteString next() throws InterruptedException {
    var message = first == null ? receive() : first;
    first = null;
    return message == null ? null : message.getBlob();
  }

  private @Nullable SnapshotResponse receive() throws InterruptedException {
    if (over) {
      return null;
    }
    var item = items.take();
    if (item instanceof Message received) {
      var message = received.message();
      call.request(1);
      add(message.getBlob());
      version = message.getVersion().isEmpty() ? version : message.getVersion();
      totalBytes = Math.max(totalBytes, receivedBytes + message.getRemainingBytes());
      return message;
    }
    var status = ((Ended) item).status();
    over = true;
    if (!status.isOk()) {
      throw ClientException.Rejected.of(status, endpoint);
    }
    check();
    return null;
  }

  private void add(ByteString bytes) {
    receivedBytes += bytes.size();
    var all = tail.concat(bytes);
    int content = Math.max(0, all.size() - CHECKSUM_BYTES);
    all.substring(0, content).asReadOnlyByteBufferList().forEach(digest::update);
    tail = ByteString.copyFrom(all.substring(content).toByteArray());
  }

  private void check() {
    if (!tail.equals(ByteString.copyFrom(digest.digest()))) {
      var text =
          "the snapshot is damaged or incomplete: its "
              + receivedBytes
              + " bytes have another"
              + " SHA-256 than the one at their end";
      throw ClientException.Rejected.of(Status.DATA_LOSS.withDescription(text), endpoint);
    }
  }

  /// Version of the storage format, such as `3.7.0`; empty if the member does not tell it.
  public String version() {
    return version;
  }

  /// Number of bytes that [#next] has received.
  public long receivedBytes() {
    return receivedBytes;
  }

  /// Size of the whole stream, as far as the member has told it.
  public long totalBytes() {
    return totalBytes;
  }

  /// Cancels the stream. Any thread may call this. It wakes a waiting reader.
  @Override
  public void close() {
    call.cancel("the snapshot stream is closed", null);
  }

  private sealed interface Item {}

  private record Message(SnapshotResponse message) implements Item {}

  private record Ended(Status status) implements Item {}

  private final class Listener extends ClientCall.Listener<SnapshotResponse> {
    @Override
    public void onMessage(SnapshotResponse message) {
      items.add(new Message(message));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      items.add(new Ended(status));
    }
  }
}
