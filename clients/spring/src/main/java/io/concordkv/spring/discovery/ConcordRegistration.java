package io.concordkv.spring.discovery;

import java.util.Map;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.serviceregistry.Registration;

/// An instance of a service, for [ConcordServiceRegistry].

public final class ConcordRegistration extends DefaultServiceInstance implements Registration {
  /// Describes an instance with the ID `host:port`.
  ///
  /// @param secure whether the instance serves HTTPS
  public ConcordRegistration(
      String service, String host, int port, boolean secure, Map<String, String> metadata) {
    super(host + ":" + port, service, host, port, secure, metadata);
  }
}
