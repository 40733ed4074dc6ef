package io.concordkv.plugins.ldap;

import com.unboundid.ldap.listener.InMemoryDirectoryServer;
import com.unboundid.ldap.listener.InMemoryDirectoryServerConfig;
import com.unboundid.ldap.listener.InMemoryListenerConfig;
import com.unboundid.ldap.listener.interceptor.InMemoryOperationInterceptor;
import io.concordkv.tls.context.IssuedCertificate;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/// Starts LDAP servers on loopback with the same entries and certificate.
final class LoopbackDirectory {
  private final SSLContext tls;

  /// Writes the certificate to `ca.pem` in `directory`.
  LoopbackDirectory(Path directory) throws Exception {
    var now = Instant.now();
    var issued =
        IssuedCertificate.issue(
            new IssuedCertificate.Request(
                "ldap",
                "test",
                List.of("127.0.0.1"),
                now.minusSeconds(60),
                now.plusSeconds(3600),
                true),
            null);
    Files.writeString(directory.resolve("ca.pem"), issued.pem());
    var store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setKeyEntry(
        "ldap",
        issued.keys().getPrivate(),
        new char[1],
        new X509Certificate[] {issued.certificate()});
    var keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, new char[1]);
    tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
  }

  /// The listener is `tls`.
  InMemoryDirectoryServer start(InMemoryOperationInterceptor... faults) throws Exception {
    var here = InetAddress.getLoopbackAddress();
    var config = new InMemoryDirectoryServerConfig("dc=example");
    config.setSchema(null);
    config.setListenerConfigs(
        InMemoryListenerConfig.createLDAPSConfig(
            "tls", here, 0, tls.getServerSocketFactory(), null));
    List.of(faults).forEach(config::addInMemoryOperationInterceptor);
    var ldap = new InMemoryDirectoryServer(config);
    for (var dn : List.of("dc=example", "ou=people,dc=example", "ou=groups,dc=example")) {
      ldap.add("dn: " + dn, "objectClass: top");
    }
    for (var name : List.of("ann", "bob", "eve")) {
      ldap.add(
          "dn: uid=" + name + ",ou=people,dc=example",
          "objectClass: person",
          "uid: " + name,
          "userPassword: secret");
    }
    ldap.add("dn: cn=admins,ou=groups,dc=example", "member: uid=ann,ou=people,dc=example");
    ldap.add("dn: cn=dev,ou=groups,dc=example", "memberUid: bob", "memberUid: eve");
    ldap.startListening();
    return ldap;
  }
}
