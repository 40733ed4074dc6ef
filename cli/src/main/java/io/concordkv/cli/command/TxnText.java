package io.concordkv.cli.command;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.text.QuotedText;
import io.concordkv.cli.text.WordSplitter;
import io.concordkv.client.internal.transaction.AtomicAdds;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.Compare.CompareResult;
import io.concordkv.proto.etcdserverpb.Compare.CompareTarget;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.v1.Write;
import java.util.List;
import picocli.CommandLine;

/// Parses the lines of a transaction: `mod("key") > "0"` and `put key value`.
public final class TxnText {
  private TxnText() {}

  public static Compare comparison(String line) {
    var parenthesis = line.indexOf('(');
    if (parenthesis < 0) {
      throw malformed(line, "");
    }
    var target = line.substring(0, parenthesis);
    var rest = new Rest(line, parenthesis + 1);
    var key = rest.quoted();
    if (!rest.operator().equals(")")) {
      throw malformed(line, "a ) must follow the key");
    }
    var result = result(line, rest.operator());
    var value = rest.quoted();
    if (!rest.isEmpty()) {
      throw malformed(line, "nothing may follow the value");
    }
    var compare = Compare.newBuilder().setKey(ByteText.encode(key)).setResult(result);
    switch (target) {
      case "ver", "version" ->
          compare.setTarget(CompareTarget.VERSION).setVersion(number(line, value, 10));
      case "c", "create" ->
          compare.setTarget(CompareTarget.CREATE).setCreateRevision(number(line, value, 10));
      case "m", "mod" ->
          compare.setTarget(CompareTarget.MOD).setModRevision(number(line, value, 10));
      case "lease" -> compare.setTarget(CompareTarget.LEASE).setLease(number(line, value, 16));
      case "val", "value" ->
          compare.setTarget(CompareTarget.VALUE).setValue(ByteText.encode(value));
      default -> throw malformed(line, "unknown target " + target);
    }
    return compare.build();
  }

  private static CompareResult result(String line, String operator) {
    return switch (operator) {
      case "=", "==" -> CompareResult.EQUAL;
      case "!=" -> CompareResult.NOT_EQUAL;
      case ">" -> CompareResult.GREATER;
      case "<" -> CompareResult.LESS;
      default -> throw malformed(line, "unknown operator " + operator);
    };
  }

  /// The unread rest of a comparison.
  private static final class Rest {
    private final String line;
    private int at;

    Rest(String line, int at) {
      this.line = line;
      this.at = at;
    }

    private void skipBlanks() {
      while (at < line.length() && Character.isWhitespace(line.charAt(at))) {
        at++;
      }
    }

    private boolean atQuote() {
      return at < line.length() && (line.charAt(at) == '"' || line.charAt(at) == '`');
    }

    boolean isEmpty() {
      skipBlanks();
      return at == line.length();
    }

    String quoted() {
      skipBlanks();
      if (!atQuote()) {
        throw malformed(line, "key and value must be in double quotes");
      }
      try {
        var end = QuotedText.end(line, at);
        var content = QuotedText.content(line.substring(at, end));
        at = end;
        return content;
      } catch (IllegalArgumentException e) {
        throw malformed(line, String.valueOf(e.getMessage()));
      }
    }

    /// Reads the closing parenthesis, or all characters up to a space or a quote.
    String operator() {
      skipBlanks();
      var start = at;
      while (at < line.length() && !Character.isWhitespace(line.charAt(at)) && !atQuote()) {
        at++;
        if (line.charAt(start) == ')') {
          break;
        }
      }
      return line.substring(start, at);
    }
  }

  private static CommandFailure malformed(String line, String reason) {
    return invalid("malformed comparison: " + line + (reason.isEmpty() ? "" : " (" + reason + ")"));
  }

  private static long number(String line, String text, int radix) {
    try {
      return Long.parseLong(text, radix);
    } catch (NumberFormatException e) {
      throw invalid("invalid txn compare request: " + line);
    }
  }

  public static RequestOp operation(String line) {
    var words = words(line);
    var name = words.isEmpty() ? "" : words.getFirst();
    var rest = words.stream().skip(1).toArray(String[]::new);
    try {
      return switch (name) {
        case "put", "set" -> {
          var arguments = parsed(new PutArguments(), rest);
          yield RequestOp.newBuilder().setRequestPut(arguments.request(null)).build();
        }
        case "get" -> {
          var arguments = parsed(new GetArguments(), rest);
          yield RequestOp.newBuilder().setRequestRange(arguments.request()).build();
        }
        case "del", "delete" -> {
          var arguments = parsed(new DelArguments(), rest);
          yield RequestOp.newBuilder().setRequestDeleteRange(arguments.request()).build();
        }
        default -> throw invalid("invalid txn request: " + line);
      };
    } catch (CommandLine.ParameterException e) {
      throw invalid("invalid txn request: " + line + " (" + e.getMessage() + ")");
    }
  }

  /// Parses a write of a commit across keyspaces, which may also be an add. It sets no keyspace.
  public static Write.Builder write(String line) {
    var words = words(line);
    if (words.indexOf("add") == 0) {
      try {
        var rest = words.stream().skip(1).toArray(String[]::new);
        return AtomicAdds.write("", parsed(new AddArguments(), rest).request()).toBuilder();
      } catch (CommandLine.ParameterException e) {
        throw invalid("invalid txn request: " + line + " (" + e.getMessage() + ")");
      }
    }
    var operation = operation(line);
    return switch (operation.getRequestCase()) {
      case REQUEST_PUT -> Write.newBuilder().setPut(operation.getRequestPut());
      case REQUEST_DELETE_RANGE ->
          Write.newBuilder().setDeleteRange(operation.getRequestDeleteRange());
      case REQUEST_RANGE, REQUEST_TXN, REQUEST_NOT_SET ->
          throw invalid("only put, del and add can write: " + line);
    };
  }

  private static <A> A parsed(A arguments, String[] words) {
    CommandRunner.literal(new CommandLine(arguments)).parseArgs(words);
    return arguments;
  }

  private static List<String> words(String line) {
    try {
      return WordSplitter.of(line);
    } catch (IllegalArgumentException e) {
      throw invalid("invalid txn request: " + line + " (" + e.getMessage() + ")");
    }
  }

  private static CommandFailure invalid(String message) {
    return new CommandFailure(ExitCode.INVALID_INPUT, message);
  }
}
