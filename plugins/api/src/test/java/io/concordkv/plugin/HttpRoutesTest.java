package io.concordkv.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The choice of routes. No test opens a connection.
final class HttpRoutesTest {

  /// @param variables assignments, separated by blanks
  private static HttpRoute route(String variables, String url) {
    var environment = new HashMap<String, String>();
    for (var each : variables.split(" +", -1)) {
      if (!each.isEmpty()) {
        environment.put(
            each.substring(0, each.indexOf('=')), each.substring(each.indexOf('=') + 1));
      }
    }
    return HttpRoutes.of(environment).to(URI.create(url));
  }

  private static String proxy(HttpRoute route) {
    return route.proxy().map(at -> at.getHostString() + ":" + at.getPort()).orElse("direct");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          HTTP_PROXY=a:1 HTTPS_PROXY=b:2          | http://x.test  | a:1
          HTTP_PROXY=a:1 HTTPS_PROXY=b:2          | https://x.test | b:2
          http_proxy=a:1 https_proxy=b:2          | HTTPS://x.test | b:2
          HTTP_PROXY=a:1                          | https://x.test | direct
          HTTPS_PROXY=b:2                         | http://x.test  | direct
          HTTP_PROXY=a:1 http_proxy=c:3           | http://x.test  | a:1
          HTTP_PROXY= http_proxy=c:3              | http://x.test  | c:3
          HTTP_PROXY=a:1 no_proxy=x.test          | http://x.test  | direct
          HTTP_PROXY=a:1 NO_PROXY=y no_proxy=*    | http://x.test  | a:1
          HTTP_PROXY=a                            | http://x.test  | a:80
          HTTP_PROXY=HTTP://a:1/                  | http://x.test  | a:1
          HTTP_PROXY=http://[fd00::1]:3128        | http://x.test  | fd00::1:3128
          HTTP_PROXY=http://ann:pw@squid_1:3128   | http://x_y     | squid_1:3128
          HTTP_PROXY=a:1 HTTPS_PROXY=socks5://b   | http://x.test  | a:1
          HTTPS_PROXY=socks5://b NO_PROXY=x.test  | https://x.test | direct
          """)
  void the_scheme_of_the_target_selects_the_variable(String variables, String url, String proxy) {
    assertThat(proxy(route(variables, url))).isEqualTo(proxy);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''                 | http://localhost:9000      | true
          ''                 | http://127.8.0.1           | true
          ''                 | http://[::1]               | true
          ''                 | http://[::ffff:127.0.0.1]  | true
          ''                 | http://localhost.test      | false
          ''                 | http://a.localhost         | false
          corp.test          | http://corp.test           | true
          corp.test          | http://s3.CORP.test:9000   | true
          corp.test          | http://minio_1.corp.test   | true
          corp.test          | http://acorp.test          | false
          .corp.test         | http://s3.corp.test        | true
          .corp.test         | http://corp.test           | false
          *.corp.test        | http://a.b.corp.test       | true
          *.corp.test        | http://corp.test           | false
          *corp.test         | http://acorp.test          | false
          'a, CORP.test ,'   | http://corp.test           | true
          'a,*'              | http://10.0.0.1            | true
          corp.test:9000     | http://s3.corp.test:9000   | true
          corp.test:9000     | http://s3.corp.test        | false
          corp.test:443      | https://corp.test          | true
          corp.test:443      | http://corp.test           | false
          10.0.0.1           | http://10.0.0.1:81         | true
          10.0.0.1           | http://10.0.0.11           | false
          10.0.0.1:80        | http://10.0.0.1            | true
          10.0.0.1:81        | http://10.0.0.1            | false
          0.1                | http://10.0.0.1            | false
          10.0.0.9/29        | http://10.0.0.15           | true
          10.0.0.9/29        | http://10.0.0.16           | false
          10.0.0.1/33        | http://10.0.0.1            | false
          ::ffff:10.0.0.0/90 | http://10.0.0.1            | false
          0.0.0.0/0          | http://corp.test           | false
          0.0.0.0/0          | http://[fd00::1]           | false
          fd00:0::1          | http://[FD00::1]:81        | true
          [fd00::1]:80       | http://[fd00::1]           | true
          [fd00::1]:81       | http://[fd00::1]           | false
          fd00::7/64         | http://[fd00::1:2]         | true
          fd00::7/64         | http://[fd01::1:2]         | false
          corp.test          | http://[fd00::1%25.corp.test] | false
          .bücher.test       | http://a.xn--bcher-kva.test | true
          xn--bcher-kva.test | http://bücher.test         | true
          ':80,.,/8,['       | http://corp.test           | false
          """)
  void no_proxy_has_the_rules_of_go(String noProxy, String url, boolean direct) {
    var routes = HttpRoutes.of(Map.of("HTTP_PROXY", "p", "HTTPS_PROXY", "p", "NO_PROXY", noProxy));
    assertThat(proxy(routes.to(URI.create(url)))).isEqualTo(direct ? "direct" : "p:80");
  }

  @ParameterizedTest
  @CsvSource({
    "ann:se%40c+r%3At, ann, se@c+r:t",
    "ann:a@b/c#d:e, ann, a@b/c#d:e",
    "token, token, ''"
  })
  void the_login_is_decoded_and_never_shown(String login, String user, String password) {
    var route = route("http_proxy=http://" + login + "@a:1", "http://x.test");
    assertThat(route.login().orElseThrow().getUserName()).isEqualTo(user);
    assertThat(new String(route.login().orElseThrow().getPassword())).isEqualTo(password);
    assertThat(route.explain("It failed."))
        .isEqualTo("It failed. The request went to the proxy a:1 (from http_proxy)");
  }

  @ParameterizedTest
  @CsvSource({
    "http://ann:secret, must have the form",
    "http://ann:secret@, must have the form",
    "http://ann:secret@a:65536, must have the form",
    "http://ann:secret%@a:1, invalid escape",
    "socks5://ann:secret@a:1, only http:// is supported",
    "https://ann:secret@a:1, only http:// is supported"
  })
  void an_unusable_proxy_fails_the_request_instead_of_being_bypassed(String value, String cause) {
    assertThatThrownBy(() -> route("HTTPS_PROXY=" + value, "https://x.test"))
        .hasMessageContainingAll("HTTPS_PROXY", cause)
        .hasMessageNotContaining("secret");
  }

  @Test
  void the_error_of_a_direct_connection_gets_no_note() {
    assertThat(route("https_proxy=a:1 no_proxy=.test", "https://x.test").note()).isEmpty();
    assertThat(route("", "https://x.test").explain("failed")).isEqualTo("failed");
  }

  @Test
  void the_proxy_of_the_jvm_applies_unless_the_variables_decide() {
    var before = ProxySelector.getDefault();
    ProxySelector.setDefault(ProxySelector.of(InetSocketAddress.createUnresolved("jvm", 8)));
    try {
      var plain = "The request went to the proxy jvm:8 (from the JVM's proxy properties)";
      assertThat(route("", "https://x.test").note()).isEqualTo(plain);
      assertThat(proxy(route("HTTP_PROXY=a:1", "https://x.test"))).isEqualTo("direct");
    } finally {
      ProxySelector.setDefault(before);
    }
  }

  @Test
  void only_an_underscore_in_the_host_name_is_rejected() {
    assertThatThrownBy(() -> HttpRoutes.rejectUnderscore("url", "http://u:secret@a_b:1/secret"))
        .hasMessageContaining("url has an underscore in the host name a_b,")
        .hasMessageNotContaining("secret");
    assertThatThrownBy(() -> HttpRoutes.rejectUnderscore("url", "a_b:1"))
        .hasMessageContaining("a_b");
    assertThatCode(() -> HttpRoutes.rejectUnderscore("url", "https://u_v@a:1/b_c?d_e"))
        .doesNotThrowAnyException();
  }
}
