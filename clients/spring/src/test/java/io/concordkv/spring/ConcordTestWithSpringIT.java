package io.concordkv.spring;

import static io.concordkv.spring.TestApplication.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.junit.ConcordTest;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestContextManager;

/// The configured cluster is a socket that does not exist, with a bundle that does not exist.
class ConcordTestWithSpringIT {
  private static final String CONFIGURED = "unix://target/no-cluster";

  @SpringBootTest(
      classes = TestApplication.class,
      args = {"--spring.config.import=concord:shop", "--concord.endpoints=" + CONFIGURED},
      properties = {
        "concord.keyspace=production",
        "concord.ssl-bundle=production",
        "concord.timeout=60",
        "spring.main.banner-mode=off",
        "logging.level.root=warn"
      })
  @Timeout(180)
  abstract static class Shop {
    @Autowired ConcordClient bean;
    @Autowired Environment environment;

    @DynamicPropertySource
    static void connect(DynamicPropertyRegistry properties) {
      properties.add("concord.endpoints", () -> CONFIGURED);
    }

    @Test
    void beans_and_parameters_share_a_keyspace_that_no_other_class_has(ConcordClient client) {
      bean.kv().put("order", "1");
      assertThat(client.kv().get("order").orElseThrow().getVersion()).isEqualTo(1);
    }

    @Nested
    class Inherited {
      @Test
      void a_nested_class_has_the_same_keyspace(
          @Autowired ConcordClient own, ConcordClient client) {
        bean.kv().put("nested", "1");
        own.kv().put("nested", "2");
        assertThat(client.kv().get("nested").orElseThrow().getVersion()).isEqualTo(2);
      }
    }
  }

  @ConcordTest
  @Nested
  class WithImport extends Shop {
    @BeforeAll
    static void fill(ConcordClient client) {
      client.kv().put("shop/greeting", "first");
    }

    @Test
    @DirtiesContext
    void an_import_and_its_refresh_read_the_keyspace(ConcordClient client) {
      assertThat(environment.getProperty("greeting")).isEqualTo("first");
      client.kv().put("shop/greeting", "second");
      eventually(() -> assertThat(environment.getProperty("greeting")).isEqualTo("second"));
    }
  }

  /// Spring would give it the cached context of the class above.
  @ConcordTest
  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  @Nested
  class WithEqualConfiguration extends Shop {}

  @SpringBootTest(classes = TestApplication.class, properties = "spring.main.banner-mode=off")
  @ConcordTest
  @Import(OwnClient.class)
  @Nested
  class WithOwnClient {
    @Test
    void an_own_client_bean_is_replaced(
        @Autowired ConcordClient bean,
        ConcordClient client,
        ClientOptions options,
        @Autowired Environment environment) {
      bean.kv().put("order", "1");
      assertThat(client.kv().get("order")).isPresent();
      assertThat(environment.getProperty("concord.keyspace")).isEqualTo(options.keyspace());
    }
  }

  static class OwnClient {
    @Bean
    ConcordClient production() {
      return ConcordClient.open(CONFIGURED);
    }
  }

  @SpringBootTest(classes = TestApplication.class)
  abstract static class OnlyOnMethod {
    @ConcordTest
    abstract void test();
  }

  @SpringBootTest(classes = TestApplication.class)
  abstract static class OnlyOnNestedClass {
    @ConcordTest
    @Nested
    abstract class Inner {}
  }

  @Test
  void a_context_that_would_use_the_configured_cluster_is_refused() {
    assertThatThrownBy(() -> new TestContextManager(OnlyOnMethod.class))
        .hasMessageContaining("put @ConcordTest on this class");
    assertThatThrownBy(() -> new TestContextManager(OnlyOnNestedClass.class))
        .hasMessageContaining("put @ConcordTest on this class");
  }
}
