import {
  aroundStore,
  bytesToLatin1,
  type Disk,
  type DiskStore,
  type DiskWrite,
  type Network,
} from '../../../base/index.ts'
import type { CrashPoint, CrashPoints } from './crash-points.ts'

/** The file that says which state is current; it is replaced when one was received. */
const CURRENT = 'CURRENT'
const FIRST_STATE = 'state-1'

/**
 * What a batch of the state holds, by the beginnings of its keys with a `-` before those deleted,
 * and the points on its two sides.
 */
const CONTENTS: readonly (readonly [RegExp, CrashPoint?, CrashPoint?])[] = [
  [/^aconf$/, 'beforeApplyOneConfChange'],
  [
    /^KscheduledCompact/,
    'compactBeforeCommitScheduledCompact',
    'compactAfterCommitScheduledCompact',
  ],
  // Of what begins with a k, pages of history alone have 13 bytes.
  [/^(?:j|-k.{12}$)/s, 'compactBeforeCommitBatch', 'compactAfterCommitBatch'],
  [/^KfinishedCompact/, 'compactBeforeSetFinishedCompact', 'compactAfterSetFinishedCompact'],
]

/**
 * A member's disk with points around what it writes. So the member knows nothing of them, and they
 * cost nothing where nobody asks for them.
 */
export function pointedDisk(disk: Disk, points: CrashPoints): Disk {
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
      // Etcd opens what it has received now, and a start goes on from there.
      await points.reach('applyBeforeOpenSnapshot')
    },
    open: async (path, visit) => {
      const isReceived = path !== 'log' && path !== current && (await disk.exists(path))
      const store = await disk.open(path, visit)
      if (isReceived) await points.reach('applyAfterOpenSnapshot')
      const around = (writes: readonly DiskWrite[], sync: boolean) =>
        path === 'log' ? aroundLog(writes) : aroundState(writes, sync, path !== current)
      return pointedStore(store, points, around)
    },
  }
}

/** The points before a batch, and those behind it. */
type Around = readonly [readonly CrashPoint[], readonly CrashPoint[]]

function aroundLog(writes: readonly DiskWrite[]): Around {
  // Entries are forgotten in the batch that comes next.
  const releases = writes.some(({ type }) => type === 'del')
  return [
    ['raftBeforeSave'],
    ['raftAfterSave', ...(releases ? ['raftAfterWALRelease' as const] : [])],
  ]
}

function aroundState(writes: readonly DiskWrite[], sync: boolean, isReceived: boolean): Around {
  if (isReceived) return sync ? [['raftBeforeSaveSnap'], ['raftAfterSaveSnap']] : [[], []]
  const names = writes.map(({ key, type }) => `${type === 'del' ? '-' : ''}${bytesToLatin1(key)}`)
  const found = CONTENTS.filter(([head]) => names.some((name) => head.test(name)))
  const isThere = (point: CrashPoint | undefined): point is CrashPoint => point !== undefined
  return [
    [...found.map(([, before]) => before).filter(isThere), 'beforeCommit'],
    ['afterCommit', ...found.map(([, , after]) => after).filter(isThere)],
  ]
}

function pointedStore(
  store: DiskStore,
  points: CrashPoints,
  around: (writes: readonly DiskWrite[], sync: boolean) => Around,
): DiskStore {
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

/** The same for what it sends to its peers; what waits at a point keeps its place in the order. */
export function pointedNetwork(
  network: Network,
  points: CrashPoints,
  leads: () => boolean,
): Network {
  return {
    serve: (urls, handler) => network.serve(urls, handler),
    connect: (urls, onState, onFrame) => {
      const link = network.connect(urls, onState, onFrame)
      const post = inTurn((frame: Uint8Array) => link.post(frame))
      return {
        post: (frame) => {
          const point = leads() ? 'raftBeforeLeaderSend' : 'raftBeforeFollowerSend'
          // Etcd's raft comes by there each time it has something to do: an idle leader that shall
          // sleep there is heard no more.
          const pause = points.reach(point) ?? points.reach('raftBeforeSave', false)
          return post(frame, pause) ?? true
        },
        call: (method, body, signal) => link.call(method, body, signal),
        upload: (method, chunks, signal) => link.upload(method, chunks, signal),
        close: () => link.close(),
      }
    },
  }
}

/** Does `act` at once, or in the order of the calls while one of them waits: undefined then. */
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
