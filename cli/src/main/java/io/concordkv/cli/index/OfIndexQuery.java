package io.concordkv.cli.index;

import io.concordkv.client.index.FieldConditions;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.v1.IndexField;
import io.concordkv.proto.v1.IndexQuery;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Base class of the commands that select keys of an index.
abstract class OfIndexQuery extends OfIndex {
  @Parameters(
      index = "1..*",
      paramLabel = "TEXT",
      description = "all words, \"a phrase\", -not, a | b, prefix*, typo~1")
  List<String> words = new ArrayList<>();

  @Option(
      names = "--where",
      paramLabel = "CONDITION",
      description = "FIELD=A,B or with != < <= > >=, or ^= for the start of a keyword")
  List<String> comparisons = new ArrayList<>();

  @Option(names = "--has", paramLabel = "FIELD", description = "keys with this field")
  List<String> present = new ArrayList<>();

  @Option(names = "--missing", paramLabel = "FIELD", description = "keys without this field")
  List<String> missing = new ArrayList<>();

  @Option(names = "--invalid", description = "keys with a field that could not be indexed")
  boolean invalid;

  @Option(names = "--within", paramLabel = "FIELD:LAT,LON,2km", description = "places in a circle")
  List<String> circles = new ArrayList<>();

  @Option(names = "--box", paramLabel = "FIELD:S,W,N,E", description = "places in a box")
  List<String> boxes = new ArrayList<>();

  @Option(
      names = "--polygon",
      paramLabel = "FIELD:FILE",
      description = "places in a GeoJSON polygon")
  List<String> polygons = new ArrayList<>();

  @Option(names = "--prefix", description = "only keys with this prefix")
  String prefix = "";

  @Option(
      names = "--serializable",
      description = "read without a quorum; may miss the latest writes")
  boolean serializable;

  @Option(
      names = "--time-zone",
      paramLabel = "UTC",
      description = "for times without an offset, days and months, such as Europe/Paris")
  String zone = "";

  List<IndexField> declaredFields() {
    return index().describe(serializable).getIndexes(0).getFieldsList();
  }

  IndexQuery query() {
    var query =
        IndexQuery.newBuilder()
            .setText(String.join(" ", words))
            .setPrefix(ByteText.encode(prefix))
            .setTimeZone(zone)
            .setSerializable(serializable);
    comparisons.forEach(each -> query.addWhere(QuerySyntax.where(each)));
    present.forEach(each -> query.addWhere(FieldConditions.exists(each)));
    missing.forEach(each -> query.addWhere(FieldConditions.not(FieldConditions.exists(each))));
    circles.forEach(each -> query.addWhere(QuerySyntax.within(each)));
    boxes.forEach(each -> query.addWhere(QuerySyntax.box(each)));
    polygons.forEach(each -> query.addWhere(QuerySyntax.polygon(each)));
    return (invalid ? query.addWhere(FieldConditions.invalid()) : query).build();
  }
}
