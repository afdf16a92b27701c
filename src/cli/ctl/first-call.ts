import type { RequestOptions } from '../../client/index.ts'
import type { Session } from './session.ts'

/**
 * Makes the first call of a command that goes on until it is ended: a member will answer, however
 * late (etcdctl). The user hears that it is waited for.
 */
export async function patiently<T>(
  { globals, io, world }: Session,
  call: (options: RequestOptions) => Promise<T>,
): Promise<T> {
  const late = world.clock.after(globals.commandTimeout, () => io.warn('no member answers yet\n'))
  try {
    return await call({ timeoutMs: Infinity })
  } finally {
    late.cancel()
  }
}
