package io.concordkv.cli.demo;

import com.google.protobuf.ByteString;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.index.IndexFields;
import io.concordkv.client.kv.KvBatch;
import java.time.LocalDate;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/// Generated branches of the sample shop, with an index for the page Query.
final class SampleBranches {
  private static final String PREFIX = "/branches/";
  private static final LocalDate FIRST_OPENING = LocalDate.of(2024, 1, 1);
  private static final List<String> KINDS = List.of("store", "store", "pickup", "outlet");
  private static final List<String> GOODS =
      List.of(
          "Bicycles and helmets",
          "Tents and sleeping bags",
          "Running shoes",
          "Books and maps",
          "Climbing ropes");
  private static final List<String> EXTRAS =
      List.of(
          "with a repair service",
          "near the station",
          "with a café",
          "open late",
          "with free parking");

  private record City(String name, double lat, double lon, int branches) {}

  private static final List<City> CITIES =
      List.of(
          new City("Paris", 48.86, 2.35, 24),
          new City("Berlin", 52.52, 13.40, 19),
          new City("Madrid", 40.42, -3.70, 16),
          new City("Milan", 45.46, 9.19, 13),
          new City("Warsaw", 52.23, 21.01, 11),
          new City("Vienna", 48.21, 16.37, 9),
          new City("Lyon", 45.76, 4.84, 6));

  private SampleBranches() {}

  static void write(ConcordClient client) {
    var random = new Random(1);
    var batch = new KvBatch();
    for (var city : CITIES) {
      for (int i = 1; i <= city.branches; i++) {
        batch.put(PREFIX + city.name.toLowerCase(Locale.ROOT) + "/" + i, branch(city, random));
      }
    }
    client.kv().txn(batch);
    client
        .index("branches")
        .declare(
            ByteString.copyFromUtf8(PREFIX),
            List.of(
                IndexFields.text("about", "english"),
                IndexFields.keyword("city"),
                IndexFields.keyword("kind"),
                IndexFields.number("rating"),
                IndexFields.time("opened"),
                IndexFields.geo("place")));
  }

  private static String branch(City city, Random random) {
    return String.format(
        Locale.ROOT,
        "{\"about\":\"%s, %s\",\"city\":\"%s\",\"kind\":\"%s\",\"rating\":%.1f,\"opened\":\"%s\","
            + "\"place\":{\"lat\":%.3f,\"lon\":%.3f}}",
        oneOf(GOODS, random),
        oneOf(EXTRAS, random),
        city.name,
        oneOf(KINDS, random),
        random.nextDouble(3, 5),
        FIRST_OPENING.plusDays(random.nextInt(730)),
        random.nextGaussian(city.lat, 0.2),
        random.nextGaussian(city.lon, 0.3));
  }

  private static String oneOf(List<String> all, Random random) {
    return all.get(random.nextInt(all.size()));
  }
}
