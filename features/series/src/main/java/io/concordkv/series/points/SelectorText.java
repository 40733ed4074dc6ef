package io.concordkv.series.points;

import io.concordkv.base.ConcordException;
import io.concordkv.proto.v1.LabelMatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/// The notation of Prometheus for series and their selection: `name{label="a", other=~'b|c'}`.
/// Names with other characters stand in quotes inside the braces. Simple values need no quotes.
public final class SelectorText {
  private static final Pattern WORD = Pattern.compile("[\\p{L}\\p{N}_:./-]+");
  private static final int MAX_MATCHERS = 256;

  private final String text;
  private int at;

  private SelectorText(String text) {
    this.text = text;
  }

  /// Fails with `BAD_SERIES` and the position of the mistake.
  public static List<LabelMatcher> parse(String text) {
    return new SelectorText(text).selector();
  }

  /// Reads the name and the labels of one series.
  public static SeriesName series(String text) {
    var matchers = parse(text);
    if (matchers.stream().anyMatch(each -> each.getTest() != LabelMatcher.Test.EQUAL)) {
      throw SeriesName.invalid(
          "the labels of a series are written with =, as in name{label=\"value\"}");
    }
    return SeriesName.of(
        matchers.stream().map(each -> Map.entry(each.getLabel(), each.getValue())).toList());
  }

  /// The text that [#series] reads.
  public static String of(SeriesName series) {
    boolean simple = WORD.matcher(series.name()).matches();
    var inner = new StringJoiner(",", "{", "}").setEmptyValue("");
    if (!simple) {
      inner.add(quoted(series.name()));
    }
    series
        .labels()
        .forEach((label, value) ->
            inner.add(
                (WORD.matcher(label).matches() ? label : quoted(label)) + "=" + quoted(value)));
    return (simple ? series.name() : "") + inner;
  }

  private static String quoted(String value) {
    return '"' + value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + '"';
  }

  private List<LabelMatcher> selector() {
    var all = new ArrayList<LabelMatcher>();
    if (hasMore() && text.charAt(at) != '{') {
      all.add(named(word("a name")));
    }
    if (skip("{")) {
      while (!skip("}")) {
        all.add(matcher());
        checkCount(all.size());
        if (!skip(",") && !text.startsWith("}", at)) {
          throw expected("a comma or }");
        }
      }
    }
    if (hasMore()) {
      throw expected("its end");
    }
    return all;
  }

  static void checkCount(int matchers) {
    if (matchers > MAX_MATCHERS) {
      throw SeriesName.invalid("a selector may have at most 256 conditions");
    }
  }

  private static LabelMatcher named(String name) {
    return LabelMatcher.newBuilder().setLabel(SeriesName.NAME_LABEL).setValue(name).build();
  }

  private LabelMatcher matcher() {
    boolean quoted = isAtQuote();
    var label = word("a label");
    LabelMatcher.Test test;
    if (skip("=~")) {
      test = LabelMatcher.Test.MATCHES;
    } else if (skip("!~")) {
      test = LabelMatcher.Test.NOT_MATCHES;
    } else if (skip("!=")) {
      test = LabelMatcher.Test.NOT_EQUAL;
    } else if (skip("=")) {
      test = LabelMatcher.Test.EQUAL;
    } else if (quoted) {
      return named(label);
    } else {
      throw expected("=, !=, =~ or !~");
    }
    return LabelMatcher.newBuilder()
        .setLabel(label)
        .setTest(test)
        .setValue(word("a value in quotes"))
        .build();
  }

  private boolean isAtQuote() {
    return hasMore() && "\"'`".indexOf(text.charAt(at)) >= 0;
  }

  private String word(String meaning) {
    if (isAtQuote()) {
      return string(text.charAt(at++));
    }
    var word = WORD.matcher(text).region(at, text.length());
    if (!word.lookingAt()) {
      throw expected(meaning);
    }
    at = word.end();
    return word.group();
  }

  /// Unknown escapes stay, so that `"\d+"` is the expression that its author means.
  private String string(char quote) {
    var value = new StringBuilder();
    while (at < text.length()) {
      char next = text.charAt(at++);
      if (next == quote) {
        return value.toString();
      }
      int escape =
          next == '\\' && quote != '`' && at < text.length()
              ? "\\\"'nrt".indexOf(text.charAt(at))
              : -1;
      value.append(escape < 0 ? next : "\\\"'\n\r\t".charAt(escape));
      at += escape < 0 ? 0 : 1;
    }
    throw expected("a closing quote");
  }

  private boolean hasMore() {
    while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
      at++;
    }
    return at < text.length();
  }

  private boolean skip(String sign) {
    boolean found = hasMore() && text.startsWith(sign, at);
    at += found ? sign.length() : 0;
    return found;
  }

  private ConcordException expected(String wanted) {
    return SeriesName.invalid(
        "the selector needs "
            + wanted
            + " at character "
            + (at + 1)
            + ". An example: temperature{room=~\"a|b\"}");
  }
}
