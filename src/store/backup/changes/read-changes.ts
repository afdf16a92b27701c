import type { ChainPosition, Change, ChangeBatch } from '../../../proto/index.ts'
import { readIfPresent, type BackupStorage } from '../archive/index.ts'
import { BackupError } from '../../snapshot/errors.ts'
import { faultOfSealed, openChainFile } from './chain-file.ts'
import type { ListedChain } from './chain-list.ts'
import { chainFileText, type ChainFileName } from './names.ts'
import { comparePositions, compareToPoint, pointText } from './position.ts'
import type { BackupPoint, NamedPosition } from './position.ts'

/** S3 answers slowly, and an hour has thousands of small files. */
const FILES_AHEAD = 8

/** Reads a file of a chain; undefined if it is missing. */
export type ChainFileLoader = (folder: BackupStorage, name: string) => Promise<Buffer | undefined>

/** A chain that can be read. */
export interface UnlockedChain extends ListedChain {
  readonly key: Buffer | undefined
}

/** The new changes in one file. */
export interface ReplayedBatch {
  readonly changes: readonly Change[]
  /** The store's compacted revision before the point, if the file tells it; or else 0. */
  readonly compactRevision: number
}

/**
 * Yields each change after the first chain's start once and in order, up to a point. Throws
 * `brokenChain` at a file that it needs and cannot use.
 */
export async function* readChanges(
  chains: readonly UnlockedChain[],
  to: BackupPoint | undefined,
  load: ChainFileLoader = readIfPresent,
): AsyncGenerator<ReplayedBatch, void, void> {
  const [first] = chains
  if (first === undefined) return
  let reached: NamedPosition = first.start
  const lacksPoint = (): boolean => to === undefined || compareToPoint(reached, to) < 0
  const startTimes = new ChainStartTimes(chains)
  for (const chain of chains) {
    if (!startTimes.fits(chain)) throw brokenAt(`${chain.snapshot} is from another store`, reached)
    const files = chain.files.filter((file) => comparePositions(file.to, reached) > 0)
    for await (const { name, bytes } of loadAhead(chain.folder, files, load)) {
      const file = openChainFile(chain.id, name, bytes, chain.key)
      // The file after the point has at most changes of the same millisecond or revision.
      if ('fault' in file && !lacksPoint()) return
      if ('fault' in file) throw brokenAt(`${locate(chain, name)} ${file.fault}`, reached)
      const fresh = changesAfter(file.batch, reached)
      startTimes.note(fresh)
      const end = to === undefined ? -1 : fresh.findIndex((one) => compareToPoint(one, to) > 0)
      if (end >= 0) return yield { changes: fresh.slice(0, end), compactRevision: 0 }
      yield { changes: fresh, compactRevision: file.batch.compactRevision }
      reached = name.to
    }
  }
  const last = chains.at(-1) ?? first
  if (last.stray === undefined || !lacksPoint()) return
  throw brokenAt(await strayFault(last, last.stray, load), last.end)
}

/**
 * Two chains overlap by the changes that were saved while the second one's snapshot was written.
 */
function changesAfter({ changes }: ChangeBatch, reached: NamedPosition): readonly Change[] {
  return changes.filter(({ events, index, revision }) => {
    return events.length > 0 ? revision > reached.revision : index > reached.index
  })
}

/** Yields files in order, and reads the next ones meanwhile. */
export async function* loadAhead(
  folder: BackupStorage,
  files: readonly ChainFileName[],
  load: ChainFileLoader,
): AsyncGenerator<{ readonly name: ChainFileName; readonly bytes: Buffer | undefined }> {
  const loading: Promise<Buffer | undefined>[] = []
  try {
    for (const [at, name] of files.entries()) {
      for (const later of files.slice(at + loading.length, at + FILES_AHEAD)) {
        const bytes = load(folder, chainFileText(later))
        // A failure counts only when its file is reached.
        bytes.catch(() => undefined)
        loading.push(bytes)
      }
      yield { name, bytes: await loading.shift() }
    }
  } finally {
    // A load may write into a folder that the caller removes next.
    await Promise.allSettled(loading)
  }
}

/** Checks that each chain starts in the history of those before it, by the time of its revision. */
class ChainStartTimes {
  /** By revision; 0 while unknown. */
  readonly #times: Map<number, number>

  constructor([first, ...later]: readonly ListedChain[]) {
    this.#times = new Map(later.map(({ start }) => [start.revision, 0]))
    if (first !== undefined) this.#times.set(first.start.revision, first.start.revisionTime)
  }

  note(changes: readonly Change[]): void {
    if (this.#times.size === 1) return
    for (const { events, revision, time } of changes) {
      if (events.length > 0 && this.#times.has(revision)) this.#times.set(revision, time)
    }
  }

  fits({ start }: { readonly start: ChainPosition }): boolean {
    const time = this.#times.get(start.revision) ?? 0
    return time === 0 || start.revisionTime === 0 || time === start.revisionTime
  }
}

/** A file that no other leads to is either foreign, or shows that the one before it is missing. */
export async function strayFault(
  chain: ListedChain,
  stray: ChainFileName,
  load: ChainFileLoader,
): Promise<string> {
  const fault = faultOfSealed(chain.id, stray, await load(chain.folder, chainFileText(stray)))
  if (fault !== undefined) return `${locate(chain, stray)} ${fault}`
  const number = String(stray.number - 1).padStart(6, '0')
  return `${chain.folder.locate(`${number}-*-${stray.parent}`)} is missing`
}

function locate({ folder }: ListedChain, name: ChainFileName): string {
  return folder.locate(chainFileText(name))
}

/** The error for a fault after the state `reached`. */
export function brokenAt(fault: string, reached: NamedPosition): BackupError {
  const last = `the last point that can be restored is ${pointText(reached)}`
  return new BackupError('brokenChain', `${fault}; ${last}`)
}
