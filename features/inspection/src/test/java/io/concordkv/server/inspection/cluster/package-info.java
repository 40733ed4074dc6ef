/// Tests of the description of a cluster and of its findings.
@NullMarked
package io.concordkv.server.inspection.cluster;

import org.jspecify.annotations.NullMarked;
