import { concatBytes, Fifo, type RaftPeerLink } from '../../../src/base/index.ts'
import type { RpcServiceTable } from '../../../src/rpc/index.ts'
import { LEADER, putOnly, syncedFile, unused, type Parts } from './parts.ts'

/** A frame is its type, a member's id and perhaps a value. */
const Frame = { forward: 0, entry: 1, acknowledge: 2, commit: 3 }

/** Sends the messages that Raft would send for a put, without Raft. */
export async function startRelay(parts: Parts): Promise<RpcServiceTable> {
  const self = Number(parts.self)
  const leader = Number(LEADER)
  const sync = syncedFile(parts.dataDir)
  const links = new Map<number, RaftPeerLink>()
  const callers = new Fifo<() => void>()
  /** For each entry that is not committed, the member whose client waits for it. */
  const origins = new Fifo<number>()
  /** How many entries each member has synced, by its id. */
  const synced = [0, 0, 0, 0]
  let committed = 0

  const send = (to: number, frame: Uint8Array): void => {
    if (to === self) handle(frame)
    else links.get(to)?.post(frame)
  }
  const sendToAll = (frame: Uint8Array): void => {
    for (const to of [...links.keys(), self]) send(to, frame)
  }
  const handle = (frame: Uint8Array): void => {
    const [type, id = 0] = frame
    if (type === Frame.forward) sendToAll(frame.with(0, Frame.entry))
    else if (type === Frame.entry) {
      origins.push(id)
      void sync(frame).then(() => send(leader, Uint8Array.of(Frame.acknowledge, self)))
    } else if (type === Frame.acknowledge) {
      synced[id] = (synced[id] ?? 0) + 1
      if (synced.filter((count) => count > committed).length < 2) return
      committed += 1
      sendToAll(Uint8Array.of(Frame.commit))
    } else if (origins.shift() === self) callers.shift()?.()
  }

  await parts.network.serve([parts.peerUrl], { onFrame: handle, onCall: unused, onUpload: unused })
  for (const { id, urls } of parts.peers) {
    const up = Promise.withResolvers<void>()
    links.set(
      Number(id),
      parts.network.connect(urls, (state) => state === 'up' && up.resolve()),
    )
    await up.promise
  }
  return putOnly(
    parts.self,
    (bytes) =>
      new Promise((resolve) => {
        callers.push(resolve)
        send(leader, concatBytes([Uint8Array.of(Frame.forward, self), bytes]))
      }),
  )
}
