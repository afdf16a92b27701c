import { randomInt } from 'node:crypto'
import { createStateMachine, type StateMachine } from '../../state/apply/index.ts'
import { assert, DiskError, type Clock, type MemberDataDisk } from '../../../base/index.ts'
import { RECORD_PREFIX, type MvccStoreOptions } from '../../state/mvcc/index.ts'
import type { SnapshotMeta } from '../../raft/core/index.ts'
import { DAMAGE_ADVICE } from '../../raft/log/index.ts'
import { readMirrored, readChecksummed, writeMirrored } from './checksummed-file.ts'
import { openStateStore, type ChecksummedStore } from './checksummed-store.ts'
import { BatchingBackend } from './batching-backend.ts'

/** The steps of the key index between two turns of the event loop. */
const SLICE_STEPS = 2

/** The file that names the current state store. */
export const CURRENT = 'CURRENT'
/** The store of a state that was not received from a peer. */
export const FIRST_STATE = 'state-1'

/** The state machine and its store. */
export interface OpenedStateMachine {
  /** The store's path, relative to the member's disk. */
  readonly path: string
  /** The index at which a peer sent it; 0 for the state that the member was founded with. */
  readonly receivedAt: number
  readonly store: ChecksummedStore
  readonly backend: BatchingBackend
  readonly machine: StateMachine
}

/**
 * Opens the current state and loads all records into the state machine's indexes, measuring the
 * usage of `prefixes`. A missing state is created, unless the member `hasRun`: then it throws a
 * `damaged` DiskError.
 */
export async function openState(
  disk: MemberDataDisk,
  prefixes: readonly string[],
  hasRun: boolean,
): Promise<OpenedStateMachine> {
  const { path, receivedAt } = await readCurrent(disk)
  // Another state shows that `CURRENT` is lost, and that state must not be taken for a leftover.
  const hasAny = hasRun || (await disk.list('')).some((name) => name.startsWith('state-'))
  if (hasAny && !(await disk.exists(path))) {
    throw new DiskError('damaged', `the state in member/${path} is gone; ${DAMAGE_ADVICE}`)
  }
  await removeOthers(disk, path)
  return loadState(disk, path, receivedAt, prefixes)
}

/** Which store is the member's state, and the index at which it was received. */
export async function readCurrent(
  disk: MemberDataDisk,
): Promise<Pick<OpenedStateMachine, 'path' | 'receivedAt'>> {
  return parseCurrent(await readMirrored(disk, CURRENT))
}

function parseCurrent(line = FIRST_STATE): Pick<OpenedStateMachine, 'path' | 'receivedAt'> {
  const [path = FIRST_STATE, index = '0'] = line.split(' ')
  return { path, receivedAt: Number(index) }
}

/** Loads the store at `path` into a new state machine. Closes the store if loading fails. */
export async function loadState(
  disk: MemberDataDisk,
  path: string,
  receivedAt: number,
  prefixes: readonly string[] = [],
  limits: Partial<Pick<MvccStoreOptions, 'txnKeysMax'>> = {},
): Promise<OpenedStateMachine> {
  const loader = new StateLoader({ prefixes, ...limits })
  const store = await openStateStore(disk, path, (key, value) => loader.add(key, value))
  try {
    return loader.finish(store, path, receivedAt)
  } catch (error) {
    await store.close()
    throw error
  }
}

/** Builds a state machine from the records of its store. It throws `damaged` for a bad one. */
export class StateLoader {
  readonly #backend = new BatchingBackend()
  readonly #machine: StateMachine

  constructor(options: Partial<MvccStoreOptions>) {
    const store = { ...options, hashSeed: randomInt(2 ** 31) }
    this.#machine = createStateMachine({ backend: this.#backend, store })
  }

  /** The records of the history must come in key order. */
  add(key: Uint8Array, value: Uint8Array): void {
    // The state machine keeps only the locations of history pages, but may retain other values.
    this.#machine.restore(key, key[0] === RECORD_PREFIX ? value : value.slice())
  }

  /** Does the long part of `finish` without blocking a member that runs. */
  async sortInSlices(clock: Pick<Clock, 'defer'>): Promise<void> {
    const steps = this.#machine.store.restoreSteps()
    for (let step = 1; steps.next().done !== true; step++) {
      if (step % SLICE_STEPS === 0) await new Promise<void>((resolve) => clock.defer(resolve))
    }
  }

  /** Call it after the last record. */
  finish(store: ChecksummedStore, path: string, receivedAt: number): OpenedStateMachine {
    this.#machine.finishRestore()
    this.#backend.open(store)
    return { path, receivedAt, store, backend: this.#backend, machine: this.#machine }
  }
}

/** The index, term and configuration of the state, as Raft names a snapshot. */
export function stateMeta({ machine }: OpenedStateMachine): SnapshotMeta {
  return { index: machine.appliedIndex, term: machine.appliedTerm, conf: machine.confState }
}

/** A path no store has had under this directory since it was opened. */
export function nextStatePath(path: string): string {
  return `state-${numberOf(path) + 1}`
}

/**
 * A path numbered above all existing states and the current one. Reusing the path of a missing
 * current state would make a half-written store current.
 */
export async function freeStatePath(disk: MemberDataDisk): Promise<string> {
  const names = (await disk.list('')).filter((name) => name.startsWith('state-'))
  const current = parseCurrent((await readChecksummed(disk, CURRENT))?.line)
  return `state-${Math.max(...[current.path, ...names].map(numberOf)) + 1}`
}

function numberOf(path: string): number {
  const number = Number(/^state-(\d+)$/.exec(path)?.[1])
  assert(Number.isSafeInteger(number), 'a state store is named state-<number>')
  return number
}

/** Makes a received state the one that the next start opens. Atomic and durable. */
export async function makeCurrent(
  disk: MemberDataDisk,
  { path, receivedAt }: Pick<OpenedStateMachine, 'path' | 'receivedAt'>,
): Promise<void> {
  await writeMirrored(disk, CURRENT, `${path} ${receivedAt}`)
}

/** Removes the state stores that a crash left behind. */
async function removeOthers(disk: MemberDataDisk, path: string): Promise<void> {
  for (const name of await disk.list('')) {
    if (name.startsWith('state-') && name !== path) await disk.remove(name)
  }
}
