import type { CtlDialedEndpoint } from '../connection.ts'
import type { CtlIo } from '../io.ts'

/** Writes the hints for an error to stderr. Never rejects: the error itself is what counts. */
export async function printHints(
  io: CtlIo,
  error: unknown,
  dialed: readonly CtlDialedEndpoint[],
): Promise<void> {
  // Loaded late, so that a command that succeeds does not pay for it.
  const { hintsFor } = await import('./index.ts')
  for (const hint of await hintsFor(error, dialed).catch(() => [])) io.warn(`Hint: ${hint}\n`)
}
