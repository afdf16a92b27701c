import { readFileSync, writeFileSync } from 'node:fs'
import { test } from 'tap'
import { FEATURE_GATES } from '../../src/store/settings/feature-gates.ts'
import { readValue, type SettingsTable } from '../../src/base/settings/setting.ts'
import type { RunningMember } from '../../src/store/member/index.ts'
import { createServices } from '../../src/store/server/index.ts'
import { ManualClock } from '../harness/manual-clock.ts'
import { FakeMember } from '../store/server/fake-member.ts'
import { commands, compatibilityPage, etcd } from './compatibility-page.ts'
import { DIFFERENCES } from './differences.ts'
import { SERVER_SETTINGS } from '../../src/machines/member/settings.ts'

// Keelson has every method, flag and command of etcd, or the reference says why not.

const PAGE = 'docs/store/reference/etcd.md'

test('the etcd compatibility reference matches its generator', (t) => {
  const page = compatibilityPage()
  if (process.env['REWRITE'] === '1') writeFileSync(PAGE, page)
  t.equal(readFileSync(PAGE, 'utf8'), page, 'REWRITE=1 regenerates it')
  t.end()
})

test('Keelson implements every etcd gRPC method', (t) => {
  const parts = { deps: { clock: new ManualClock() }, options: {} }
  const member = Object.assign(new FakeMember(), parts) as unknown as RunningMember
  const services = createServices(member) as Readonly<Record<string, object | undefined>>
  for (const path of etcd.methods) {
    const [, service = '', name = ''] = path.split('/')
    t.ok(Object.hasOwn(services[service] ?? {}, name), path)
  }
  t.end()
})

/** Defaults that are said in other words, or depend on other flags. */
const OTHER_WORDS = new Set(['initial-cluster', 'watch-progress-notify-interval'])

test('the server has every etcd flag and feature gate, with the expected default', (t) => {
  const rows: SettingsTable = SERVER_SETTINGS
  for (const [name, fallback] of Object.entries(etcd.flags)) {
    // Asked for before the others.
    if (name === 'version') continue
    const row = rows[name]
    t.ok(row, name)
    if (row === undefined || OTHER_WORDS.has(name)) continue
    t.same(readValue(name, row), readValue(name, row, [fallback]), name)
  }
  const gates = Object.entries<readonly unknown[]>(FEATURE_GATES)
  // Deadlines of leases are kept over changes of the leader without asking for it.
  const wanted = { ...etcd.gates, LeaseCheckpoint: ['alpha', true] }
  t.same(Object.fromEntries(gates.map(([name, row]) => [name, row.slice(0, 2)])), wanted)
  t.end()
})

test('every etcdctl and etcdutl command and flag exists, or is documented as left out', (t) => {
  for (const [tool, all] of Object.entries(etcd.tools)) {
    for (const [name, flags] of Object.entries(all)) {
      const told = DIFFERENCES.commands[`${tool} ${name}`] ?? ''
      if (told.startsWith('left out')) continue
      const known = commands.get(name)
      t.ok(known, `${tool} ${name}`)
      const missing = flags.filter((flag) => known?.includes(flag) !== true)
      t.same(
        missing.filter((flag) => !told.includes(`--${flag}`)),
        [],
        `flags of ${tool} ${name}`,
      )
    }
  }
  t.end()
})

test('the documented differences name only methods, paths and commands that etcd has', (t) => {
  const names = {
    methods: etcd.methods,
    paths: etcd.paths.client,
    commands: Object.entries(etcd.tools).flatMap(([tool, all]) =>
      Object.keys(all).map((name) => `${tool} ${name}`),
    ),
  }
  for (const kind of ['methods', 'paths', 'commands'] as const) {
    t.same(
      Object.keys(DIFFERENCES[kind]).filter((name) => !names[kind].includes(name)),
      [],
      kind,
    )
  }
  t.end()
})
