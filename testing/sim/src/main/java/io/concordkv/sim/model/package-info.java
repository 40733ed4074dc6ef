/// A second, simple implementation of the committed log's meaning. [ApiModel] is an executable
/// model of the API, and [ModelReplay] runs the log through it. The package shares the records for
/// commands and responds with the store, but no other code.
@NullMarked
package io.concordkv.sim.model;

import org.jspecify.annotations.NullMarked;
