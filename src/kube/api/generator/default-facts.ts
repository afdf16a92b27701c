import type { Facts, FieldFacts } from './facts.ts'

/** Defaults that depend on other fields, and are computed in `dependent-defaults.ts` instead. */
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
 * The default of each `type.field`. The facts list defaults per kind and path; this checks that a
 * type has the same defaults wherever it is embedded.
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

/** The `type.field` at a path, named by the type that declares the field. */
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
