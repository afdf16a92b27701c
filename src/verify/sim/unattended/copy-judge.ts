import { bytesToLatin1, EMPTY_BYTES } from '../../../base/index.ts'
import type { SimPlace, SimSite } from './sim-site.ts'

const MARK = /<write [a-z]+-\d+>/g

/** The value of a write, by which its copies can be found in any file. */
export function markOf(site: string, number: number): string {
  return `<write ${site}-${number}>`
}

/** The marks of the writes that some bytes hold. */
export function marksIn(bytes: Uint8Array): readonly string[] {
  return bytesToLatin1(bytes).match(MARK) ?? []
}

/**
 * Checks that only faults destroy the last copy of an acknowledged write, and Keelson never does.
 * It searches all disks and backups for the bytes of each write, and knows nothing of identities.
 *
 * After a fault, a write that is left only in a log is excused: its member cannot know that the
 * entry was committed, and Raft must be free to replace such entries. So is a write in a snapshot
 * that a member was still receiving, which it cannot know to be whole.
 */
export class CopyJudge {
  readonly violations: string[] = []
  readonly sites: SimSite[] = []
  readonly places: SimPlace[] = []
  #owed = new Set<string>()
  /** Backup files never change, so each is searched once. */
  readonly #searched = new WeakMap<Uint8Array, readonly string[]>()

  acknowledged(mark: string): void {
    this.#owed.add(mark)
  }

  /** Runs a fault that may destroy data. */
  around(fault: () => void): void {
    this.check()
    fault()
    this.#owed = this.#owed.intersection(this.#copies(isSettled))
  }

  check(): void {
    const lost = this.#owed.difference(this.#copies(() => true))
    if (lost.size === 0) return
    this.violations.push(`Keelson has deleted the last copy of ${[...lost].slice(0, 3).join(' ')}`)
    this.#owed = this.#owed.difference(lost)
  }

  #copies(counts: (storePath: string, current: string) => boolean): ReadonlySet<string> {
    const found = new Set<string>()
    const search = (bytes: Uint8Array): void => {
      const marks = this.#searched.getOrInsertComputed(bytes, () => marksIn(bytes))
      for (const mark of marks) found.add(mark)
    }
    for (const { files } of this.places) files.values().forEach(search)
    for (const { process } of this.sites.flatMap(({ machines }) => machines)) {
      const { files, stores } = process.disk.image()
      const current = /state-\d+/.exec(bytesToLatin1(files.get('CURRENT') ?? EMPTY_BYTES))?.[0]
      for (const [path, { records, valueFiles }] of stores) {
        if (!counts(path, current ?? 'state-1')) continue
        for (const [, value] of records) search(value)
        for (const appends of valueFiles.values()) appends.forEach(search)
      }
    }
    return found
  }
}

/** Whether a store is a member's `current` state, or one that it has set aside. */
function isSettled(path: string, current: string): boolean {
  return !path.endsWith('log') && (!path.startsWith('state-') || path === current)
}
