/// The command `concord issue-secrets`, with which the Helm chart keeps its certificates outside of
/// the release.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.kubernetes;

import org.jspecify.annotations.NullMarked;
