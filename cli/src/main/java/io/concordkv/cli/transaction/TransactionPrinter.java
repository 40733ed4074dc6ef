package io.concordkv.cli.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.cli.print.FieldsText;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.print.TextTable;
import io.concordkv.member.print.JsonText;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.v1.ListTransactionsResponse;
import io.concordkv.proto.v1.OpenTransaction;
import java.util.List;
import java.util.stream.Collectors;

/// Prints transactions that hold locks.
record TransactionPrinter(ResultOutput out, OutputFormat format) {
  void list(List<OpenTransaction> transactions) {
    switch (format) {
      case SIMPLE -> transactions.forEach(this::line);
      case FIELDS -> transactions.forEach(this::fields);
      case JSON -> out.line(JsonText.of(message(transactions)));
      case PROTOBUF -> out.bytes(message(transactions).toByteString());
      case TABLE -> {
        var table = new TextTable("transaction", "keyspace", "shard", "age ms", "keys");
        for (var each : transactions) {
          table.row(
              each.getId(), each.getKeyspace(), each.getShard(), each.getAgeMillis(), keys(each));
        }
        table.print(out);
      }
    }
  }

  private static ListTransactionsResponse message(List<OpenTransaction> transactions) {
    return ListTransactionsResponse.newBuilder().addAllTransactions(transactions).build();
  }

  private void line(OpenTransaction transaction) {
    out.line(
        "%s keyspace=%s shard=%d age=%dms keys=%s"
            .formatted(
                transaction.getId(),
                transaction.getKeyspace(),
                transaction.getShard(),
                transaction.getAgeMillis(),
                keys(transaction)));
  }

  private void fields(OpenTransaction transaction) {
    new FieldsText(out, false)
        .quoted("ID", transaction.getId())
        .quoted("Keyspace", transaction.getKeyspace())
        .unsigned("Shard", transaction.getShard())
        .raw("AgeMillis", transaction.getAgeMillis())
        .quoted("Keys", keys(transaction));
  }

  private static String keys(OpenTransaction transaction) {
    return transaction.getKeysList().stream()
        .map(ByteString::toStringUtf8)
        .map(ShownText::of)
        .collect(Collectors.joining(","));
  }
}
