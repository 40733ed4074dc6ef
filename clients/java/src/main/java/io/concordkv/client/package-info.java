/// The Java client: [io.concordkv.client.ConcordClient] and its views for keys, leases, watches,
/// members and maintenance.
///
/// Every call has a blocking form, which suits virtual threads. Some also have an `Async` form,
/// which returns a future. Requests and responses are the API's protobuf messages.
///
/// Any call that contacts the cluster can fail with these exceptions:
///
/// | exception | meaning |
/// |---|---|
/// | [ClientException.Rejected] | The call was rejected. Names such as `USER_EXISTS` are values of its `errorName()` |
/// | [ClientException.Unreachable] | No member was reachable, so the request was not sent |
/// | [ClientException.OutcomeUnknown] | A write was sent, and may or may not have been applied |
/// | [ClientException.Overdue] | A read, or a change that is safe to repeat, timed out |
/// | [java.util.concurrent.CancellationException] | The waiting thread was interrupted. A write may still be applied |
@NullMarked
package io.concordkv.client;

import org.jspecify.annotations.NullMarked;
