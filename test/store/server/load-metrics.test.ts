import { test } from 'tap'
import {
  Measure,
  noTotals,
  type LoadStep,
  type MemberLoadReport,
} from '../../../src/store/member/index.ts'
import {
  isStoreAsOpenAsMetrics,
  type StoreAccessSettings,
} from '../../../src/store/settings/options/open-store.ts'
import { createMetrics } from '../../../src/store/server/http/index.ts'
import { FakeMember } from './fake-member.ts'

const IDLE: LoadStep = {
  age: 0,
  total: noTotals(),
  clients: [],
  connections: [],
  prefixes: [],
  keyCounts: [],
}

function requests(count: number): number[] {
  return noTotals().with(Measure.requests, count)
}

function reportOf(step: Partial<LoadStep>): MemberLoadReport {
  return {
    coveredMs: 60_000,
    steps: [{ ...IDLE, ...step }],
    watches: IDLE,
    lagging: [],
    isLeader: true,
    queuedWrites: 0,
    disk: { syncs: 0, medianMs: 0, longestMs: 0, stalledMs: 0 },
    peers: [],
    dbSizeInUse: 0,
    quotaBytes: 0,
    limits: { revision: 0, problem: '' },
  }
}

/** Metrics whose load a test can change between scrapes. */
function start(step: Partial<LoadStep>) {
  const state = { step, isOpen: true }
  const load = { report: () => reportOf(state.step), mayShowPrefixes: () => state.isOpen }
  const metrics = createMetrics(new FakeMember(), { load })
  const series = async (start: string): Promise<string[]> =>
    (await metrics.text()).split('\n').filter((line) => line.startsWith(start))
  return { state, series }
}

test('only the five largest clients and prefixes have series', async (t) => {
  const sizes = Array.from({ length: 20 }, (_, at) => at + 1)
  const { state, series } = start({
    total: requests(210 * 60),
    clients: sizes.map((n) => ({ user: '', address: `10.0.0.${n}`, totals: requests(60 * n) })),
    prefixes: sizes.map((n) => [`p${n}/`, requests(60 * n)]),
  })
  const name = 'keelson_load_client_requests_per_second'
  t.strictSame(
    await series(name),
    [20, 19, 18, 17, 16].map((n) => `${name}{address="10.0.0.${n}"} ${n}`),
  )
  t.equal(
    (await series('keelson_load_prefix_cost_ratio'))[0],
    `keelson_load_prefix_cost_ratio{prefix="p20/"} ${20 / 210}`,
  )
  t.equal((await series('keelson_load_')).length, 50)
  const all = (await series('')).filter((line) => /^\w/.test(line))
  t.ok(all.length < 500, `${all.length} series`)
  state.step = {}
  t.strictSame(await series('keelson_load_'), [], 'a series ends with its load')
})

test('the metrics name no user, and no prefix of a store that is not open', async (t) => {
  const { state, series } = start({
    total: requests(180),
    clients: [
      { user: 'alice', address: '10.0.0.1', totals: requests(60) },
      { user: 'bob', address: '10.0.0.1', totals: requests(120) },
    ],
    prefixes: [['payroll/', requests(180)]],
  })
  t.match((await series('')).join(), 'payroll/')
  state.isOpen = false
  t.notMatch((await series('')).join(), /payroll|alice|bob/)
  t.strictSame(await series('keelson_load_client_requests'), [
    'keelson_load_client_requests_per_second{address="10.0.0.1"} 3',
  ])
})

test('a prefix of any bytes is one line of text in a label', async (t) => {
  const prefixes = ['a"\n\x1b/', '\xff/', '\\xff/', '\xc3\xa9/']
  const { series } = start({ prefixes: prefixes.map((prefix) => [prefix, requests(60)]) })
  const labels = (await series('keelson_load_prefix_watchers')).map((line) => line.split(/[{}]/)[1])
  t.strictSame(
    new Set(labels),
    new Set([
      String.raw`prefix="a\"\\n\\x1b/"`,
      String.raw`prefix="\\xff/"`,
      String.raw`prefix="\\\\xff/"`,
      'prefix="é/"',
    ]),
  )
})

test('a store is open only if every reader of its metrics reaches its keys', (t) => {
  const isOpen = (flags: Partial<StoreAccessSettings>): boolean =>
    isStoreAsOpenAsMetrics({
      clientCertAuth: false,
      trustedCaFile: '',
      ownerOnly: false,
      listenClientUrls: ['http://127.0.0.1:2379'],
      listenClientHttpUrls: [],
      listenMetricsUrls: [],
      ...flags,
    })
  const local = ['http://127.0.0.1:2381']
  t.ok(isOpen({}))
  t.ok(isOpen({ listenMetricsUrls: local }))
  t.ok(isOpen({ listenClientUrls: ['http://0.0.0.0:2379'], listenMetricsUrls: local }))
  t.notOk(isOpen({ clientCertAuth: true }))
  t.notOk(isOpen({ trustedCaFile: 'ca.crt' }))
  t.notOk(isOpen({ ownerOnly: true }))
  t.notOk(isOpen({ listenMetricsUrls: ['http://0.0.0.0:2381'] }))
  t.notOk(isOpen({ listenClientUrls: ['unix://store:0'], listenMetricsUrls: local }))
  t.end()
})
