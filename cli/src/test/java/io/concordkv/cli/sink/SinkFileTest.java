package io.concordkv.cli.sink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A mistake in the file of a sink never selects other keys.
final class SinkFileTest {
  private static SinkFile read(Path directory, String lines) throws IOException {
    var text = "name: orders\nplugin: webhook\n" + lines.replace(";", "\n");
    var file = Files.writeString(directory.resolve("sink.yaml"), text);
    return SinkFile.read(file.toString(), Map.of("EMPTY", "", "ORDERS", "order/"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          prefix: ${EMPTY}             | variable EMPTY
          prefix: ${EMPTY}/            | variable EMPTY
          prefix: ${UNSET}             | variable UNSET
          keyspace: ${EMPTY}           | variable EMPTY
          settings:;  secret: ${EMPTY} | variable EMPTY
          prefix:                      | prefix has no value
          keyspace: ~                  | keyspace has no value
          prefix: ${ORDERS:-order/}    | of the form
          prefix: $ORDERS              | needs braces
          keyspace: ""                 | keyspace has no value
          prefix: a;prefix: ""         | prefix twice
          settings:;  url: a;  url: b  | url twice
          prefix: order/*              | no wildcards
          prefix: a;---;name: second   | second document
          """)
  void a_doubt_is_refused(String lines, String cause, @TempDir Path directory) {
    assertThatThrownBy(() -> read(directory, lines)).hasMessageContaining(cause);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          prefix: ${ORDERS}new/ | order/new/
          prefix: ""            | ''
          too-large: stop       | ''
          prefix: "$a/*"        | $a/*
          prefix: a;---;        | a
          """)
  void a_clear_prefix_is_used(String lines, String prefix, @TempDir Path directory)
      throws IOException {
    assertThat(read(directory, lines).prefix()).isEqualTo(prefix);
  }
}
