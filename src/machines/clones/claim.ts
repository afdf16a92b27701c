// Which of two machines with one certificate is the Node. Pure.
//
// Each boot writes its claim on the Node, and waits for nothing. After a reboot no earlier holder
// is left to object. A holder that still runs takes the claim back, and names the boot that it
// refuses. No clock and no timeout takes part, so a reboot is never taken for a clone.
import { parseRecord } from '../../base/index.ts'

/** The annotation of a Node that holds the {@link NodeOwnerAnnotation} as JSON. */
export const CLAIM = 'keelson.io/machine'

export interface NodeOwnerAnnotation {
  /** Names one boot of one machine. A restart of the service keeps it. */
  readonly boot: string
  readonly ip: string
  /** One more than that of the claim which this boot has found. The lower rank wins. */
  readonly rank: number
  /** The boot that must stand back. */
  readonly refused?: string | undefined
}

/** A machine has a rank once it has seen its own claim on the Node. */
export type NodeOwnerCandidate = Pick<NodeOwnerAnnotation, 'boot' | 'ip'> & {
  readonly rank: number | undefined
}

export type NodeOwnershipStep =
  | { readonly type: 'hold' }
  | { readonly type: 'write'; readonly claim: NodeOwnerAnnotation }
  | { readonly type: 'stand-back'; readonly holderIp: string }

/** Undefined for a text that is no claim. */
export function parseClaim(text: string | undefined): NodeOwnerAnnotation | undefined {
  const found = parseRecord(text ?? '') as Partial<NodeOwnerAnnotation> | undefined
  const isClaim = typeof found?.boot === 'string' && Number.isSafeInteger(found.rank)
  return isClaim ? (found as NodeOwnerAnnotation) : undefined
}

/** What a machine does about the claim on its Node. */
export function claimStep(
  { boot, ip, rank }: NodeOwnerCandidate,
  stored: NodeOwnerAnnotation | undefined,
): NodeOwnershipStep {
  if (stored?.boot === boot) return { type: 'hold' }
  if (rank === undefined) {
    return { type: 'write', claim: { boot, ip, rank: (stored?.rank ?? 0) + 1 } }
  }
  if (stored?.refused === boot) return { type: 'stand-back', holderIp: stored.ip }
  // An earlier claim without a refusal proves no life: a restore or a rewind may have written it.
  const refused = stored !== undefined && stored.rank >= rank ? stored.boot : undefined
  return { type: 'write', claim: { boot, ip, rank, refused } }
}
