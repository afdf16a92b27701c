import type { Facts, FieldFacts } from './facts.ts'

/** Values that are the moment, or hang on another field: `defaults.ts` knows them. */
const COMPUTED = new Set([
  'io.k8s.api.apps.v1.DeploymentStrategy.rollingUpdate',
  'io.k8s.api.autoscaling.v2.HPAScalingRules.stabilizationWindowSeconds',
  'io.k8s.api.batch.v1.JobSpec.completions',
  'io.k8s.api.batch.v1.JobSpec.parallelism',
  'io.k8s.api.batch.v1.JobSpec.podReplacementPolicy',
  'io.k8s.api.networking.v1.NetworkPolicySpec.policyTypes',
  'io.k8s.api.core.v1.PodSpec.enableServiceLinks',
  'io.k8s.api.core.v1.ServiceSpec.internalTrafficPolicy',
])

/**
 * What a server fills in, by `type.field`. The facts have it by path in each kind; it is the same
 * wherever a type stands, which is held here, so a field needs it once.
 */
export function fieldDefaults(facts: Facts): ReadonlyMap<string, unknown> {
  const found = new Map<string, unknown>()
  for (const { group, version, kind, type } of facts.resources) {
    const name = [group, version, kind].filter((part) => part !== '').join('/')
    const { always, whenParentSet } = facts.serverDefaults[name] ?? {}
    for (const [path, value] of Object.entries({ ...whenParentSet, ...always })) {
      const field = ownerOf(facts, type, path.split('.'))
      if (COMPUTED.has(field) || field.endsWith('.timeAdded')) continue
      const other = found.get(field)
      if (other !== undefined && JSON.stringify(other) !== JSON.stringify(value)) {
        throw new Error(`${field} has two defaults, one of them at ${path} of ${name}`)
      }
      found.set(field, value)
    }
  }
  return found
}

/** `type.field` that a path leads to, where the field is declared. */
function ownerOf(facts: Facts, type: string, path: readonly string[]): string {
  const [step = '', ...rest] = path
  const name = step.replaceAll('[]', '')
  const found = declared(facts, type, name)
  if (found === undefined) throw new Error(`${type} has no field ${name}`)
  if (rest.length === 0) return `${found.owner}.${name}`
  return ownerOf(facts, found.field.type.replace(/^\[\]/, ''), rest)
}

function declared(
  facts: Facts,
  owner: string,
  name: string,
): { readonly owner: string; readonly field: FieldFacts } | undefined {
  const type = facts.types[owner]
  const field = type?.fields?.[name]
  if (field !== undefined) return { owner, field }
  for (const part of type?.inline ?? []) {
    const found = declared(facts, part.type, name)
    if (found !== undefined) return found
  }
  return undefined
}
