// The rules by which the settings of a cluster change. test/e2e/machines/join has real machines.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { ConfigMap } from '../../../src/kube/api/generated/core.ts'
import { SETTINGS } from '../../../src/kube/api/objects/revocations.ts'
import { createKeys } from '../../../src/machines/init-and-join/init.ts'
import { readMemberRecord, writeMachine } from '../../../src/machines/layout/machine-dir.ts'
import type { MachineRecord } from '../../../src/machines/layout/machine.ts'
import { withMember } from '../../../src/machines/init-and-join/prepare.ts'
import { unfitRanges } from '../../../src/machines/layout/ranges.ts'
import { withSettings } from '../../../src/machines/settings/apply.ts'
import { assignments, defaultsOf } from '../../../src/machines/settings/command.ts'
import { publishSettings, settingsIn } from '../../../src/machines/settings/stored.ts'
import {
  inForce,
  newest,
  NO_SETTINGS,
  type CachedClusterSettings,
} from '../../../src/machines/settings/cluster-values.ts'
import { INIT_SETTINGS } from '../../../src/machines/settings/machine.ts'
import { givenBy, readSettings } from '../../../src/base/settings/setting.ts'
import { LiveValue } from '../../../src/os/supervisor/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { startWorld } from '../../harness/api/world.ts'

const flagsOf = (...flags: string[]) => readSettings(INIT_SETTINGS, givenBy(flags))
const memberOf = (...flags: string[]) => {
  return { name: 'a', ip: '192.0.2.1', given: givenBy(flags), peers: [], isLearner: false }
}

function machineOf(settings: CachedClusterSettings, ...flags: string[]): MachineRecord {
  const place = { dir: '/machine', containerdDir: '/machine/runtime' }
  const own = { name: 'a', ip: '192.0.2.1', member: undefined, flags: flagsOf(...flags) }
  return withSettings({ ...place, ...own, settings }, settings)
}

void test('the newer cluster settings win, and pending changes are applied on top', async (t) => {
  const known = { changedAt: 5, values: { addons: 'a' }, pending: {} }
  const later = { changedAt: 9, values: { addons: 'b' } }
  t.equal(newest(known, later, 0), later)
  t.same(newest(known, { ...later, changedAt: 4 }, 0).values, { addons: 'a' }, 'a replay')
  t.equal(newest({ ...known, pending: { addons: 'b' } }, later, 0), later, 'nothing is new')
  t.same(
    newest({ ...known, pending: { 'backup-to': null } }, later, 3),
    { changedAt: 10, values: { addons: 'b', 'backup-to': null } },
    'a clock that is behind does not lose a change',
  )
})

void test('a cluster setting overrides only the machine flag of the same name', async (t) => {
  const own = ['--pod-network=vxlan', '--cluster-domain=own.test']
  const of = (values: CachedClusterSettings['values']) =>
    machineOf({ ...NO_SETTINGS, values }, ...own).flags
  t.has(of({}), { podNetwork: 'vxlan', cniConfDir: '/machine/runtime/cni' })
  t.has(of({ 'pod-network': 'none', 'of-a-later-release': 'x' }), {
    podNetwork: 'none',
    cniConfDir: '/etc/cni/net.d',
    clusterDomain: 'own.test',
  })
  t.has(of({ 'cluster-domain': null }), { clusterDomain: 'cluster.local' })
})

void test("a member's flag changes a cluster setting only when it is changed or retyped", async (t) => {
  const cluster = { changedAt: 5, values: { 'backup-to': '/new' }, pending: {} }
  const start = async (known: CachedClusterSettings, flag: string, typed: string[] = []) => {
    const flags = { ...flagsOf(flag), typed }
    const machine = await withMember(machineOf(known, flag), memberOf('--backup-to=/old'), flags)
    return [machine.member.given['backup-to'], machine.settings.pending]
  }
  const known = { ...cluster, asked: { 'backup-to': '/old' } }
  t.same(await start(known, '--backup-to=/old'), [['/new'], {}], 'a restart undoes nothing')
  t.same(await start(known, '--backup-to=/third'), [['/third'], { 'backup-to': '/third' }])
  t.same(await start(known, '--backup-to=/old', ['backup-to']), [['/old'], { 'backup-to': '/old' }])
  t.same(await start(NO_SETTINGS, '--backup-to=/own'), [['/own'], {}], 'nor does an upgrade')
})

void test('an upgraded member shares its backup location only with its retention', async (t) => {
  const known = { ...NO_SETTINGS, values: { 'backup-keys': 'false' }, asked: {} }
  const member = memberOf('--backup-keep=0', '--backup-keys', '--addons=none')
  const { settings } = await withMember(machineOf(known), member, flagsOf('--backup-to=/all'))
  t.same(settings.pending, { 'backup-to': '/all', 'backup-keep': '0' })
  const other = await withMember(machineOf(known), member, flagsOf('--backup-schedule=6h'))
  t.same(other.settings.pending, { 'backup-schedule': '6h' }, 'nor the retention without a place')
})

void test("a joining member's flags do not override existing cluster settings", async (t) => {
  const known = { ...NO_SETTINGS, values: { 'backup-keep': '365' } }
  const flags = { ...flagsOf('--backup-keep=7', '--addons=none'), typed: ['backup-keep'] }
  const joined = await withMember(machineOf(known), memberOf(), { ...flags, isJoining: true })
  t.same(inForce(joined.settings), { 'backup-keep': '365', addons: 'none' })
  const restarted = await withMember(joined, joined.member, { ...flags, typed: [] })
  t.same(restarted.member.given['backup-keep'], ['365'], 'nor at the start of its service')
  const inviter = memberOf('--backup-keep=365')
  const late = await withMember(machineOf(NO_SETTINGS), inviter, { ...flags, isJoining: true })
  t.same(late.settings.pending, { addons: 'none' }, "nor an upgraded member's own")
})

void test('the Service CIDR can only be widened, and must keep its first address', async (t) => {
  const before = { pods: '10.244.0.0/14', services: '10.98.0.0/16' }
  t.same(unfitRanges({ ...before, services: '10.98.0.0/15' }, before), [])
  for (const services of ['10.96.0.0/14', '10.98.0.0/17', '10.50.0.0/16']) {
    t.same(unfitRanges({ ...before, services }, before), ['services'], services)
  }
})

void test("a machine's member.json is written in the format that older releases read", async (t) => {
  const dir = temporaryDir(t)
  const { given: _, ...facts } = memberOf()
  const released = { ...facts, serverFlags: ['--tls-san=a', '--tls-san=b=c', '--pre-vote'] }
  writeFileSync(join(dir, 'member.json'), JSON.stringify(released))
  const machine = { ...machineOf(NO_SETTINGS), dir, member: await readMemberRecord(dir) }
  await writeMachine(withSettings(machine, { ...NO_SETTINGS, values: { addons: 'none' } }))
  t.same(JSON.parse(readFileSync(join(dir, 'member.json'), 'utf8')), {
    ...facts,
    serverFlags: ['--tls-san=a', '--tls-san=b=c', '--pre-vote=true', '--addons=none'],
  })
})

void test('cluster settings count only if signed by the CA, and a member restores them', async (t) => {
  const { client } = await startWorld(t)
  const [dir, other] = [temporaryDir(t), temporaryDir(t)]
  await Promise.all([createKeys(dir), createKeys(other)])
  const caIn = (folder: string) => readFileSync(join(folder, 'ca.crt'), 'utf8')
  const ca = caIn(dir)
  const read = async () => settingsIn(await client.get(ConfigMap, SETTINGS), ca)
  const publish = (folder: string, known: CachedClusterSettings) =>
    publishSettings(client, { dir: folder, ca: caIn(folder), known })
  await publish(dir, NO_SETTINGS)
  t.equal(await client.get(ConfigMap, SETTINGS), undefined, 'an upgraded member writes nothing')
  await Promise.all(
    [{ addons: 'none' }, { 'backup-keep': '3' }].map(
      (pending: CachedClusterSettings['pending']) => {
        return publish(dir, { ...NO_SETTINGS, pending })
      },
    ),
  )
  const known = { ...NO_SETTINGS, ...(await read()) }
  t.same(inForce(known), { addons: 'none', 'backup-keep': '3' }, 'two changes at once both count')
  await publish(other, { ...NO_SETTINGS, pending: { 'backup-to': 's3://elsewhere' } })
  t.equal(await read(), undefined, "another CA's version is none")
  await publish(dir, known)
  t.same((await read())?.values, known.values)
})

void test('keelson settings rejects a bad name or value and explains the mistake', async (t) => {
  t.same(assignments(['--addons=none', 'backup-to=saved']), {
    addons: 'none',
    'backup-to': join(process.cwd(), 'saved'),
  })
  t.throws(() => assignments(['addons']), /write addons=VALUE/)
  t.throws(() => assignments(['name=a']), /"name" is not a setting of the cluster/)
  t.throws(() => assignments(['pod-network=fast']), /invalid value "fast" for --pod-network/)
  t.throws(() => assignments(['cluster-domain=a b']), /must be a DNS name/)
  t.same(defaultsOf(['addons', 'backup-to']), { addons: '*', 'backup-to': null })
  t.throws(() => defaultsOf(['cluster-cidr']), /has no default/)
})

void test('Live.follow restarts a task only when the setting that it selects changes', async (t) => {
  const live = new LiveValue({ mine: 1, other: 1 })
  const stopping = new AbortController()
  const events: string[] = []
  const following = live.follow(
    ({ mine }) => mine,
    stopping.signal,
    async ({ mine }, signal) => {
      events.push(`start ${mine}`)
      signal.addEventListener('abort', () => events.push(`stop ${mine}`))
    },
  )
  live.set({ mine: 1, other: 2 })
  live.set({ mine: 2, other: 2 })
  await new Promise(setImmediate)
  stopping.abort()
  await following
  t.same(events, ['start 1', 'stop 1', 'start 2', 'stop 2'])
})
