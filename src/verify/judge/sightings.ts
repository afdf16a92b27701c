import type { RevisionSeen } from './index.ts'

/** The revisions that members were found at, whenever one had changed. */
export class Sightings {
  readonly seen: RevisionSeen[] = []
  readonly #newest = new Map<string, number>()

  /** `life` names a member from one start to its end: the next may begin further back. */
  see(what: 'the store' | 'auth', life: string, revision: number, atMs: number): void {
    const observer = `${what} of ${life}`
    if (this.#newest.get(observer) === revision) return
    this.#newest.set(observer, revision)
    this.seen.push({ observer, revision, atMs })
  }
}
