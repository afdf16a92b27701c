import type { Container, Pod } from '../../api/generated/core.ts'
import type { CriClient } from '../cri/cri-client.ts'
import type { ContainerRun } from '../runtime/runtime.ts'

/** What the agent's HTTPS server reads from the agent and its runtime. */
export interface AgentApiSources {
  readonly cri: Pick<CriClient, 'call'>
  /** A pod that is bound to this node. */
  readonly podOf: (namespace: string, name: string) => Pod | undefined
  readonly pods: () => readonly Pod[]
  readonly runsOf: (podUid: string) => Promise<readonly ContainerRun[]>
  readonly logPathOf: (runId: string) => Promise<string | undefined> | string | undefined
  /** What is kept of a deleted pod's log. */
  readonly lastLogOf?: (podUid: string, container: string) => Promise<string | undefined>
  /** Reports the uid of each pod whose runs change, until the signal aborts. Called once. */
  readonly onChange: (listener: (podUid: string) => void, signal: AbortSignal) => void
}

/** The document at a path such as `stats/summary`. Rejects with `HttpError` if there is none. */
export type KubeletStatsHandler = (
  path: string,
  query: URLSearchParams,
) => Promise<{ readonly type: string; readonly text: string }>

/** A refused request. The client gets the message as plain text, as from a kubelet. */
export class HttpError extends Error {
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

/** The runs of a container that have started, newest first. */
export function startedRuns(
  runs: readonly ContainerRun[],
  container: string,
): readonly ContainerRun[] {
  return runs
    .filter(({ name, state }) => name === container && state !== 'created')
    .toSorted((a, b) => b.attempt - a.attempt)
}

/** The init, regular and ephemeral containers of a pod. */
export function allContainers({ spec }: Pod): readonly Pick<Container, 'name' | 'tty'>[] {
  return [...(spec.initContainers ?? []), ...spec.containers, ...(spec.ephemeralContainers ?? [])]
}
