import { KEEP_ONE_STORE, printable, TWO_STORES, warnEveryMs } from '../../../base/index.ts'
import type { ForeignMember } from '../../raft/transport/index.ts'
import type { MemberDeps } from '../options.ts'

/** Peers probe each other at least three times within this time. */
const REMEMBERED_MS = 15_000

/** Says which members are foreign, and why. */
export function describeForeign(members: readonly ForeignMember[]): string {
  const texts = Array.from(
    Map.groupBy(members, ({ why }) => why),
    ([why, some]) => {
      const urls = printable([...new Set(some.flatMap((member) => member.urls))].join(', '))
      const what = why === 'partedHistory' ? 'another history of this store' : 'another store'
      return `${what} runs at ${urls}`
    },
  )
  return texts.join('; ')
}

/** The members of another store that this member has met lately. */
export class ForeignMembers {
  readonly #deps: Pick<MemberDeps, 'clock' | 'log'>
  readonly #met = new Map<bigint, { readonly member: ForeignMember; readonly at: number }>()
  #loggedAt = -Infinity

  constructor(deps: Pick<MemberDeps, 'clock' | 'log'>) {
    this.#deps = deps
  }

  /** `isGone` says whether a peer has since answered in a member's place, which ends its report. */
  list(
    isGone: (member: ForeignMember, since: number) => boolean = () => false,
  ): readonly ForeignMember[] {
    const now = this.#deps.clock.now()
    for (const [id, { at, member }] of this.#met) {
      if (now - at > REMEMBERED_MS || isGone(member, at)) this.#met.delete(id)
    }
    return Array.from(this.#met.values(), ({ member }) => member)
  }

  note(member: ForeignMember): void {
    const at = this.#deps.clock.now()
    this.#met.set(member.id, { member, at })
    if (at - this.#loggedAt < warnEveryMs) return
    this.#loggedAt = at
    const members = describeForeign(this.list())
    this.#deps.log.error(`${TWO_STORES}, and neither changes the other`, {
      members,
      remedy: KEEP_ONE_STORE,
    })
  }
}
