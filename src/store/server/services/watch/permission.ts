import { AuthError, NOBODY, permitRange } from '../../../state/auth/index.ts'
import type { Caller, Member } from '../../../member/index.ts'
import type { WatchCreateRequest } from '../../../../proto/index.ts'
import { RpcError, type RpcCallContext } from '../../../../rpc/index.ts'
import { AuthenticatedCall } from '../../auth/authorization.ts'
import type { Authenticator } from '../../auth/authenticator.ts'
import { toRpcError } from '../../status.ts'

const FIRST_KEY = Uint8Array.of(0)

/** The caller of a new watch, or why it is refused, in the text that Go clients match. */
export type WatchPermission = { readonly caller: Caller } | { readonly refusal: string }

/** The reason with which a watch is cancelled for an error. */
export function cancelReasonOf({ code, message }: RpcError): string {
  return `rpc error: code = ${code} desc = ${message}`
}

/**
 * Decides whether the caller may watch a range. Checked for each watch of a stream, since the token
 * may have expired.
 */
export async function permitWatch(
  member: Pick<Member, 'auth'>,
  callers: Authenticator,
  call: RpcCallContext,
  { key, rangeEnd }: Pick<WatchCreateRequest, 'key' | 'rangeEnd'>,
): Promise<WatchPermission> {
  try {
    const author = (await callers.identify(call)) ?? NOBODY
    // Read `member.auth` only after the await: a snapshot may have replaced the state.
    permitRange(member.auth, author, { key: key.length > 0 ? key : FIRST_KEY, rangeEnd })
    return { caller: new AuthenticatedCall(call, author) }
  } catch (error) {
    const mapped = error instanceof AuthError ? toRpcError(error) : error
    if (!(mapped instanceof RpcError)) throw error
    return { refusal: cancelReasonOf(mapped) }
  }
}
