package io.concordkv.cli.maintenance;

import io.concordkv.cli.print.FieldsText;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.print.TextTable;
import io.concordkv.member.print.GoText;
import io.concordkv.member.print.JsonText;
import io.concordkv.proto.etcdserverpb.HashKVResponse;
import java.io.PrintStream;
import java.util.List;
import java.util.Objects;

/// Prints the health and the hashes of endpoints.
record HealthPrinter(ResultOutput out, PrintStream err, OutputFormat format) {
  /// Returns the problem of an endpoint, or an empty text.
  static String problem(EndpointReply<String> reply) {
    return reply.failure() == null
        ? Objects.requireNonNullElse(reply.answer(), "")
        : reply.reason();
  }

  void print(List<EndpointReply<String>> replies) {
    switch (format) {
      case SIMPLE -> replies.forEach(this::simple);
      case FIELDS -> {
        for (var reply : replies) {
          new FieldsText(out, false)
              .quoted("Endpoint", reply.endpoint().text())
              .raw("Health", problem(reply).isEmpty())
              .raw("Took", GoText.duration(reply.nanos()))
              .raw("Error", problem(reply));
          out.line("");
        }
      }
      case JSON -> {
        var json = new JsonText().open('[');
        for (var reply : replies) {
          json.open('{').name("endpoint").string(reply.endpoint().text());
          json.name("health").raw(problem(reply).isEmpty());
          json.name("took").string(GoText.duration(reply.nanos()));
          if (!problem(reply).isEmpty()) {
            json.name("error").string(problem(reply));
          }
          json.close('}');
        }
        out.line(json.close(']').toString());
      }
      case TABLE -> {
        var table = new TextTable("endpoint", "health", "took", "error");
        replies.forEach(reply ->
            table.row(
                reply.endpoint(),
                problem(reply).isEmpty(),
                GoText.duration(reply.nanos()),
                problem(reply)));
        table.print(out);
      }
      case PROTOBUF -> throw format.unsupported();
    }
  }

  private void simple(EndpointReply<String> reply) {
    if (problem(reply).isEmpty()) {
      out.line(
          reply.endpoint()
              + " is healthy: successfully committed proposal: took = "
              + GoText.duration(reply.nanos()));
    } else {
      err.println(reply.endpoint() + " is unhealthy: failed to commit proposal: " + problem(reply));
    }
  }

  void hashes(List<EndpointReply<HashKVResponse>> all) {
    var replies = all.stream().filter(reply -> reply.failure() == null).toList();
    switch (format) {
      case SIMPLE ->
          replies.forEach(reply ->
              out.line(
                  reply.endpoint() + ", " + hash(reply) + ", " + reply.value().getHashRevision()));
      case FIELDS -> {
        for (var reply : replies) {
          new FieldsText(out, false)
              .header(reply.value().getHeader())
              .quoted("Endpoint", reply.endpoint().text())
              .raw("Hash", hash(reply))
              .raw("HashRevision", reply.value().getHashRevision());
          out.line("");
        }
      }
      case JSON -> {
        var json = new JsonText().open('[');
        for (var reply : replies) {
          json.open('{').name("Endpoint").string(reply.endpoint().text());
          json.name("HashKV").message(reply.value()).close('}');
        }
        out.line(json.close(']').toString());
      }
      case TABLE -> {
        var table = new TextTable("endpoint", "hash", "hash revision");
        replies.forEach(
            reply -> table.row(reply.endpoint(), hash(reply), reply.value().getHashRevision()));
        table.print(out);
      }
      case PROTOBUF -> throw format.unsupported();
    }
  }

  private static String hash(EndpointReply<HashKVResponse> reply) {
    return Integer.toUnsignedString(reply.value().getHash());
  }
}
