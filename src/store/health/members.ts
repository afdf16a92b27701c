// The members of the store, as one of them knows them even without a quorum.
import { errorText } from '../../base/index.ts'
import type { Client, MemberInfo } from '../../client/index.ts'
import { NEVER_STARTED, type MemberStatusResult } from './quorum.ts'

/** A member that has never started has no name, and goes by its address. */
export function nameOf(member: MemberInfo): string {
  return member.name || addressOf(member)
}

export function addressOf({ peerUrls: [url] }: MemberInfo): string {
  return url === undefined ? '' : new URL(url).hostname
}

/** An embedded member without a `clientUrl` advertises a socket at which nothing listens. */
export function hasClientPort(endpoint: string): boolean {
  return !endpoint.startsWith('unix:embedded-')
}

/** Whether a linearizable read is answered. */
export function hasQuorum(store: Client): Promise<boolean> {
  return store.members().then(Boolean, () => false)
}

/** A member's status, or the reason why it gives none. */
export function askMember(store: Client, member: MemberInfo): Promise<MemberStatusResult> {
  const [endpoint = ''] = member.clientUrls
  const known = { id: member.id, name: nameOf(member), endpoint, isLearner: member.isLearner }
  if (endpoint === '') return Promise.resolve({ ...known, error: NEVER_STARTED })
  if (!hasClientPort(endpoint)) return Promise.resolve({ ...known, error: 'it has no client port' })
  return store.status(endpoint).then(
    (status) => ({ ...known, status }),
    (error: unknown) => ({ ...known, error: errorText(error) }),
  )
}
