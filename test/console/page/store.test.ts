import { setImmediate as turn } from 'node:timers/promises'
import { test } from 'tap'
import { pick, seededRandom } from '../../../src/base/index.ts'
import { encodeText, keyText, parseKey } from '../../../src/console/page/store/bytes.ts'
import { isSecretKey } from '../../../src/console/protocol/index.ts'
import { rangeParams } from '../../../src/console/page/store/keys/readable-range.ts'
import { moveIn } from '../../../src/console/page/store/keys/tree-moves.ts'
import { ConsoleKeyTree } from '../../../src/console/page/store/keys/tree.ts'
import {
  forComparing,
  forEditing,
  forReading,
  parseValue,
} from '../../../src/console/page/store/keys/value-text.ts'
import {
  countdownText,
  leasePauseMs,
  listPauseMs,
} from '../../../src/console/page/store/leases/pacing.ts'
import { loadChartOf, rateText } from '../../../src/console/page/store/load/rows.ts'
import {
  lagOf,
  roleOf,
  storeClusterStatus,
} from '../../../src/console/page/store/members/cluster-status.ts'
import { memberHealth } from '../../../src/console/page/store/members/member-health.ts'
import { extend, pointsOf } from '../../../src/console/page/store/members/timeline.ts'
import type {
  KeyFolderPage,
  KeyFolderSpan,
  ConsoleMemberStatus,
  ConsoleMemberSample,
} from '../../../src/console/protocol/index.ts'
import { entriesOf } from '../folder-model.ts'

test('the console escapes invisible and non-UTF-8 bytes in a key', async (t) => {
  t.equal(keyText(encodeText('/größe/a b/🙂')), '/größe/a b/🙂')
  t.equal(keyText('a\xff\0\n\\x41'), 'a\\xff\\x00\\x0a\\\\x41')
  t.equal(keyText(encodeText('a\u202eb')), 'a\\xe2\\x80\\xaeb', 'no reversal of the text')
  t.equal(parseKey('C:\\dir\\x2f'), 'C:\\dir/')
  t.strictSame(['/registry/secrets/a', 'secrets/a', '/my-secrets/a'].map(isSecretKey), [
    true,
    true,
    false,
  ])
})

test("any bytes round-trip through the console's key and value editors", async (t) => {
  const pieces = ['\\', 'x', '41', '\xc3', '\xa4', '\xed\xa0\x80', '\xef\xbb\xbf', '\r', '\n', '\0']
  const json = ['{"a":', '[', ']', '}', '1', ',', '" \\" ,"', ' ', '{}']
  for (let seed = 1; seed <= 3000; seed++) {
    const random = seededRandom(seed)
    const draw = (): string => pick(random, seed % 2 === 0 ? pieces : json)
    const bytes = Array.from({ length: random.below(7) }, draw).join('')
    if (parseKey(keyText(bytes)) !== bytes) t.fail(`seed ${seed}: the key`)
    if (parseValue(forEditing(bytes)) !== bytes) t.fail(`seed ${seed}: the value`)
  }
  t.equal(parseValue({ form: 'hex', text: 'f' }), undefined)
  t.equal(parseValue({ form: 'hex', text: 'fg' }), undefined)
  t.equal(parseValue({ form: 'json', text: '{ "a": ' }), '{ "a": ', 'broken JSON stays as typed')
})

test('the console shows a value as JSON, text or a hex dump', async (t) => {
  t.strictSame(forReading('{"2":[9007199254740993,{ }],"1":"a, {b"}'), {
    form: 'json',
    text: '{\n  "2": [\n    9007199254740993,\n    {}\n  ],\n  "1": "a, {b"\n}',
  })
  t.strictSame(forReading('{no'), { form: 'text', text: '{no' })
  t.match(forReading('k8s\0\xff').text, /^000000 {2}6b 38 73 00 ff +k8s\.\.$/)
  t.strictSame(forComparing('[1]', '[ 1 ]'), { before: '[1]', after: '[ 1 ]' })
})

/** A tree over `keys` with pages of three entries. `draw` reads for the first `count` rows. */
function treeOver(keys: Set<string>, shownKey = '') {
  const tree = new ConsoleKeyTree('', shownKey)
  const reads: KeyFolderSpan[] = []
  const read = async (span: KeyFolderSpan): Promise<KeyFolderPage> => {
    reads.push(span)
    const all = entriesOf(keys, span)
    return { entries: all.slice(0, 3), next: all[3]?.key }
  }
  void tree.serve(read, new AbortController().signal)
  const draw = async (count = Infinity): Promise<string[]> => {
    for (let drawn; drawn !== tree.rows.value; await turn()) {
      drawn = tree.rows.value
      for (const { segment } of drawn.slice(0, count)) tree.want(segment)
    }
    const rows = tree.rows.value
    return rows.map(({ entry }) => (entry ? `${entry.key} ${entry.count ?? ''}`.trim() : '…'))
  }
  return { tree, reads, draw }
}

test("the console's key tree reads only visible rows, and rereads only changed ones", async (t) => {
  const keys = new Set(['/a/1', '/a/2', '/b', '/c', '/d', '/e', '/f', '/g', '/h'])
  const { tree, reads, draw } = treeOver(keys)
  t.strictSame(await draw(4), ['/ 9', '/a/ 2', '/b', '/c', '…'], 'the only folder opens')
  await draw()
  reads.length = 0
  keys.delete('/e')
  tree.markChanged(['/e'])
  t.strictSame(await draw(), ['/ 8', '/a/ 2', '/b', '/c', '/d', '/f', '/g', '/h'])
  t.strictSame(
    reads.map(({ from }) => from),
    ['', '/d'],
  )
})

test("the console's key tree matches the store after random changes", async (t) => {
  for (let seed = 1; seed <= 30; seed++) {
    const random = seededRandom(seed)
    const keys = new Set<string>()
    const { tree, draw } = treeOver(keys, 'a/a/')
    for (let step = 0; step < 40; step++) {
      const letters = () =>
        Array.from({ length: 1 + random.below(4) }, () => pick(random, ['a', 'a', '/', '0', '.']))
      const changed = Array.from({ length: 3 }, () => letters().join(''))
      for (const key of changed) if (!keys.delete(key)) keys.add(key)
      if (step === 20) keys.clear()
      tree.markChanged(step === 20 ? null : changed)
      await draw(random.below(12))
    }
    const shown = await draw()
    const open = new Set(tree.rows.value.filter((row) => row.isOpen).map((row) => row.entry?.key))
    const list = (prefix: string): string[] =>
      entriesOf(keys, { prefix, from: prefix }).flatMap(({ key, count }) =>
        count === undefined ? [key] : [`${key} ${count}`, ...(open.has(key) ? list(key) : [])],
      )
    t.strictSame(shown, list(''), `seed ${seed}`)
  }
})

test("arrow keys move through the console's key tree, and open and close folders", async (t) => {
  const { tree, draw } = treeOver(new Set(['a/1', 'a/2', 'b/1']), 'a/1')
  t.strictSame(await draw(), ['a/ 2', 'a/1', 'a/2', 'b/ 1'])
  const moves = (pressed: string) => [0, 2, 3].map((at) => moveIn(tree.rows.value, at, pressed))
  t.strictSame(moves('ArrowDown'), [1, 3, 3])
  t.strictSame(moves('ArrowRight'), [1, 2, 'click'])
  t.strictSame(moves('ArrowLeft'), ['click', 0, 3])
  t.strictSame(moves('Home'), [0, 0, 0])
  t.strictSame(moves('Tab'), [undefined, undefined, undefined])
})

function member(id: string, report?: Partial<ConsoleMemberStatus>): ConsoleMemberSample {
  const usual = { term: 2, version: '', revision: 1, appliedIndex: 1, sizeBytes: 0 }
  return { id, name: id, isLearner: id === 'learner', report: report && { ...usual, ...report } }
}

test('an alarm counts for its member, and for all if it names none', async (t) => {
  const members = ['a', 'b'].map((id) => member(id, { leader: 'a' }))
  const tonesWith = (id: string) =>
    memberHealth({ time: 0, ratesTime: 0, members, alarms: [{ member: id, type: 'CORRUPT' }] }).map(
      ({ tone }) => tone,
    )
  t.strictSame(tonesWith('b'), ['good', 'bad'])
  t.strictSame(tonesWith('0'), ['bad', 'bad'])
})

test('the console shows the leader of the highest term that has a leader', async (t) => {
  const members = [
    member('deposed', { leader: 'deposed', term: 1, appliedIndex: 4 }),
    member('leader', { leader: 'leader', appliedIndex: 9 }),
    member('ahead', { leader: 'leader', appliedIndex: 10 }),
    member('learner', { leader: 'leader', appliedIndex: 9 }),
    member('candidate', { term: 7, appliedIndex: 9 }),
    member('killed'),
  ]
  const clusterStatus = storeClusterStatus(members)
  t.strictSame(
    members.map((one) => roleOf(one, clusterStatus)),
    ['No leader', 'Leader', 'Follower', 'Learner', 'No leader', 'Unreachable'],
  )
  t.strictSame(
    members.map(({ report }) => report && lagOf(report, clusterStatus)),
    [5, 0, 0, 0, 0, undefined],
  )
})

test("the console's store charts get one point per sample, and a gap for a pause", async (t) => {
  const samples = [
    { time: 1000, revision: 10, ratesTime: 0 },
    { time: 3000, revision: 20, ratesTime: 2000 },
    { time: 4000, revision: 20, ratesTime: 2000 },
    { time: 60_000, revision: 99, ratesTime: 0 },
  ].map(({ revision, ...times }) => {
    return {
      ...times,
      alarms: [],
      members: [{ ...member('a', { revision }), rates: { syncMs: 2 } }],
    }
  })
  const timeline = samples.reduce<ReturnType<typeof extend> | undefined>(extend, undefined)
  t.strictSame(
    timeline?.writes.map(({ values }) => values['writes']),
    [5, 0, undefined],
  )
  t.strictSame(timeline && pointsOf(timeline, 'syncMs').map(({ values }) => values), [{ a: 2 }, {}])
})

test('the console polls leases less often when there are many leases or keys', async (t) => {
  const lease = { ttl: 10, grantedTtl: 10, keys: [], keyCount: 0 }
  t.equal(leasePauseMs(lease), 5000)
  t.ok(leasePauseMs({ ...lease, keyCount: 100_000 }) > 60_000)
  t.ok(listPauseMs(100_000) > 60_000)
  t.strictSame([0, 245, 7500, 273_600].map(countdownText), ['0s', '4m 05s', '2h 05m', '3d 04h'])
})

test('a chart of load has the five rows that are largest in its own measure', (t) => {
  const rows = [1, 2, 3, 4, 5, 6].map((n) => ({
    name: `p${n}/`,
    series: { requests: [10 - n, 0], bytes: [0, n] },
  }))
  const names = (measure: 'requests' | 'bytes'): string =>
    loadChartOf(rows, [5000, 10_000], measure)
      .lines.map(({ label }) => label)
      .join('')
  t.equal(names('requests'), 'p1/p2/p3/p4/p5/')
  t.equal(names('bytes'), 'p6/p5/p4/p3/p2/')
  const { lines, points } = loadChartOf(rows, [5000, 10_000], 'bytes')
  t.strictSame(
    points.map(({ time, values }) => [time, values[lines[0]?.id ?? '']]),
    [
      [5000, 0],
      [10_000, 6],
    ],
  )
  t.strictSame([0, 0.0167, 2.54, 1234.5].map(rateText), ['0', '0.017', '2.5', '1,235'])
  t.end()
})

test('the link to a readable range asks for no key outside it', async (t) => {
  t.strictSame(rangeParams({ key: '/a/', end: '/a0' }), { prefix: '/a/' })
  t.strictSame(rangeParams({ key: '/a', end: '' }), { key: '/a' })
  t.strictSame(rangeParams({ key: 'a', end: 'c' }), { prefix: 'a' })
  t.strictSame(rangeParams({ key: 'a', end: 'a5' }), { key: 'a' })
  t.strictSame(rangeParams({ key: '\xff', end: '\xff5' }), { key: '\\xff' })
  t.strictSame(rangeParams({ key: 'm', end: '\0' }), { prefix: 'm' })
  t.strictSame(rangeParams({ key: '\0', end: '\0' }), { prefix: '' })
})
