package io.concordkv.cli.migrate;

import com.google.protobuf.ByteString;
import io.concordkv.cli.source.MigrationLog;
import io.concordkv.client.ClientException;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// Raises the revision of the target above the revision of the source.
///
/// Otherwise, a client that continues a watch at a revision of the source would wait for that
/// revision, and miss all changes before it. The API cannot set a revision, so each step is a write
/// of its own.
final class RevisionRaise {
  /// Number of writes that need no explicit consent. They take seconds.
  static final long SMALL = 100_000;

  private static final int CONCURRENT_WRITES = 500;
  private static final ByteString KEY = ByteString.copyFromUtf8("concordkv/revision");

  private static final PutRequest PUT = PutRequest.newBuilder().setKey(KEY).build();

  private final PatientClient target;
  private final MigrationLog log;

  RevisionRaise(PatientClient target, MigrationLog log) {
    this.target = target;
    this.log = log;
  }

  /// Writes until the revision of the target is at least `revision`.
  void to(long revision) throws InterruptedException {
    long missing = missing(revision);
    if (missing > SMALL) {
      log.line("raising the revision of the target by " + missing + ", one write each");
    }
    while (missing > 0) {
      var writes = new ArrayList<CompletableFuture<PutResponse>>();
      for (long i = 0; i < Math.min(missing, CONCURRENT_WRITES); i++) {
        writes.add(target.client().kv().putAsync(PUT));
      }
      for (var write : writes) {
        await(write);
      }
      missing = missing(revision);
    }
    var delete = DeleteRangeRequest.newBuilder().setKey(KEY).build();
    var _ = target.call(client -> client.kv().delete(delete));
  }

  /// A failed write is not repeated: the next round counts the missing ones.
  private static void await(CompletableFuture<PutResponse> write) {
    try {
      var _ = write.join();
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof ClientException)) {
        throw e;
      }
    }
  }

  /// Returns the number of revisions that the target lacks.
  long missing(long revision) throws InterruptedException {
    return revision - target.header(KEY).getRevision();
  }
}
