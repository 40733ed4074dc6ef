/// Calls of gRPC methods that start in this process. They pass the same checks as calls from the
/// network. [NodeAnswers] waits for requests that go directly to the node.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.local;

import org.jspecify.annotations.NullMarked;
