package io.concordkv.spring;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/// The connection to the cluster.
///
/// @param endpoints all members
/// @param keyspace the keyspace of all calls
/// @param passwordFile a file with the password, which is read for each login
/// @param sslBundle the name of an SSL bundle. With it, endpoints without a scheme use TLS
/// @param timeout the limit of a call with all its attempts
/// @param proxy an HTTP proxy as `http://host:port`, or `none`
/// @param memberRefresh the period in which the endpoints follow the members, or 0 for fixed
///   endpoints

@ConfigurationProperties("concord")
public record ConcordProperties(
    @DefaultValue("127.0.0.1:2379") List<String> endpoints,
    @DefaultValue("") String keyspace,
    @DefaultValue("") String user,
    @DefaultValue("") String password,
    @DefaultValue("") String passwordFile,
    @DefaultValue("") String sslBundle,
    @DefaultValue("5s") @DurationUnit(ChronoUnit.SECONDS) Duration timeout,
    @DefaultValue("") String proxy,
    @DefaultValue("0") @DurationUnit(ChronoUnit.SECONDS) Duration memberRefresh) {
  @Override
  public String toString() {
    return "ConcordProperties" + endpoints;
  }
}
