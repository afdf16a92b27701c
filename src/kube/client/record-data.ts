import { errorText, sleep, ThrottledLog } from '../../base/index.ts'
import { ConfigMap } from '../api/generated/core.ts'
import { hasStatus } from './kube-client.ts'
import type { ClientDeps } from './deps.ts'

const RETRY_MS = 500

/** Merges data into a ConfigMap, which it creates if need be. Retries until the signal aborts. */
export async function recordData(
  { client, clock, log, signal }: ClientDeps,
  what: string,
  metadata: { readonly namespace: string; readonly name: string },
  data: Readonly<Record<string, string>>,
): Promise<void> {
  const warnings = new ThrottledLog(clock, log)
  while (!signal.aborted) {
    try {
      await client.patch(ConfigMap, metadata, { data }).catch((error: unknown) => {
        if (!hasStatus(error, 404)) throw error
        return client.create(ConfigMap, { metadata, data })
      })
      return
    } catch (error) {
      if (hasStatus(error, 409) || signal.aborted) continue
      warnings.warn(`cannot record ${what}; retrying`, { error: errorText(error) })
      await sleep(clock, RETRY_MS, signal).catch(() => undefined)
    }
  }
}
