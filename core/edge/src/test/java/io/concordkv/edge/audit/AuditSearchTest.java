package io.concordkv.edge.audit;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.AuditEntry;
import io.concordkv.proto.v1.MemberAudit;
import io.concordkv.proto.v1.ReadAuditRequest;
import io.concordkv.proto.v1.ReadAuditResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Two members have 60 entries in several files. Entry `i` has the revision `i` and the second `i`.
final class AuditSearchTest {
  private static final Instant NOON = Instant.parse("2026-05-04T12:00:00Z");
  private static final ByteString BINARY = ByteString.copyFrom(new byte[] {(byte) 0xFF, 0});

  @TempDir Path directory;

  private AuditRules rules(int member) {
    var own = directory.resolve("n" + member);
    return new AuditRules(
        own, AuditRules.Scope.ALL, 2000, Duration.ofDays(1), 1 << 20, null, false);
  }

  @BeforeEach
  void write() throws IOException {
    try (var first = new AuditFiles(rules(1));
        var second = new AuditFiles(rules(2))) {
      first.open(NOON);
      second.open(NOON);
      for (int i = 1; i <= 60; i++) {
        var time = NOON.plusSeconds(i);
        var key = i == 7 ? BINARY : ByteString.copyFromUtf8("k/" + i);
        var keys = i == 9 ? "\"from\":\"k/4\",\"to\":\"k/6\"" : "\"key\":" + AuditJson.key(key);
        var entry =
            new AuditJson()
                .text("time", time.toString())
                .text("user", i % 20 == 0 ? "eve" : "bob")
                .text("keyspace", i == 11 ? "big/2" : "other")
                .raw("keys", "[{" + keys + "}]")
                // One line is longer than the blocks of the search.
                .raw("details", "{\"user\":\"" + "x".repeat(i == 30 ? 200_000 : 1) + "\"}")
                .text("decision", i == 13 ? "denied" : "permitted")
                .number("revision", i);
        (i % 5 == 0 ? second : first).write(time, entry.toString());
      }
    }
  }

  private List<AuditEntry> all(ReadAuditRequest.Builder request) throws IOException {
    var entries = new ArrayList<AuditEntry>();
    do {
      var pages = new ArrayList<ReadAuditResponse>();
      for (int id = 1; id <= 2; id++) {
        var member = MemberAudit.newBuilder().setId(id);
        pages.add(new AuditReader(rules(id)).read(request.build(), member, _ -> true));
      }
      var page = MergedAudit.of(request.build(), pages);
      entries.addAll(page.getEntriesList());
      request.clearFrom().addAllFrom(page.getNextList());
    } while (request.getFromCount() > 0);
    return entries;
  }

  private List<Long> revisions(ReadAuditRequest.Builder request) throws IOException {
    return all(request).stream().map(AuditEntry::getRevision).filter(each -> each > 0).toList();
  }

  private static ReadAuditRequest.Builder request() {
    return ReadAuditRequest.newBuilder();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 7})
  void the_pages_have_each_entry_once_and_the_newest_first(int limit) throws IOException {
    assertThat(revisions(request().setLimit(limit)))
        .isEqualTo(LongStream.rangeClosed(1, 60).boxed().toList().reversed());
  }

  @Test
  void each_filter_selects_its_entries() throws IOException {
    assertThat(revisions(request().setUser("eve").setLimit(1))).containsExactly(60L, 40L, 20L);
    assertThat(revisions(request().setDecision("denied"))).containsExactly(13L);
    assertThat(revisions(request().setKeyspace("big"))).containsExactly(11L);
    assertThat(revisions(request().setKeyPrefix(BINARY))).containsExactly(7L);
    assertThat(revisions(request().setKeyPrefix(ByteString.copyFromUtf8("k/55"))))
        .containsExactly(55L, 9L);
    long noon = NOON.toEpochMilli();
    assertThat(revisions(request().setSinceMillis(noon + 4000).setUntilMillis(noon + 6000)))
        .containsExactly(5L, 4L);
  }

  @Test
  void a_changed_line_is_shown_and_an_unfinished_one_is_not() throws IOException {
    var newest = AuditFiles.in(rules(1).directory()).getLast();
    Files.writeString(newest, "{\"keys\":[{\"key\":\n\n{\"n\":", StandardOpenOption.APPEND);
    assertThat(all(request()))
        .filteredOn(entry -> entry.getEvent().equals("unreadable"))
        .extracting(AuditEntry::getLine)
        .containsExactly("", "{\"keys\":[{\"key\":");
    assertThat(revisions(request())).hasSize(60);
  }

  @Test
  void an_entry_of_a_clock_that_was_behind_does_not_end_the_search() throws IOException {
    try (var files = new AuditFiles(rules(1))) {
      var time = NOON.minusSeconds(7200);
      files.open(time);
      files.write(time, new AuditJson().text("time", time.toString()).toString());
    }
    assertThat(revisions(request().setSinceMillis(NOON.toEpochMilli()))).hasSize(60);
  }
}
