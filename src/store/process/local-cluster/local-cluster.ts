import { existsSync } from 'node:fs'
import { access, constants, readFile, readdir, stat } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { getSystemErrorMap } from 'node:util'
import { errorText, KeelsonError } from '../../../base/index.ts'
import { makeFolderNow, replaceText } from './durable-names.ts'
import { freePort } from '../../../os/index.ts'
import { MemberProcess, type OnWarning } from './member-process.ts'

/** One member in `cluster.json`. Its `pid` is 0 if it is not running. */
export interface UpClusterFileMember {
  readonly name: string
  readonly pid: number
  readonly client: string
  readonly peer: string
  readonly metrics: string
}

/** The record of a local cluster, kept beside its data and printed by `keelson up --json`. */
export interface UpClusterFile {
  readonly members: readonly UpClusterFileMember[]
  /** The leader's name; empty if there is none. */
  readonly leader: string
}

/** `orphaned`: the directory has member data, but no record of the ports. */
export type ClusterRecordErrorCode =
  'notDirectory' | 'unwritable' | 'missing' | 'unreadable' | 'count' | 'orphaned'

/** The cluster's directory cannot be used. */
export class ClusterRecordError extends KeelsonError<ClusterRecordErrorCode> {}

export interface ProcessClusterOptions {
  readonly members: number
  /** Preferred client ports for a new cluster. A free port replaces one that is in use. */
  readonly clientPorts?: readonly number[]
  /** Called when a new member gets another client port than the one in `clientPorts`. */
  readonly onPortTaken?: OnWarning
  readonly flags?: readonly string[]
  /** Extra flags for the member at a position. */
  readonly ownFlags?: (at: number) => readonly string[]
  /** An etcd to run in place of `keelson server`. */
  readonly program?: string | undefined
  /** Detach the members from this process group, so that Ctrl-C reaches only this process. */
  readonly ownGroup?: boolean
  /** Extra environment for the member at a position, given the peer URLs of all members. */
  readonly environment?: (at: number, peers: readonly string[]) => Readonly<Record<string, string>>
}

const RECORD = 'cluster.json'

/** Members as child processes of this one, with data, logs and a record in one directory. */
export class LocalCluster {
  readonly dir: string
  readonly members: readonly MemberProcess[]
  #lastWrite: Promise<unknown> = Promise.resolve()
  #written = ''

  private constructor(dir: string, members: readonly MemberProcess[]) {
    this.dir = dir
    this.members = members
  }

  /**
   * Opens the cluster in `dir`, or plans a new one on free ports. An existing cluster keeps its
   * ports, because peers identify each other by URL. Throws `ClusterRecordError`.
   */
  static async open(dir: string, options: ProcessClusterOptions): Promise<LocalCluster> {
    const root = resolve(dir)
    await makeWritableDirectory(root)
    const records = (await recordedMembers(root)) ?? (await planMembers(options))
    if (records.length !== options.members) {
      throw new ClusterRecordError(
        'count',
        `${root} holds a cluster of size ${records.length}, not ${options.members}: ` +
          `pass --members ${records.length}, choose another --data-dir, or run keelson cluster wipe` +
          ', which deletes its keys and volumes',
      )
    }
    const initialCluster = records.map(({ name, peer }) => `${name}=${peer}`).join(',')
    const peers = records.map(({ peer }) => peer)
    const members = records.map(({ name, client, peer, metrics }, at) => {
      const dataDir = join(root, name)
      const logFile = join(root, `${name}.log`)
      const environment = options.environment?.(at, peers) ?? {}
      const { ownGroup, program } = options
      const flags = [...(options.flags ?? []), ...(options.ownFlags?.(at) ?? [])]
      return new MemberProcess(
        { name, dataDir, logFile, client, peer, metrics, flags, environment, program, ownGroup },
        initialCluster,
      )
    })
    return new LocalCluster(root, members)
  }

  /** The member with this name, if any. */
  member(name: string): MemberProcess | undefined {
    return this.members.find(({ spec }) => spec.name === name)
  }

  /** Starts the members that are not running, and resolves when all serve. */
  async start(timeoutMs: number): Promise<void> {
    await this.launch()
    await this.ready(timeoutMs)
  }

  /** Starts the processes of the members that are not running. */
  async launch(): Promise<void> {
    // The ports are recorded before any data depends on them.
    await this.writeRecord('')
    for (const member of this.members) member.launch()
    // With the pids recorded, `keelson down` finds the members even if this process is killed.
    await this.writeRecord('')
  }

  /** Resolves when all members serve. See {@link MemberProcess.ready}. */
  async ready(timeoutMs: number, onWarning?: OnWarning): Promise<void> {
    await Promise.all(this.members.map((member) => member.ready(timeoutMs, onWarning)))
  }

  async stop(graceMs: number): Promise<void> {
    await Promise.all(this.members.map((member) => member.stop(graceMs)))
  }

  /** Kills the members when this process exits. Returns a function that cancels this. */
  endWithUs(): () => void {
    const end = (): void => {
      for (const member of this.members) void member.kill()
    }
    process.once('exit', end)
    return () => process.off('exit', end)
  }

  record(leader: string): UpClusterFile {
    const members = this.members.map(({ pid, spec }): UpClusterFileMember => {
      const { name, client, peer, metrics } = spec
      return { name, pid: pid ?? 0, client, peer, metrics }
    })
    return { members, leader }
  }

  /**
   * Writes the record by which other programs find the members, if it has changed. Writes are
   * serialized.
   */
  async writeRecord(leader: string): Promise<void> {
    const write = async (): Promise<void> => {
      const file = join(this.dir, RECORD)
      const text = `${JSON.stringify(this.record(leader))}\n`
      if (text === this.#written) return
      await replaceText(file, text)
      this.#written = text
    }
    const written = this.#lastWrite.then(write)
    // A failed write does not block the next.
    this.#lastWrite = written.catch(() => undefined)
    await written
  }
}

/** Reads the record of the cluster in `dir`. Throws `missing` or `unreadable`. */
export async function readRecord(dir: string): Promise<UpClusterFile> {
  const file = join(dir, RECORD)
  if (!existsSync(file)) {
    throw new ClusterRecordError(
      'missing',
      `there is no cluster in ${dir}: start one with keelson up`,
    )
  }
  try {
    return asRecord(JSON.parse(await readFile(file, 'utf8')))
  } catch (cause) {
    throw new ClusterRecordError(
      'unreadable',
      `${file} is not a valid cluster record: restore it, or choose another --data-dir`,
      { cause },
    )
  }
}

/** Throws if the value is not a valid record. */
function asRecord(value: unknown): UpClusterFile {
  const record = value as UpClusterFile
  const { members } = record
  if (!Array.isArray(members) || members.length === 0) throw new Error('no members')
  for (const { name, pid, client, peer, metrics } of members) {
    // A wipe removes the directories of these names.
    const named = /^m\d+$/.test(name)
    const located = [client, peer, metrics].every((url) => URL.canParse(url))
    if (!named || !located || !Number.isInteger(pid)) throw new Error('not a member')
  }
  return record
}

/** Throws `notDirectory` if a file is in the way, and `unwritable`. */
async function makeWritableDirectory(path: string): Promise<void> {
  let existing = path
  while (!existsSync(existing)) existing = dirname(existing)
  if (!(await stat(existing)).isDirectory()) {
    throw new ClusterRecordError('notDirectory', `${existing} is a file, not a directory`)
  }
  try {
    makeFolderNow(path)
    await access(path, constants.R_OK | constants.W_OK | constants.X_OK)
  } catch (cause) {
    const [, reason = errorText(cause)] =
      getSystemErrorMap().get((cause as NodeJS.ErrnoException).errno ?? 0) ?? []
    const verb = existing === path ? 'write to' : 'create'
    const message = `cannot ${verb} the data directory ${path} (${reason}): choose another --data-dir`
    throw new ClusterRecordError('unwritable', message, { cause })
  }
}

/** Undefined if the directory holds no cluster yet. */
async function recordedMembers(root: string): Promise<readonly UpClusterFileMember[] | undefined> {
  try {
    return (await readRecord(root)).members
  } catch (error) {
    const missing = error instanceof ClusterRecordError && error.code === 'missing'
    if (!missing) throw error
  }
  // New members beside that one would look like a store that has lost its keys.
  if (existsSync(join(root, 'member'))) {
    throw new ClusterRecordError(
      'orphaned',
      `${root} holds one member of keelson server: run keelson server --data-dir ${root}, or ` +
        'choose another --data-dir',
    )
  }
  const orphans = (await readdir(root)).filter((name) => existsSync(join(root, name, 'member')))
  if (orphans.length === 0) return undefined
  throw new ClusterRecordError(
    'orphaned',
    `${root} holds data of ${orphans.join(', ')} but no ${RECORD}, which lists the ` +
      'ports: restore that file, or choose another --data-dir',
  )
}

async function planMembers(options: ProcessClusterOptions): Promise<UpClusterFileMember[]> {
  const taken = new Set<number>()
  const port = async (preferred?: number): Promise<number> => {
    for (;;) {
      const found = await freePort(taken.has(preferred ?? 0) ? 0 : preferred)
      if (taken.has(found)) continue
      taken.add(found)
      return found
    }
  }
  const records: UpClusterFileMember[] = []
  for (let at = 0; at < options.members; at++) {
    const url = async (preferred?: number): Promise<string> =>
      `http://127.0.0.1:${await port(preferred)}`
    const name = `m${at + 1}`
    const wanted = options.clientPorts?.[at]
    const client = await url(wanted)
    if (wanted !== undefined && !client.endsWith(`:${wanted}`)) {
      options.onPortTaken?.(`port ${wanted} is in use; ${name} serves clients at ${client} instead`)
    }
    records.push({ name, pid: 0, client, peer: await url(), metrics: await url() })
  }
  return records
}
