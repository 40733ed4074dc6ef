package io.concordkv.transport.grpc;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;

/// Responds to a call for the list of members, like `GET /members` on plain TCP. Such a call has no
/// hello. A request that is not empty names another path.
final class GrpcPage extends GrpcSource {
  /// The requested probe, or empty for the list of members.
  private String path = "";

  GrpcPage(ServerCall<Bytes, Bytes> call) {
    super(call);
  }

  @Override
  public void onMessage(Bytes message) {
    path = message.toUtf8();
  }

  @Override
  public void onHalfClose() {
    if (over || incoming == null) {
      return;
    }
    over = true;
    var page = incoming.page();
    var json = path.isEmpty() ? page.json() : page.probes().apply(path);
    call.sendHeaders(new Metadata());
    call.sendMessage(new ByteWriter().u64(page.cluster()).raw(Bytes.of(json)).finish());
    call.close(Status.OK, new Metadata());
  }

  /// The call has only one message.
  @Override
  public void pause(boolean paused) {}
}
