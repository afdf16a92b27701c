import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import t, { test } from 'tap'
import { listBackups, openPlace } from '../../../src/store/backup/archive/index.ts'
import { UpRestoreStagingDir } from '../../../src/local/up/restore/restore-folder.ts'
import type { Pod } from '../../../src/kube/api/generated/core.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { ask, placeOf, type ObjectPlace } from '../kube/object-client.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { present } from '../../harness/values.ts'
import { startUp } from '../../harness/up.ts'

const DEFAULT = '/api/v1/namespaces/default'
const dir = temporaryDir(t)
const data = join(dir, 'data')
const folder = join(data, 'backups')
const keyless = join(dir, 'keyless.db')

async function podOf(place: ObjectPlace): Promise<Partial<Pod>> {
  return (await ask(place, 'GET', `${DEFAULT}/pods/web`)).object
}

const flags = [`--backup-to=${folder}`, '--backup-schedule=1s', '--backup-keys']
const first = await startUp(t, data, ['--runtime=simulated', '--members=1', '--nodes=2', ...flags])
const old = placeOf(data, first.kubeconfig)
const spec = { nodeName: 'sim-2', containers: [{ name: 'main', image: 'web' }] }
await ask(old, 'POST', `${DEFAULT}/pods`, { body: { metadata: { name: 'web' }, spec } })
await until('the pod runs', async () => (await podOf(old)).status?.phase === 'Running')
const { metadata } = await podOf(old)
const minted = await ask(old, 'POST', `${DEFAULT}/serviceaccounts/default/token`, {
  body: { spec: {} },
})
const { token } = minted.object['status'] as { token: string }
const withToken = { as: 'nobody', headers: { authorization: `Bearer ${token}` } } as const
const place = openPlace({ url: folder, s3Endpoint: '', s3Region: '' }, {})
const newest = async () => (await listBackups(place)).at(-1)
await until('the pod is in a backup', async () => {
  return ((await newest())?.origin?.revision ?? 0) >= Number(metadata?.resourceVersion)
})
await first.program.end('SIGINT')
copyFileSync(place.locate(present(await newest()).name), keyless)

test('up --restore never overwrites data, and leaves no files after a failure', async (t) => {
  const up = (to: string, ...args: string[]) =>
    keelson(t, ['up', '--json', '--runtime=simulated', '--members=1', `--data-dir=${to}`, ...args])
  const before = readdirSync(data)
  t.match(await up(data, `--restore=${keyless}`), { code: 1, err: /never overwrites data/ })
  t.same(readdirSync(data), before)
  const fresh = join(dir, 'fresh')
  const damaged = join(dir, 'damaged.db')
  writeFileSync(damaged, readFileSync(keyless).fill('x', 9000, 9010))
  for (const [args, err] of [
    [[`--restore=${damaged}`], /nothing was restored: .*damaged.db is damaged/],
    [[`--restore=${dir}/none.db`], /nothing was restored: .*no such file/],
    [[`--restore=${keyless}`, `--audit-policy-file=${dir}/none`], /nothing was restored: .*none/],
  ] as const) {
    t.match(await up(fresh, ...args), { code: 1, err })
    t.notOk(existsSync(fresh))
  }
  mkdirSync(join(fresh, '.restoring-0'), { recursive: true })
  t.match(await up(fresh), { code: 1, err: /a restore into .* has not finished/ })
  t.match(await keelson(t, ['cluster', 'wipe', `--data-dir=${fresh}`]), { code: 0 })
  t.same(readdirSync(fresh), [], 'a wipe removes what a killed restore has left')
  mkdirSync(join(fresh, '.restoring-0'))
})

test('a restore does not advise wiping a directory that may have volumes', async (t) => {
  const used = temporaryDir(t)
  mkdirSync(join(used, 'machines'))
  await t.rejects(UpRestoreStagingDir.open(used, []), /wipe deletes volumes that no backup holds/)
})

test('up --restore with backed-up keys restores nodes and pods, and old credentials work', async (t) => {
  t.match(await keelson(t, ['cluster', 'wipe', `--data-dir=${data}`]), { code: 0 })
  const up = await startUp(t, data, [`--restore=${folder}`])
  t.same([up.members.length, up.nodes], [3, ['sim-1', 'sim-2']])
  t.notMatch(up.program.stderr, 'no keys')
  const again = { ...old, url: placeOf(data, up.kubeconfig).url }
  t.match(await podOf(again), { metadata: { uid: metadata?.uid }, status: { phase: 'Running' } })
  t.equal((await ask(again, 'GET', '/api', withToken)).status, 200)
})

test('up --restore without backed-up keys warns that old credentials stop working', async (t) => {
  const fresh = join(dir, 'fresh')
  const up = await startUp(t, fresh, ['--members=1', `--restore=${keyless}`])
  t.match(up.program.stderr, /old kubeconfigs, certificates and service account tokens no longer/)
  t.notOk(existsSync(join(fresh, '.restoring-0')), 'the unfinished restore is gone')
  const renewed = placeOf(fresh, up.kubeconfig)
  t.match(await podOf(renewed), { metadata: { uid: metadata?.uid } })
  t.equal((await ask(renewed, 'GET', '/api', withToken)).status, 401)
  await up.program.end('SIGINT')
})

test('rerunning up --restore finishes a restore that was killed while moving its files', async (t) => {
  const fresh = join(dir, 'fresh')
  const stage = join(fresh, '.restoring-0-complete')
  mkdirSync(stage)
  for (const name of ['object-keys', 'cluster.json'])
    renameSync(join(fresh, name), join(stage, name))
  const up = ['up', '--json', '--runtime=simulated', '--members=1', `--data-dir=${fresh}`]
  t.match(await keelson(t, up), { code: 1, err: /has not finished: run it again\n/ })
  const repeated = await keelson(t, [...up, `--restore=${keyless}`])
  t.match(repeated, { code: 1, err: /now finished: start it without --restore/ })
  t.notOk(existsSync(stage))
  const { kubeconfig } = await startUp(t, fresh, [
    '--runtime=simulated',
    '--members=1',
    '--nodes=2',
  ])
  t.match(await podOf(placeOf(fresh, kubeconfig)), { metadata: { uid: metadata?.uid } })
})
