/// Measures what one tenant notices of another, and what a tenant costs.
@NullMarked
package io.concordkv.bench.tenants;

import org.jspecify.annotations.NullMarked;
