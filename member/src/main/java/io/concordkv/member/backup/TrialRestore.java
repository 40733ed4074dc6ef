package io.concordkv.member.backup;

import io.concordkv.backup.job.ClusterRestore;
import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.RestoreProof;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.cipher.EncryptionKey;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.base.env.Env;
import io.concordkv.base.real.RealDirectories;
import io.concordkv.base.real.RealEnv;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.Span;
import io.concordkv.node.Node;
import io.concordkv.node.RestoredHashes;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.copy.ClusterDestination;
import io.concordkv.node.journal.TrialItems;
import io.concordkv.transport.SilentTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;

/// Restores a backup into a node without ports, which then is deleted.
///
/// The first restore ends where the source has hashed each shard, and compares these hashes. If the
/// backup has later changes, a second one restores them, too. The node always compares the
/// revisions of replayed records with those of the source.
///
/// @param directory it is created and deleted
/// @param workers gives the repository to the node, and may limit the node's environment
/// @param progress gets the number of objects that a restore has read
public record TrialRestore(
    Path directory,
    Function<Env, RepositoryWorker> workers,
    boolean encrypts,
    IntConsumer progress) {
  private record Restored(long keys, int comparedShards) {}

  /// Blocks, and ends early at an interrupt. Wrong content fails with `BACKUP_DAMAGED`.
  public RestoreProof run(RestorePoint point) throws IOException {
    if (encrypts) {
      Encryption.use(
          directory,
          EncryptionKeys.parse(
              EncryptionKey.of("trial", RealEnv.randomBytes(32)).line(), "memory"));
    }
    var hashed = point.atHashes();
    var first = restore(hashed);
    long keys = (hashed.cut().equals(point.cut()) ? first : restore(point)).keys;
    return new RestoreProof(
        System.currentTimeMillis(),
        point.backup(),
        keys,
        point.catalog().shardIds().size(),
        first.comparedShards);
  }

  private Restored restore(RestorePoint point) throws IOException {
    var result = new CompletableFuture<Restored>();
    var opened = new CompletableFuture<Node>();
    var ended = new CompletableFuture<Boolean>();
    Consumer<Throwable> fatal =
        failure -> {
          result.completeExceptionally(failure);
          ended.complete(false);
        };
    var env = RealEnv.open(directory, "trial", fatal);
    try (env) {
      env.loop()
          .post(() ->
              opened.complete(
                  start(
                      workers.apply(env),
                      point,
                      Completion.of(result::complete, result::completeExceptionally))));
      try {
        return result.get();
      } finally {
        var _ = opened.thenAccept(node -> node.stop(() -> ended.complete(true)));
        var _ = ended.join();
      }
    } catch (ExecutionException e) {
      throw e.getCause() instanceof ConcordException failed
          ? failed
          : new ConcordException(
              ErrorCode.BACKUP_FAILED, "the temporary node has stopped: " + e.getCause());
    } catch (InterruptedException _) {
      throw new ConcordException(ErrorCode.STOPPED);
    } finally {
      env.closeFiles();
      RealDirectories.deleteTree(directory);
    }
  }

  private Node start(RepositoryWorker worker, RestorePoint point, Completion<Restored> reply) {
    var env = worker.env();
    var urls = List.of("http://trial:2380");
    var node =
        Node.open(
            env,
            NodeConfig.DEFAULT,
            Bootstrap.founder("trial", "trial", new TreeMap<>(Map.of("trial", urls)), urls),
            (_, _, _) -> new SilentTransport());
    var plain = point.plan(RestoreDestination.Scope.EMPTY_CLUSTER, false);
    Runnable restore =
        () ->
            worker.run(
                () -> TrialItems.shorten(plain, point),
                reply.after(plan -> load(node, worker, point, plan, reply)));
    // A new node accepts data of the newest format only after its finalization.
    node.defaultShard()
        .whenReady(() -> node.upgrade().finalizeNow(Reply.from(_ -> restore.run(), reply::failed)));
    return node;
  }

  private void load(
      Node node,
      RepositoryWorker worker,
      RestorePoint point,
      RestoreDestination.Plan plan,
      Completion<Restored> reply) {
    var env = worker.env();
    var destination = new ClusterDestination(env, node.journals(), plan);
    ClusterRestore.run(
        worker,
        point,
        destination,
        progress,
        reply.after(_ -> {
          long keys =
              node.hosted().stream()
                  .mapToLong(each -> each.stateMachine().store().count(Span.prefix(Bytes.EMPTY)))
                  .sum();
          RestoredHashes.compare(
              env,
              node.shards(),
              point,
              reply.after(compared -> reply.done(new Restored(keys, compared))));
        }));
  }
}
