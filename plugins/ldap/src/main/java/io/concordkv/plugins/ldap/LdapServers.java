package io.concordkv.plugins.ldap;

import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPConnectionOptions;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.LDAPURL;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldap.sdk.extensions.StartTLSExtendedRequest;
import com.unboundid.util.ssl.HostNameSSLSocketVerifier;
import io.concordkv.plugin.PluginSettings;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/// Opens connections with TLS to the first directory server that answers. Thread-safe.
final class LdapServers {
  private static final int CONNECT_MILLIS = 2000;
  private static final int ANSWER_MILLIS = 30_000;
  private static final int MAX_MESSAGE_BYTES = 256 << 10;

  private final List<LDAPURL> urls;
  private final SSLContext tls;
  private final LDAPConnectionOptions options = new LDAPConnectionOptions();
  private final AtomicInteger preferred = new AtomicInteger();

  LdapServers(PluginSettings settings) {
    urls =
        Stream.of(settings.required("url").strip().split("[,\\s]+", -1))
            .map(LdapServers::url)
            .toList();
    tls = settings.trusting("ca-file");
    options.setConnectTimeoutMillis(CONNECT_MILLIS);
    options.setResponseTimeoutMillis(ANSWER_MILLIS);
    options.setMaxMessageSize(MAX_MESSAGE_BYTES);
    options.setSSLSocketVerifier(new HostNameSSLSocketVerifier(true));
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

  LDAPConnection connect() throws LDAPException {
    for (int left = urls.size(); ; left--) {
      int index = preferred.get();
      try {
        return connect(urls.get(index));
      } catch (LDAPException e) {
        preferred.compareAndSet(index, (index + 1) % urls.size());
        if (left == 1 || Thread.currentThread().isInterrupted()) {
          throw e;
        }
      }
    }
  }

  private LDAPConnection connect(LDAPURL url) throws LDAPException {
    if (url.getScheme().equals("ldaps")) {
      return new LDAPConnection(tls.getSocketFactory(), options, url.getHost(), url.getPort());
    }
    var connection = new LDAPConnection(options, url.getHost(), url.getPort());
    try {
      var result = connection.processExtendedOperation(new StartTLSExtendedRequest(tls));
      if (!result.getResultCode().equals(ResultCode.SUCCESS)) {
        throw new LDAPException(result);
      }
      return connection;
    } catch (LDAPException e) {
      connection.close();
      throw new LDAPException(
          e.getResultCode(), "StartTLS failed at " + url + ": " + e.getMessage(), e);
    }
  }
}
