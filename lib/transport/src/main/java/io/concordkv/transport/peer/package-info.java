/// The common part of all network transports: known peers, dialing, queues, and the delivery of
/// received frames to the loop. Each node dials each peer once for every lane, and sends on the
/// connections that it dialed. So a full lane blocks no other. A node that cannot dial a peer sends
/// on the connections that the peer has dialed: in the reverse direction.
///
/// [PeerTransport] is the entry point. A [Link] is one lane to one peer, and its [LinkDialer] tries
/// the addresses. A [Handshake] opens a connection and [Incoming] reads one. A [Wire] carries the
/// bytes. One thread, that of the [PeerHost], does all the work.
///
/// This package is internal.
@NullMarked
package io.concordkv.transport.peer;

import org.jspecify.annotations.NullMarked;
