import type { MemberDataDisk } from '../../../base/index.ts'
import { NOBODY, type SnapshotMeta } from '../../raft/core/index.ts'
import { openRaftLog } from '../../raft/log/index.ts'
import {
  createStateMachine,
  type AppliedPosition,
  type StateMachine,
} from '../../state/apply/index.ts'
import type { MemberSet } from '../../state/membership/index.ts'
import { writeIdentity, type DataDirIdentity } from '../disk/data-dir.ts'
import { BatchingBackend } from '../disk/batching-backend.ts'
import { FIRST_STATE, loadState, stateMeta, type OpenedStateMachine } from '../disk/state.ts'
import { openStateStore } from '../disk/checksummed-store.ts'

/** The identity, membership and log position of a member whose data comes from outside. */
export interface MemberSeed extends MemberSet {
  readonly identity: DataDirIdentity
  readonly position: AppliedPosition
}

/** A state that has only its members, and receives the imported data. */
export interface EmptyState {
  readonly machine: StateMachine
  /**
   * Takes the key history, in key order. All other records are written after it, so that LevelDB
   * has nothing to sort.
   */
  readonly history: BatchingBackend
}

/** The imported state, loaded as at a start and ready to apply entries. */
export type SeededState = Pick<OpenedStateMachine, 'backend' | 'machine'>

/** The source of a seeded member's data. */
export interface MemberSeedSource<Result> {
  populate(state: EmptyState): Promise<Result>
  /** Runs after `populate`. It costs the time and memory of loading the key index. */
  update?(state: SeededState): Promise<void>
}

/**
 * Creates a member on an empty disk from imported data. Its log begins after that data, so a member
 * that joins later receives a snapshot. The identity is written last, when all else is durable.
 */
export async function seedMember<Result>(
  disk: MemberDataDisk,
  seed: MemberSeed,
  source: MemberSeedSource<Result>,
): Promise<Result> {
  // Held open throughout: its lock keeps a second process out.
  const logStore = await disk.open('log')
  try {
    const { result, meta } = await fillState(disk, seed, source)
    const updated = source.update && (await updateState(disk, source))
    const snapshot = updated?.meta ?? meta
    const log = await openRaftLog(logStore, { path: 'log', snapshot: () => undefined })
    const hardState = { term: snapshot.term, vote: NOBODY, commit: snapshot.index }
    await log.append([{ entries: [], hardState, snapshot, replies: [] }])
    await writeIdentity(disk, updated ? partedAt(seed.identity, updated.revision) : seed.identity)
    return result
  } finally {
    await logStore.close()
  }
}

async function fillState<Result>(
  disk: MemberDataDisk,
  seed: MemberSeed,
  source: MemberSeedSource<Result>,
): Promise<{ readonly result: Result; readonly meta: SnapshotMeta }> {
  const store = await openStateStore(disk, FIRST_STATE)
  const backend = new BatchingBackend(store)
  const history = new BatchingBackend(store)
  try {
    const machine = createStateMachine({ backend })
    machine.seed(seed, seed.position)
    const result = await source.populate({ machine, history })
    await history.flush(false)
    await backend.flush(true)
    return { result, meta: { ...seed.position, conf: machine.confState } }
  } finally {
    await backend.close()
  }
}

async function updateState(
  disk: MemberDataDisk,
  source: MemberSeedSource<unknown>,
): Promise<{ readonly meta: SnapshotMeta; readonly revision: number }> {
  // The entries were committed and answered elsewhere, so no limit of Keelson's may refuse them.
  const state = await loadState(disk, FIRST_STATE, 0, [], { txnKeysMax: Infinity })
  try {
    await source.update?.(state)
    await state.backend.flush(true)
    return { meta: stateMeta(state), revision: state.machine.store.revision }
  } finally {
    await state.backend.close()
  }
}

/** The entries of an update are the parent's too, so the two stores part only after them. */
function partedAt(identity: DataDirIdentity, revision: number): DataDirIdentity {
  const { store } = identity
  const ancestors = store?.ancestors.map((one, at) => (at === 0 ? { ...one, revision } : one)) ?? []
  return { ...identity, store: store && { ...store, ancestors } }
}
