import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { packageFile } from '../../../src/base/packages/index.ts'
import { missingEvidence, verdictOf } from '../../../src/verify/chaos/result.ts'
import type { OperationRecord } from '../../../src/verify/judge/index.ts'

// A run as its folder holds it: two members, a killed leader, a cut, and a write that was lost.

const put = (id: number, invoked: number, returned: number): OperationRecord => ({
  client: 1,
  id,
  invoked,
  returned,
  operation: { type: 'put', key: 'a', value: `v${id}` },
  outcome: {
    type: 'ok',
    revision: id + 1,
    succeeded: true,
    deleted: 0,
    kvs: undefined,
  },
})

const lost =
  'lostWrite: </pre><script>alert(1)</script>\n  client 1 #3 [7000.00 .. 7010.00 ms] put a=v3'

const files = {
  'history.jsonl': [put(1, 0, 10), put(2, 900, 1000), put(3, 7000, 7010), put(4, 9900, 10_000)],
  'faults.jsonl': [
    { kind: 'killLeader', members: ['m1'], fromMs: 1000, toMs: 3000 },
    // Never undone: the run ended before.
    { kind: 'splitPair', members: ['m1', 'm2'], fromMs: 8000 },
  ],
  'members.jsonl': [
    { atMs: 0, member: 'm1', condition: 'leader', term: 2 },
    { atMs: 0, member: 'm2', condition: 'follower', term: 2 },
    { atMs: 1100, member: 'm1', condition: 'down' },
    { atMs: 2500, member: 'm2', condition: 'leader', term: 3 },
    { atMs: 2600, member: 'm2', condition: 'silent' },
    { atMs: 2700, member: 'm2', condition: 'leader', term: 3 },
  ],
  'notes.jsonl': [{ atMs: 25_000, what: 'every client has ended' }],
  'watches.jsonl': [
    {
      name: 'of "all" & more',
      span: { key: 'a' },
      startRevision: 1,
      endRevision: 5,
      previousAsked: false,
      deliveries: [
        { type: 'events', atMs: 1010, events: [{ revision: 3 }] },
        { type: 'events', atMs: 9010, events: [{ revision: 4 }] },
      ],
    },
    // A watch that a compaction has cancelled starts again under the same name.
    { name: 'of "all" & more', deliveries: [] },
  ],
}

const result = {
  seed: 42,
  seconds: 10,
  members: 2,
  problems: [lost, 'members do not agree'],
  operations: { ok: 4, fail: 0, unknown: 0 },
  revisions: 5,
  longestGapMs: 6010,
  watchedEvents: 2,
  faults: { killLeader: 1, splitPair: 1 },
  keysUndecided: [],
  judged: { leases: 4, locks: 3, 'observed leaders': 2, compactions: 1 },
}

function keelson(...args: readonly string[]): { status: number | null; text: string } {
  const main = packageFile('dist/src/cli/main.js')
  const { status, stderr, stdout } = spawnSync(process.execPath, [main, 'chaos', ...args])
  return { status, text: `${stdout.toString()}${stderr.toString()}` }
}

test('the chaos timeline draws each member, fault and write gap at the right time', (t) => {
  const dir = t.testdir({ 'result.json': JSON.stringify(result) })
  for (const [name, items] of Object.entries(files)) {
    writeFileSync(join(dir, name), items.map((item) => `${JSON.stringify(item)}\n`).join(''))
  }
  const file = join(dir, 'timeline.html')
  t.same(keelson('draw', dir), { status: 0, text: `${file}\n` })
  const page = readFileSync(file, 'utf8')

  t.match(page, /<h1 class="bad">2 problems found</)
  const place = (left: number, width: number): string =>
    `style="left:${left.toFixed(3)}%;width:${width.toFixed(3)}%"`
  const bar = (look: string, left: number, width: number, title: string): RegExp =>
    new RegExp(`class="bar ${look}"[^>]* title="\\S+ ${title}[^>]* ${place(left, width)}`)
  t.match(page, bar('fault', 10, 20, 'kill leader m1'))
  t.match(page, `${place(10, 90)}><span>kill leader m1<`, 'a label may be wider than its bar')
  t.match(page, bar('fault', 80, 20, 'split m1 and m2'), 'up to the end')
  t.match(page, bar('wait', 10, 60.1, 'no write succeeds'))
  t.match(page, bar('wait', 70.1, 29.9, 'no write succeeds'))
  t.match(page, bar('leader', 0, 11, 'leader in term 2'))
  t.match(page, bar('down', 11, 89, 'down'))
  t.match(page, bar('wait', 70.1, 20, 'late: of &quot;all&quot; &amp; more'), 'until the event')
  t.equal(page.match(/m2 leads term 3</g)?.length, 1, 'a leader is told of once a term')
  t.equal(page.match(/class="cut" /g)?.length, 2, 'both ends of a split are marked')
  const texts = (pattern: RegExp): string[] =>
    Array.from(page.matchAll(pattern), ([, text = '']) => text)
  const faults = ['Violations', 'Process faults', 'Network faults']
  t.same(
    texts(/class="name">([^<]+)/g),
    [...faults, 'm1', 'm2', 'No write', 'Operations', 'Latency', 'Late watches'],
    'no row is empty or repeated',
  )
  t.same(
    texts(/<span><i class="(\w+)"/g),
    ['fault', 'cut', 'leader', 'follower', 'down', 'silent', 'answered', 'wait', 'problem'],
    'the legend has only the colours in use',
  )
  const summary = texts(/<section>(.*?)<\/section>/g).map((html) => html.replaceAll(/<\/?b>/g, ''))
  t.match(summary, [
    /What was done.*>1 kill of the leader<.*>1 partition</,
    /What clients noticed.*>4 operations were answered \(100 %\)<.*without a write: 6 s</,
    /What was checked.*>Linearizability of 4 operations<.*>4 leases, 3 locks, /,
  ])
  t.notMatch(summary.join(), /\b0 /, 'no count is zero')
  t.match(page, '<td>0:25.0</td>', 'what follows the load is listed, and takes no width')
  t.match(page, bar('problem', 70, 0, 'lostWrite: '), 'a violation is where its evidence is')

  t.notMatch(page, /<script|NaN|undefined|Infinity/, 'nothing gets out of its text')
  t.notMatch(page, /(src|href)="(?!#)|url\(|@import/, 'and it needs no other file')
  const targets = Array.from(page.matchAll(/href="#(\w+)"/g), ([, id]) => id)
  const ids = Array.from(page.matchAll(/ id="(\w+)"/g), ([, id]) => id)
  t.ok(targets.length >= 10)
  t.same(
    targets.filter((id) => !ids.includes(id)),
    [],
    'every link leads somewhere',
  )
  t.equal(new Set(ids).size, ids.length)
  t.end()
})

test('keelson chaos judge exits with 3 when too few operations were answered', (t) => {
  const unanswered = { ...put(1, 0, 2500), outcome: { type: 'unknown', error: 'timeout' } }
  const dir = t.testdir({
    'result.json': JSON.stringify({ ...result, problems: [] }),
    'history.jsonl': JSON.stringify(unanswered),
    'promises.json': '{}',
    'events.jsonl': '',
    'faults.jsonl': '',
    'members.jsonl': '',
    'notes.jsonl': '',
    'states.jsonl': '',
    'watches.jsonl': '',
  })
  const reason = 'only 0 operations were answered; at least 20 are needed'
  t.match(keelson('judge', dir), { status: 3, text: `\ninconclusive: ${reason}\n` })
  keelson('draw', dir)
  const page = readFileSync(join(dir, 'timeline.html'), 'utf8')
  t.match(page, new RegExp(`<h1 class="unsure">Inconclusive<.*${reason}`, 's'))

  const read = { type: 'range', key: 'a', revision: 0, serializable: false } as const
  const writes = Array.from({ length: 20 }, (_, at) => put(at, at, at + 1))
  const reads = writes.map((record) => ({ ...record, operation: read }))
  t.same(missingEvidence([...writes, ...reads]), [])
  t.same(missingEvidence(writes), ['no linearizable read was answered'])
  t.same(missingEvidence(reads), ['no write was acknowledged'])
  t.match(missingEvidence([...reads, put(21, 60_000, 60_001)]), [/only 21 .* at least 60/])
  t.equal(verdictOf({ problems: [lost], inconclusive: [reason] }), 'failed')
  t.end()
})

test('keelson chaos exits with 2 on invalid arguments', (t) => {
  t.match(keelson('--minutes', '0'), { status: 2, text: /expected a positive number/ })
  t.match(keelson('--minutes', '1', '--seconds', '5'), { status: 2, text: /cannot be used with/ })
  t.match(keelson('--soak', '--machines', '3'), { status: 2, text: /cannot be used with/ })
  t.match(keelson('--soak', '--faults=shiftClock'), { status: 2, text: /injected into a soak run/ })
  t.match(keelson('draw', '/nowhere'), {
    status: 2,
    text: /cannot read the evidence in \/nowhere: ENOENT/,
  })
  // Found out before anything is started.
  t.match(keelson('--peer-bin', '/nowhere'), { status: 2, text: /not a working etcd binary/ })
  t.match(keelson('--other-build', '/nowhere'), {
    status: 2,
    text: /\/nowhere\/dist\/.*build it/,
  })
  const file = t.testdir({ file: '' })
  t.match(keelson('--report', join(file, 'file')), {
    status: 2,
    text: /^[^\n]*--report: EEXIST.*\n$/,
  })
  t.match(keelson('--help'), { status: 0, text: /keelson chaos \[options\]/ })
  t.end()
})

test('keelson chaos rejects a requested fault that it cannot inject into etcd', (t) => {
  const dir = t.testdir()
  const etcd = join(dir, 'etcd')
  writeFileSync(etcd, '#!/bin/sh\necho etcd Version: 3.6.0\n', { mode: 0o700 })
  const faults = '--faults=slowDisk,killLeader,isolateLeader'
  t.match(keelson('--peer-bin', etcd, faults, '--report', dir, '--no-open'), {
    status: 2,
    text: /--faults: slowDisk,isolateLeader cannot be injected into etcd; supported: killLeader,/,
  })
  t.end()
})
