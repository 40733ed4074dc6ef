package io.concordkv.member.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.edge.trace.TracingRules;
import io.concordkv.member.config.ServerSettings;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TracingSettingsTest {
  private static final String ON = "--enable-distributed-tracing";

  private static @Nullable TracingRules rules(String... flags) {
    return TracingSettings.of(ServerSettings.of(List.of(flags), Map.of(), List.of()));
  }

  @Test
  void the_flags_have_the_defaults_and_the_former_names_of_etcd() {
    assertThat(rules("--distributed-tracing-sampling-rate=5")).isNull();
    assertThat(rules(ON, "--name=a"))
        .isEqualTo(new TracingRules("localhost", 4317, "etcd", "a", 0));
    assertThat(
            rules(
                "--experimental-enable-distributed-tracing",
                "--experimental-distributed-tracing-address=[::1]:9",
                "--experimental-distributed-tracing-service-name=orders",
                "--experimental-distributed-tracing-instance-id=b",
                "--experimental-distributed-tracing-sampling-rate=1000000"))
        .isEqualTo(new TracingRules("[::1]", 9, "orders", "b", 1_000_000));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "address=http://a:1",
        "address=a",
        "address=a:70000",
        "address=a b:1",
        "sampling-rate=-1",
        "sampling-rate=1000001"
      })
  void a_bad_value_names_its_flag(String flag) {
    assertThatThrownBy(() -> rules(ON, "--distributed-tracing-" + flag))
        .hasMessageStartingWith("--distributed-tracing-" + flag.substring(0, flag.indexOf('=')));
  }

  @Test
  void the_host_may_have_an_underscore() {
    assertThat(rules(ON, "--name=a", "--distributed-tracing-address=otel_1:9"))
        .isEqualTo(new TracingRules("otel_1", 9, "etcd", "a", 0));
  }
}
