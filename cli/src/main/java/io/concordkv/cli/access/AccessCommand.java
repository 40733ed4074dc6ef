package io.concordkv.cli.access;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.print.AnswerPrinter;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.member.print.ShownText;
import java.util.List;
import picocli.CommandLine.Parameters;

/// A command with words as arguments, whose response has no table.
abstract class AccessCommand extends ClientCommand {
  @Parameters(arity = "0..*", hidden = true)
  List<String> arguments = List.of();

  /// Returns the arguments if there are `count` of them.
  ///
  /// @param otherwise message for another number
  List<String> arguments(int count, String otherwise) {
    refuse(OutputFormat.TABLE);
    if (arguments.size() != count) {
      throw badArguments(otherwise);
    }
    return arguments;
  }

  AnswerPrinter answer() {
    return new AnswerPrinter(out(), format(), options().hex());
  }

  static String shown(String text) {
    return ShownText.of(text);
  }
}
