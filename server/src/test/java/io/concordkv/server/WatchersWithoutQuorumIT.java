package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.v1.CancelWatchRequest;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.ListConnectionsRequest;
import io.concordkv.proto.v1.ListWatchersRequest;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class WatchersWithoutQuorumIT {
  @Test
  void a_member_alone_lists_and_cancels_its_watches(@TempDir Path directory) throws Exception {
    try (var server = LiveServer.withoutQuorum(directory, same -> same)) {
      var channel = TenantCalls.channelTo(server.port()).build();
      try {
        var stream = WatchGrpc.newBlockingV2Stub(channel).watch();
        var create = WatchCreateRequest.newBuilder().setKey(TenantCalls.KEY);
        assertThat(stream.write(WatchRequest.newBuilder().setCreateRequest(create).build()))
            .isTrue();
        assertThat(stream.read().getCreated()).isTrue();

        var inspection = InspectionGrpc.newBlockingStub(channel);
        var list = inspection.listWatchers(ListWatchersRequest.getDefaultInstance());
        assertThat(list.getSilentCount()).isOne();
        assertThat(
                inspection.listConnections(ListConnectionsRequest.getDefaultInstance()).getTotal())
            .isOne();
        var _ =
            inspection.cancelWatch(
                CancelWatchRequest.newBuilder().setId(list.getWatchers(0).getId()).build());
        assertThat(stream.read().getCancelReason()).contains("an operator");
      } finally {
        channel.shutdownNow();
      }
    }
  }
}
