import { aborted } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { CtlError } from './ctl-error.ts'
import { patiently } from './first-call.ts'
import type { Session } from './session.ts'

/** A lease that is kept alive, and what is done with it. */
export interface Tenure {
  readonly client: Client
  readonly lease: bigint
  /** Aborts when the user has had enough, or the lease is lost. */
  readonly signal: AbortSignal
  /** Resolves then; rejects with `session expired` where the lease is lost. */
  readonly ended: Promise<void>
}

/**
 * Runs `use` with a new lease of `ttl` seconds, which ends with it. That the user interrupts it is
 * a good end.
 */
export async function withLease(
  ctl: Session,
  ttl: number,
  use: (tenure: Tenure) => Promise<void>,
): Promise<void> {
  const interruption = ctl.io.interruption()
  const client = await ctl.client()
  const grant = patiently(ctl, (wait) => client.lease.grant(ttl, { ...wait, signal: interruption }))
  const { id: lease } = await grant.catch((error: unknown) => {
    throw canceled(error, interruption)
  })
  const over = new AbortController()
  const keeper = client.lease.keepAlive(lease)
  const lost = keeper.ended.then(() => over.abort())
  // The user may have had enough before there was a lease.
  const signal = AbortSignal.any([interruption, over.signal])
  const ended = aborted(signal).catch(() => {
    if (!interruption.aborted) throw new CtlError('failed', 'session expired')
  })
  ended.catch(() => undefined)
  try {
    await use({ client, lease, signal, ended })
  } catch (error) {
    throw canceled(error, interruption)
  } finally {
    keeper.stop()
    await lost
    await client.lease.revoke(lease).catch(() => undefined)
  }
}

/** What ends the command, in etcdctl's words where the user did. */
function canceled(error: unknown, { aborted }: AbortSignal): unknown {
  if (error instanceof CtlError || !aborted) return error
  return new CtlError('failed', 'context canceled', { cause: error })
}
