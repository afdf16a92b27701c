import {
  aroundStore,
  bytesToLatin1,
  type MemberDataDisk,
  type OrderedKeyValueDb,
  type DiskWrite,
  type MemberNetwork,
} from '../../../base/index.ts'
import { stampPageNumber } from '../../state/mvcc/index.ts'
import type { FailpointName, FailpointRegistry } from './crash-points.ts'

/** The file that names the current state store. Installing a snapshot replaces it. */
const CURRENT = 'CURRENT'
const FIRST_STATE = 'state-1'

/**
 * Patterns that recognize a state batch by its keys, with the failpoints before and after it.
 * Deleted keys are matched with a leading `-`.
 */
const CONTENTS: readonly (readonly [RegExp, FailpointName?, FailpointName?])[] = [
  [/^aconf$/, 'beforeApplyOneConfChange'],
  [
    /^KscheduledCompact/,
    'compactBeforeCommitScheduledCompact',
    'compactAfterCommitScheduledCompact',
  ],
  // History pages are the only 13-byte keys that begin with k.
  [/^(?:j|-k.{12}$)/s, 'compactBeforeCommitBatch', 'compactAfterCommitBatch'],
  [/^KfinishedCompact/, 'compactBeforeSetFinishedCompact', 'compactAfterSetFinishedCompact'],
]

/**
 * Wraps a disk with failpoints around its writes. The member's own code has no failpoints, so they
 * cost nothing unless enabled.
 */
export function pointedDisk(disk: MemberDataDisk, points: FailpointRegistry): MemberDataDisk {
  let current = FIRST_STATE
  return {
    exists: (path) => disk.exists(path),
    list: (path) => disk.list(path),
    remove: (path) => disk.remove(path),
    freeBytes: () => disk.freeBytes(),
    readFile: async (path) => {
      const bytes = await disk.readFile(path)
      if (path === CURRENT && bytes !== undefined) current = nameIn(bytes)
      return bytes
    },
    writeFile: async (path, bytes) => {
      if (path !== CURRENT) return disk.writeFile(path, bytes)
      await points.reach('raftBeforeApplySnap')
      await disk.writeFile(path, bytes)
      current = nameIn(bytes)
      await points.reach('raftAfterApplySnap')
      // etcd opens the received snapshot at this point, and a restart continues from it.
      await points.reach('applyBeforeOpenSnapshot')
    },
    open: async (path, visit) => {
      const store = await disk.open(path, visit)
      const around = (writes: readonly DiskWrite[], sync: boolean) =>
        path === 'log' ? aroundLog(writes) : aroundState(writes, sync, path !== current)
      return pointedStore(store, points, around)
    },
  }
}

/** The failpoints before and after a batch. */
type BatchFailpoints = readonly [readonly FailpointName[], readonly FailpointName[]]

function aroundLog(writes: readonly DiskWrite[]): BatchFailpoints {
  // A batch with deletes releases log entries.
  const releases = writes.some(({ type }) => type === 'del')
  return [
    ['raftBeforeSave'],
    ['raftAfterSave', ...(releases ? ['raftAfterWALRelease' as const] : [])],
  ]
}

function aroundState(
  writes: readonly DiskWrite[],
  sync: boolean,
  isReceived: boolean,
): BatchFailpoints {
  if (isReceived) {
    // A received state is loaded while it is written, so it is open once it is saved.
    return sync
      ? [['raftBeforeSaveSnap'], ['raftAfterSaveSnap', 'applyAfterOpenSnapshot']]
      : [[], []]
  }
  // Each write of a client changes the stamps, whose keys look like those of a compaction's marks.
  const names = writes
    .filter(({ key }) => stampPageNumber(key) === undefined)
    .map(({ key, type }) => `${type === 'del' ? '-' : ''}${bytesToLatin1(key)}`)
  const found = CONTENTS.filter(([head]) => names.some((name) => head.test(name)))
  const isThere = (point: FailpointName | undefined): point is FailpointName => point !== undefined
  return [
    [...found.map(([, before]) => before).filter(isThere), 'beforeCommit'],
    ['afterCommit', ...found.map(([, , after]) => after).filter(isThere)],
  ]
}

function pointedStore(
  store: OrderedKeyValueDb,
  points: FailpointRegistry,
  around: (writes: readonly DiskWrite[], sync: boolean) => BatchFailpoints,
): OrderedKeyValueDb {
  return aroundStore(store, {
    batch: async (writes, options) => {
      const [before, after] = around(writes, options.sync)
      for (const point of before) await points.reach(point)
      await store.batch(writes, options)
      for (const point of after) await points.reach(point)
    },
  })
}

function nameIn(current: Uint8Array): string {
  return new TextDecoder().decode(current).split(' ')[0] ?? FIRST_STATE
}

/** Wraps a network with failpoints before sends. Delayed frames keep their order. */
export function pointedNetwork(
  network: MemberNetwork,
  points: FailpointRegistry,
  leads: () => boolean,
): MemberNetwork {
  return {
    serve: (urls, handler) => network.serve(urls, handler),
    connect: (urls, onState, onFrame) => {
      const link = network.connect(urls, onState, onFrame)
      const post = inTurn((frame: Uint8Array) => link.post(frame))
      return {
        post: (frame) => {
          const point = leads() ? 'raftBeforeLeaderSend' : 'raftBeforeFollowerSend'
          // etcd's Raft loop passes raftBeforeSave on every Ready, so a sleep there also silences
          // an idle leader.
          const pause = points.reach(point) ?? points.reach('raftBeforeSave', false)
          return post(frame, pause) ?? true
        },
        call: (method, body, signal) => link.call(method, body, signal),
        upload: (method, chunks, signal) => link.upload(method, chunks, signal),
        retryNow: () => link.retryNow?.(),
        close: () => link.close(),
      }
    },
  }
}

/** Runs `act` at once, or queues it in call order behind a pause and returns undefined. */
export function inTurn<Item, Result>(
  act: (item: Item) => Result,
): (item: Item, pause: Promise<void> | undefined) => Result | undefined {
  let last: Promise<unknown> | undefined
  return (item, pause) => {
    if (pause === undefined && last === undefined) return act(item)
    const turn = Promise.all([last, pause])
      .then(() => act(item))
      .finally(() => {
        if (last === turn) last = undefined
      })
    last = turn
    return undefined
  }
}
