/// Configuration from `spring.config.import=concord:PREFIX`, and its refresh.
///
/// A prefix is presented to Spring Boot as a folder, so Boot selects, parses, activates and orders
/// the documents. Each start and each refresh has these steps:
///
/// 1. `ImportPreparation` adds an empty `ImportRound` to the environment.
/// 2. `LocalConfiguration` provides the connection properties.
/// 3. `ConcordConfigImport` reads each prefix once, and `KeyDocuments` lists its documents.
/// 4. After a refresh, `RefreshedSources` removes the documents that have ended.
///
/// `ImportRefresher` starts a refresh when the keys differ from those of the last round.
@NullMarked
package io.concordkv.spring.config;

import org.jspecify.annotations.NullMarked;
