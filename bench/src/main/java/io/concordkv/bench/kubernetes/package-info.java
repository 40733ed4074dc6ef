/// The requests of a Kubernetes API server, with checks of their responses.
@NullMarked
package io.concordkv.bench.kubernetes;

import org.jspecify.annotations.NullMarked;
