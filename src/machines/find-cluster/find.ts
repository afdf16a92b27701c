import { existsSync, lstatSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { installedDir, UP_DIR, UP_FILES } from '../layout/installed-dir.ts'
import { ambiguity } from './choice.ts'
import type { LocalKeelsonInstallation } from './own-cluster.ts'
import { MEMBER_FILES, UP_MARK } from '../../store/process/enclosing-dirs.ts'

/** The file by which each kind of directory is known. A member also has that of a node. */
const MARKS = [
  ['up', UP_MARK],
  ['member', MEMBER_FILES.member],
  ['node', 'node-client.pem'],
] as const

/** The cluster in a directory. Without one: that of `./data`, and that of this machine. */
export async function ownClusters(dir?: string): Promise<readonly LocalKeelsonInstallation[]> {
  const found =
    dir === undefined ? [upClusterHere(), clusterIn(await installedDir())] : [clusterIn(dir)]
  // A machine's directory may be called `data`.
  const isFirst = (one: LocalKeelsonInstallation): boolean =>
    found.find((any) => any?.dir === one.dir) === one
  return found.filter((one) => one !== undefined).filter(isFirst)
}

/** The cluster in `./data`. */
export function upClusterHere(): LocalKeelsonInstallation | undefined {
  return isCallers(UP_DIR) ? clusterIn(UP_DIR) : undefined
}

/** The one of {@link ownClusters}. Rejects if `up` runs in `./data` on a machine of a cluster. */
export async function findOwnCluster(dir?: string): Promise<LocalKeelsonInstallation | undefined> {
  const found = await ownClusters(dir)
  const [local, machine] = found
  if (local === undefined || machine === undefined) return local
  if (!(await isUpRunning(local.dir))) return machine
  throw ambiguity([
    [['--data-dir', local.dir], 'the cluster of keelson up'],
    [['--data-dir', machine.dir], "this machine's cluster"],
  ])
}

/** Whether a member of `keelson up` has a process. */
export async function isUpRunning(dir: string): Promise<boolean> {
  const { readRecord } = await import('../../store/process/local-cluster/index.ts')
  const { findMembers } = await import('../../store/process/local-cluster/member-pid.ts')
  const members = await readRecord(dir)
    .then((record) => findMembers(dir, record.members))
    .catch(() => [])
  return members.some(({ state }) => state !== 'stopped')
}

/** As {@link findOwnCluster}, but rejects if there is none. */
export async function ownCluster(dir?: string): Promise<LocalKeelsonInstallation> {
  const found = await findOwnCluster(dir)
  if (found === undefined) throw await noClusterIn(dir)
  return found
}

/** The error that says where a command has looked. */
export async function noClusterIn(dir: string | undefined): Promise<Error> {
  const where = dir ?? `./${UP_DIR} or ${await installedDir()}`
  const advice =
    'pass --data-dir, or start a cluster with keelson up. ' +
    'On a machine that init or join has set up, run this command as root'
  return new Error(`there is no cluster in ${where}; ${advice}`)
}

/** A kubeconfig can run a program, so another user's directory must be named to be used. */
function isCallers(dir: string): boolean {
  const callers = [process.geteuid?.(), Number(process.env['SUDO_UID'])]
  return existsSync(dir) && callers.includes(lstatSync(dir).uid)
}

function clusterIn(given: string): LocalKeelsonInstallation | undefined {
  const dir = resolve(given)
  const [kind] = MARKS.find(([, file]) => existsSync(join(dir, file))) ?? []
  const { kubeconfig, keys } = kind === 'up' ? UP_FILES : MEMBER_FILES
  return kind && { kind, dir, kubeconfig: join(dir, kubeconfig), keysDir: join(dir, keys) }
}
