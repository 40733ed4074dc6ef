package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.RestoreRequest;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import io.concordkv.member.repository.TargetUrl;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The checks of a restore before it changes anything.
final class RestoreDryRunIT {
  private static final String WARNING = "not ready for the restore";

  @TempDir Path directory;

  private Path repository() {
    return directory.resolve("backups");
  }

  private String dryRun(SingleMember member, String options) {
    var ran = member.run("backup restore --dry-run" + options, repository());
    assertThat(ran.out()).startsWith("Would restore");
    assertThat(ran.exit()).isEqualTo(ran.err().contains(WARNING) ? 1 : 0);
    return ran.err();
  }

  @Test
  void a_dry_run_fails_for_a_target_that_refuses_the_restore() {
    try (var member = new SingleMember(directory.resolve("data"))) {
      member.ok("keyspace create team");
      member.ok("backup save --yes", repository());
      assertThat(dryRun(member, " --keyspace=team")).contains(WARNING, "team exists", "--replace");
      assertThat(dryRun(member, " --keyspace=team --replace")).doesNotContain(WARNING);
      assertThat(dryRun(member, " --keyspace=team --as=copy")).doesNotContain(WARNING);
      assertThat(dryRun(member, " --keyspace=team --as=a/b")).contains(WARNING, "63 letters");
      assertThat(dryRun(member, "")).contains(WARNING, "not empty");

      member.ok("keyspace drop team");
      assertThat(dryRun(member, "")).doesNotContain(WARNING);
      member.ok("put k v");
      assertThat(dryRun(member, "")).contains("not empty");
      member.ok("del k");
      member.ok("lease grant 3600");
      assertThat(dryRun(member, "")).contains("not empty");
    }
  }

  @Test
  void further_sharded_keyspaces_cost_the_preview_of_default_no_reads() {
    try (var member = new SingleMember(directory.resolve("data"))) {
      member.ok("role add r");
      var reads = new ArrayList<Long>();
      for (var name : List.of("a", "b")) {
        member.ok("keyspace create --shards=1", name);
        member.ok("role grant-permission r read k --keyspace", name);
        member.ok("backup save --yes", repository());
        reads.add(dataReadsOfPreview());
      }
      assertThat(reads.getLast()).isPositive().isEqualTo(reads.getFirst());
      assertThat(dryRun(member, " --keyspace=default --replace --users=saved"))
          .contains("Access to a:", "Access to b:");
    }
  }

  private long dataReadsOfPreview() {
    var reads = new ArrayList<String>();
    try (var store = TargetUrl.parse(repository().toString()).open(Map.of())) {
      var repository = new Repository(new LoggedReads(store, reads), null, byte[]::new);
      var point = RestorePoint.at(repository, "", RestorePoint.LATEST).only("default", "default");
      var _ =
          new AccessPreview(
              repository,
              point,
              "default",
              RestoreDestination.Scope.REPLACE,
              RestoreRequest.Users.SAVED);
    }
    return reads.stream().filter(name -> name.contains("/data-")).count();
  }

  private record LoggedReads(ObjectStore store, List<String> reads) implements ObjectStore {
    @Override
    public @Nullable Bytes get(String name, long offset, int length) {
      reads.add(name);
      return store.get(name, offset, length);
    }

    @Override
    public void put(String name, Bytes content) {
      store.put(name, content);
    }

    @Override
    public List<String> list(String folder) {
      return store.list(folder);
    }

    @Override
    public void delete(String name) {
      store.delete(name);
    }

    @Override
    public String location() {
      return store.location();
    }
  }
}
