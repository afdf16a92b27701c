// The settings are mock files here, since a test must not change its host.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { SILENT_LOG } from '../../src/base/index.ts'
import {
  loadBridgeFilter,
  raiseConntrack,
  restoreConntrack,
} from '../../src/machines/agent/kernel.ts'
import {
  conntrackMinimums,
  judgeConntrack,
} from '../../src/machines/doctor/host-checks/conntrack.ts'

void test("a node enlarges a small table of connections, and a reset takes back only the node's change", async (t) => {
  const dir = t.testdir({ nf_conntrack_max: '7680\n', nf_conntrack_buckets: '7680\n' })
  const values = () =>
    Object.keys(conntrackMinimums()).map((name) => Number(readFileSync(join(dir, name))))
  await raiseConntrack(dir, SILENT_LOG, dir)
  await raiseConntrack(dir, SILENT_LOG, dir)
  t.strictSame(values(), Object.values(conntrackMinimums()))
  writeFileSync(join(dir, 'nf_conntrack_max'), '2000000')
  await raiseConntrack(dir, SILENT_LOG, dir)
  await restoreConntrack(dir, dir)
  t.strictSame(values(), [2_000_000, 7680])
})

void test("the table gets kube-proxy's size, and doctor warns if the node cannot enlarge it", async (t) => {
  const sizes = [1, 8, 64].map((cores) => conntrackMinimums(cores).nf_conntrack_max)
  t.strictSame(sizes, [131_072, 262_144, 1_048_576])
  const small = { limit: 7680, isSettable: false, cores: 1 }
  t.match(judgeConntrack(small), [{ code: 'ConntrackTableSmall', remedy: 'max=131072' }])
  for (const other of [{ isSettable: true }, { limit: 262_144 }, { limit: 0 }]) {
    t.strictSame(judgeConntrack({ ...small, ...other }), [])
  }
})

void test('br_netfilter is loaded only if it is missing, and a failure names the module', async (t) => {
  const dir = t.testdir()
  const script = `#!/bin/sh\necho "$@" >>${dir}/calls; echo not found >&2; exit 1`
  writeFileSync(join(dir, 'modprobe'), script, { mode: 0o755 })
  const path = process.env['PATH']
  process.env['PATH'] = dir
  t.teardown(() => void (process.env['PATH'] = path))
  const warnings: string[] = []
  const log = { ...SILENT_LOG, warn: (text: string) => void warnings.push(text) }
  for (const hasBridgeFilter of [true, false]) {
    await loadBridgeFilter(log, { release: '6.12', hasBridgeFilter })
  }
  t.equal(readFileSync(join(dir, 'calls'), 'utf8'), 'br_netfilter\n')
  t.match(warnings, [/cannot load the kernel module br_netfilter; install/])
})
