package io.concordkv.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.proto.v1.FieldCondition;
import io.concordkv.proto.v1.IndexField;
import io.concordkv.proto.v1.IndexQuery;
import io.concordkv.proto.v1.SearchHit;
import io.concordkv.proto.v1.SearchRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/// Words of all scripts and spellings. One index has a text field and a key for each case, so each
/// query is analyzed in all languages.
@SuppressWarnings("NullAway.Init")
final class WordSearchTest {
  record WordCase(String language, String text, List<String> matching, List<String> others) {
    static WordCase parse(String line) {
      var parts = line.split("; ", -1);
      return new WordCase(
          parts[0], parts[1], List.of(parts[2].split(",", -1)), List.of(parts[3].split(",", -1)));
    }
  }

  /// Columns: the language, the text, queries that find it, queries that do not.
  static final List<WordCase> CASES =
      """
      chinese; 上海是中国最大的城市; 上海,海,最大的城市,上海*,上海 城市; 海上,上海 -中国,中城
      chinese; 中华手机为你而来，买iPhone15吧; 手机 -华为,买iph*,IPHONE15; 华为,来买
      japanese; デジタルカメラとバスとコーヒー; カメラ,ｶﾒﾗ,ﾊﾞｽ,ｺｰﾋｰ; パス,コヒ
      korean; 서울에서 iPad를; 서울,ipad,\u1109\u1165\u110b\u116e\u11af; 울서
      thai; ภาษาไทยง่าย น้ำ; ไทย,ง่าย,น้\u0e4d\u0e32; ทไย
      portuguese; São Paulo informação; sao paulo,informacao,informações,"SÃO paulo"; "paulo são"
      spanish; información policía; informacion,policia,informaci*; polo
      french; L’Université; universite,universités,l’univ*; unir
      turkish; IŞIK İstanbul; ışık,isik,istanbul; ankara
      spanish; habitaciones informacion comió materia; habitacion,habitación,informaciones,comer; matar
      portuguese; informações nacao; informacao,informação,informar,nação; forma
      french; aimees première; aimer,aimé,premier; ami
      romanian; universităților lucreaza; universitate,universitati,lucrăm; unire
      hungarian; hazbol kertről almák; ház,kert,alma; hal
      finnish; kylässä; kyla,kylästä; kala
      russian; новыи синяя; новая,синий,синии; нора
      turkish; İstanbul’da kitaplari gözleri çocuğu; istanbul,İstanbul'a,kitap,goz,cocuk; da
      italian; dell’università; universita,L'università,univ*; dell
      ; CO₂ m² 5㎏ ㍿ Acme™ 1½ ①Tea H2O; co2,m2,5kg,株式会社,会社,㍿,acme,tea,H₂O,"co2 m2"; 11,co
      thai; ภาษา\u200bไทย one\u200btwo; ภาษาไทย,ภาษา\u200bไทย,two; ไทยภาษา
      ; 华为手机 上海 phone; （上海｜北京）,手机 －苹果,ｐｈ＊,phane～１; 手机 －华为,＂上海 手机＂,上海～北京
      french; «\u202fParis\u202f» 10\u202fkg prix\u00a0net; paris,kg,10\u202fkg,"prix net",prix\u00a0-brut; 10kg,prix\u2009-net,prix\u200b-net
      english; Einstein²³ don\u02bct won´t 10² km²; einstein,won't,don't,don’t,km2,km²,10; 102,don,km
      swedish; affärer; affär,AFFÄREN,affarer; afton
      norwegian; nivåene; nivå,nivaene; niv
      spanish; ademán; ademanes,ademan; adorno
      russian; красный; красная,КРАСНЫЙ; краска
      english; running university; runn*,universit*,univeristy~1,runs; universe*,ran~1,runs*
      ; Cafe\u0301 Αθήνα ΟΔΟΣ ёлка الشّعب; cafe,café,αθηνα,οδος,елка,الشعب,ΟΔΟΣ*; caf
      ; Straße Łódź Ærø œuf Đà ＡＢ-1234 wi-fi; strasse,lodz,aero,oeuf,da,AB-12*,wi-f*; AB-13*,w-f*
      """
          .lines()
          .map(WordCase::parse)
          .toList();

  private static SearchedPairs pairs;

  @BeforeAll
  static void fill(@TempDir Path directory) throws IOException {
    var fields =
        IntStream.range(0, CASES.size())
            .mapToObj(i -> SearchedPairs.text("f" + i, CASES.get(i).language));
    pairs = new SearchedPairs(directory, fields.toArray(IndexField[]::new));
    for (int i = 0; i < CASES.size(); i++) {
      pairs.put("f" + i, "{\"f%d\":\"%s\"}".formatted(i, CASES.get(i).text));
    }
  }

  @AfterAll
  static void close() throws IOException {
    pairs.close();
  }

  private static List<SearchHit> hits(IndexQuery.Builder query) throws IOException {
    return pairs
        .search(SearchRequest.newBuilder().setQuery(query).setHighlight(true).build(), null)
        .getHitsList();
  }

  @ParameterizedTest
  @FieldSource("CASES")
  void words_match_in_each_script_and_spelling(WordCase words) throws IOException {
    var field = "f" + CASES.indexOf(words);
    var query =
        IndexQuery.newBuilder()
            .addWhere(FieldCondition.newBuilder().setField(field).setExists(true));
    for (var text : words.matching) {
      var hits = hits(query.setText(text));
      assertThat(hits).as(text).map(SearchedPairs::key).containsExactly(field);
      assertThat(hits.getFirst().getPassagesCount()).as(text).isOne();
    }
    for (var text : words.others) {
      assertThat(hits(query.setText(text))).as(text).isEmpty();
    }
  }

  @Test
  void a_passage_marks_the_original_characters() throws IOException {
    assertThat(marked("中国")).contains("上海是[中国]最大的城市");
    assertThat(marked("co2|会社|tea")).contains("[CO₂] m² 5㎏ [㍿] Acme™ 1½ ①[Tea] H2O");
  }

  private static List<String> marked(String text) throws IOException {
    return hits(IndexQuery.newBuilder().setText(text)).stream()
        .flatMap(hit -> hit.getPassagesList().stream())
        .map(passage -> {
          var shown = new StringBuilder(passage.getText());
          for (var match : passage.getMatchesList().reversed()) {
            shown.insert(match.getEnd(), ']').insert(match.getStart(), '[');
          }
          return shown.toString();
        })
        .toList();
  }
}
