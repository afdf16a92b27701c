// Has the releases before the last write the archives of `old-data.ts`. It needs root, and what the
// tests of real nodes need. Its arguments are the names of archives; without any, it writes all.
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { constants, zstdCompressSync } from 'node:zlib'
import tap, { test, type Test } from 'tap'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { op } from '../../../src/client/index.ts'
import { runProgram } from '../../../src/os/index.ts'
import { createLevelDisk } from '../../../src/store/member/index.ts'
import { PAGE_KEY_BYTES, RECORD_PREFIX } from '../../../src/store/state/mvcc/index.ts'
import {
  awaitBackup,
  IMAGE,
  kubectlWith,
  PATIENCE_MS,
  writeImage,
  writeObjects,
  writeVolume,
} from '../../harness/contents.ts'
import { NODE_FLAGS, startHosts, type Host } from '../../harness/machines.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'
import { Program } from '../../harness/program.ts'
import { until } from '../../harness/until.ts'
import { recordOf } from '../../harness/up.ts'
import { contentOf, setUp } from '../move/set-up.ts'
import { ended, OLD_ETCD } from '../move/test-move.ts'
import { inPod, statefulSet } from '../restores/shop.ts'
import {
  archiveOf,
  awaitVolumeBackup,
  BACKUPS,
  CLAIM,
  importImage,
  INIT_FLAGS,
  PASSWORD_FILE,
  SMALL_IMAGE,
  type Facts,
} from './old-data.ts'

const COMMITS = {
  '0.1.0': '030991b',
  '0.2.0': '0b232e7e',
  '0.3.0': '6e506e56',
  '0.5.0': 'e76d650e',
}
/** What has this machine's programs or paths, or only holds space. A start makes it again. */
const LEFT_OUT = ['containerd', 'node-runtime/*', 'pods', 'init.sh', '*reserve', 'reserve-*']
const BACKUP_FLAGS = [
  `--backup-to=${BACKUPS}`,
  '--backup-volumes',
  `--backup-password-file=${PASSWORD_FILE}`,
]

// A build of a release takes minutes.
tap.setTimeout(0)

/** Builds a release, unless it is built, and returns its program. */
async function build(release: keyof typeof COMMITS): Promise<string> {
  const commit = COMMITS[release]
  const main = resolve(`.cache/releases/${commit}/dist/src/cli/main.js`)
  if (!existsSync(main)) await runProgram(['bash', '.ci/tools', `release-${commit}`])
  return main
}

/** `write` puts the files into an empty folder. */
function record<Name extends keyof Facts>(
  name: Name,
  write: (t: Test, dir: string) => Promise<Facts[Name]>,
): void {
  const asked = process.argv.slice(2)
  if (asked.length > 0 && !asked.includes(name)) return
  void test(name, async (t) => {
    const dir = temporaryDir(t)
    writeFileSync(join(dir, 'facts.json'), JSON.stringify(await write(t, dir)))
    const tar = join(temporaryDir(t), 'files.tar')
    const excludes = LEFT_OUT.map((pattern) => `--exclude=${pattern}`)
    await runProgram(['tar', '-cf', tar, ...excludes, '-C', dir, '.'])
    // The log, the state and each backup have the same objects.
    const params = {
      [constants.ZSTD_c_compressionLevel]: 15,
      [constants.ZSTD_c_windowLog]: 27,
      [constants.ZSTD_c_enableLongDistanceMatching]: 1,
    }
    writeFileSync(archiveOf(name), zstdCompressSync(readFileSync(tar), { params }))
  })
}

async function up(t: Test, main: string, dir: string, flags: readonly string[]) {
  const args = [main, 'up', '--json', '--members=1', `--data-dir=${dir}`, ...flags]
  const program = startProgram(t, process.execPath, args)
  const endpoints = `--endpoints=${(await recordOf(program)).members[0]?.client}`
  const keelson = (...words: readonly string[]) => runProgram([process.execPath, main, ...words])
  return {
    program,
    keelson,
    ctl: (...words: readonly string[]) => keelson(...words, endpoints),
    kubectl: kubectlWith(t, [`--kubeconfig=${join(dir, 'kubeconfig')}`]),
  }
}

/** An archive of {@link SMALL_IMAGE}, as `docker save` writes it. */
async function writeSmallImage(dir: string): Promise<string> {
  const files = { rootfs: { type: 'layers', diff_ids: [] }, os: 'linux', architecture: 'amd64' }
  writeFileSync(join(dir, 'config.json'), JSON.stringify(files))
  const manifest = [{ Config: 'config.json', RepoTags: [SMALL_IMAGE], Layers: [] }]
  writeFileSync(join(dir, 'manifest.json'), JSON.stringify(manifest))
  await runProgram([
    'tar',
    '-cf',
    join(dir, 'small.tar'),
    '-C',
    dir,
    'manifest.json',
    'config.json',
  ])
  return join(dir, 'small.tar')
}

/** Sets up a machine with `init --install`, and returns its `keelson`. */
async function install(t: Test, host: Host, main: string, flags: readonly string[]) {
  const old = (...args: readonly string[]) => host.keelsonOf(main, ...args)
  await host.shell(`mkdir -p /etc/keelson; echo correct horse >${PASSWORD_FILE}`)
  await old('init', '--install', ...NODE_FLAGS, ...BACKUP_FLAGS, ...flags)
  await old('image', 'load', await writeImage(temporaryDir(t), 'plain'))
  return old
}

/** Copies a machine's files as a power cut leaves them. */
async function copyMachine(host: Host, dir: string): Promise<void> {
  await host.shell(`[ ! -d /etc/keelson ] || cp -a --parents /etc/keelson ${dir}; sync -f /var/lib`)
  await host.cutPower()
  mkdirSync(join(dir, 'var/lib'), { recursive: true })
  for (const path of ['/var/lib/keelson', BACKUPS]) await host.copyOut(path, join(dir, path))
}

record('0.1.0-snapshot', async (t, dir) => {
  const old = await up(t, await build('0.1.0'), temporaryDir(t), [])
  const written = await writeObjects(old.kubectl)
  await old.ctl('snapshot', 'save', join(dir, 'backup.db'))
  return written
})

record('0.2.0-up', async (t, dir) => {
  const data = join(dir, 'data')
  const backups = join(dir, 'backups')
  const flags = ['--runtime=containerd', '--offline', `--backup-to=${backups}`]
  flags.push('--backup-schedule=5s', '--backup-keep=2', '--backup-keys')
  const old = await up(t, await build('0.2.0'), data, flags)
  const image = (...words: readonly string[]) =>
    old.keelson('image', ...words, `--data-dir=${data}`)
  for (const write of [writeImage, writeSmallImage])
    await image('load', await write(temporaryDir(t)))
  const written = await writeObjects(old.kubectl)
  await old.ctl('put', 'plain', 'value')
  await writeVolume(old.kubectl)
  await awaitBackup(backups, written)
  await old.program.end('SIGINT')
  await image('rm', IMAGE)
  // That command refuses the built-in image, which has the only other large file.
  for (const file of globSync(join(data, 'registry/{images,blobs}/*'))) {
    const bytes = readFileSync(file)
    if (bytes.includes('"source":"built-in"') || bytes.length > 100_000) rmSync(file)
  }
  return written
})

record('0.2.0-init', async (t, dir) => {
  const host = await (await startHosts(t, { sandboxImage: IMAGE }))('first')
  const { machine, kubectl } = host
  const backups = [`to=${BACKUPS}`, 'schedule=5s', 'keep=2', 'keys=true']
  const flags = backups.map((flag) => `--server-flag=--backup-${flag}`)
  flags.push(...INIT_FLAGS)
  const [program, ...args] = [...machine.enter(), process.execPath, await build('0.2.0')]
  // The program ends with the machine.
  const init = new Program(program, [...args, 'init', ...flags], { cwd: '/' })
  await init.says('objects are ready', PATIENCE_MS)
  await importImage(host)
  const written = await writeObjects(kubectl)
  await writeVolume(kubectl)
  const nodeUid = await kubectl('get node/first -o=jsonpath={.metadata.uid}')
  const isSaved = async (): Promise<boolean> => {
    const names = await host.shell(`ls ${BACKUPS}`)
    const revisions = [...names.matchAll(/-r(\d+)\.keys\.tar$/gm)].map(([, one]) => Number(one))
    return revisions.some((revision) => revision >= written.revision)
  }
  await until('a backup has the objects', isSaved, PATIENCE_MS)
  await copyMachine(host, dir)
  return { ...written, nodeUid }
})

record('0.3.0-install', async (t, dir) => {
  const host = await (await startHosts(t))('first')
  const { kubectl } = host
  const flags = ['--backup-keys', '--backup-schedule=8s', '--backup-keep=2', '--label=shelf=top']
  await install(t, host, await build('0.3.0'), flags)
  const written = await writeObjects(kubectl)
  await writeVolume(kubectl)
  await awaitVolumeBackup(host, 'old')
  await host.shell(`${host.bin}/systemctl stop keelson`)
  await copyMachine(host, dir)
  return written
})

record('0.5.0-restored-claim', async (t, dir) => {
  const host = await (await startHosts(t))('first')
  const { kubectl } = host
  // However old the archive is, a start must find no backup due.
  const old = await install(t, host, await build('0.5.0'), ['--backup-schedule=87600h'])
  await kubectl('create namespace shop')
  await kubectl('create -f -', statefulSet('db', 'standard'))
  await inPod(host, 'shop/db-0', 'echo saved >rows')
  const { location } = JSON.parse(await old('backup', '--output=json'))
  await kubectl('scale statefulset/db --replicas=0')
  await kubectl('delete pvc data-db-0')
  await old('restore', 'claim', CLAIM, '--yes')
  await kubectl('scale statefulset/db --replicas=1')
  await inPod(host, 'shop/db-0', 'echo later >>rows')
  await copyMachine(host, dir)
  return { backup: location }
})

record('0.5.0-move', async (t, dir) => {
  const { rig } = await setUp(t, { etcd: OLD_ETCD })
  const main = await build('0.5.0')
  const old = (...args: readonly string[]) => startProgram(t, process.execPath, [main, ...args])
  await rig.enableAuth()
  const client = rig.client()
  const { id: lease } = await client.lease.grant(360_000)
  await client.put('k/deleted', 'old')
  const { revision: compacted } = await client.put('k/changed', 'old')
  await client.compact(compacted, { physical: true })
  const member = old('server', ...rig.flags())
  await until('it follows etcd', async () => (await rig.status())?.record?.phase === 'following')
  await client.put('k/changed', 'new', { lease })
  const { revision } = await client.delete('k/deleted')
  await until('it has caught up', async () => (await rig.status())?.revision === revision)
  const cutOver = ['cut-over', '--data-dir', rig.dataDir(), '--stop-etcd', rig.killCommand]
  t.match(await ended(old('move', ...cutOver)), { code: 0 })
  const { revision: own } = await client.put('k/own', 'written on 0.5.0')
  // A flush that has only new pages of history, and several of them, gets a rider.
  for (const round of [1, 2, 3]) {
    const puts = [1, 2, 3, 4].map((at) => op.put(`large/${round}/${at}`, 'x'.repeat(100_000)))
    await client
      .txn()
      .then(...puts)
      .commit()
    await sleep(1000)
  }
  const content = await contentOf(client)
  await member.end('SIGKILL')
  await runProgram(['cp', '-a', rig.dataDir(), join(dir, 'data')])
  let riders = 0
  const disk = createLevelDisk(join(rig.dataDir(), 'member'), SILENT_LOG)
  const state = await disk.open('state-1', (key) => {
    if (key[0] === RECORD_PREFIX && key.length > PAGE_KEY_BYTES) riders++
  })
  await state.close()
  t.ok(riders > 0, 'the state has riders')
  return { content, compacted, own }
})
