package io.concordkv.cli.rows;

import java.util.regex.Pattern;

/// The cells of a column such as `4,5`. They are fractions with a decimal comma, or lists of two
/// integers.
final class CommaPairs {
  private static final Pattern PAIR = Pattern.compile("(\\d{1,18}),(0|[1-9]\\d{0,17})");
  private static final Pattern INTEGER = Pattern.compile("\\d{1,18}");
  private static final Pattern LONGER_LIST = Pattern.compile("\\d++(?:, ?\\d++)++");
  private static final int LONG_FRACTION_DIGITS = 3;

  private long pairs;
  private long integers;
  private boolean longerLists;
  private boolean longFractions;
  private boolean onlyHalves = true;

  /// Whether a cell has two long items of one length, as years and ports do.
  private boolean similarItems;

  /// Whether a cell is like `0,75`.
  private boolean belowOne;

  private long largestFirst;
  private long smallestFirst = Long.MAX_VALUE;
  private long smallestSecond = Long.MAX_VALUE;
  private long largestSecond;

  static boolean isPair(String cell) {
    return PAIR.matcher(cell).matches();
  }

  /// @param number whether the cell is a number with either decimal mark
  void observe(String cell, boolean number) {
    var pair = PAIR.matcher(cell);
    if (pair.matches()) {
      var first = pair.group(1);
      var second = pair.group(2);
      pairs++;
      longFractions |= second.length() >= LONG_FRACTION_DIGITS;
      similarItems |= second.length() > LONG_FRACTION_DIGITS && first.length() == second.length();
      onlyHalves &= second.equals("5");
      belowOne |= first.equals("0") && second.length() > 1;
      smallestSecond = Math.min(smallestSecond, Long.parseLong(second));
      largestSecond = Math.max(largestSecond, Long.parseLong(second));
      observeFirst(first);
    } else if (INTEGER.matcher(cell).matches()) {
      integers++;
      observeFirst(cell);
    } else {
      longerLists |= !number && LONGER_LIST.matcher(cell).matches();
    }
  }

  private void observeFirst(String digits) {
    smallestFirst = Math.min(smallestFirst, Long.parseLong(digits));
    largestFirst = Math.max(largestFirst, Long.parseLong(digits));
  }

  /// Whether lists are plausible. Many lists have one item, but few measurements are integers.
  ///
  /// @param semicolons whether they separate the cells, as in countries with a decimal comma
  boolean mayBeLists(boolean semicolons) {
    if (longerLists || similarItems) {
      return true;
    } else if (integers == 0 || onlyHalves || belowOne) {
      return false;
    }
    boolean sameRange = smallestSecond <= largestFirst && largestSecond >= smallestFirst;
    return longFractions || (semicolons ? pairs < integers && sameRange : pairs <= 2 * integers);
  }
}
