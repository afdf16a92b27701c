// A namespace with volumes on machines, for the tests of docs/cluster/restore-volumes.md.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { quote } from '../../../src/base/index.ts'
import { IMAGE, PATIENCE_MS, writeImage } from '../../harness/contents.ts'
import { NODE_FLAGS, startHosts, type Host } from '../../harness/machines.ts'
import { MAIN, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'

/** A row of `keelson volume points`. */
export interface ListedPoint extends Record<'id' | 'kind' | 'time' | 'node' | 'name', string> {
  readonly isNewest: boolean
}

/** Machines whose first has a schedule of backups. */
export interface Lab {
  readonly first: Host
  readonly dir: string
  readonly place: string
  /** The flags that name the place on another cluster. */
  readonly from: readonly string[]
  /** Starts a machine with the words of `keelson init` or `keelson join`. */
  readonly add: (name: string, ...args: readonly string[]) => Promise<Host>
  join(name: string): Promise<Host>
}

/** `writeArchive` builds {@link IMAGE}, which every machine loads. */
export async function startLab(
  t: Test,
  writeArchive: (dir: string) => Promise<string> = writeImage,
): Promise<Lab> {
  const addHost = await startHosts(t)
  const dir = temporaryDir(t)
  const place = join(dir, 'backups')
  const password = join(dir, 'password')
  writeFileSync(password, 'correct horse\n')
  const image = await writeArchive(dir)
  const add = async (name: string, ...args: readonly string[]): Promise<Host> => {
    const host = await addHost(name)
    await host.keelson(...args, '--install', ...NODE_FLAGS)
    await host.keelson('image', 'load', image)
    return host
  }
  const schedule = [
    `--backup-to=${place}`,
    '--backup-volumes',
    `--backup-password-file=${password}`,
  ]
  const first = await add('first', 'init', ...schedule)
  await first.kubectl('create namespace shop')
  return {
    first,
    dir,
    place,
    from: [`--from=${place}`, `--password-file=${password}`],
    add,
    join: async (name) =>
      add(name, ...(await first.keelson('token', 'create')).split(' ').slice(1)),
  }
}

/** A StatefulSet whose pod adds a line to `/data/starts` at each start, with what it has found. */
export function statefulSet(name: string, storageClassName: string): string {
  const script = 'echo "start $(cat /data/rows)" >>/data/starts; exec sleep 9999'
  const volumeMounts = [{ name: 'data', mountPath: '/data' }]
  const containers = [{ name: 'main', image: IMAGE, command: ['sh', '-c', script], volumeMounts }]
  const resources = { requests: { storage: '64Mi' } }
  const claim = { storageClassName, accessModes: ['ReadWriteOnce'], resources }
  const spec = {
    selector: { matchLabels: { name } },
    template: {
      metadata: { labels: { name } },
      spec: { containers, terminationGracePeriodSeconds: 0 },
    },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  }
  return JSON.stringify({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec })
}

/** A pod without a controller that mounts a claim. */
export function barePod(name: string, claimName: string): string {
  const spec = {
    containers: [{ name, image: IMAGE, volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
    terminationGracePeriodSeconds: 0,
  }
  return JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
}

/** Runs shell text in `/data` of `NAMESPACE/POD`, as soon as that pod runs. */
export async function inPod({ kubectl }: Host, pod: string, script: string): Promise<string> {
  const [namespace, name] = pod.split('/')
  const exec = (text: string) => kubectl(`exec -n=${namespace} -i ${name} -- sh -e`, text)
  await until(
    `${pod} runs`,
    () =>
      exec('true').then(
        () => true,
        () => false,
      ),
    PATIENCE_MS,
  )
  return exec(`cd /data\n${script}`)
}

export async function pointsOf(
  host: Host,
  claim: string,
  ...flags: readonly string[]
): Promise<readonly ListedPoint[]> {
  return JSON.parse(await host.keelson('volume', 'points', claim, '--output=json', ...flags)).points
}

/** Runs the `keelson` command that ends a line of an output. */
export function follow(host: Host, output: string, start: RegExp): Promise<string> {
  const line = output.split('\n').find((one) => start.test(one)) ?? ''
  return host.keelson(...line.slice(line.lastIndexOf('keelson ')).split(' ').slice(1), '--yes')
}

/** What a command prints on both its outputs, whatever its exit status. */
export function withProgress({ shell, bin }: Host, ...args: readonly string[]): Promise<string> {
  return shell(`PATH=${quote(bin)}:$PATH ${quote(process.execPath, MAIN, ...args)} 2>&1 || :`)
}
