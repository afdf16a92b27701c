import { readFile } from 'node:fs/promises'
import { userInfo } from 'node:os'
import { runProgram } from '../index.ts'
import { ScriptProcess, withProgramDirs } from './script-process.ts'

/**
 * `root`: the host's own ids. Without root there is a user namespace, which maps a `range` of
 * subordinate ids or the user's `single` id.
 */
export type UserNamespaceIdMapping = 'root' | 'range' | 'single'

/** A network namespace, in a user namespace if this process is not root. */
export interface IsolationNamespaces {
  /** The process that keeps the namespaces alive until its input closes. */
  readonly holder: ScriptProcess
  readonly ids: UserNamespaceIdMapping
  /** The start of a command line that runs a program inside, as root. */
  readonly enter: readonly string[]
}

/** Whether this process runs as root. */
export function isRoot(): boolean {
  return process.geteuid?.() === 0
}

/** The flags that make `nsenter` join the target's user namespace, if there is one. */
export function userFlags(ids: UserNamespaceIdMapping): readonly string[] {
  return ids === 'root' ? [] : ['--user', '--preserve-credentials']
}

/**
 * Creates the namespaces. The shell text `atEnd` runs when the holder's input closes, which also
 * happens when this process is killed.
 */
export async function openNamespaces(atEnd = ''): Promise<IsolationNamespaces> {
  const hold = async (
    ids: UserNamespaceIdMapping,
    flags: readonly string[],
  ): Promise<IsolationNamespaces> => {
    const text = `echo ready; read -r _\n${atEnd}`
    const holder = new ScriptProcess([
      'unshare',
      ...flags,
      '--net',
      'sh',
      '-c',
      text,
      'keelson-lan',
    ])
    await holder.expectLine()
    const nsenter = ['nsenter', `--target=${holder.pid}`, ...userFlags(ids), '--net']
    return { holder, ids, enter: [...nsenter, ...withProgramDirs()] }
  }
  if (isRoot()) return hold('root', [])
  const ranged = await hold('range', ['--user'])
  try {
    await mapRange('uid', ranged.holder.pid, process.geteuid?.() ?? 0)
    await mapRange('gid', ranged.holder.pid, process.getegid?.() ?? 0)
    return ranged
  } catch {
    await ranged.holder.finish()
    return hold('single', ['--map-root-user'])
  }
}

/** Runs commands of `ip` in the network namespace. */
export async function runIp(
  { enter }: IsolationNamespaces,
  commands: readonly string[],
): Promise<void> {
  await runProgram([...enter, 'ip', '-batch', '-'], { input: `${commands.join('\n')}\n` })
}

/** The first id and the count that the text of /etc/subuid or /etc/subgid gives to a user. */
export function subordinateRange(text: string, owners: readonly string[]): string[] | undefined {
  const rows = text.split('\n').map((line) => line.trim().split(':'))
  return rows
    .find(([owner = '', ...range]) => owners.includes(owner) && range.length === 2)
    ?.slice(1)
}

async function mapRange(kind: 'uid' | 'gid', pid: number, own: number): Promise<void> {
  const { username, uid } = userInfo()
  const range = subordinateRange(await readFile(`/etc/sub${kind}`, 'utf8'), [username, `${uid}`])
  if (range === undefined) throw new Error(`/etc/sub${kind} has no range for ${username}`)
  await runProgram([`new${kind}map`, `${pid}`, '0', `${own}`, '1', '1', ...range])
}
