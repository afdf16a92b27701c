import { existsSync } from 'node:fs'
import { rm, rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { KeelsonError } from '../../../base/index.ts'
import { removeLeftovers } from '../lan/leftovers.ts'
import { ISSUED_USERS_FILE } from '../../../machines/layout/issued-users.ts'
import { readRecord, type UpClusterFile } from '../../../store/process/local-cluster/index.ts'
import { CONTROL_SOCKET } from './control-socket.ts'
import { isDataLocked } from './data-lock.ts'
import { ask, JsonSocketError, tell } from '../../../rpc/json-socket/index.ts'
import {
  findMembers,
  memberState,
  type UpMemberWithProcessState,
} from '../../../store/process/local-cluster/member-pid.ts'
import { removeNodeFiles } from '../nodes/node-files.ts'
import {
  LIKE_FILE,
  MACHINES_DIR,
  NODES_LOG,
  RANGES_FILE,
  REGISTRY_LOG,
} from '../../../machines/layout/node-names.ts'
import { settleKilledRestore } from '../restore/restore-folder.ts'
import { TARGETS_DIR } from '../scrape-targets.ts'

/** `noUp`: no `keelson up` runs in the directory. */
export type LocalMembersErrorCode = 'unknownMember' | 'notRunning' | 'running' | 'noUp' | 'noLeader'

/** The cluster's state does not allow the operation. The message says what to do. */
export class LocalMembersError extends KeelsonError<LocalMembersErrorCode> {}

const DEBUG_SOCKET = 'debug.sock'
const STOP_GRACE_MS = 10_000
const MEMBER_ANSWERS_MS = 1000
const UP_ANSWERS_MS = 5000
const UP_ENDS_MS = 20_000
const POLL_MS = 50

/** Controls the cluster in a directory from another process than `keelson up`. */
export class UpClusterRemoteControl {
  readonly dir: string
  readonly #record: UpClusterFile
  readonly members: readonly UpMemberWithProcessState[]

  private constructor(
    dir: string,
    record: UpClusterFile,
    members: readonly UpMemberWithProcessState[],
  ) {
    this.dir = dir
    this.#record = record
    this.members = members
  }

  /** Throws `ClusterRecordError` if the directory holds no cluster. */
  static async open(dir: string): Promise<UpClusterRemoteControl> {
    const record = await readRecord(dir)
    return new UpClusterRemoteControl(dir, record, await findMembers(dir, record.members))
  }

  /** The member with this name, or the recorded leader for the name `leader`. */
  named(name: string): UpMemberWithProcessState {
    const wanted = name === 'leader' ? this.#record.leader : name
    const found = this.members.find((member) => member.name === wanted)
    if (found !== undefined) return found
    if (name === 'leader') throw new LocalMembersError('noLeader', 'the cluster has no leader')
    const names = this.members.map((member) => member.name).join(', ')
    throw new LocalMembersError(
      'unknownMember',
      `there is no member ${name}; the members are ${names}. ` +
        'Real nodes are named as in node-1, and simulated ones cannot be stopped',
    )
  }

  /** Sends a signal to one member's process. */
  signal(member: UpMemberWithProcessState, signal: NodeJS.Signals): void {
    if (member.state === 'stopped') throw notRunning(member, this.dir)
    process.kill(member.pid, signal)
  }

  /** Sends SIGKILL to a member, and waits until its parent has seen it exit. */
  async kill(member: UpMemberWithProcessState): Promise<void> {
    this.signal(member, 'SIGKILL')
    await until(async () => !signalIfRunning(member.pid, 0), STOP_GRACE_MS)
  }

  /** Disconnects a member from its peers, or reconnects it. Clients can reach it throughout. */
  async cut(member: UpMemberWithProcessState, command: 'isolate' | 'heal'): Promise<void> {
    if (member.state === 'paused') {
      const text = `${member.name} is paused: run keelson cluster resume ${member.name} first`
      throw new LocalMembersError('notRunning', text)
    }
    const socket = debugSocketOf(this.dir, member.name)
    if (!(await tell(socket, { command }))) throw notRunning(member, this.dir)
  }

  /** Restarts members through the running `keelson up`, so that they remain its children. */
  async start(name: string): Promise<void> {
    const member = name === 'all' ? name : this.named(name).name
    const heard = await tell(join(this.dir, CONTROL_SOCKET), { command: 'start', member })
    if (heard) return
    const text = `keelson up is not running there: start it with keelson up --data-dir ${this.dir}`
    throw new LocalMembersError('noUp', text)
  }

  /**
   * Stops all members and the `up` that runs them, if any. Resolves when the members have exited.
   */
  async stop(): Promise<void> {
    if (await this.#askUpToStop()) await this.#untilUpEnds()
    // Members that a killed `up` left behind, or that were started by hand.
    const left = await findMembers(this.dir, this.#record.members)
    await Promise.all(left.map((member) => this.#end(member)))
    await removeLeftovers(join(this.dir, MACHINES_DIR))
    await this.#assertUnlocked()
  }

  /** Removes data, logs, keys, images and the record. Refuses while a member runs. */
  async wipe(): Promise<void> {
    const running = this.members.filter(({ state }) => state !== 'stopped')
    if (running.length > 0 || (await this.#upListens())) {
      const who = running.length > 0 ? running.map(({ name }) => name).join(', ') : 'keelson up'
      const text = `still running: ${who}; run keelson down --data-dir ${this.dir} first`
      throw new LocalMembersError('running', text)
    }
    await this.#assertUnlocked()
    const names = this.members.flatMap(({ name }) => [name, `${name}.log`])
    await removeNodeFiles(this.dir)
    // The record goes last, so that a failed wipe can be repeated.
    const objects = [
      'kubeconfig',
      'object-keys',
      ISSUED_USERS_FILE,
      RANGES_FILE,
      LIKE_FILE,
      NODES_LOG,
      REGISTRY_LOG,
    ]
    for (const name of [...names, ...objects, TARGETS_DIR, CONTROL_SOCKET, 'cluster.json']) {
      await rm(join(this.dir, name), { recursive: true, force: true })
    }
    // The directory stays if it holds other files.
    await rmdir(this.dir).catch(() => undefined)
  }

  /** False if no `up` listens, or if it is suspended: that one exits when it is resumed. */
  async #askUpToStop(): Promise<boolean> {
    const late = AbortSignal.timeout(UP_ANSWERS_MS)
    try {
      return await tell(join(this.dir, CONTROL_SOCKET), { command: 'stop' }, late)
    } catch (error) {
      // `up` may close the socket before its answer is sent.
      if (error instanceof JsonSocketError && error.code === 'broken') return !late.aborted
      throw error
    }
  }

  async #end(member: UpMemberWithProcessState): Promise<void> {
    if (member.state === 'stopped') return
    signalIfRunning(member.pid, 'SIGTERM')
    if (member.state === 'paused') signalIfRunning(member.pid, 'SIGCONT')
    const ended = async (): Promise<boolean> => (await memberState(this.dir, member)) === 'stopped'
    if (await until(ended, STOP_GRACE_MS)) return
    signalIfRunning(member.pid, 'SIGKILL')
    await until(ended, STOP_GRACE_MS)
  }

  /** The data lock reveals members that their command line does not identify. */
  async #assertUnlocked(): Promise<void> {
    for (const { name } of this.members) {
      if (!(await isDataLocked(join(this.dir, name)))) continue
      const text = `another process has the data of ${name} open: stop it first`
      throw new LocalMembersError('running', text)
    }
  }

  /** `up` writes a record without pids just before it exits. */
  async #untilUpEnds(): Promise<void> {
    const ended = await until(async () => {
      const { members } = await readRecord(this.dir)
      return members.every(({ pid }) => pid === 0)
    }, UP_ENDS_MS)
    if (!ended) throw new LocalMembersError('running', 'keelson up did not stop: see its output')
  }

  async #upListens(): Promise<boolean> {
    return tell(join(this.dir, CONTROL_SOCKET), { command: 'hello' }).catch((error: unknown) => {
      if (error instanceof JsonSocketError) return true
      throw error
    })
  }
}

/** Removes the stopped cluster in a directory, and what a killed restore has left there. */
export async function wipeCluster(dir: string): Promise<void> {
  const wasRestoring = (await settleKilledRestore(dir)) === 'removed'
  if (wasRestoring && !existsSync(join(dir, 'cluster.json'))) return
  await (await UpClusterRemoteControl.open(dir)).wipe()
}

/** Whether a running member is disconnected from its peers. False if it does not answer. */
export async function isIsolated(dir: string, name: string): Promise<boolean> {
  const late = AbortSignal.timeout(MEMBER_ANSWERS_MS)
  const asked = ask(debugSocketOf(dir, name), { command: 'isolated' }, late)
  return (await asked.catch(() => undefined))?.result === true
}

function debugSocketOf(dir: string, name: string): string {
  return join(dir, name, 'member', DEBUG_SOCKET)
}

/** False if there is no such process. */
function signalIfRunning(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    return false
  }
}

function notRunning({ name }: UpMemberWithProcessState, dir: string): LocalMembersError {
  const text = `${name} is not running: run keelson cluster start ${name} --data-dir ${dir}`
  return new LocalMembersError('notRunning', text)
}

async function until(holds: () => Promise<boolean>, timeoutMs: number): Promise<boolean> {
  const end = performance.now() + timeoutMs
  while (!(await holds())) {
    if (performance.now() > end) return false
    await wait(POLL_MS)
  }
  return true
}
