/// Certificates for tenants: the service `Tenants`, and the bindings as a member knows them.
///
/// This package is internal.
@NullMarked
package io.concordkv.server.tenant;

import org.jspecify.annotations.NullMarked;
