package io.concordkv.cli.command;

import com.google.protobuf.ByteString;
import io.concordkv.base.text.Periods;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.text.NumberArguments;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.etcdserverpb.PutRequest;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Arguments of a write, used by the command `put` and in transactions.
final class PutArguments {
  @Parameters(
      arity = "0..*",
      paramLabel = "key [value]",
      description = "without a value, it is read from standard input")
  List<String> arguments = List.of();

  @Option(names = "--lease", paramLabel = "hex id", description = "attach the key to this lease")
  String lease = "0";

  @Option(names = "--prev-kv", description = "print the previous key-value pair")
  boolean previous;

  @Option(names = "--ignore-value", description = "keep the current value")
  boolean ignoreValue;

  @Option(names = "--ignore-lease", description = "keep the current lease")
  boolean ignoreLease;

  PutRequest request(@Nullable InputStream in) {
    var id = NumberArguments.leaseId(lease, "bad lease ID");
    if (arguments.isEmpty()) {
      throw ClientCommand.badArguments(
          "put command needs 1 argument and input from stdin or 2 arguments");
    }
    if (ignoreValue && arguments.size() > 1) {
      throw ClientCommand.badArguments(
          "put command needs only 1 argument when 'ignore-value' is set");
    }
    if (arguments.size() > 2) {
      throw ClientCommand.badArguments(
          "put command needs a key and a value, but \""
              + arguments.get(2)
              + "\" follows; quote a value that has blanks");
    }
    return PutRequest.newBuilder()
        .setKey(ByteText.encode(arguments.getFirst()))
        .setValue(ignoreValue ? ByteString.EMPTY : value(in))
        .setLease(id)
        .setPrevKv(previous)
        .setIgnoreValue(ignoreValue)
        .setIgnoreLease(ignoreLease)
        .build();
  }

  /// Parses `--ttl`. A number counts seconds, as for `lease grant`.
  static Duration period(String text) {
    var advice = "it must be positive";
    try {
      var period = Periods.parse(text.matches("\\d+") ? text + "s" : text);
      if (period.isPositive()) {
        return period;
      }
    } catch (NumberFormatException e) {
      advice = e.getMessage();
    }
    throw ClientCommand.badArguments("--ttl=" + text + " is not a valid time to live: " + advice);
  }

  private ByteString value(@Nullable InputStream in) {
    if (arguments.size() > 1) {
      return ByteText.encode(arguments.get(1));
    }
    if (in == null) {
      throw ClientCommand.badArguments("put command needs 2 arguments here");
    }
    var value = read(in);
    if (value.isEmpty()) {
      throw ClientCommand.badArguments(
          "put command needs 1 argument and input from stdin or 2 arguments");
    }
    return value;
  }

  private static ByteString read(InputStream in) {
    try {
      return ByteString.readFrom(in);
    } catch (IOException e) {
      throw new CommandFailure(ExitCode.IO, "cannot read the value: " + e.getMessage());
    }
  }
}
