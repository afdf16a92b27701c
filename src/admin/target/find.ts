import { existsSync, lstatSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { installedDir, UP_DIR, UP_FILES } from '../../run/layout/installed-dir.ts'
import { MEMBER_FILES } from '../../run/layout/machine.ts'

/** A cluster of `keelson up`, or a machine of `init` or `join`. All paths are absolute. */
export interface OwnCluster {
  /** A `node` is a machine without a member. It has neither of the two files. */
  readonly kind: 'up' | 'member' | 'node'
  readonly dir: string
  /** The administrator's. */
  readonly kubeconfig: string
  /** The keys of the Kubernetes API. */
  readonly keysDir: string
}

/** The file by which each kind of directory is known. A member also has that of a node. */
const MARKS = [
  ['up', 'cluster.json'],
  ['member', MEMBER_FILES.member],
  ['node', 'node-client.pem'],
] as const

/** The cluster in a directory. Without one: a running `up` in `./data`, or the machine's. */
export async function findOwnCluster(dir?: string): Promise<OwnCluster | undefined> {
  if (dir !== undefined) return clusterIn(dir)
  const local = isCallers(UP_DIR) ? clusterIn(UP_DIR) : undefined
  const machine = clusterIn(await installedDir())
  if (local === undefined || machine === undefined) return local ?? machine
  return (await isUpRunning(local.dir)) ? local : machine
}

/** Whether a member of `keelson up` has a process. */
export async function isUpRunning(dir: string): Promise<boolean> {
  const { LocalMembers } = await import('../../run/up/control/local-members.ts')
  const local = await LocalMembers.open(dir).catch(() => undefined)
  return local?.members.some(({ state }) => state !== 'stopped') ?? false
}

/** As {@link findOwnCluster}, but rejects if there is none. */
export async function ownCluster(dir?: string): Promise<OwnCluster> {
  const found = await findOwnCluster(dir)
  if (found !== undefined) return found
  const where = dir ?? `./${UP_DIR} or ${await installedDir()}`
  const advice = 'pass --data-dir, and on a machine of init or join run this as root'
  throw new Error(`there is no cluster in ${where}; ${advice}`)
}

/** A kubeconfig can run a program, so another user's directory must be named to be used. */
function isCallers(dir: string): boolean {
  const callers = [process.geteuid?.(), Number(process.env['SUDO_UID'])]
  return existsSync(dir) && callers.includes(lstatSync(dir).uid)
}

function clusterIn(given: string): OwnCluster | undefined {
  const dir = resolve(given)
  const [kind] = MARKS.find(([, file]) => existsSync(join(dir, file))) ?? []
  const { kubeconfig, keys } = kind === 'up' ? UP_FILES : MEMBER_FILES
  return kind && { kind, dir, kubeconfig: join(dir, kubeconfig), keysDir: join(dir, keys) }
}
