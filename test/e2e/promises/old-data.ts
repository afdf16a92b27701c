// The files that releases before the last have written, in `test/fixtures/releases/`.
// `record-old-data.ts` makes them.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { zstdDecompressSync } from 'node:zlib'
import type { Test } from 'tap'
import { CNI_CONF_DIR } from '../../../src/local/up/lan/containerd-config.ts'
import { runProgram } from '../../../src/os/index.ts'
import { PATIENCE_MS, writeImage, type Written } from '../../harness/contents.ts'
import type { Host } from '../../harness/machines.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import type { contentOf } from '../move/set-up.ts'

/** For each archive, what only its recording knows. */
export interface Facts {
  '0.1.0-snapshot': Written
  '0.2.0-up': Written
  '0.2.0-init': Written & { readonly nodeUid: string }
  '0.3.0-install': Written
  '0.5.0-restored-claim': { readonly backup: string }
  '0.5.0-move': {
    readonly content: Awaited<ReturnType<typeof contentOf>>
    /** The revisions of the last compaction, and of a write on 0.5.0. */
    readonly compacted: number
    readonly own: number
  }
}

/** The paths on a recorded machine. */
export const BACKUPS = '/var/lib/backups'
export const PASSWORD_FILE = '/etc/keelson/backup-password'
/** An image without programs, which `keelson up` has loaded. */
export const SMALL_IMAGE = 'example.test/small:1'
/** The claim that 0.5.0 has restored. */
export const CLAIM = 'shop/data-db-0'
/** Of a machine of 0.2.0, which uses the host's containerd. */
export const INIT_FLAGS = [
  `--cni-conf-dir=${CNI_CONF_DIR}`,
  '--eviction-hard=memory.available<10Mi',
  '--image-gc-high-threshold=100',
  '--no-cgroups',
  '--server-flag=--addons=*',
]

export function archiveOf(name: keyof Facts): string {
  return `test/fixtures/releases/${name}.tar.zst`
}

/** Unpacks an archive into a new folder. */
export async function unpack<Name extends keyof Facts>(
  t: Test,
  name: Name,
): Promise<{ readonly dir: string; readonly facts: Facts[Name] }> {
  const tar = join(temporaryDir(t), 'files.tar')
  writeFileSync(tar, zstdDecompressSync(readFileSync(archiveOf(name))))
  const dir = temporaryDir(t)
  await runProgram(['tar', '-xf', tar, '-C', dir])
  return { dir, facts: JSON.parse(readFileSync(join(dir, 'facts.json'), 'utf8')) }
}

/** Gives a host the files of an unpacked machine. It then is that machine after a power cut. */
export async function becomeMachine(host: Host, dir: string): Promise<void> {
  await host.shell(`cp -a ${dir}/var/lib/* /var/lib/
    [ ! -d ${dir}/etc ] || cp -a ${dir}/etc/keelson /etc/`)
}

/** Gives the image of the pods to the host's containerd. */
export async function importImage({ machine }: Host): Promise<void> {
  const config = readFileSync(join(machine.dir, 'containerd.toml'), 'utf8')
  const [, snapshotter] = /^snapshotter = "(\w+)"/m.exec(config) ?? []
  const image = await writeImage(machine.dir, 'plain')
  await machine.run(['ctr', '-n=k8s.io', 'images', 'import', `--snapshotter=${snapshotter}`, image])
}

/** A backup has a low priority, so one that ends now may have begun before the last writes. */
export async function awaitVolumeBackup(host: Host, mark: string): Promise<void> {
  const now = await host.kubectl(`create configmap ${mark} -o=jsonpath={.metadata.resourceVersion}`)
  const saves = () =>
    host.log().matchAll(/-r(\d+)\.db","volumes":1,"msg":"saved the local volumes/g)
  const isSaved = (): boolean => saves().some(([, revision]) => Number(revision) >= Number(now))
  await until('a backup has the volume', isSaved, PATIENCE_MS)
}
