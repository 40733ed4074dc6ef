/// The conformance suites of HTTP/2 and gRPC. `make test-protocol` builds their programs.
@NullMarked
package io.concordkv.cli.protocol;

import org.jspecify.annotations.NullMarked;
