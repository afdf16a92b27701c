// Fixes for a reference to an object or a key that does not exist.
import { ConfigMap, Secret } from '../../../api/generated/core.ts'
import type { Resource } from '../../../api/objects/resource.ts'
import { referencesOf } from '../../../api/references/index.ts'
import { create, kubectl, noting, toFillIn } from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { someOf, type TracedFinding } from '../finding.ts'
import { keysOf } from '../fields.ts'
import type { PodOwningWorkload } from '../objects/origin.ts'
import { fixOf, type WhyFixCommand } from './kinds.ts'

/** Completes the finding of a missing object or key by what `origin`, which refers to it, needs. */
export function withReferenceFix(
  finding: TracedFinding,
  origin: PodOwningWorkload,
  evidence: DiagnosisClusterView,
): TracedFinding {
  const { code, subject, chain = [] } = finding
  const resource: Resource | undefined = [ConfigMap, Secret].find(
    (one) => one.kind === subject?.kind,
  )
  if (!subject || !resource || !code.endsWith('Missing')) return finding
  const { kind, name, part } = subject
  const { namespace } = origin.metadata
  if (part !== undefined) {
    const keys = keysOf(evidence.ifAllowed(() => evidence.get(resource, { namespace, name })))
    const has = keys.length > 0 ? [`the ${kind} has the keys ${someOf(keys)}`] : []
    return { ...finding, chain: [...chain, ...has] }
  }
  const keys = keysNeeded(origin, kind, name)
  const homes = (evidence.ifAllowed(() => evidence.list(resource)) ?? [])
    .filter(({ metadata }) => metadata.name === name && metadata.namespace !== namespace)
    .map(
      ({ metadata }) =>
        `the namespace ${metadata.namespace} has a ${kind} of that name, which only objects of that namespace can use`,
    )
  return {
    ...finding,
    chain: homes.length === 1 ? [...chain, ...homes] : chain,
    fix: finding.fix && keys.length > 0 ? creation(kind, namespace, name, keys) : finding.fix,
  }
}

function keysNeeded({ object }: PodOwningWorkload, kind: string, name: string): readonly string[] {
  const references = (object ? referencesOf(object) : []).filter(
    (one) => one.kind === kind && one.name === name,
  )
  return [...new Set(references.flatMap(({ keys }) => keys))]
}

/**
 * Creates an object that another refers to. Undefined for a kind whose content cannot be
 * guessed.
 */
export function creation(
  kind: string,
  namespace: string | undefined,
  name: string,
  keys?: readonly string[],
): WhyFixCommand | undefined {
  if (kind === 'ServiceAccount')
    return fixOf('createServiceAccount', kubectl(namespace, 'create', 'serviceaccount', name))
  if (kind === 'PersistentVolumeClaim') {
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    const command = create(namespace, { apiVersion: 'v1', kind, metadata: { name }, spec })
    const note = 'The new claim is empty, requests 1Gi and uses the default StorageClass.'
    return fixOf('createClaim', noting(command, note))
  }
  if (kind !== ConfigMap.kind && kind !== Secret.kind) return undefined
  const type = kind === Secret.kind ? ['secret', 'generic'] : ['configmap']
  const literals = (keys ?? ['KEY']).map((key) => `--from-literal=${key}=VALUE`)
  const blanks = `${keys ? 'each VALUE' : 'KEY and VALUE'} with the data that the program needs`
  const command = toFillIn(kubectl(namespace, 'create', ...type, name, ...literals), blanks)
  return fixOf(kind === Secret.kind ? 'createSecret' : 'createConfigMap', command)
}
