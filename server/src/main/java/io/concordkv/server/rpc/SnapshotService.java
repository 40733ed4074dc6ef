package io.concordkv.server.rpc;

import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;
import static io.concordkv.edge.spec.ServingMembers.WITH_DATA;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.keyspace.SelectedKeyspace;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.node.maintenance.NodeSnapshots;
import io.concordkv.node.shard.OmittedData;
import io.concordkv.proto.v1.SaveSnapshotRequest;
import io.concordkv.proto.v1.SaveSnapshotResponse;
import io.concordkv.proto.v1.SnapshotsGrpc;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Saves snapshots to the disk of this member.
final class SnapshotService {
  private static final MethodSpec<SaveSnapshotRequest, SaveSnapshotResponse> SAVE =
      MethodSpec.writes(SnapshotsGrpc.getSaveMethod(), ROOT)
          .in(CLUSTER)
          .servedBy(WITH_DATA)
          .audits("name", "base");

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotService.class);

  private final NodeSnapshots snapshots;

  SnapshotService(NodeSnapshots snapshots) {
    this.snapshots = snapshots;
  }

  ServerServiceDefinition bind(ServiceBuilder service) {
    return service.unary(SAVE, this::save).build();
  }

  private void save(SaveSnapshotRequest request, UnaryCall<SaveSnapshotResponse> call) {
    boolean selected = SelectedKeyspace.keyspace(call.headers()) != null;
    snapshots.save(
        request.getName(), request.getBase(), selected, call.reply(SnapshotService::message));
  }

  private static SaveSnapshotResponse message(NodeSnapshots.Saved saved) {
    new OmittedData(saved.keyspaces(), List.of(), List.of()).warnings().forEach(LOG::warn);
    return SaveSnapshotResponse.newBuilder()
        .addAllOmittedKeyspaces(saved.keyspaces())
        .setDirectory(saved.directory())
        .setAppliedIndex(saved.index())
        .setTables(saved.tables())
        .setNewTables(saved.newTables())
        .build();
  }
}
