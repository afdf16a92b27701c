import { chmodSync, mkdirSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { test } from 'tap'
import { connect } from '../../../src/client/index.ts'
import { realClock } from '../../../src/os/index.ts'
import type { Message } from '../../../src/store/raft/core/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { grpcNetwork } from '../../../src/store/raft/transport/index.ts'
import { encodeEnvelope } from '../../../src/store/raft/transport/peer-envelope.ts'
import { encodeMessage } from '../../../src/store/raft/transport/raft-wire.ts'
import { packMessages } from '../../store/raft/transport/random-message.ts'
import { encodeSnapshot } from '../../../src/store/raft/transport/snapshot-stream.ts'
import { parseLog } from './log-lines.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { startStore } from '../../harness/store/test-store.ts'

// What docs/store/security.md promises of a member that runs, tried on one.

const modeOf = (path: string): string => (statSync(path).mode & 0o777).toString(8)

test("a member's data is private to its owner, and looser permissions cause a warning", async (t) => {
  const dir = temporaryDir(t)
  // As a package, or a volume, may have made it.
  const dataDir = join(dir, 'data')
  mkdirSync(dataDir)
  chmodSync(dataDir, 0o755)
  const place = await freeAddress()
  const flags = ['--auto-tls', '--peer-auto-tls', `--wal-dir=${join(dir, 'wal')}`]
  const secure = [`--listen-client-urls=${place.url},https://127.0.0.1:0`]
  const { program } = await startLoneMember(t, 'keelson', dataDir, place, [...flags, ...secure])
  for (const folder of [join(dir, 'wal'), ...readdirSync(dataDir).map((n) => join(dataDir, n))]) {
    t.equal(modeOf(folder), '700', folder)
  }
  t.equal(modeOf(join(dataDir, 'fixtures', 'client', 'key.pem')), '600')
  t.same(warnings(program.stderr), [])
  await program.end('SIGTERM')

  chmodSync(join(dataDir, 'member'), 0o755)
  const opened = await startLoneMember(t, 'keelson', dataDir, place, flags)
  t.match(warnings(opened.program.stderr), [{ mode: '755', path: join(dataDir, 'member') }])
  await opened.program.end('SIGTERM')

  chmodSync(join(dataDir, 'member'), 0o700)
  chmodSync(dataDir, 0o777)
  const around = await startLoneMember(t, 'keelson', dataDir, place, flags)
  t.match(warnings(around.program.stderr), [{ msg: /may replace/, mode: '777', path: dataDir }])
})

const warnings = (stderr: string) =>
  parseLog(stderr).filter(({ msg }) => msg.startsWith('other users may'))

test('the peer port rejects Raft messages and calls from a non-member', async (t) => {
  const cluster = await startStore(t, 3)
  const leader = await cluster.leader()
  const { header, raftTerm } = await cluster.status(leader)
  const ids = await Promise.all([0, 1, 2].map(async (at) => (await cluster.status(at)).header))
  const entries = [{ type: 'normal', index: 1000, term: 1000, data: new Uint8Array(9) }] as const
  await using client = connect({ endpoints: [cluster.member(0).url] })
  const identity = (await client.status(cluster.member(0).url)).store
  const store = { id: BigInt(`0x${identity?.id}`), isUpgraded: false }
  const never = new AbortController().signal
  for (const [at, member] of cluster.processes.members.entries()) {
    const to = ids[at]?.memberId ?? 0n
    const says = { cluster: header?.clusterId ?? 0n, from: 0xbadn, to, store }
    const head = { from: says.from, to, term: raftTerm + 1000 }
    const place = { prevIndex: 999, prevTerm: 1000, commit: 1000, quiet: false }
    const voteFields = { lastIndex: 1e6, lastTerm: 1e6, commit: 0, commitTerm: 0, transfer: true }
    const messages: readonly Message[] = [
      { type: 'vote', ...head, ...voteFields },
      { type: 'preVote', ...head, ...voteFields },
      { type: 'append', ...head, ...place, entries },
      { type: 'heartbeat', ...head, commit: 0, round: 1 },
      { type: 'appendReply', ...head, index: 0, reject: false, hintIndex: 0, hintTerm: 0 },
      { type: 'timeoutNow', ...head, term: raftTerm },
      { type: 'propose', ...head, term: 0, entries },
    ]
    let up = false
    const link = grpcNetwork(http2Engine, realClock).connect([member.peer], () => (up = true))
    t.teardown(() => link.close())
    await until('it is let in, as plain addresses do', () => up)
    for (const message of messages) {
      link.post(encodeEnvelope(says, packMessages([encodeMessage(message)])))
    }
    const ask = (method: string) => link.call(method, encodeEnvelope(says, []), never)
    for (const method of ['transport/probe', 'state/renew', 'lease/renew', 'members/change']) {
      await t.rejects(ask(method), { message: /^bad is not a known member/ }, method)
    }
    const conf = { voters: [0xbadn], learners: [], votersOutgoing: [], learnersNext: [] }
    const snapshot = { index: 5000, term: head.term, conf: { ...conf, autoLeave: false } }
    const named = encodeEnvelope(says, [encodeMessage({ type: 'snapshot', ...head, snapshot })])
    const state = encodeSnapshot(named, nothing())
    await t.rejects(link.upload('transport/snapshot', state, never), {
      message: /^bad is not a known member/,
    })
  }
  // Nothing may happen, for longer than an election takes.
  await wait(1500)
  for (const at of [0, 1, 2]) {
    t.match(await cluster.status(at), { raftTerm, leader: header?.memberId }, 'as before')
    const metrics = await (await fetch(`${cluster.member(at).metrics}/metrics`)).text()
    t.match(metrics, /^keelson_peer_refused_total{reason="stranger"} 1[2-9]$/m)
  }
  await cluster.put(0, 'after', 'all')
})

async function* nothing(): AsyncGenerator<Uint8Array, void, void> {}
