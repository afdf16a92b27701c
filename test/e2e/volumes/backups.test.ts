import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'tap'
import { decryptKeys, encrypt } from '../../../src/store/backup/archive/password.ts'
import { aborted, SILENT_LOG } from '../../../src/base/index.ts'
import { hookOf } from '../../../src/kube/addons/local-volumes/backups/hooks.ts'
import { runOwedHooks } from '../../../src/kube/addons/local-volumes/backups/owed-hooks.ts'
import {
  idOf,
  listSaved,
  newestComplete,
} from '../../../src/kube/addons/local-volumes/backups/restic.ts'
import {
  betweenHooks,
  joinedByPods,
  saveVolumes,
  type VolumeBackupTransferDeps,
} from '../../../src/kube/addons/local-volumes/backups/transfer.ts'
import { restoreVolume } from '../../../src/kube/addons/local-volumes/restores/from-backup.ts'
import { openStorage } from '../../../src/kube/addons/local-volumes/storage.ts'
import type { Pod } from '../../../src/kube/api/generated/core.ts'
import * as eviction from '../../../src/kube/node/upkeep/thresholds.ts'
import { findProgram, realClock, roomForCopy } from '../../../src/os/index.ts'
import { ScheduledVolumeBackups } from '../../../src/machines/backups/volumes/scheduled-volume-backups.ts'
import {
  prepareRepository,
  repositoryForNodes,
} from '../../../src/machines/backups/repository/repository.ts'
import { expiredSnapshots } from '../../../src/machines/backups/repository/retention.ts'
import { temporaryDir } from '../../harness/processes.ts'

const deps = { clock: realClock, log: SILENT_LOG }
const isRunning = async (): Promise<boolean> => true

function preHook(values: Record<string, string>) {
  const pairs = Object.entries(values).map(([key, v]) => [`pre.hook.backup.velero.io/${key}`, v])
  const metadata = { name: 'db', annotations: Object.fromEntries(pairs) }
  return hookOf({ metadata, spec: { containers: [{ name: 'main' }] } } as unknown as Pod, 'pre')
}

function claimOn(bound: string) {
  return { claim: '', bound, volumes: new Map([[bound, undefined]]) }
}

void test("backup hooks are read from a pod's Velero annotations", async (t) => {
  t.equal(preHook({}), undefined)
  const plain = { container: 'main', command: ['sync'], timeoutMs: 30_000, mayFail: false }
  t.same(preHook({ command: 'sync' }), plain)
  t.same(preHook({ command: '["a","b"]', container: 'c', timeout: '2m', 'on-error': 'Continue' }), {
    container: 'c',
    command: ['a', 'b'],
    timeoutMs: 120_000,
    mayFail: true,
  })
  t.equal(preHook({ command: 'a', timeout: '1000h' })?.timeoutMs, 600_000)
  t.throws(() => preHook({ command: '[a]' }), /command of the pod db must be/)
  t.throws(() => preHook({ command: 'a', timeout: 'soon' }), /must be a duration/)
  t.throws(() => preHook({ command: 'a', 'on-error': 'no' }), /must be Fail or Continue/)
})

void test('a backup copies volumes that share a pod as one group', async (t) => {
  const writers = { a: ['p'], b: ['q'], idle: [], c: ['p', 'q'] }
  const groups = joinedByPods(Object.entries(writers).map(([v, pods]) => ({ volumes: [v], pods })))
  t.same(
    groups.map(({ volumes }) => volumes.join()),
    ['idle', 'a,b,c'],
  )
})

void test("retention expires only this cluster's backups, never an existing volume's last", async (t) => {
  const clusterId = 'a'.repeat(16)
  const name = (n: number, id = clusterId) => `keelson-${id}-20260102T03000${n}Z-r${n}.db`
  const rows = [
    ['manual', 'db', 'manual-20260101T000000Z'],
    ['foreign', 'db', name(1, 'b'.repeat(16))],
    ['old', 'db', name(1)],
    ['of a deleted volume', 'deleted', name(1)],
    ['last', 'failing', name(1)],
    ['kept', 'db', name(2)],
    ['newest', 'db', name(3)],
  ] as const
  const saved = rows.map(([id, volume, backup], time) => ({
    id,
    volume,
    backup,
    claim: '',
    group: [volume],
    time,
  }))
  const rules = {
    owner: { clusterId, identity: undefined },
    backups: [name(2), name(3)],
    claims: ['db', 'failing'].map(claimOn),
  }
  t.same(
    expiredSnapshots(saved, rules).map(({ id }) => id),
    ['old', 'of a deleted volume'],
  )
})

void test("restore and retention treat a pod's volumes in one backup as a unit", async (t) => {
  const clusterId = 'a'.repeat(16)
  const saved = ['data 1', 'wal 1', 'data 2', 'wal 2', 'data 3'].map((id, time) => {
    const [volume = '', n] = id.split(' ')
    const backup = `keelson-${clusterId}-20260102T03000${n}Z-r${n}.db`
    return { id, volume, backup, claim: '', group: ['data', 'wal'], time }
  })
  t.same(
    [...newestComplete(saved).values()].map(({ id }) => id),
    ['data 2', 'wal 2'],
  )
  const expired = (all: typeof saved, volumes: readonly string[]) => {
    return expiredSnapshots(all, {
      owner: { clusterId, identity: undefined },
      backups: [],
      claims: volumes.map(claimOn),
    }).map(({ id }) => id)
  }
  t.same(expired(saved, ['data', 'wal']), ['data 1', 'wal 1', 'data 3'])
  t.same(expired(saved, ['data']), ['data 1', 'wal 1', 'data 3'], 'also if one was deleted')
  t.same(expired(saved.slice(-1), ['data', 'wal']), [], "a volume's only snapshot stays")
})

void test('a volume copy leaves free disk space above the default eviction thresholds', async (t) => {
  const defaults = eviction.parseThresholds(eviction.DEFAULT_THRESHOLDS)
  const signals = ['nodefs.available', 'imagefs.available'] as const
  const least = Math.max(...signals.map((one) => eviction.leastOf(defaults.get(one), 1000)))
  t.equal(280 - roomForCopy(280, 1000), least)
  t.equal(roomForCopy(100, 1000), 5, 'a small copy fits on a disk that is below them already')
})

void test('aborting a backup cancels the pre hook and still runs the post hook', async (t) => {
  const annotations = {
    'pre.hook.backup.velero.io/command': 'lock',
    'pre.hook.backup.velero.io/on-error': 'Continue',
    'post.hook.backup.velero.io/command': 'unlock',
  }
  const pod = { metadata: { name: 'db', annotations }, spec: { containers: [] } } as unknown as Pod
  const ending = new AbortController()
  const steps: string[] = []
  const runHook: VolumeBackupTransferDeps['runHook'] = async (_, { command }, signal) => {
    ending.abort()
    steps.push(`${command.join()} ${signal?.aborted ? 'is ended' : 'runs'}`)
    return signal?.aborted ? 'cancelled' : undefined
  }
  const storage = await openStorage({ nodeName: 'a', dir: temporaryDir(t), deps })
  const host = { storage, signal: ending.signal, runHook, isRunning }
  await t.rejects(
    betweenHooks(host, [pod], async () => steps.push('copy')),
    /aborted/,
  )
  t.same(steps, ['lock is ended', 'unlock runs'])
})

void test("a restarted node agent runs an interrupted backup's post hook once", async (t) => {
  const annotations = {
    'pre.hook.backup.velero.io/command': 'lock',
    'post.hook.backup.velero.io/command': 'unlock',
  }
  const metadata = { name: 'db', uid: 'u1', annotations }
  const pod = { metadata, spec: { containers: [] } } as unknown as Pod
  const dir = temporaryDir(t)
  const steps: string[] = []
  const startAgent = async (): Promise<VolumeBackupTransferDeps> => ({
    storage: await openStorage({ nodeName: 'a', dir, deps }),
    signal: new AbortController().signal,
    pods: () => [],
    isRunning,
    runHook: async (uid, { command }) => void steps.push(`${uid} ${command.join()}`),
  })
  const killed = await startAgent()
  await new Promise((isCopying) => void betweenHooks(killed, [pod], () => new Promise(isCopying)))
  await runOwedHooks(await startAgent())
  t.same(steps.splice(0), ['u1 lock', 'u1 unlock'])
  await betweenHooks(await startAgent(), [pod], async () => undefined)
  await runOwedHooks(await startAgent())
  t.same(steps, ['u1 lock', 'u1 unlock'], 'a complete backup leaves none')
})

void test('a volume backup is skipped and counts as failed while an earlier one runs', async (t) => {
  const errors: unknown[] = []
  const log = { ...SILENT_LOG, error: (_: string, fields: unknown) => errors.push(fields) }
  const context = { plan: { keepsVolumes: true }, workDir: '', isProving: () => false, log }
  const saved: string[] = []
  const runJob = async (_: string, { backup }: { backup: string }, signal: AbortSignal) =>
    backup === 'first' ? aborted(signal) : saved.push(backup)
  const api = { apiUrl: '', keysDir: '' }
  const volumes = new ScheduledVolumeBackups(api, context as never, runJob as never)
  const leading = new AbortController()
  const save = (file: string, { signal } = new AbortController()) =>
    volumes.taken(file, { clusterId: '1', identity: undefined }, signal)
  save('first', leading)
  save('second')
  leading.abort()
  await volumes.ended()
  save('third')
  await volumes.ended()
  t.same(saved, ['third'])
  t.same(errors, [{ file: 'second', error: 'the volumes of first are still being saved' }])
  t.equal(volumes.failures, 1)
})

const skip = findProgram('restic') === undefined && 'NOT TRIED: there is no restic'
void test(
  'a node backs up a volume only to the expected restic repository, and restores it',
  { skip },
  async (t) => {
    const dir = temporaryDir(t)
    const { signal } = new AbortController()
    const own = { url: join(dir, 'repository'), password: 'correct horse' }
    await prepareRepository(own, signal)
    const { repository } = await repositoryForNodes(own, signal)
    const keys = await encrypt(Buffer.from('ustar'), own.password)
    await writeFile(join(dir, 'stolen'), repository.password)
    await t.rejects(decryptKeys(keys, join(dir, 'stolen')), /cannot decrypt/, "a node's password")
    const storage = await openStorage({ nodeName: 'a', dir: join(dir, 'driver'), deps })
    await storage.volumes.create('v', async (data) => {
      await mkdir(join(data, 'folder'), { recursive: true })
      return { capacityBytes: 1 }
    })
    const host = { storage, signal, pods: () => [], isRunning, runHook: async () => undefined }
    const order = { type: 'save', id: '1', backup: 'b', volumes: ['v'], repository } as const
    const save = (repositoryId: string) =>
      saveVolumes(host, { ...order, claims: { v: 'n/c' }, repositoryId })
    await t.rejects(save('0'.repeat(64)), /the node a has another repository at/)
    t.same(await save(await idOf(repository, signal)), [{ volume: 'v', outcome: 'saved' }])
    const saved = await listSaved(own)
    t.match(saved, [{ volume: 'v', claim: 'n/c', backup: 'b', group: ['v'] }])
    await t.rejects(
      listSaved({ ...repository, password: 'x' }),
      /^wrong password for .*repository;/,
    )

    await mkdir(join(storage.volumes.dataDir('v'), 'stale'))
    const work = { id: '2', volume: 'v', snapshot: saved[0]?.id, capacityBytes: 1, repository }
    const restore = () => restoreVolume(host, { type: 'restore', ...work })
    t.match(await restore(), { outcome: 'present' })
    await storage.volumes.remove('v')
    t.match(await restore(), { outcome: 'restored' })
    t.same(await readdir(storage.volumes.dataDir('v')), ['folder'])
  },
)
