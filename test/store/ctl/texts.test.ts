import { test } from 'tap'
import {
  durationText,
  metricBuckets,
  metricValue,
  parseDuration,
  quantile,
} from '../../../src/base/index.ts'
import { bytesText } from '../../../src/base/index.ts'
import { ClientError, type ClientErrorCode, type MemberStatus } from '../../../src/client/index.ts'
import type { CtlCommand } from '../../../src/store/ctl/command.ts'
import { complete } from '../../../src/store/ctl/args/complete.ts'
import { failureText, faultText } from '../../../src/store/ctl/failure.ts'
import { goJson, goObject } from '../../../src/store/ctl/output/go-json.ts'
import { globalsText, withEnvironment } from '../../../src/store/ctl/args/globals.ts'
import { bytesOf, quote, textOf, unquote } from '../../../src/store/ctl/output/go-text.ts'
import { loadProgram } from '../../../src/store/ctl/load-program.ts'
import { parse } from '../../../src/store/ctl/args/parse.ts'
import { PROGRAM } from '../../../src/store/ctl/program.ts'
import {
  repaint,
  topScreen,
  writeRate,
  type CtlTopClusterSample,
} from '../../../src/store/ctl/output/top-screen.ts'
import { readCompare, readRequest } from '../../../src/store/ctl/args/txn-script.ts'
import { splitWords } from '../../../src/store/ctl/args/words.ts'
import { RpcError } from '../../../src/rpc/index.ts'

test('ctl formats and parses quoted strings, durations and sizes as Go does', (t) => {
  const quoted: readonly (readonly [string | Uint8Array, string])[] = [
    ['plain "and" \\', '"plain \\"and\\" \\\\"'],
    ['\n\t\x07\x00\x7f\u00a0\u{e0001}ü€😀', '"\\n\\t\\a\\x00\\x7f\\u00a0\\U000e0001ü€😀"'],
    [
      Uint8Array.of(0xff, 0x61, 0xc3, 0xc3, 0xbc, 0xed, 0xa0, 0x80),
      '"\\xffa\\xc3ü\\xed\\xa0\\x80"',
    ],
    ['', '""'],
  ]
  for (const [given, wanted] of quoted) {
    t.equal(quote(given), wanted)
    t.same(Buffer.from(unquote(wanted) ?? []), Buffer.from(given), wanted)
  }
  for (const bytes of ['ü\ufffd😀', Buffer.of(0xc3, 0xff, 0x80, 0xed, 0xb2, 0x80, 0x61)]) {
    t.same(bytesOf(textOf(Buffer.from(bytes))), Buffer.from(bytes))
  }
  t.same(unquote('`a\\n`'), Buffer.from('a\\n'))
  t.same(unquote('"\\101\\x42\\u0043"'), Buffer.from('ABC'))
  for (const bad of ['a', '"a', '"a"b"', '"\\q"', '"\\x4"', '"\\400"', "'a'"]) {
    t.equal(unquote(bad), undefined, bad)
  }
  const durations: readonly (readonly [number, string])[] = [
    [0, '0s'],
    [0.0005, '500ns'],
    [0.0125, '12.5µs'],
    [1.234567, '1.234567ms'],
    [1500, '1.5s'],
    [60_000, '1m0s'],
    [3_723_004.5, '1h2m3.0045s'],
  ]
  for (const [milliseconds, text] of durations) {
    t.equal(durationText(milliseconds), text)
    t.equal(Math.abs((parseDuration(text) ?? NaN) - milliseconds) < 1e-6, true, text)
  }
  const sizes = [0, 9, 10, 999, 1000, 20_480, 25_123, 2_147_483_648].map(bytesText)
  t.same(sizes, ['0 B', '9 B', '10 B', '999 B', '1.0 kB', '20 kB', '25 kB', '2.1 GB'])
  t.same(splitWords(`put 'a b' "c\\x41" --lease=1 d'e`), ['put', 'a b', 'cA', '--lease=1', "d'e"])
  t.end()
})

test("ctl encodes responses as JSON as Go's encoding/json does", (t) => {
  const header = { clusterId: 2n ** 63n, memberId: 1n, revision: 3, raftTerm: 0 }
  const kv = { key: Buffer.from('a'), value: Buffer.of(0xff) }
  const wholeKv = { ...kv, createRevision: 0, modRevision: 2, version: 1, lease: -5n }
  const range = { header, kvs: [wholeKv], more: false, count: 1 }
  const range64 = '"kvs":[{"key":"YQ==","mod_revision":2,"version":1,"value":"/w==","lease":-5}]'
  const shown = `{"header":{"cluster_id":9223372036854775808,"member_id":1,"revision":3},${range64}`
  t.equal(goJson(goObject('etcdserverpb.RangeResponse', range)), `${shown},"count":1}`)
  const op = {
    responsePut: undefined,
    responseDeleteRange: undefined,
    responseTxn: undefined,
    responseRange: { header: undefined, kvs: [], more: true, count: 0 },
  }
  t.equal(
    goJson(goObject('etcdserverpb.ResponseOp', op)),
    '{"Response":{"response_range":{"more":true}}}',
  )
  t.equal(
    goJson({ a: '<&>\u2028', b: null, c: undefined, d: [] }),
    '{"a":"\\u003c\\u0026\\u003e\\u2028","b":null,"d":[]}',
  )
  t.end()
})

test('ctl parses commands, abbreviations and flags as etcdctl does', (t) => {
  const read = (line: string) => parse(PROGRAM, line.split(' '))
  const { path, args, flags, given } = read(
    '-w=json --endpoints a,b get --prefix=f k --endpoints=c',
  )
  t.same(
    path.map(({ name }) => name),
    ['keelson ctl', 'get'],
  )
  t.same(args, ['k'])
  t.match(flags, { writeOut: 'json', endpoints: ['a', 'b', 'c'], prefix: false, limit: 0 })
  t.same([...given].toSorted(), ['endpoints', 'prefix', 'writeOut'])
  t.match(read('comp 5'), { args: ['comp', '5'] }, 'two commands begin so')
  t.match(read('mem li --hex'), { path: [{}, { name: 'member' }, { name: 'list' }] })
  t.match(read('user add a --no-password'), { flags: { noPassword: true, password: '' } })
  t.match(read('put a -- -b --c'), { args: ['a', '-b', '--c'], afterDashes: ['-b', '--c'] })
  t.match(read('help mem list'), { path: [{}, {}, { name: 'list' }], help: true })
  t.match(read('get help'), { path: [{}, { name: 'get' }], args: ['help'], help: false })
  t.match(read('put --lease -1 a'), { flags: { lease: '-1' }, args: ['a'] })
  t.match(read('--consistency s --hex get a'), { args: ['a'], flags: { consistency: 's' } })
  t.match(read('--ttl 5 lock put a'), { path: [{}, { name: 'lock' }], args: ['put', 'a'] })
  t.end()
})

test('ctl reads flags from environment variables, and --debug masks passwords', (t) => {
  const env = {
    ETCDCTL_DIAL_TIMEOUT: 'soon',
    ETCDCTL_USER: 'root:secret',
    KEELSON_ENDPOINTS: 'a,b',
    ETCDCTL_ENDPOINTS: 'c',
    ETCDCTL_API: '3',
    ETCDCTL_ENPOINTS: 'd',
    ETCDCTL_HEX: 'true',
  }
  const warnings: unknown[] = []
  const { flags, given } = parse(PROGRAM, ['get', 'k', '--hex=false', '--password=secret'])
  const globals = withEnvironment(flags, given, env, {
    warn: (_, fields) => warnings.push(fields?.['variable']),
  })
  t.match(globals, { dialTimeout: 2000, endpoints: ['a', 'b'], hex: false, user: 'root:secret' })
  t.same(warnings, ['ETCDCTL_DIAL_TIMEOUT', 'ETCDCTL_ENPOINTS'])
  const lines = globalsText(globals).split('\n')
  for (const line of ['PASSWORD=***', 'USER=root:***', 'ENDPOINTS=[a,b]', 'DIAL_TIMEOUT=2s']) {
    t.ok(lines.includes(`ETCDCTL_${line}`), line)
  }
  t.notMatch(lines.join('\n'), /secret/)
  t.end()
})

test('a ctl command that is loaded alone equals its entry in the full command tree', async (t) => {
  const names = async (...args: string[]): Promise<string[]> =>
    (await loadProgram(args)).children.map(({ name }) => name)
  for (const name of ['del', 'endpoint', 'get', 'lease', 'lock', 'member', 'put', 'txn', 'watch']) {
    const [command] = (await loadProgram([name])).children
    const { group, ...same } = PROGRAM.children.find((each) => each.name === name) ?? {}
    t.strictSame(command, same, `${name}, but for the heading ${group}`)
  }
  t.same(await names('--hex', '-w', 'json', '--user=a:b', '--endpoints', 'put', 'get', 'del'), [
    'get',
  ])
  t.same(await names('-wjson', 'get', 'a'), ['get'])
  const all = PROGRAM.children.map(({ name }) => name)
  for (const args of [[], ['--hex'], ['get', '-h'], ['le', 'list'], ['x']]) {
    t.same(await names(...args), all, args.join(' '))
  }
})

test('the long help text of every ctl command fits in 80 columns', (t) => {
  const detailsOf = ({ details = '', children }: CtlCommand): string[] => [
    ...details.split('\n'),
    ...children.flatMap(detailsOf),
  ]
  t.same(
    detailsOf(PROGRAM).filter((line) => line.length > 80),
    [],
  )
  t.end()
})

test("ctl reports a write of unknown outcome with the member's error text, if any", (t) => {
  const failed = (code: ClientErrorCode, text: string): string => {
    const cause = new RpcError('Unavailable', text)
    return failureText(new ClientError(code, `the put failed (${text})`, { cause }))
  }
  const late = 'etcdserver: request timed out'
  t.equal(failed('unknownOutcome', late), late)
  t.equal(failed('unknownOutcome', 'connection lost'), 'context deadline exceeded')
  t.equal(failed('unavailable', late), 'context deadline exceeded', 'etcdctl asks on')
  const refused = "EISDIR: illegal operation on a directory, rename '/a.part' -> '/a'"
  t.equal(faultText(new Error(refused)), 'rename /a.part /a: illegal operation on a directory')
  t.end()
})

test("ctl's shell completion suggests commands, flags and flag values", (t) => {
  const words = (line: string): string[] => {
    return complete(PROGRAM, line.split(' ')).map(({ word }) => word)
  }
  t.same(words('l'), ['lease', 'lock', 'limit'])
  t.same(words('lease ti'), ['timetolive'])
  t.same(words('get --c'), [
    '--consistency',
    '--count-only',
    '--cacert',
    '--cert',
    '--command-timeout',
  ])
  t.same(words('get a --sort-by V'), ['VALUE', 'VERSION'])
  t.same(words('get --write-out=p'), ['--write-out=protobuf'])
  t.same(words('-w '), ['fields', 'json', 'protobuf', 'simple', 'table'])
  t.same(words('--hex mem'), ['member'])
  t.same(words('get '), [], 'keys are not known')
  t.same(words('watch a -- l'), [])
  t.notOk(words('').includes('__complete'))
  t.end()
})

test('ctl txn parses comparison and request lines', async (t) => {
  t.match(readCompare('lease("k") = "1f"'), { target: 4, result: 0, lease: 31n })
  t.match(readCompare('c("a b") < "9"'), { key: Buffer.from('a b'), createRevision: 9, result: 2 })
  t.match(await readRequest(`put 'a b' "c" --lease=1f`, (text) => t.fail(text)), {
    requestPut: { key: Buffer.from('a b'), value: Buffer.from('c'), lease: 31n },
  })
  t.match(await readRequest('get a --prefix', (text) => t.fail(text)), {
    requestRange: { rangeEnd: Buffer.from('b') },
  })
  await t.rejects(
    readRequest('put a', (text) => t.fail(text)),
    { message: /put command needs/ },
  )
})

const METRICS = (count: number): string => `# TYPE x counter
etcd_mvcc_put_total ${count}
etcd_mvcc_range_total{kind="a"} ${count}
etcd_mvcc_range_total{kind="b"} 1
etcd_debugging_mvcc_keys_total 100000
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} ${count}
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.002"} ${count + 5}
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} ${count + 5}
`

test('top parses member metrics and renders a screen that fits 80 by 24', (t) => {
  t.equal(metricValue(METRICS(7), 'etcd_mvcc_range_total'), 8)
  t.equal(metricValue(METRICS(7), 'etcd_mvcc'), undefined)
  const buckets = [0, 90].map((count) => {
    return metricBuckets(METRICS(count), 'etcd_disk_wal_fsync_duration_seconds')
  })
  t.equal(quantile(buckets[0] ?? [], buckets[1] ?? [], 0.99), 0.001)
  t.equal(quantile(buckets[1] ?? [], buckets[1] ?? [], 0.99), undefined)

  const member = (name: string, at: number, leads: boolean) => {
    const status: MemberStatus = {
      memberId: 1n,
      clusterId: 2n,
      leader: 1n,
      isLeader: leads,
      isLearner: false,
      version: '3.7.0',
      dbBytes: 12_345_678,
      dbBytesInUse: 1,
      errors: ['alarm:NOSPACE'],
      revision: 12_345_000 + at,
      raftTerm: 12,
      raftIndex: 5,
      raftAppliedIndex: 5,
    }
    return { name, status, answerMs: 1234.56, metrics: METRICS(at) }
  }
  const sample = (at: number): CtlTopClusterSample => ({
    atMs: at,
    members: [
      member('m1', at, true),
      member('a-long-name', at - 10, false),
      { name: 'm3', status: undefined, answerMs: 5000, metrics: '' },
    ],
  })
  const writes = Array.from({ length: 60 }, (_, at) => at * 100)
  const lines = topScreen(sample(1000), sample(3000), writes, false)
  t.equal(writeRate(sample(1000), sample(3000)), 1000)
  t.ok(lines.length <= 24 && lines.every((line) => line.length <= 80), lines.join('\n'))
  t.match(lines[0], /^leader m1 {2}term 12 {2}revision 12348000 {2}keys 100000$/)
  t.match(lines[2], 'alarms: alarm:NOSPACE')
  t.match(lines[4], /^m1 +leader +1234.6 ms +1000 +1000 +≤1 ms +0 +12 MB$/)
  t.match(lines[5], /^a-long-name +follower .* 10 +12 MB$/)
  t.match(lines[6], /^m3 +no reply/)
  t.notMatch(repaint(lines), '\n', 'a terminal with few rows does not scroll')
  t.equal(repaint(['head', 'm1']), '\u001b[H\u001b[J\u001b[1H\u001b[Khead\u001b[2H\u001b[Km1')
  t.end()
})
