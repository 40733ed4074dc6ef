package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.kv.AddOptions;
import io.concordkv.proto.v1.Add;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

/// The tables of rules in `clients/contract`, which all clients replay.
public final class ContractTables {
  private ContractTables() {}

  /// The arguments of an add, which a table writes as `delta[,min[,max[,expiry]]]`.
  public record Sum(long delta, AddOptions options) {
    public static Sum parse(String text) {
      var parts = (text + ",-,-,-").split(",", -1);
      var expiry = parts[3].split("/", -1);
      assertThat(expiry[0]).isIn("-", "ttl", "lease");
      var options =
          AddOptions.DEFAULT
              .withMin(parts[1].equals("-") ? Long.MIN_VALUE : Long.parseLong(parts[1]))
              .withMax(parts[2].equals("-") ? Long.MAX_VALUE : Long.parseLong(parts[2]))
              .withLease(expiry[0].equals("lease") ? Long.parseLong(expiry[1]) : 0);
      return new Sum(
          Long.parseLong(parts[0]),
          expiry[0].equals("ttl")
              ? options.withTimeToLive(Duration.ofSeconds(Long.parseLong(expiry[1])))
              : options);
    }
  }

  /// An add in the notation of the tables.
  public static String text(Add add) {
    var lease = add.getLease() == 0 ? "-" : "lease/" + add.getLease();
    return "%d,%s,%s,%s"
        .formatted(
            add.getDelta(),
            add.hasMin() ? add.getMin() : "-",
            add.hasMax() ? add.getMax() : "-",
            add.getTtl() == 0 ? lease : "ttl/" + add.getTtl());
  }

  /// The lines of a table, without comments and empty lines.
  public static Stream<String> rows(String name) {
    var file = Path.of(System.getProperty("concord.root", "../.."), "clients/contract", name);
    try {
      return Files.readAllLines(file).stream()
          .filter(line -> !line.isEmpty() && !line.startsWith("#"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
