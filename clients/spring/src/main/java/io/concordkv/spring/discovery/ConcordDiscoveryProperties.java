package io.concordkv.spring.discovery;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/// The keys of services, and the registration of this instance.
///
/// @param host by default `server.address`, or else the first address that is not loopback
/// @param port by default that of the web server. Without any, the instance is not registered

@ConfigurationProperties("concord.discovery")
record ConcordDiscoveryProperties(
    @DefaultValue("services/") String prefix,
    @DefaultValue("10s") @DurationUnit(ChronoUnit.SECONDS) Duration ttl,
    @DefaultValue("") String host,
    int port,
    boolean secure,
    @DefaultValue Map<String, String> metadata) {}
