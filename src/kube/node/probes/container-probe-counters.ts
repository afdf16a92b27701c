import type { Pod } from '../../api/generated/core.ts'
import type { PrometheusMetric } from '../../api/prometheus.ts'
import type { ContainerProbeKind } from '../runtime/runtime.ts'

/** The kubelet's names of the probes, in events and metrics. */
export const PROBE_TITLES = {
  startup: 'Startup',
  liveness: 'Liveness',
  readiness: 'Readiness',
} as const

interface ProbeResultCount {
  readonly labels: Readonly<Record<'container' | 'probe_type' | 'result', string>>
  value: number
}

/** Counts the results of probes for as long as their pod exists, over restarts of containers. */
export class ContainerProbeCounters {
  readonly #pods = new Map<string, Map<string, ProbeResultCount>>()

  note(podUid: string, container: string, kind: ContainerProbeKind, didPass: boolean): void {
    const counts = this.#pods.get(podUid) ?? new Map<string, ProbeResultCount>()
    const result = didPass ? 'successful' : 'failed'
    const key = `${container} ${kind} ${result}`
    const count = counts.get(key) ?? {
      labels: { container, probe_type: PROBE_TITLES[kind], result },
      value: 0,
    }
    count.value += 1
    this.#pods.set(podUid, counts.set(key, count))
  }

  forget(podUid: string): void {
    this.#pods.delete(podUid)
  }

  /** The kubelet's `/metrics/probes`. */
  metrics(pods: readonly Pod[]): readonly PrometheusMetric[] {
    const series = pods.flatMap(({ metadata: { namespace, name, uid } }) =>
      [...(this.#pods.get(uid)?.values() ?? [])].map(({ labels, value }) => {
        return { labels: { ...labels, namespace, pod: name, pod_uid: uid }, value }
      }),
    )
    return [{ name: 'prober_probe_total', help: 'Number of probes, by result.', series }]
  }
}
