import { CompactedError } from './error.ts'
import type { KeyCalls } from './key-calls.ts'
import type { Bytes } from './keys.ts'

/**
 * Resolves with true once `key`, which existed at `revision`, is deleted. Resolves with false if
 * that cannot be told, because the history is compacted, `signal` aborted or the client was closed.
 */
export async function waitForDelete(
  keys: Pick<KeyCalls, 'watch'>,
  key: Bytes,
  revision: number,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  try {
    const watch = keys.watch(key, { startRevision: revision + 1, withoutPuts: true, signal })
    for await (const message of watch) if (message.type === 'events') return true
  } catch (error) {
    if (!(error instanceof CompactedError)) throw error
  }
  return false
}
