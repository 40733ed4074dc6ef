/// The common part of all network transports: known peers, dialing, queues, and the delivery of
/// received frames to the loop. Each node dials each peer once for every lane. It only sends on the
/// connections that it dialed and only reads from those that it accepted. So each lane has its own
/// connection in each direction, and a full one blocks no other.
///
/// [PeerTransport] is the entry point. A [Link] is one lane to one peer, a [Handshake] opens a
/// connection and [Incoming] reads one. A [Wire] carries the bytes. One Netty thread does all the
/// work.
@NullMarked
package io.concordkv.transport.peer;

import org.jspecify.annotations.NullMarked;
