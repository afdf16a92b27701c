// The record of a takeover, by which each of its commands goes on after a power cut.
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { verdictsOf } from '../../kube/health/finding.ts'
import { makeFolder, replaceFile, syncFolder } from '../../os/index.ts'
import { lockMachine, parseFile } from '../layout/machine-dir.ts'
import { ROOT_DIR } from '../../kube/settings/node.ts'
import type { GivenSettingTexts } from '../../base/settings/setting.ts'
import type { TakeoverFolderVolume } from './objects/folder-volumes.ts'
import type { TakeoverSourceMachine, TakeoverServerAddress } from './old-machine.ts'
import type { TakeoverBaseline } from './proof.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** It does not follow `--root-dir`, since the way back takes no flags. */
export const JOURNAL_DIR: string = join(ROOT_DIR, 'takeover')
const FILE = join(JOURNAL_DIR, 'journal.json')
/** The store as Keelson first got it, from which the way back tells what has changed. */
export const FIRST_STORE: string = join(JOURNAL_DIR, 'store.db')

/**
 * A phase is written before its first step, and all of its steps can be repeated.
 * - `stopping`: the old service ends, and its store is copied. It may still run, or run again.
 * - `starting`: the old service is disabled. The volumes move, and Keelson is installed.
 * - `moved`: Keelson has been installed.
 * - `clearing`: Keelson ends, and the volumes move back.
 * - `restarting`: nothing of Keelson runs, and the old service starts.
 */
export type TakeoverPhase = 'stopping' | 'starting' | 'moved' | 'clearing' | 'restarting'

/** What the first server's takeover decides for all machines. */
export interface ClusterWideTakeoverDecisions {
  readonly volumes: readonly TakeoverFolderVolume[]
  /** The workloads that Keelson has replaced, as a baseline names them. */
  readonly replaced: readonly string[]
  /** The range of all pods. */
  readonly pods: string
  /** What a member needs to join, encrypted for the old servers. Only if there are several. */
  readonly bundle?: string
}

export interface TakeoverJournal {
  readonly phase: TakeoverPhase
  /** Names what the takeover sets aside, such as `20270104T120000Z`. */
  readonly stamp: string
  readonly old: TakeoverSourceMachine
  readonly node: string
  /** On one of several servers, all of them. The store of the first is the one that moves. */
  readonly servers: readonly TakeoverServerAddress[]
  /** The flags of `init` or `join`. */
  readonly given: GivenSettingTexts
  /** The names of the volumes that the user wants adopted, beside the provisioned ones. */
  readonly adopted: readonly string[]
  readonly baseline: TakeoverBaseline
  /** It is final from `starting` on. No volume moves before that. */
  readonly handover: ClusterWideTakeoverDecisions
}

/** The server that this one joins. Undefined on the first server and on a worker. */
export function firstServerOf({
  servers: [first],
  node,
}: TakeoverJournal): TakeoverServerAddress | undefined {
  return first?.name === node ? undefined : first
}

/** Whether this machine's store is the one that moves. */
export function isFirstServer(journal: TakeoverJournal): boolean {
  return journal.old.server !== undefined && firstServerOf(journal) === undefined
}

/** The failure of a takeover or a way back that is under way, or was interrupted. */
export function judgeUnfinished({ phase }: TakeoverJournal): HealthFinding | undefined {
  if (phase === 'moved') return undefined
  const isBack = phase === 'clearing' || phase === 'restarting'
  return verdictsOf('layout').failure(
    'TakeoverUnfinished',
    `The ${isBack ? 'way back' : 'takeover'} of this machine has not finished.`,
    isBack
      ? 'run keelson takeover back again'
      : 'run keelson takeover to go on, or keelson takeover back to undo it',
  )
}

/** Undefined unless a takeover has begun, and has not been undone. */
export function readJournal(): Promise<TakeoverJournal | undefined> {
  return parseFile(FILE, (text) => JSON.parse(text) as TakeoverJournal)
}

export async function writeJournal(journal: TakeoverJournal): Promise<TakeoverJournal> {
  await makeFolder(JOURNAL_DIR)
  await replaceFile(FILE, Buffer.from(`${JSON.stringify(journal, null, 2)}\n`))
  return journal
}

export async function removeJournal(): Promise<void> {
  await rm(FILE)
  await syncFolder(JOURNAL_DIR)
  await rm(JOURNAL_DIR, { recursive: true })
}

/** Rejects if another command moves this machine. The lock ends with the process. */
export async function lockJournal(): Promise<void> {
  await lockMachine(JOURNAL_DIR).catch((cause: unknown) => {
    throw new Error('another keelson takeover is running on this machine', { cause })
  })
}
