package io.concordkv.index.words;

import java.util.Arrays;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Gives a folded word the accents that the rules of its stemmer expect.
final class AccentedEndings {
  private static final Pattern SHORT_I = Pattern.compile("(?<=[аеиоуыэюя])и(?=$|те|ся|ш)");
  private static final Pattern SOFT_G = Pattern.compile("(?<=[aeiou])g");

  private AccentedEndings() {}

  static UnaryOperator<String> of(String language) {
    return switch (language) {
      case "danish" -> longestOf("løst");
      case "french" ->
          longestOf(
              """
              é ée és ées èrent ière ières ièrement ément éments âmes âtes îmes îtes
              """);
      case "hungarian" -> longestOf("ból ról tól nál nél ért ként képp képpen stül vá vé é ék éi");
      case "italian" -> longestOf("ità erà erò irà irò");
      case "portuguese" ->
          longestOf(
              """
              ção ções ável ível ância ência ências arão erão irão ávamos áramos éramos íramos íamos
              ássemos êssemos íssemos íeis áveis áreis éreis íreis ásseis ésseis ísseis
              """);
      case "romanian" ->
          longestOf(
              """
              ități ității itățile ităților ător ători ătorul ătorului ătorii ătorilor ătoare ație
              ația țiune ți ște ști ează ească ăm ând ându ăsc ăște ăști ară iră ură seră răm răți
              """);
      case "russian" -> word -> SHORT_I.matcher(word).replaceAll("й");
      case "spanish" ->
          longestOf(
              """
              ación ución ía ías ían íamos íais eria erias ió áis éis ábamos áramos iéramos ásemos
              iésemos aré iré irá irán irás erán
              """);
      case "swedish" -> longestOf("löst");
      case "turkish" -> AccentedEndings::withVowelHarmony;
      default -> UnaryOperator.identity();
    };
  }

  /// An ending without accents is an exception from a shorter one.
  private static UnaryOperator<String> longestOf(String endings) {
    var byFolded =
        Arrays.stream(endings.strip().split("\\s+"))
            .collect(Collectors.toMap(WordForms::fold, ending -> ending));
    return word -> {
      for (int start = 1; start < word.length(); start++) {
        var ending = byFolded.get(word.substring(start));
        if (ending != null) {
          return word.substring(0, start) + ending;
        }
      }
      return word;
    };
  }

  /// The last `a` or `e` tells whether the suffixes have back or front vowels.
  private static String withVowelHarmony(String folded) {
    var word = SOFT_G.matcher(folded).replaceAll("ğ").replace("mis", "miş").replace("mus", "muş");
    return word.lastIndexOf('e') > word.lastIndexOf('a')
        ? word.replace('o', 'ö').replace('u', 'ü')
        : word.replace('i', 'ı');
  }
}
