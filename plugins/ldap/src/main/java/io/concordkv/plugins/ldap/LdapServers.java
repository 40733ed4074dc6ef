package io.concordkv.plugins.ldap;

import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.LDAPURL;
import io.concordkv.plugin.LoginVerdict;
import io.concordkv.plugin.PluginSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gets the verdict on a login from the first directory server that has one. Thread-safe.
///
/// A login starts at the server of the last verdict. The next server is asked after a failure, and
/// in addition after a delay. So a slow server still has the whole time of the login.
final class LdapServers {
  private static final Logger LOG = LoggerFactory.getLogger(LdapServers.class);

  /// All servers are asked within this time, which is below the default limit of a login.
  private static final long ROUND_MILLIS = 2000;

  /// All requests of one login.
  interface Login {
    LoginVerdict at(LDAPConnection connection) throws LDAPException;
  }

  /// @param verdict null after a failure
  private record Answer(int server, @Nullable LoginVerdict verdict, String failure) {}

  private final List<LDAPURL> urls;
  private final SSLContext tls;

  private final AtomicInteger preferred = new AtomicInteger();

  LdapServers(PluginSettings settings) {
    urls =
        Stream.of(settings.required("url").strip().split("[,\\s]+", -1))
            .map(LdapServers::url)
            .toList();
    tls = settings.trusting("ca-file");
  }

  private static LDAPURL url(String text) {
    try {
      var url = new LDAPURL(text);
      if (url.hostProvided() && !url.getScheme().equals("ldapi")) {
        return url;
      }
    } catch (LDAPException e) {
      // reported below
    }
    throw new IllegalArgumentException(
        "the setting url must be ldaps://HOST or, for StartTLS, ldap://HOST, not " + text);
  }

  /// @throws IOException with the failure of each server
  LoginVerdict ask(Login login) throws IOException, InterruptedException {
    int first = preferred.get();
    var links = new ArrayList<LdapLink>();
    var answers = new ArrayBlockingQueue<Answer>(urls.size());
    var failures = new ArrayList<String>();
    try {
      while (failures.size() < urls.size()) {
        if (links.size() < urls.size()) {
          links.add(start((first + links.size()) % urls.size(), login, answers));
        }
        var answer = answers.poll(ROUND_MILLIS / urls.size(), TimeUnit.MILLISECONDS);
        if (answer != null && answer.verdict != null) {
          if (answer.server != first && preferred.compareAndSet(first, answer.server)) {
            LOG.warn(
                "LDAP logins move from {} to {}: {}",
                urls.get(first),
                urls.get(answer.server),
                failures.isEmpty() ? "no response in time" : failures);
          }
          return answer.verdict;
        } else if (answer != null) {
          failures.add(urls.get(answer.server) + ": " + answer.failure);
        }
      }
      throw new IOException(String.join("; ", failures));
    } catch (InterruptedException e) {
      // With a short limit, the next login reaches the remaining servers.
      preferred.compareAndSet(first, (first + links.size()) % urls.size());
      throw e;
    } finally {
      links.forEach(LdapLink::abort);
    }
  }

  private LdapLink start(int server, Login login, Queue<Answer> answers) {
    var link = new LdapLink(urls.get(server), tls);
    Thread.ofPlatform()
        .name("ldap-login")
        .daemon()
        .start(() -> {
          try (var connection = link.open()) {
            answers.add(new Answer(server, login.at(connection), ""));
          } catch (IOException | RuntimeException e) {
            answers.add(new Answer(server, null, e.toString()));
          } catch (LDAPException e) {
            answers.add(
                new Answer(server, null, e.getResultCode().getName() + ": " + e.getMessage()));
          }
        });
    return link;
  }
}
