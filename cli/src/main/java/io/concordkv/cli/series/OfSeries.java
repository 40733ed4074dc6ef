package io.concordkv.cli.series;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.series.SeriesClient;
import io.concordkv.member.print.ShownText;
import java.math.BigDecimal;
import java.util.List;
import java.util.regex.Pattern;
import picocli.CommandLine.Parameters;

/// A command whose first argument is a keyspace for series.
abstract class OfSeries extends ClientCommand {
  private static final Pattern NUMBER =
      Pattern.compile("[-+]?((\\d++\\.?\\d*|\\.\\d+)([eE][-+]?\\d+)?|Infinity|NaN)");
  private static final Pattern NOT_ZERO = Pattern.compile("[-+]?[0.]*[1-9]");
  private static final Pattern LONG_NUMBER = Pattern.compile("[-+]?\\d{16,300}(\\.\\d*)?");

  @Parameters(arity = "0..*", paramLabel = "ARGUMENT")
  private List<String> arguments = List.of();

  /// Fails unless the number of arguments is in the bounds.
  List<String> arguments(int least, int most, String usage) {
    if (arguments.size() < least || arguments.size() > most) {
      throw badArguments(
          "the arguments are " + usage + ". A series with labels needs quotes: 'name{a=\"b\"}'");
    }
    // A wrong format must fail before the call.
    if (!wantsCsv()) {
      var _ = format();
    }
    return arguments;
  }

  SeriesClient series() {
    return session()
        .client(options().client(session()).withKeyspace(arguments.getFirst()))
        .series();
  }

  SeriesClient ofDefault() {
    return cluster().series();
  }

  ConcordClient cluster() {
    return session().client(options().client(session()).withKeyspace("default"));
  }

  /// Prints a response as JSON or protobuf if the user wants that, and otherwise `simple`.
  void print(Message answer, String simple) {
    switch (wantsCsv() ? OutputFormat.SIMPLE : format()) {
      case JSON -> out().foreignLine(json(answer));
      case PROTOBUF -> out().bytes(answer.toByteString());
      default -> out().line(ShownText.of(simple));
    }
  }

  /// The form of the JSON gateway.
  static String json(Message answer) {
    try {
      return JsonFormat.printer()
          .preservingProtoFieldNames()
          .omittingInsignificantWhitespace()
          .alwaysPrintFieldsWithNoPresence()
          .print(answer);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }

  static void failIfExpired(long points) {
    if (points > 0) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "points that are older than the retention were not stored: "
              + points
              + ". See concord series alter --retention");
    }
  }

  static boolean isNumber(String text) {
    return NUMBER.matcher(text).matches();
  }

  /// Whether a finite number would become infinite, or another number than 0 would become 0.
  static boolean isOutOfRange(String number) {
    double value = Double.parseDouble(number);
    return (value == 0 || Double.isInfinite(value)) && NOT_ZERO.matcher(number).lookingAt();
  }

  /// Whether a number with at least 16 digits before its point has no exact double.
  static boolean isRounded(String number) {
    return LONG_NUMBER.matcher(number).matches()
        && new BigDecimal(number).compareTo(new BigDecimal(Double.parseDouble(number))) != 0;
  }
}
