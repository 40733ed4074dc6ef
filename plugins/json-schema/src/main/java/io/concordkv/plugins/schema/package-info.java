/// The plugin `json-schema`. Tenants write the schemas, so each step has a limit, and no schema
/// reaches a file or a host.
///
/// This package is internal.
@NullMarked
package io.concordkv.plugins.schema;

import org.jspecify.annotations.NullMarked;
