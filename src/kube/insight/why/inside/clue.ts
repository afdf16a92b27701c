import { ConfigMap, Secret } from '../../../api/generated/core.ts'
import type { PodObservations } from '../../../api/observations.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { keysOf } from '../fields.ts'
import type { ContainerUnderDiagnosis } from '../objects/origin.ts'

/** What a container has said, and what its node has seen. */
export interface ContainerFailureEvidence extends ContainerUnderDiagnosis {
  readonly log: readonly string[]
  /** The lines worth a look, the weightiest first. */
  readonly lines: readonly string[]
  readonly seen: PodObservations | undefined
  readonly evidence: DiagnosisClusterView
}

/** A container's variables. One that comes from a Secret or a field has no value here. */
export function variablesOf({
  pod,
  container,
  evidence,
}: Pick<ContainerFailureEvidence, 'pod' | 'container' | 'evidence'>): ReadonlyMap<
  string,
  string | undefined
> {
  const { namespace } = pod.metadata
  const dataOf = (name = ''): Readonly<Record<string, string>> =>
    evidence.ifAllowed(() => evidence.get(ConfigMap, { namespace, name })?.data) ?? {}
  const { env = [], envFrom = [] } = container
  const secretKeys = (name = ''): readonly string[] =>
    keysOf(evidence.ifAllowed(() => evidence.get(Secret, { namespace, name })))
  return new Map([
    ...envFrom.flatMap(({ secretRef, prefix = '' }) =>
      secretKeys(secretRef?.name).map((key) => [prefix + key, undefined] as const),
    ),
    ...envFrom.flatMap(({ configMapRef, prefix = '' }) =>
      Object.entries(dataOf(configMapRef?.name)).map(
        ([key, value]) => [prefix + key, value] as const,
      ),
    ),
    ...env.map(({ name, value = '', valueFrom }) => {
      const source = valueFrom?.configMapKeyRef
      return [name, valueFrom ? source && dataOf(source.name)[source.key] : value] as const
    }),
  ])
}
