/// Checkers of the responses to clients.
///
/// [LinearizabilityCheck] decides whether a history of calls fits a single copy of the data that
/// runs one call at a time. It knows nothing of nodes or logs, so it is an independent check.
///
/// [WriteCheck], [ReadCheck], [WatchCheck] and [LeaseCheck] compare the responses with the model of
/// the API. The model runs over the committed log. docs/internals/checks.md lists all checks.
@NullMarked
package io.concordkv.sim.check;

import org.jspecify.annotations.NullMarked;
