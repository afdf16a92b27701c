import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { authenticatedUser } from '../authn/user.ts'
import type { Peer } from '../http/message.ts'

/** Reading a certificate costs more than serving a small request, and it cannot change. */
const PEERS = new WeakMap<Socket, Peer>()

/** The client of a connection. In a verified certificate CN is the name, and each O is a group. */
export function peerOf(socket: Socket): Peer {
  const peer = PEERS.get(socket) ?? readPeer(socket)
  PEERS.set(socket, peer)
  return peer
}

function readPeer(socket: Socket): Peer {
  if (!(socket instanceof TLSSocket)) return { type: 'insecure' }
  const subject = socket.authorized ? socket.getPeerCertificate()?.subject : undefined
  if (subject?.CN === undefined) return { type: 'unidentified' }
  // Node returns an array for a repeated attribute, contrary to its types.
  const groups = [subject.O ?? []].flat()
  const name = [subject.CN].flat()[0] ?? ''
  return { type: 'identified', user: authenticatedUser({ name, groups }) }
}
