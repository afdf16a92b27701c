import {
  errorText,
  latin1ToBytes,
  sleep,
  type Clock,
  type Random,
  timeLimit,
} from '../../base/index.ts'
import type { ClientOperationOutcome } from '../judge/index.ts'
import type { Encodable, PutRequest } from '../../proto/index.ts'
import { RpcError } from '../../rpc/index.ts'
import type { WorkloadContext } from './workload.ts'

/** Just under a whole number, as Go's timeouts are by the time they are sent. */
const TIMEOUT_MS = 49.99

/**
 * The client's deadline passes this much later than it tells the member, which is within the margin
 * that members leave. Without it, delays on a busy machine hide nearly every call that ends early.
 */
const CLIENT_LAG_MS = 5

/** How long after its deadline the client cancels a call that no member has ended. */
const CANCEL_AFTER_MS = 50

/**
 * Sends one put to one member and returns its revision. The member is told `grpcTimeout`, but on
 * the client's side only `signal` ends the call. Rejects with the RpcError of the call's status.
 */
export type SendPut = (
  request: Encodable<PutRequest>,
  grpcTimeout: string,
  signal: AbortSignal,
) => Promise<number>

/**
 * Puts keys with a short deadline until `signal` aborts, and retries as etcd's Go client does:
 * after DeadlineExceeded or Canceled, at the next member, while its own deadline has not passed.
 * Keelson's client never repeats a write, so no other workload notices a member that ends a call
 * too early. Here the judges then find a put that was applied twice.
 */
export async function runDeadlineWriter(
  number: number,
  members: readonly SendPut[],
  random: Random,
  { clock, nextId, recorder, thinkMs, zero }: WorkloadContext,
  signal: AbortSignal,
): Promise<void> {
  let first = random.below(members.length)
  while (!signal.aborted) {
    const id = nextId()
    const operation = { type: 'put', key: `deadline/${id}`, value: `v${id}` } as const
    const request = { key: latin1ToBytes(operation.key), value: latin1ToBytes(operation.value) }
    const invoked = clock.now() - zero
    const outcome = await putWithRetries(request, members, first, clock)
    const returned = clock.now() - zero
    recorder({ client: number, id, operation, invoked, returned, outcome })
    // A member that lets deadlines expire gets the next put at once.
    if (returned - invoked >= TIMEOUT_MS) continue
    first = random.below(members.length)
    await sleep(clock, random.next() * thinkMs)
  }
}

async function putWithRetries(
  request: Encodable<PutRequest>,
  members: readonly SendPut[],
  first: number,
  clock: Clock,
): Promise<ClientOperationOutcome> {
  const deadline = clock.now() + TIMEOUT_MS + CLIENT_LAG_MS
  using cancel = timeLimit(clock, TIMEOUT_MS + CANCEL_AFTER_MS)
  let error = 'context deadline exceeded'
  for (let at = first; ; at++) {
    const send = members[at % members.length]
    const leftMicroseconds = Math.ceil(Math.min(deadline - clock.now(), TIMEOUT_MS) * 1000)
    if (send === undefined || leftMicroseconds <= 0) break
    try {
      const revision = await send(request, `${leftMicroseconds}u`, cancel.signal)
      return { type: 'ok', revision, succeeded: true, deleted: 0, kvs: undefined }
    } catch (cause) {
      if (!(cause instanceof RpcError)) throw cause
      error = errorText(cause)
      if (cause.code !== 'DeadlineExceeded' && cause.code !== 'Canceled') break
    }
  }
  return { type: 'unknown', error }
}
