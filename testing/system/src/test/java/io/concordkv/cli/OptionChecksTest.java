package io.concordkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// An option that would have no effect stops its command before any request.
final class OptionChecksTest {
  private static final Map<String, String> NOWHERE =
      Map.of("CONCORD_ENDPOINTS", "127.0.0.1:1", "CONCORD_COMMAND_TIMEOUT", "100ms");

  private static String errors(Map<String, String> environment, String input, String line) {
    return LocalCommand.run(environment, input, List.of(line.split(" "))).err();
  }

  @ParameterizedTest
  @CsvSource({
    "--keyspace= del k, --keyspace is empty",
    "del k --keyspace=, --keyspace is empty",
    "backup restore b --replace --backup=, --backup is empty",
    "backup save b --key-file=, --key-file is empty",
    "make-mirror --prefix= 127.0.0.1:1, --prefix is empty",
    "migrate from-etcd --to=127.0.0.1:1 --to-keyspace=, --to-keyspace is empty",
    "index search i --where=a=1 --where=, --where is empty",
    "put k v --idempotency-key=, --idempotency-key is empty",
    "backup save b --keyspace=orders, no effect on `backup save`",
    "--keyspace=default ba verify b, no effect on `backup verify`",
    "--keyspace=a dump snapshot s, no effect on `dump snapshot`",
    "--keyspace=a engine verify s, no effect on `engine verify`",
    "backup prune  --keep=1, is empty",
    "series delete m  --debug, is empty",
    "keyspace drop a --keyspace=b, no effect on `keyspace drop`",
    "--keyspace=a standby failover, no effect on `standby failover`"
  })
  void an_empty_or_unused_option_is_refused(String line, String cause) {
    assertThat(errors(NOWHERE, "", line)).contains(cause);
  }

  @ParameterizedTest
  @ValueSource(strings = {"CONCORD_KEYSPACE", "CONCORD_ENDPOINTS"})
  void an_empty_variable_selects_nothing(String name) {
    var endpoints = name.endsWith("KEYSPACE") ? " --endpoints=127.0.0.1:1" : " --cacert=absent";
    assertThat(errors(Map.of(name, ""), "", "get k" + endpoints)).contains(name + " is empty");
  }

  @ParameterizedTest
  @CsvSource({
    "get k --user= --keyspace=a, ''",
    "keyspace describe a --keyspace=a, ''",
    "validator create v --prefix=, ''",
    "shell --keyspace=a, keyspace list"
  })
  void an_option_with_a_meaning_passes(String line, String input) {
    assertThat(errors(NOWHERE, input, line)).contains("127.0.0.1:1");
  }
}
