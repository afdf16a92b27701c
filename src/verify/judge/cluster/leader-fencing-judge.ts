import type { Lease } from '../../../kube/api/generated/coordination.ts'
import type { KubeInvariantCheck } from './check.ts'
import type { ObservedObjectWrite } from './kube-object-history.ts'

/** A write that a leader's component was told is stored. The store does not show who wrote. */
export interface LeaderElectedWrite {
  readonly lease: string
  readonly holder: string
  readonly revision: number
}

const LEASES = 'leases/kube-system/'

/** Judges whether each write of a leader was stored while that leader held its Lease. */
export class LeaderFencingJudge {
  readonly #holders: LeaderElectedWrite[] = []
  /** The writes whose revision the store's changes have not reached. */
  #early: LeaderElectedWrite[] = []

  note(write: LeaderElectedWrite): void {
    this.#early.push(write)
  }

  /** Takes every change of the store, in order. */
  *see({ path, revision, object }: ObservedObjectWrite): Iterable<KubeInvariantCheck> {
    if (path.startsWith(LEASES)) {
      const lease = path.slice(LEASES.length)
      const holder = (object as Lease | undefined)?.spec.holderIdentity ?? ''
      if (holder !== this.#holderAt(lease, revision))
        this.#holders.push({ lease, holder, revision })
    }
    const due = this.#early.filter((write) => write.revision <= revision)
    this.#early = this.#early.filter((write) => write.revision > revision)
    for (const { lease, holder, revision: at } of due) {
      const actual = this.#holderAt(lease, at)
      const text = `${holder} wrote revision ${at}, when ${actual || 'no process'} held ${lease}`
      yield { rule: 'fence', holds: actual === holder, text, objects: [] }
    }
  }

  #holderAt(lease: string, revision: number): string | undefined {
    return this.#holders.findLast((one) => one.lease === lease && one.revision <= revision)?.holder
  }
}
