import { AuthError, NOBODY, permitRange } from '../../../state/auth/index.ts'
import type { Member } from '../../../member/index.ts'
import type { WatchCreateRequest } from '../../../proto/index.ts'
import { RpcError, type CallContext } from '../../../rpc/index.ts'
import type { Callers } from '../../auth/callers.ts'
import { toRpcError } from '../../status.ts'

const FIRST_KEY = Uint8Array.of(0)

/**
 * Why the caller may not watch these keys, in the words that Go's clients look for in the reply;
 * undefined: he may. Asked anew for each watch of a stream, since a token may be over by then.
 */
export async function watchRefusal(
  member: Pick<Member, 'auth'>,
  callers: Callers,
  call: CallContext,
  { key, rangeEnd }: Pick<WatchCreateRequest, 'key' | 'rangeEnd'>,
): Promise<string | undefined> {
  try {
    const author = (await callers.identify(call)) ?? NOBODY
    // Only now: a received state may have taken the place of the one before.
    permitRange(member.auth, author, { key: key.length > 0 ? key : FIRST_KEY, rangeEnd })
    return undefined
  } catch (error) {
    const told = error instanceof AuthError ? toRpcError(error) : error
    if (!(told instanceof RpcError)) throw error
    return `rpc error: code = ${told.code} desc = ${told.message}`
  }
}
