/// `concord shadow`: a keyspace that follows an etcd, the switch, and the way back.
///
/// The follower is a client of both stores, so the members hold no secret of etcd and call nobody.
/// All its state is in the keyspace ([io.concordkv.proto.v1.ShadowReport]). Commands of operators
/// only change the phase there, and the active [ShadowFollower] does the work.
@NullMarked
package io.concordkv.cli.shadow;

import org.jspecify.annotations.NullMarked;
