package io.concordkv.edge.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.proto.v1.AuditEntry;
import io.concordkv.proto.v1.MemberAudit;
import io.concordkv.proto.v1.ReadAuditRequest;
import io.concordkv.proto.v1.ReadAuditResponse;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The audit logs of two members, with lines that cross the blocks of a search and fill its pages.
final class AuditPagesProperty {
  private static final Instant NOON = Instant.parse("2026-05-04T12:00:00Z");
  private static final int ENTRIES = 100;

  @TempDir Path directory;

  @Test
  void pages_that_end_at_their_size_have_each_entry_once() {
    RareCases.check(
        4,
        (gen, cases) -> {
          var members =
              Stream.of("a", "b")
                  .map(name ->
                      new AuditRules(
                          directory.resolve(name + gen.seed()),
                          AuditRules.Scope.ALL,
                          gen.oneOf(200_000, 4 << 20),
                          Duration.ofDays(1),
                          64 << 20,
                          null,
                          false))
                  .toList();
          try {
            write(gen, members);
            assertThat(read(members, cases))
                .isEqualTo(LongStream.rangeClosed(1, ENTRIES).boxed().toList().reversed());
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  private static void write(Gen gen, List<AuditRules> members) throws IOException {
    // With one busy member, the merged page ends exactly where that member's page does.
    boolean bothBusy = gen.seed() % 2 == 0;
    try (var first = new AuditFiles(members.getFirst());
        var second = new AuditFiles(members.getLast())) {
      first.open(NOON);
      second.open(NOON);
      for (int i = 1; i <= ENTRIES; i++) {
        var time = NOON.plusSeconds(i);
        var entry =
            new AuditJson()
                .text("time", time.toString())
                .raw(
                    "details",
                    "{\"user\":\""
                        + "x".repeat(gen.below(gen.oneOf(10, 20_000, 20_000, 80_000)))
                        + "\"}")
                .number("revision", i);
        (bothBusy && gen.oneIn(3) ? second : first).write(time, entry.toString());
      }
    }
  }

  private static List<Long> read(List<AuditRules> members, RareCases cases) throws IOException {
    var revisions = new ArrayList<Long>();
    var request = ReadAuditRequest.newBuilder();
    do {
      var pages = new ArrayList<ReadAuditResponse>();
      for (var rules : members) {
        pages.add(
            new AuditReader(rules)
                .read(
                    request.build(), MemberAudit.newBuilder().setId(pages.size() + 1L), _ -> true));
        cases.cover("a member's page ends early", pages.getLast().getNextCount() > 0);
      }
      var merged = MergedAudit.of(request.build(), pages);
      cases.cover(
          "the merged page leaves entries out",
          merged.getEntriesCount()
              < pages.stream().mapToInt(ReadAuditResponse::getEntriesCount).sum());
      merged.getEntriesList().stream()
          .map(AuditEntry::getRevision)
          .filter(each -> each > 0)
          .forEach(revisions::add);
      request.clearFrom().addAllFrom(merged.getNextList());
    } while (request.getFromCount() > 0 && revisions.size() <= ENTRIES);
    return revisions;
  }
}
