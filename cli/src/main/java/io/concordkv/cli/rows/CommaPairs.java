package io.concordkv.cli.rows;

import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;

/// The cells of a column such as `4,5`. They are fractions with a decimal comma, or lists of two
/// integers.
final class CommaPairs {
  private static final Pattern PAIR = Pattern.compile("(\\d{1,18}),(0|[1-9]\\d{0,17})");
  private static final Pattern INTEGER = Pattern.compile("\\d{1,18}");
  private static final Pattern LONGER_LIST = Pattern.compile("\\d++(?:, ?\\d++)++");
  private static final int LONG_FRACTION_DIGITS = 3;
  private static final int MAX_DISTINCT = 1000;

  private long pairs;
  private long integers;
  private boolean longerLists;
  private boolean longFractions;
  private boolean onlyHalves = true;

  /// Whether all cells ascend slightly, as the sizes `38,40` do.
  private boolean onlyNeighbours = true;

  /// Whether all cells could be sorted lists of positive IDs, as `3,7` could.
  private boolean onlyAscending = true;

  /// Whether a cell has two long items of one length, as years and ports do.
  private boolean similarItems;

  /// Whether a cell is like `0,75`.
  private boolean belowOne;

  /// Whether a cell is like `12,99`: its two decimals are much larger than its integer part.
  private boolean cents;

  /// The items of the pairs, and the integers: each up to one more than [#MAX_DISTINCT].
  private final Set<String> items = new HashSet<>();

  private final Set<String> alone = new HashSet<>();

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
      cents |=
          second.length() == 2
              && !second.endsWith("0")
              && Long.parseLong(second) > 2 * Long.parseLong(first);
      long step = Long.parseLong(second) - Long.parseLong(first);
      onlyNeighbours &= step > 0 && step <= Long.parseLong(first) / 10;
      onlyAscending &= step > 0 && !first.equals("0") && !second.endsWith("0");
      remember(items, first);
      remember(items, second);
    } else if (INTEGER.matcher(cell).matches()) {
      integers++;
      remember(alone, cell);
    } else {
      longerLists |= !number && LONGER_LIST.matcher(cell).matches();
    }
  }

  private static void remember(Set<String> seen, String digits) {
    if (seen.size() <= MAX_DISTINCT) {
      seen.add(digits);
    }
  }

  /// Whether a cell is evidently a list.
  boolean areLists() {
    return longerLists || similarItems;
  }

  /// Whether nothing speaks against sorted lists, although fractions are as likely.
  boolean mayBeSortedLists() {
    return onlyAscending && !onlyHalves && !cents;
  }

  /// Whether lists are plausible. Many lists have one item, but few measurements are integers.
  ///
  /// @param semicolons whether they separate the cells, as in countries with a decimal comma
  boolean mayBeLists(boolean semicolons) {
    if (areLists()) {
      return true;
    } else if (integers == 0 || onlyHalves || belowOne) {
      return false;
    }
    return longFractions
        || onlyNeighbours
        || (semicolons
            ? pairs < integers && alone.containsAll(items)
            : !cents && pairs <= 2 * integers);
  }
}
