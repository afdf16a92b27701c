import type { RequestOptions } from '../../client/index.ts'
import type { CommandContext } from './command-context.ts'

/**
 * Makes the first call of a long-running command without a deadline, as etcdctl does. Prints a
 * warning if the call takes longer than `--command-timeout`.
 */
export async function withoutDeadline<T>(
  ctl: CommandContext,
  call: (options: RequestOptions) => Promise<T>,
): Promise<T> {
  const late = ctl.deps.clock.after(ctl.globals.commandTimeout, () => {
    ctl.io.warn('no member has responded yet; still waiting\n')
    void ctl.explainSilence()
  })
  try {
    return await call({ timeoutMs: Infinity })
  } finally {
    late.cancel()
  }
}
