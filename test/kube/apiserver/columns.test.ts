import { readFileSync } from 'node:fs'
import { test } from 'tap'
import type { TableCellGetter } from '../../../src/kube/apiserver/tables/cells.ts'
import { columnsOf } from '../../../src/kube/apiserver/tables/kind-columns.ts'
import { textOf } from '../../../src/kube/api/json.ts'
import { podCells } from '../../../src/kube/apiserver/tables/pod-cells.ts'
import { builtInKinds } from '../../../src/kube/api/kinds.ts'
import type { JsonObject, JsonValue } from '../../../src/proto/index.ts'
import { ageText } from '../../../src/base/time/age-text.ts'

const NOW = Date.parse('2026-01-01T01:00:00Z')
/** What Kubernetes 1.37 answers: `group/Kind: column, column type, column +` for `-o wide`. */
const COLUMNS = new URL('../../../test/fixtures/columns.txt', import.meta.url)

test('every built-in kind has the same Table columns as in Kubernetes', (t) => {
  const kinds = new Map(builtInKinds().map((kind) => [`${kind.group}/${kind.kind}`, kind]))
  for (const line of readFileSync(COLUMNS, 'utf8').trim().split('\n')) {
    const [name = '', wanted = ''] = line.split(': ')
    const kind = kinds.get(name)
    // A scale is a part of other kinds.
    if (kind === undefined) continue
    const columns = columnsOf(kind).map(({ name, type, priority = 0 }) => {
      return `${name}${type === 'string' ? '' : ` ${type}`}${priority > 0 ? ' +' : ''}`
    })
    t.equal(columns.join(', '), wanted, name)
  }
  t.end()
})

test('every Table column can be rendered for an object that has only a name', (t) => {
  for (const kind of builtInKinds()) {
    const empty: JsonObject = { metadata: { name: 'x' } }
    for (const { name, cell } of columnsOf(kind)) {
      const value = atNow(cell(empty))
      const isPlain = value === null || ['string', 'number', 'boolean'].includes(typeof value)
      t.ok(isPlain, `${kind.kind} ${name}: ${String(value)}`)
    }
  }
  t.end()
})

function atNow(value: ReturnType<TableCellGetter>): JsonValue {
  return typeof value === 'function' ? value(NOW) : value
}

function pod(status: JsonObject, more: JsonObject = {}): JsonObject {
  return { metadata: {}, spec: { containers: [{ name: 'a' }, { name: 'b' }] }, status, ...more }
}

function look(...args: Parameters<typeof pod>): string {
  const { ready, status, restarts } = podCells(pod(...args))
  return `${ready} ${status} ${textOf(atNow(restarts))}`
}

test("a pod's READY, STATUS and RESTARTS columns derive from its container statuses", (t) => {
  const running = { ready: true, restartCount: 0, state: { running: {} } }
  const ready = [{ type: 'Ready', status: 'True' }]
  const crashed = {
    restartCount: 3,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 1, finishedAt: '2026-01-01T00:55:00Z' } },
  }
  const done = { restartCount: 0, state: { terminated: { exitCode: 0, reason: 'Completed' } } }
  const failed = { restartCount: 0, state: { terminated: { exitCode: 2 } } }
  const of = (...containerStatuses: JsonObject[]) => ({ phase: 'Running', containerStatuses })
  t.equal(look({ phase: 'Pending' }), '0/2 Pending 0')
  t.equal(look({ ...of(running, running), conditions: ready }), '2/2 Running 0')
  t.equal(look(of(running, crashed)), '1/2 CrashLoopBackOff 3 (5m ago)')
  t.equal(look({ ...of(running, done), conditions: ready }), '1/2 Running 0')
  t.equal(look(of(running, done)), '1/2 NotReady 0')
  t.equal(look(of(failed, done)), '0/2 ExitCode:2 0')
  t.equal(look({ phase: 'Failed', reason: 'Evicted' }), '0/2 Evicted 0')
  const going = { metadata: { deletionTimestamp: '2026-01-01T00:59:00Z' } }
  t.equal(look(of(running, running), going), '2/2 Terminating 0')
  t.equal(look({ phase: 'Succeeded', containerStatuses: [done, done] }, going), '0/2 Completed 0')
  t.end()
})

test("an initializing pod's STATUS column shows its init containers' progress", (t) => {
  const spec = {
    initContainers: [{ name: 'log', restartPolicy: 'Always' }, { name: 'copy' }],
    containers: [{ name: 'a' }],
  }
  const sidecar = { name: 'log', started: true, ready: true, state: { running: {} } }
  const of = (state: JsonObject) => {
    return look({ initContainerStatuses: [sidecar, { name: 'copy', state }] }, { spec })
  }
  t.equal(of({ running: {} }), '1/2 Init:1/2 0')
  t.equal(of({ waiting: { reason: 'ImagePullBackOff' } }), '1/2 Init:ImagePullBackOff 0')
  t.equal(of({ terminated: { exitCode: 1, reason: 'Error' } }), '1/2 Init:Error 0')
  t.equal(of({ terminated: { exitCode: 137, signal: 9 } }), '1/2 Init:Signal:9 0')
  const copied = { name: 'copy', restartCount: 4, state: { terminated: { exitCode: 0 } } }
  const begun = {
    phase: 'Running',
    initContainerStatuses: [{ ...sidecar, restartCount: 1 }, copied],
    containerStatuses: [{ ready: true, restartCount: 2, state: { running: {} } }],
  }
  t.equal(look(begun, { spec }), '2/2 Running 3', 'afterwards only sidecars count')
  t.end()
})

test('Table ages are formatted as kubectl shows them, such as 5m3s or 3d2h', (t) => {
  const second = 1000
  const minute = 60_000
  const hour = 3_600_000
  const day = 86_400_000
  const cases: readonly (readonly [number, string])[] = [
    [-5 * second, '0s'],
    [119 * second, '119s'],
    [2 * minute, '2m'],
    [5 * minute + 3 * second, '5m3s'],
    [179 * minute, '179m'],
    [3 * hour + minute, '3h1m'],
    [47 * hour, '47h'],
    [3 * day + 2 * hour, '3d2h'],
    [400 * day, '400d'],
    [800 * day, '2y70d'],
    [9 * 365 * day, '9y'],
  ]
  for (const [length, wanted] of cases) t.equal(ageText(length), wanted)
  t.end()
})
