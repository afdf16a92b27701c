import type { JsonObject } from '../../../../proto/index.ts'
import type {
  MatchResources,
  ValidatingAdmissionPolicyBinding as Binding,
  ValidatingAdmissionPolicy as Policy,
} from '../../../api/generated/admissionregistration.ts'
import type { Kind } from '../../../api/kinds.ts'
import { withMetadata } from '../../../api/metadata.ts'
import { ApiError } from '../../api-error.ts'
import { Configured, isConfiguration } from '../matching/configurations.ts'
import { isSelected, matchedKind, namespaceOf, readNamespace } from '../matching/rules.ts'
import { versioned } from '../matching/versions.ts'
import type { AdmissionPlugin, Attributes, Lookup } from '../plugin.ts'
import { paramResource, POLICIES } from './param-resource.ts'
import { ConfigurationError, selectParams } from './params.ts'
import { Verdict } from './verdict.ts'

const PREFIXES = [POLICIES, 'validatingadmissionpolicybindings/']
/** A policy cannot refuse the reviews by which a client finds out what it may do. */
const REVIEW_GROUPS = new Set(['authentication.k8s.io', 'authorization.k8s.io'])

/** A policy that has bindings. One without has no effect. */
interface BoundPolicy {
  readonly policy: Policy
  readonly bindings: readonly Binding[]
}

const boundPolicies = new Configured(PREFIXES, (policies, all): readonly BoundPolicy[] =>
  (policies as unknown as readonly Policy[]).flatMap((policy) => {
    const isOwn = ({ spec }: Binding): boolean => spec.policyName === policy.metadata.name
    const bindings = (all as unknown as readonly Binding[]).filter(isOwn)
    return bindings.length === 0 ? [] : [{ policy, bindings }]
  }),
)

/** Judges requests by the CEL expressions of ValidatingAdmissionPolicies. */
export const validatingPolicies: AdmissionPlugin = {
  name: 'ValidatingAdmissionPolicy',
  reads: [...PREFIXES, 'namespaces/'],
  isDynamic: true,
  handles: ({ kind }) => !isConfiguration(kind) && !REVIEW_GROUPS.has(kind.group),

  async validate(attributes, lookup) {
    const all = boundPolicies.get(lookup)
    if (all.length === 0) return
    const verdict = new Verdict(attributes)
    for (const bound of all) {
      await applyPolicy(bound, { attributes, lookup, verdict }).catch((error: unknown) => {
        onError(error, bound.policy, undefined, verdict)
      })
    }
    if (verdict.denial !== undefined) throw verdict.denial
  },
}

/** One request on its way through the policies. */
interface Trial {
  readonly attributes: Attributes
  readonly lookup: Lookup
  readonly verdict: Verdict
}

async function applyPolicy({ policy, bindings }: BoundPolicy, trial: Trial): Promise<void> {
  const { attributes, lookup, verdict } = trial
  const { services } = lookup
  const { matchConstraints, paramKind } = policy.spec
  const kind = matchConstraints && (await matchedBy(matchConstraints, trial))
  if (kind === undefined) return
  const resource = paramKind && paramResource(paramKind, services.kinds)
  if (paramKind !== undefined && resource === undefined) {
    const why = `failed to find resource referenced by paramKind: '${kindText(paramKind)}'`
    throw new ConfigurationError(why)
  }
  const applyBinding = async (binding: Binding): Promise<void> => {
    const { matchResources, paramRef } = binding.spec
    if (matchResources !== undefined && !(await matchedBy(matchResources, trial))) return
    const selected =
      resource && paramRef
        ? await selectParams(resource, paramRef, namespaceOf(attributes), lookup)
        : [null]
    const request = await versioned(attributes, kind, services)
    const namespaceObject = await namespaceObjectOf(trial)
    const { judge } = await import('./judge.ts')
    for (const params of selected) {
      const judgment = judge(policy.spec, { request, params, namespaceObject }, services)
      verdict.add(policy.metadata.name, binding, judgment)
      // The cost budget bounds one evaluation, but not how many there are.
      await services.main.registry.turn()
      attributes.origin?.deadline.check()
    }
  }
  for (const binding of bindings) {
    await applyBinding(binding).catch((error: unknown) => onError(error, policy, binding, verdict))
  }
}

/** The version in which a policy or a binding matches the request; undefined if it does not. */
async function matchedBy(match: MatchResources, trial: Trial): Promise<Kind | undefined> {
  const { resourceRules, excludeResourceRules, matchPolicy } = match
  const { attributes, lookup } = trial
  const { kinds } = lookup.services
  if (matchedKind(excludeResourceRules, matchPolicy, attributes, kinds)) return undefined
  const kind =
    resourceRules === undefined
      ? attributes.kind
      : matchedKind(resourceRules, matchPolicy, attributes, kinds)
  return kind && (await isSelected(match, attributes, lookup)) ? kind : undefined
}

async function namespaceObjectOf({ attributes, lookup }: Trial): Promise<JsonObject | null> {
  if (attributes.namespace === '') return null
  const { apiVersion: _, kind: __, ...parts } = await readNamespace(attributes.namespace, lookup)
  return withMetadata(parts, { managedFields: undefined, ownerReferences: undefined })
}

function onError(
  error: unknown,
  { metadata, spec }: Policy,
  binding: Binding | undefined,
  verdict: Verdict,
): void {
  const isOwn = error instanceof ApiError && error.code !== 'Timeout'
  if (!isOwn && !(error instanceof ConfigurationError)) throw error
  if (spec.failurePolicy === 'Ignore') return
  const subject = binding === undefined ? 'policy' : 'binding'
  verdict.deny(metadata.name, binding, `failed to configure ${subject}: ${error.message}`)
}

function kindText({
  apiVersion = '',
  kind = '',
}: NonNullable<Policy['spec']['paramKind']>): string {
  return `${apiVersion.includes('/') ? '' : '/'}${apiVersion}, Kind=${kind}`
}
