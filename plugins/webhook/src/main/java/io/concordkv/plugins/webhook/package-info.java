/// The plugin `webhook`: sends changes as HTTP requests with the signature of Standard Webhooks.
///
/// This package is internal.
@NullMarked
package io.concordkv.plugins.webhook;

import org.jspecify.annotations.NullMarked;
