package io.concordkv.spring.coordination;

import io.concordkv.client.ConcordClient;
import io.concordkv.spring.ConcordAutoConfiguration;
import io.concordkv.spring.support.KeyNames;
import io.concordkv.spring.support.RefusedTasks;
import io.concordkv.spring.support.SelectingProperties;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.integration.leader.Candidate;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.util.StringUtils;

/// The registry of locks, and the elections of all `Candidate` beans.

@AutoConfiguration(after = ConcordAutoConfiguration.class)
@ConditionalOnClass(LockRegistry.class)
@ConditionalOnBean(ConcordClient.class)
@EnableConfigurationProperties({
  ConcordCoordinationAutoConfiguration.LockProperties.class,
  ConcordCoordinationAutoConfiguration.LeaderProperties.class
})
public final class ConcordCoordinationAutoConfiguration {
  /// @param ttl the time after which a crashed instance loses its locks
  @ConfigurationProperties("concord.locks")
  record LockProperties(
      @DefaultValue("locks/") String prefix,
      @DefaultValue("10s") @DurationUnit(ChronoUnit.SECONDS) Duration ttl) {}

  /// @param roles the elections that need no `Candidate` bean
  @ConfigurationProperties("concord.leader")
  record LeaderProperties(
      @DefaultValue List<String> roles,
      @DefaultValue("leaders/") String prefix,
      @DefaultValue("10s") @DurationUnit(ChronoUnit.SECONDS) Duration ttl) {}

  @Bean
  @ConditionalOnMissingBean(LockRegistry.class)
  ConcordLockRegistry concordLockRegistry(
      ConcordClient client, LockProperties properties, Environment environment) {
    SelectingProperties.check(environment, "concord.locks.prefix");
    return new ConcordLockRegistry(client, properties.prefix(), properties.ttl());
  }

  @Bean
  ConcordLeaders concordLeaders(
      ConcordClient client,
      LeaderProperties properties,
      ObjectProvider<Candidate> beans,
      ApplicationEventPublisher events,
      Environment environment) {
    SelectingProperties.check(environment, "concord.leader.prefix");
    properties.roles().forEach(role -> KeyNames.requireResolved("concord.leader.roles", role));
    var id = UUID.randomUUID().toString();
    var named =
        properties.roles().stream()
            .filter(StringUtils::hasText)
            .map(role -> new DefaultCandidate(id, role))
            .toList();
    return new ConcordLeaders(
        client,
        properties.prefix(),
        properties.ttl(),
        () -> Stream.concat(beans.stream(), named.stream()),
        events);
  }

  @Bean
  RefusedTasks concordRefusedElections(ConcordLeaders leaders) {
    return leaders::refusals;
  }
}
