package io.concordkv.spring;

import static io.concordkv.spring.TestApplication.configure;
import static io.concordkv.spring.TestApplication.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.junit.ConcordTest;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// An empty or unresolved property stops the start, instead of selecting other data.
@ConcordTest
@Timeout(180)
class EmptyPropertiesIT {
  private static final Map<String, String> CAUSES =
      Map.of(
          "", " is empty",
          "${UNSET:}", " is empty",
          "a${EMPTY}", " uses EMPTY, which is empty",
          "a${UNSET}", " has an unresolved placeholder");

  @Test
  void the_connection_of_an_import_is_checked(ClientOptions options) {
    var location = "spring.config.import=optional:concord:shop/";
    for (var name : List.of("concord.endpoints", "concord.keyspace")) {
      CAUSES.forEach((value, cause) ->
          assertThatThrownBy(() -> configure(options, location, "EMPTY=", name + "=" + value))
              .hasStackTraceContaining(name + cause));
    }
  }

  @Test
  void the_properties_of_beans_are_checked(ClientOptions options) {
    for (var name :
        List.of("keyspace", "locks.prefix", "leader.prefix", "discovery.prefix", "cache.prefix")) {
      assertThatThrownBy(() ->
              start(
                  options,
                  "concord.cache.enabled=true",
                  "EMPTY=",
                  "concord." + name + "=a${EMPTY}"))
          .hasStackTraceContaining("concord." + name + " uses EMPTY");
    }
    assertThatThrownBy(() -> start(options, "concord.leader.roles=${UNSET}"))
        .hasStackTraceContaining("concord.leader.roles has an unresolved placeholder");
  }

  @Test
  void the_prefix_of_an_import_is_checked(ClientOptions options, ConcordClient client) {
    client.kv().put("config/bank/password", "secret");
    client
        .kv()
        .put("shop/application.yaml", "{none: '', spring.config.import: '../config/${none}'}");
    Map.of(
            "concord:", "needs a prefix",
            "concord:*/", "needs a prefix",
            "concord:con*g/", "only as its last folder",
            "concord:config/${EMPTY}", "uses EMPTY, which is empty",
            "optional:concord:${EMPTY}/", "uses EMPTY, which is empty",
            "optional:concord:config/${UNSET}/", "unresolved placeholder",
            "concord:shop/", "uses none, which is empty")
        .forEach((location, cause) ->
            assertThatThrownBy(
                    () -> configure(options, "EMPTY=", "spring.config.import=" + location))
                .hasStackTraceContaining(cause));
    var environment = configure(options, "APP=bank", "spring.config.import=concord:config/${APP}");
    assertThat(environment.getProperty("password")).isEqualTo("secret");
  }
}
