package io.concordkv.edge.audit;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.edge.audit.AuditRules.Scope;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AuditLogTest {
  private static final SecretKeySpec KEY =
      HashChain.key("a secret of the auditors".getBytes(StandardCharsets.UTF_8));
  private static final Instant NOON = Instant.parse("2026-05-04T12:00:00Z");

  @TempDir Path directory;

  private AuditRules rules(long fileBytes, long totalBytes) {
    return new AuditRules(
        directory, Scope.ALL, fileBytes, Duration.ofHours(1), totalBytes, KEY, false);
  }

  private void write(int entries, long fileBytes, long totalBytes) throws IOException {
    try (var files = new AuditFiles(rules(fileBytes, totalBytes))) {
      files.open(NOON);
      for (int i = 0; i < entries; i++) {
        files.write(NOON, new AuditJson().number("entry", i).text("text", "ä\n\"").toString());
      }
    }
  }

  private String problem() throws IOException {
    return AuditVerifier.verify(directory, KEY).problem();
  }

  private List<Path> files() throws IOException {
    return AuditFiles.in(directory);
  }

  @Test
  void invisible_characters_are_escaped() {
    var text = new int[] {'\t', 0x7F, 0x85, 0x202E, 0x2028, 0xD800, 0xE9, '/', '\\'};
    assertThat(AuditJson.quote(new String(text, 0, text.length)))
        .isEqualTo("\"\\u0009\\u007f\\u0085\\u202e\\u2028\\ud800é/\\\\\"");
  }

  @Test
  void the_chain_spans_files_and_restarts() throws IOException {
    write(30, 1000, 1 << 20);
    write(30, 1000, 1 << 20);
    assertThat(files()).hasSizeGreaterThan(5);
    var result = AuditVerifier.verify(directory, KEY);
    assertThat(result.problem()).isEmpty();
    assertThat(result.first()).isEqualTo(1);
    assertThat(result.last()).isEqualTo(60 + files().size());
    assertThat(AuditVerifier.verify(directory, null).problem()).contains("or the key is wrong");
  }

  @Test
  void an_emptied_log_does_not_pass() throws IOException {
    write(3, 1 << 20, 1 << 20);
    for (var rest : List.of("{", "")) {
      Files.writeString(files().getFirst(), rest);
      assertThat(AuditVerifier.verify(directory, KEY).problem()).contains("no complete line");
    }
  }

  @Test
  void each_changed_or_missing_line_is_found() throws IOException {
    write(12, 700, 1 << 20);
    for (var file : files()) {
      var lines = Files.readAllLines(file);
      boolean newest = file.equals(files().getLast());
      for (int i = 0; i < lines.size(); i++) {
        var changed = new ArrayList<>(lines);
        changed.set(i, lines.get(i).replaceFirst("\"(entry|time)\":", "\"Entry\":"));
        Files.write(file, changed);
        assertThat(problem()).as("changed line %d of %s", i, file).isNotEmpty();
        if (!(newest && i == lines.size() - 1)) {
          changed = new ArrayList<>(lines);
          changed.remove(i);
          Files.write(file, changed);
          assertThat(problem()).as("without line %d of %s", i, file).isNotEmpty();
        }
      }
      Files.write(file, lines);
      assertThat(problem()).isEmpty();
    }
    Files.delete(files().get(1));
    assertThat(problem()).contains("are missing before line 1");
  }

  @Test
  void a_line_that_a_killed_server_left_is_cut_off_and_stated() throws IOException {
    write(3, 1 << 20, 4 << 20);
    Files.writeString(files().getFirst(), "{\"n\":5,\"ti", StandardOpenOption.APPEND);
    assertThat(problem()).isEmpty();
    write(1, 1 << 20, 4 << 20);
    assertThat(problem()).isEmpty();
    assertThat(Files.readString(files().getLast())).contains("\"tornBytes\":10");
  }

  @Test
  void the_oldest_files_are_deleted_above_the_limit() throws IOException {
    write(500, 2000, 10_000);
    long total = 0;
    for (var file : files()) {
      total += Files.size(file);
    }
    assertThat(total).isBetween(6000L, 10_500L);
    var result = AuditVerifier.verify(directory, KEY);
    assertThat(result.problem()).isEmpty();
    assertThat(result.first()).isGreaterThan(1);
  }

  @Test
  void a_file_ends_at_its_age() throws IOException {
    try (var files = new AuditFiles(rules(1 << 20, 4 << 20))) {
      files.open(NOON);
      files.write(NOON.plusSeconds(3599), "\"a\":1");
      assertThat(files()).hasSize(1);
      files.write(NOON.plusSeconds(3600), "\"a\":2");
      assertThat(files()).hasSize(2);
    }
    assertThat(problem()).isEmpty();
  }

  @Test
  void entries_are_written_before_the_log_closes() throws IOException {
    try (var log = AuditLog.open(rules(1 << 20, 4 << 20))) {
      for (int i = 0; i < 1000; i++) {
        log.add(new AuditJson().number("entry", i));
      }
      assertThat(log.refusal()).isNull();
    }
    assertThat(problem()).isEmpty();
    assertThat(Files.readAllLines(files().getFirst())).hasSize(1001);
  }

  @Test
  void requests_show_ranges_but_no_values_and_passwords() {
    var txn =
        TxnRequest.newBuilder()
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestPut(
                        PutRequest.newBuilder().setKey(text("a\"\n")).setValue(text("hidden"))))
            .addFailure(
                RequestOp.newBuilder()
                    .setRequestDeleteRange(
                        DeleteRangeRequest.newBuilder().setKey(text("b")).setRangeEnd(text("c"))))
            .build();
    var entry = new AuditJson();
    AuditedRequest.of(EtcdMethods.TXN, txn).writeTo(entry);
    assertThat(entry.toString())
        .isEqualTo("\"keys\":[{\"key\":\"a\\\"\\u000a\"},{\"from\":\"b\",\"to\":\"c\"}]");
    assertThat(EtcdMethods.TXN.isWrite(txn)).isTrue();

    var user = AuthUserAddRequest.newBuilder().setName("eve").setPassword("hidden").build();
    entry = new AuditJson();
    AuditedRequest.of(EtcdMethods.USER_ADD, user).writeTo(entry);
    assertThat(entry.toString()).isEqualTo("\"details\":{\"name\":\"eve\"}");
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Timeout(60)
  void a_hung_file_blocks_neither_requests_nor_the_stop(boolean required) throws Exception {
    var rules =
        new AuditRules(directory, Scope.ALL, 1, Duration.ofHours(1), 1 << 30, KEY, required);
    var log = AuditLog.open(rules, Duration.ofMillis(50));
    // Opening a pipe without a reader blocks.
    var pipe = directory.resolve("audit-%020d.jsonl".formatted(2));
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    assertThat(log.isFailing()).isFalse();

    log.add(new AuditJson().number("entry", 0));
    while (!log.isFailing() && !Thread.currentThread().isInterrupted()) {
      Thread.onSpinWait();
    }
    assertThat(log.admits()).isEqualTo(!required);
    assertThat(log.lostEntries()).isZero();

    for (int i = 0; i < 20; i++) {
      log.add(new AuditJson().number("x".repeat(1 << 20), i));
    }
    assertThat(log.lostEntries()).isEqualTo(5);
    log.close();
    assertThat(log.unwritten()).isEqualTo(21);
  }
}
