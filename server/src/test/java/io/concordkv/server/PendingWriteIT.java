package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.command.Command;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadVersion;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.txn.Priority;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Calls of the service `Store` while a transaction has a pending write of their key.
final class PendingWriteIT {
  /// Its coordinator does not exist, so only the test ends the transaction.
  private static final TransactionId TRANSACTION = new TransactionId(9, 1, 1);

  /// The transaction may have committed already, and other keyspaces may show its writes. So the
  /// response "unchanged" would let a client see half of it.
  @Test
  void the_check_of_an_earlier_read_waits_for_the_outcome(@TempDir Path directory) {
    try (var server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config)) {
      var channel =
          NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
      try {
        var store = StoreGrpc.newBlockingStub(channel);
        var missing =
            ReadVersion.newBuilder()
                .setRange(KeyRange.newBuilder().setKey(ByteString.copyFromUtf8("k")));
        var check = ReadRequest.newBuilder().addValidate(missing).build();
        assertThat(store.read(check).getUnchanged()).isTrue();

        var put = new Operation.Put(Bytes.of("k"), Bytes.of("v"), 0, false, false, false);
        var part = new Operation.GuardedCommit(List.of(), List.of(put), List.of());
        var rank = new TransactionRank(Priority.NORMAL, 1, 2, 3);
        assertThat(server.apply(new Command.Prepare(TRANSACTION, rank, part)))
            .isInstanceOf(StepResult.Done.class);
        assertThatThrownBy(() -> store.withDeadlineAfter(500, TimeUnit.MILLISECONDS).read(check))
            .hasMessageContaining("DEADLINE_EXCEEDED");

        assertThat(server.apply(new Command.Resolve(TRANSACTION, true)))
            .isInstanceOf(StepResult.Done.class);
        assertThat(store.read(check).getUnchanged()).isFalse();
      } finally {
        channel.shutdownNow();
      }
    }
  }
}
