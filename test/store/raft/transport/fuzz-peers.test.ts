import { test } from 'tap'
import {
  InvariantError,
  KeelsonError,
  SILENT_LOG,
  type MemberNetwork,
  type RaftPeerHandler,
  type RaftPeerLink,
} from '../../../../src/base/index.ts'
import { unpackRecords } from '../../../../src/store/member/disk/snapshot-chunks.ts'
import { realClock } from '../../../../src/os/index.ts'
import {
  createRaft,
  LostLogError,
  type Raft,
  type Ready,
} from '../../../../src/store/raft/core/index.ts'
import {
  createPeerTransport,
  type PeerTransportHandlers,
} from '../../../../src/store/raft/transport/index.ts'
import { encodeEnvelope } from '../../../../src/store/raft/transport/peer-envelope.ts'
import { encodeMessage } from '../../../../src/store/raft/transport/raft-wire.ts'
import { encodeSnapshot } from '../../../../src/store/raft/transport/snapshot-stream.ts'
import { MemoryLog } from '../core/memory-log.ts'
import { MessageMaker, packMessages } from './random-message.ts'
import { fuzz, inputsAt, mutated, pick, random } from '../../../harness/fuzzing.ts'

// What comes in at a member's address for peers: frames, calls and states, from members and from
// strangers, as they are meant and with changes.

const CLUSTER = 77n
const SELF = 1n
const NOBODY_KNOWS = 9n
const VOTERS = [SELF, 2n, 3n]
const conf = { learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }

/** Members whose links lead nowhere; what one serves is there to be called. */
class DeadEndNetwork implements MemberNetwork {
  handler: RaftPeerHandler | undefined
  links = 0

  async serve(_: readonly string[], handler: RaftPeerHandler) {
    this.handler = handler
    return { close: async () => {} }
  }

  connect(): RaftPeerLink {
    this.links += 1
    return {
      post: () => false,
      call: () => new Promise(() => {}),
      upload: () => new Promise(() => {}),
      close: () => void (this.links -= 1),
    }
  }
}

/** A member as far as it listens: its transport, its raft, and a memory for a disk. */
class Listener {
  readonly #log = new MemoryLog({ term: 2, vote: 0n, commit: 3 }, boot())
  readonly #raft: Raft
  readonly network = new DeadEndNetwork()
  readonly transport
  /** What a peer's word has ended it with. */
  fallen: unknown

  constructor() {
    this.#raft = createRaft(
      {
        id: SELF,
        electionTicks: 10,
        heartbeatTicks: 1,
        preVote: true,
        checkQuorum: true,
        readMode: 'safe',
        messageBytesMax: 1e6,
        inflightMessagesMax: 256,
        inflightBytesMax: 1e7,
        uncommittedBytesMax: 1e7,
        committedBytesMax: 1e6,
        random,
      },
      this.#log,
      { hardState: this.#log.hardState, conf: { ...conf, voters: VOTERS }, applied: 3 },
    )
    const { network } = this
    const options = { network, self: SELF, clusterId: CLUSTER, clock: realClock, log: SILENT_LOG }
    this.transport = createPeerTransport({ ...options, handlers: this.#handlers() })
    this.transport.setPeers(VOTERS.slice(1).map((id) => ({ id, urls: [`http://${id}`] })))
    void this.transport.serve([])
  }

  tick(): void {
    this.#guard(() => this.#raft.tick())
  }

  get lastIndex(): number {
    return this.#log.lastIndex()
  }

  #handlers(): PeerTransportHandlers {
    return {
      introduction: () => ({ urls: ['http://1'], applied: 3 }),
      isRemoved: (id) => id === 8n,
      hears: (id) => this.#raft.hears(id),
      onMessages: (messages) => {
        this.#guard(() => {
          // As a member's loop does.
          for (const message of messages) if (message.type !== 'snapshot') this.#raft.step(message)
        })
      },
      onUnreachable: () => {},
      onGone: () => {},
      onUndelivered: () => {},
      onRemoved: () => {},
      store: () => 'unnamed',
      hasParted: () => false,
      onForeign: () => {},
      onAsked: async (_method, body) => body,
      onCall: async (_from, _method, body) => body,
      onSnapshot: async (_, chunks) => {
        for await (const chunk of chunks) unpackRecords(chunk)
      },
    }
  }

  #guard(act: () => void): void {
    try {
      act()
      while (this.#raft.hasReady()) this.#perform(this.#raft.ready())
    } catch (error) {
      // A member's lies about the log may end another one, which then has lost nothing.
      if (!(error instanceof InvariantError || error instanceof LostLogError)) throw error
      this.fallen = error
    }
  }

  #perform({ committed, messages, write }: Ready): void {
    this.transport.send(messages)
    if (write !== undefined) {
      this.#log.save(write)
      this.#raft.persisted(write)
    }
    for (const entry of committed) {
      if (entry.type === 'conf') this.#raft.applyConf(entry.change)
      this.#raft.applied(entry.index)
    }
  }
}

function boot() {
  return VOTERS.map((id, at) => {
    const change = { transition: 'auto', steps: [{ type: 'addVoter', id }] } as const
    return { type: 'conf', index: at + 1, term: 1, change, data: new Uint8Array(0) } as const
  })
}

let listener = new Listener()
/** Near what there is, most of the time. */
const count = (): number => {
  const near = pick([1, 2, 3, listener.lastIndex, listener.lastIndex + 1])
  return random.below(500) === 0 ? random.below(2 ** 31) * 2 ** random.below(22) : near
}
const id = (): bigint => pick([...VOTERS, ...VOTERS, NOBODY_KNOWS, random.next64() | 1n])
const maker = new MessageMaker(random, { count, id })

/** A sender's word for who it is; seldom to somebody else. */
function header(from: bigint) {
  const isOurs = random.below(50) > 0
  return { cluster: isOurs ? CLUSTER : 78n, from, to: isOurs ? SELF : 2n }
}

function frameFrom(from: bigint): Buffer {
  const messages = Array.from({ length: 1 + random.below(3) }, () => {
    return encodeMessage({ ...maker.message(), from, to: SELF })
  })
  const frame = Buffer.from(encodeEnvelope(header(from), packMessages(messages)))
  return random.below(3) === 0 ? mutated([frame]) : frame
}

void test('fuzzed Raft frames cause no unexpected error, stall or memory growth in a member', async (t) => {
  /** What became of members, and how often. */
  const ends = new Map<string, number>()
  let age = 0
  const { slowest, grown } = await fuzz(inputsAt(10), () => {
    const from = pick([2n, 2n, 3n, 8n, NOBODY_KNOWS])
    listener.network.handler?.onFrame(frameFrom(from), () => random.below(2) === 0)
    if (random.below(3) === 0) listener.tick()
    // Terms only rise: after a while all that is near is old.
    if (listener.fallen === undefined && age++ < 200) return
    const why = listener.fallen instanceof Error ? listener.fallen.message : 'it goes on'
    const kind = why.replaceAll(/\d+/g, 'N')
    ends.set(kind, (ends.get(kind) ?? 0) + 1)
    age = 0
    void listener.transport.close()
    listener = new Listener()
  })
  t.comment(JSON.stringify(Object.fromEntries(ends)))
  t.ok(ends.size > 1, 'messages have got as far as the log')
  t.ok(slowest < 2000, `the slowest took ${slowest.toFixed(1)} ms`)
  t.ok(grown < 20 * 1024 * 1024, `${grown} bytes more`)
})

void test('fuzzed peer calls and snapshot uploads are accepted or rejected with a KeelsonError', async (t) => {
  const { network } = listener
  const never = new AbortController().signal
  const methods = ['transport/probe', 'transport/farewell', 'transport/join', 'lease/renew', '']
  const body = Buffer.from('100\nhttp://10.0.0.1:2380\nhttp://10.0.0.2:2380')
  let taken = 0
  let refused = 0
  const { slowest, grown } = await fuzz(inputsAt(20), async () => {
    const from = random.below(8) === 0 ? random.next64() | 1n : id()
    const said = mutated([Buffer.from(encodeEnvelope(header(from), [body]))])
    const message = { ...maker.message(), from, to: SELF }
    const named = encodeEnvelope(header(from), [encodeMessage(message)])
    const asked =
      random.below(2) === 0
        ? network.handler?.onCall(pick(methods), said, never)
        : network.handler?.onUpload('transport/snapshot', records(named), never)
    try {
      await asked
      taken += 1
    } catch (error) {
      if (!(error instanceof KeelsonError)) throw error
      refused += 1
    }
  })
  t.ok(taken > 0 && refused > 0, `${taken} were taken, ${refused} refused`)
  t.ok(network.links < 100, `${network.links} links, whoever introduced himself`)
  t.ok(slowest < 2000, `the slowest took ${slowest.toFixed(1)} ms`)
  t.ok(grown < 20 * 1024 * 1024, `${grown} bytes more`)
  await listener.transport.close()
})

const chunk = Buffer.concat([Buffer.from([0, 0, 0, 1, 0, 0, 0, 3]), Buffer.from('kval')])

/** A state, or what was made of one: sums that are right above content that is not, too. */
async function* records(named: Uint8Array): AsyncGenerator<Uint8Array, void, void> {
  const chunks = [chunk, random.below(2) === 0 ? mutated([chunk]) : chunk]
  for await (const record of encodeSnapshot(named, from(chunks))) {
    yield random.below(8) === 0 ? mutated([Buffer.from(record)]) : record
  }
}

async function* from(items: readonly Uint8Array[]): AsyncGenerator<Uint8Array, void, void> {
  yield* items
}
