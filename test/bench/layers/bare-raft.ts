import { concatBytes, Fifo, SILENT_LOG } from '../../../src/base/index.ts'
import { createLevelDisk } from '../../../src/store/member/disk/level/level-disk.ts'
import { LIMITS } from '../../../src/store/member/limits.ts'
import { LogWriter } from '../../../src/store/member/loop/log-writer.ts'
import { realClock as clock, realRandom } from '../../../src/os/index.ts'
import {
  createRaft,
  type Entry,
  type RaftLogReader,
  type RaftStorageWrite,
} from '../../../src/store/raft/core/index.ts'
import { openRaftLog } from '../../../src/store/raft/log/index.ts'
import { createPeerTransport } from '../../../src/store/raft/transport/index.ts'
import type { RpcServiceTable } from '../../../src/rpc/index.ts'
import { LEADER, putOnly, syncedFile, unused, type Parts } from './parts.ts'
import { until } from '../../harness/until.ts'

const CONFIG = {
  electionTicks: 10,
  heartbeatTicks: 1,
  preVote: false,
  checkQuorum: false,
  readMode: 'safe',
  messageBytesMax: LIMITS.messageBytes,
  inflightMessagesMax: LIMITS.inflightMessages,
  inflightBytesMax: LIMITS.inflightBytes,
  uncommittedBytesMax: LIMITS.committedBytes,
  committedBytesMax: LIMITS.committedBytes,
} as const

/** The part of `RaftLog` that replication needs. */
export interface BareLog extends RaftLogReader {
  append(writes: readonly RaftStorageWrite[]): Promise<void>
  applied(index: number): void
}

/** A log in memory, whose entries are also written to a file that nothing reads. */
export function fileLog(dataDir: string): BareLog {
  const sync = syncedFile(dataDir)
  const all: Entry[] = []
  return {
    firstIndex: () => 1,
    lastIndex: () => all.length,
    term: (index) => (index === 0 ? 0 : all[index - 1]?.term),
    entries: (from, to) => all.slice(from - 1, to - 1),
    snapshot: () => undefined,
    applied: () => {},
    append: async (writes) => {
      const added = writes.flatMap(({ entries }) => entries)
      await sync(concatBytes(added.map(({ data }) => data)))
      all.push(...added)
    },
  }
}

/** A member's real log. */
export async function realLog(dataDir: string): Promise<BareLog> {
  const store = await createLevelDisk(dataDir, SILENT_LOG).open('log')
  return openRaftLog(store, { path: dataDir, snapshot: () => undefined })
}

/** Runs Raft without a clock, and answers a put when its entry is committed. */
export async function startBareRaft(parts: Parts, log: BareLog): Promise<RpcServiceTable> {
  const { self, peers, network } = parts
  const voters = [self, ...peers.map(({ id }) => id)]
  const raft = createRaft({ ...CONFIG, id: self, random: realRandom() }, log, {
    hardState: { term: 0, vote: 0n, commit: 0 },
    conf: { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false },
    applied: 0,
  })
  const callers = new Fifo<() => void>()
  let isDue = false
  const turn = (): void => {
    isDue = false
    while (raft.hasReady()) {
      const { messages, write, committed } = raft.ready()
      if (messages.length > 0) transport.send(messages)
      if (write !== undefined) writer.enqueue(write)
      for (const { index, data } of committed) {
        if (data[0] === Number(self)) callers.shift()?.()
        raft.applied(index)
        log.applied(index)
      }
    }
  }
  const schedule = (): void => {
    if (!isDue) clock.defer(turn)
    isDue = true
  }
  const writer = new LogWriter(clock, {
    append: (writes) => log.append(writes),
    persisted: (writes) => {
      for (const write of writes) {
        raft.persisted(write)
        if (write.replies.length > 0) transport.send(write.replies)
      }
      turn()
    },
    installSnapshot: unused,
    fatal: (error) => {
      throw error
    },
  })
  const ignore = (): void => {}
  const transport = createPeerTransport({
    self,
    network,
    clock,
    clusterId: 1n,
    log: SILENT_LOG,
    handlers: {
      store: () => 'unnamed',
      hasParted: () => false,
      onForeign: () => {},
      introduction: () => ({ applied: 0, urls: [parts.peerUrl] }),
      isRemoved: () => false,
      hears: () => true,
      onMessages: (messages) => {
        for (const message of messages) raft.step(message)
        schedule()
      },
      onUnreachable: ignore,
      onUndelivered: ignore,
      onGone: ignore,
      onRemoved: unused,
      onAsked: unused,
      onCall: unused,
      onSnapshot: unused,
    },
  })
  await transport.serve([parts.peerUrl])
  transport.setPeers(peers)
  await until('all peers are up', () =>
    transport.peers().every(({ upSince }) => upSince !== undefined),
  )
  if (self === LEADER) raft.campaign()
  schedule()
  await until('the leader is known', () => raft.status().leader === LEADER)
  return putOnly(
    self,
    (bytes) =>
      new Promise((resolve) => {
        callers.push(resolve)
        raft.propose([{ type: 'normal', data: concatBytes([Uint8Array.of(Number(self)), bytes]) }])
        schedule()
      }),
  )
}
