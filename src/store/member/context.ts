import type { PeerTransport } from '../raft/transport/index.ts'
import type { MemberIdentity } from './api.ts'
import type { MemberStorage } from './disk/member-storage.ts'
import type { IdentityKeeper } from './identity/identity-keeper.ts'
import type { MemberOptions, MemberDeps } from './options.ts'

/** The environment, settings and open resources that all parts of a running member share. */
export interface MemberContext {
  readonly deps: MemberDeps
  readonly options: MemberOptions
  readonly identity: MemberIdentity
  readonly identityKeeper: IdentityKeeper
  readonly storage: MemberStorage
  readonly transport: PeerTransport
}
