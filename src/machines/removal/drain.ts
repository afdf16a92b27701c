import { draining } from '../../kube/client/drain.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { realClock } from '../../os/index.ts'

/** Drains a node, or rejects after the timeout. */
export async function drain(
  client: KubeClient,
  name: string,
  timeoutMs: number,
  tell: (progress: string) => void,
): Promise<void> {
  const end = realClock.now() + timeoutMs
  let told = ''
  for await (const state of draining(client, name, realClock)) {
    if (realClock.now() > end) {
      throw new Error(`${state}; ${name} stays cordoned, and --force removes it without a drain`)
    }
    if (state !== told) tell((told = state))
  }
}
