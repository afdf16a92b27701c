import { aborted } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { CtlError } from './ctl-error.ts'
import { withoutDeadline } from './first-call.ts'
import type { CommandContext } from './command-context.ts'

/** A lease that is being kept alive, as `lock` and `elect` use it. */
export interface CtlKeptAliveLease {
  readonly client: Client
  readonly lease: bigint
  /** Aborts when the user interrupts the command or the lease is lost. */
  readonly signal: AbortSignal
  /** Aborts when the lease is lost. */
  readonly lost: AbortSignal
  /** Resolves on interruption. Rejects with `session expired` if the lease is lost. */
  readonly ended: Promise<void>
}

/** Runs `use` with a new lease of `ttl` seconds, and revokes the lease afterwards. */
export async function withLease(
  ctl: CommandContext,
  ttl: number,
  use: (session: CtlKeptAliveLease) => Promise<void>,
): Promise<void> {
  const interruption = ctl.io.interruption()
  const client = await ctl.client()
  const grant = withoutDeadline(ctl, (wait) =>
    client.lease.grant(ttl, { ...wait, signal: interruption }),
  )
  const { id: lease } = await grant.catch((error: unknown) => {
    throw canceled(error, interruption)
  })
  const over = new AbortController()
  const keeper = client.lease.keepAlive(lease)
  const lost = keeper.ended.then(() => over.abort())
  // `interruption` may have aborted before the lease was granted.
  const signal = AbortSignal.any([interruption, over.signal])
  const ended = aborted(signal).catch(() => {
    if (!interruption.aborted) throw new CtlError('failed', 'session expired')
  })
  ended.catch(() => undefined)
  try {
    await use({ client, lease, signal, lost: over.signal, ended })
  } catch (error) {
    throw canceled(error, interruption)
  } finally {
    keeper.stop()
    await lost
    await client.lease.revoke(lease).catch(() => undefined)
  }
}

/** Maps an error caused by an interruption to etcdctl's `context canceled`. */
function canceled(error: unknown, { aborted }: AbortSignal): unknown {
  if (error instanceof CtlError || !aborted) return error
  return new CtlError('failed', 'context canceled', { cause: error })
}
