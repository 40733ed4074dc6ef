/// The checks behind `/health`, `/livez` and `/readyz`. A replica runs them, so each member gives
/// the same response for a keyspace.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.health;

import org.jspecify.annotations.NullMarked;
