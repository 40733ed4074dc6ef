package io.concordkv.client.internal.watch;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.ContractTables;
import io.concordkv.client.internal.scan.CursorText;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class CursorRulesTest {
  static Stream<String> rows() {
    return ContractTables.rows("cursors.tsv");
  }

  @ParameterizedTest
  @MethodSource("rows")
  void a_row_of_the_contract_holds(String row) {
    var columns = row.split("\t", -1);
    var result =
        switch (columns[0]) {
          case "text" -> parse(columns[1].equals("-") ? "" : columns[1].translateEscapes());
          case "resume" -> resume(Long.parseLong(columns[1]), Long.parseLong(columns[2]));
          case "history" -> reconnect(columns[2], columns[3]);
          default -> throw new AssertionError("unknown row " + row);
        };
    assertThat(result).isEqualTo(columns[columns.length - 1]);
  }

  private static String parse(String text) {
    var revision = CursorText.revision(text);
    if (revision != null) {
      assertThat(CursorText.of(List.of(), revision))
          .isEqualTo(text.strip().replaceFirst("^0+(?=[0-9])", ""));
      return ("start " + (revision.number() + 1) + " " + revision.history()).strip();
    }
    try {
      var positions = CursorText.positions(text);
      assertThat(CursorText.of(positions)).isEqualTo(text.strip());
      return positions.stream()
          .map(each -> Long.toString(each.getRevision()))
          .collect(joining(",", "shards ", ""));
    } catch (IllegalArgumentException invalid) {
      return "invalid";
    }
  }

  private static String resume(long cursor, long revision) {
    var history = new WatchHistory();
    history.expect(new CursorText.Revision(cursor, ""));
    var header = ResponseHeader.newBuilder().setRevision(revision).build();
    return history.confirm(new WatchHistory.Latest("", header)) ? "fits" : "differs";
  }

  private static String reconnect(String earlier, String next) {
    var history = new WatchHistory();
    for (var each : earlier.split(",", -1)) {
      var first = response(each);
      assertThat(history.fits(first.named(), first.header())).isTrue();
      history.note(first.named(), WatchResponse.newBuilder().setHeader(first.header()).build());
    }
    return history.fits(response(next).named(), response(next).header()) ? "fits" : "differs";
  }

  private static WatchHistory.Latest response(String text) {
    var parts = text.split("/", -1);
    var header = ResponseHeader.newBuilder();
    if (parts.length > 1) {
      header.setClusterId(Long.parseLong(parts[1])).setRevision(Long.parseLong(parts[2]));
    }
    return new WatchHistory.Latest(parts[0].equals("-") ? "" : parts[0], header.build());
  }
}
