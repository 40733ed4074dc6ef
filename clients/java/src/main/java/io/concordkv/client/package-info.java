/// The Java client: [io.concordkv.client.ConcordClient] and its views for keys, leases, watches,
/// members and maintenance.
///
/// Every call has two forms: a blocking one, meant for virtual threads, and one with the suffix
/// `Async`, which returns a future. Requests and answers are protobuf messages of the API. Failures
/// are of type [io.concordkv.client.ClientException], a sealed set that shows whether a write may
/// have been executed.
@NullMarked
package io.concordkv.client;

import org.jspecify.annotations.NullMarked;
