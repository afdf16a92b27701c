import { test } from 'tap'
import { LOAD_LIMITS_MAX, type LoadLimit } from '../../../src/base/index.ts'
import {
  hasConfirmed,
  limitText,
  readBounds,
  readSubject,
  withBounds,
  withoutLimit,
} from '../../../src/store/ctl/load/limit-changes.ts'
import { loadJson, loadScreen } from '../../../src/store/ctl/load/load-screen.ts'
import { goJson } from '../../../src/store/ctl/output/go-json.ts'
import { bytes, present } from '../../harness/values.ts'
import { loadReport, seriesOf } from '../health/load-reports.ts'

const BOTH = { clients: true, prefixes: true, colors: false, linesMax: Infinity }
const LARGE = { cost: 900, requests: 60_000, writtenBytes: 6e6 }
const SMALL = { cost: 100, requests: 30, watchers: 2 }
const LONG_PREFIX = `/${'long/'.repeat(8)}`
const REPORT = loadReport({
  total: { ...LARGE, cost: 1000 },
  clients: [
    {
      address: '10.0.0.7',
      counts: LARGE,
      series: seriesOf({}, 30),
      connections: [
        { peer: '10.0.0.7:41', member: 'm1', agent: 'job/1', prefix: bytes('/a/'), counts: LARGE },
        { peer: '10.0.0.7:42', member: 'm1', counts: { cost: 1 } },
      ],
    },
    { user: 'e\u001b[2J', address: '::1', counts: SMALL },
  ],
  prefixes: [
    { prefix: bytes(LONG_PREFIX), counts: LARGE, keys: 70, gainedKeys: 20 },
    { prefix: Uint8Array.of(0xff, 0x0a), counts: SMALL, keys: 1 },
  ],
  members: [{ name: 'm1' }, { name: 'm2', error: 'it gave no answer' }],
})

void test('top shows clients, connections and prefixes as text', async (t) => {
  t.strictSame(loadScreen(REPORT, BOTH), [
    'last 60 s  1000 requests/s  written 100 kB/s  sent 0 B/s',
    'not counted: member m2: it gave no answer',
    '',
    'SHARE CLIENT              TREND  REQ/S  WRITE/S  WATCHERS',
    '  90% 10.0.0.7              ███   1000   100 kB         -',
    '        90% port 41 to m1, prefix /a/, 1000 req/s, 100 kB/s, agent job/1',
    '  10% "e\\x1b[2J" at ::1       -    0.5        -         2',
    '',
    'SHARE PREFIX    REQ/S  WRITE/S  WATCHERS      KEYS',
    `  90% ${LONG_PREFIX}`,
    '                 1000   100 kB         -  70 (+20)',
    '  10% "\\xff\\n"    0.5        -         2         1',
  ])
})

void test('top fits both tables on a terminal, however many clients there are', async (t) => {
  const clients = Array.from({ length: 50 }, () => present(REPORT.clients[0]))
  const lines = loadScreen({ ...REPORT, clients }, { ...BOTH, linesMax: 24 })
  t.ok(lines.length <= 24)
  t.match(lines.join('\n'), /to see all rows\)\n\nSHARE PREFIX/)
})

void test("the JSON of top has the chosen tables, and a prefix's exact bytes", async (t) => {
  const json = JSON.parse(goJson(loadJson(REPORT, { clients: false, prefixes: true })))
  t.equal(json.clients, undefined)
  t.match(json.prefixes, [
    { prefix: LONG_PREFIX, share: 0.9, refused: 0 },
    { prefixBase64: '/wo=' },
  ])
  t.match(json.members[1], { name: 'm2', error: 'it gave no answer' })
})

void test('limit reads sizes, and refuses what is none', async (t) => {
  const read = (size: string): number | undefined =>
    readBounds({ requests: 0, watchers: 0, leases: 0, bytes: size }, new Set(['bytes']))
      .bytesPerSecond
  const sizes = { 0: 0, '9B': 9, '500kB': 5e5, '2KB': 2000, '1.5 MB': 1.5e6, '1Mi': 2 ** 20 }
  for (const [size, expected] of Object.entries(sizes)) t.equal(read(size), expected, size)
  for (const size of ['', '-1', '5m', 'MB', '1e3', '9999999T']) t.throws(() => read(size), size)
})

void test('limit needs exactly one subject that is not empty', async (t) => {
  const read = (forUser: string, prefix: string, ...given: string[]) =>
    readSubject({ forUser, prefix }, new Set(given))
  t.strictSame(read('', '/é', 'prefix'), { prefix: '/Ã©' })
  t.throws(() => read('a', '/a', 'forUser', 'prefix'), /exclude each other/)
  t.throws(() => read('', '', 'prefix'), /name a user/)
  t.throws(() => read('', '', 'user'), /--user only names the login/)
})

void test('a change of one limit keeps its other bounds and the other limits', async (t) => {
  const limits: LoadLimit[] = [
    { user: 'a', leases: 1 },
    { prefix: 'a', watchers: 0 },
  ]
  t.strictSame(withBounds(limits, { user: 'a' }, { bytesPerSecond: 2e6 }).map(limitText), [
    'user a: 2.0 MB/s, 1 lease',
    'prefix a: 0 watchers',
  ])
  t.strictSame(withoutLimit(limits, { user: 'a' }), limits.slice(1))
  t.throws(() => withoutLimit(limits, { user: 'b' }), /the user b has no limit/)
  const full = Array.from({ length: LOAD_LIMITS_MAX }, (_, at) => ({ user: `u${at}` }))
  t.throws(() => withBounds(full, { user: 'a' }, { leases: 1 }), /at most 256 limits/)
})

void test('a member confirms a change once it has that revision or a later one', async (t) => {
  const { members } = loadReport({
    members: [
      { limitsRevision: 0 },
      { limitsRevision: 6 },
      { limitsRevision: 7 },
      { limitsRevision: 8 },
      { limitsRevision: 8, limitsError: 'invalid' },
      { error: 'no answer' },
    ],
  })
  const confirmed = members.map((one) => hasConfirmed(one, 7))
  t.strictSame(confirmed, [false, false, true, true, false, false])
})
