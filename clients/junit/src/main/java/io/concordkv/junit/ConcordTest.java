package io.concordkv.junit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/// Gives each test an empty keyspace on a real server. Parameters of the types `ConcordClient` and
/// `ClientOptions` lead to it, also those of `@BeforeEach` and `@AfterEach` methods. Constructors,
/// `@BeforeAll` and `@AfterAll` methods share another keyspace for the class.
///
/// In a Spring test, the annotation belongs on the class. Its beans, imports and parameters share
/// one keyspace, also with its nested classes. The context is closed after the class.
///
/// One server serves all tests of a run. It runs in this process with `io.concordkv:member` on the
/// class path. Otherwise it is the command `concord` from the `PATH`. The configuration parameter
/// or system property `concord.command` names another command.
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(ConcordExtension.class)
public @interface ConcordTest {
  /// The number of shards of a sharded keyspace, or 0 for an etcd keyspace.
  int shards() default 0;
}
