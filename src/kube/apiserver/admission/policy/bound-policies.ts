import type { JsonObject } from '../../../../proto/index.ts'
import type {
  MatchResources,
  MutatingAdmissionPolicyBindingSpec,
  MutatingAdmissionPolicySpec,
  ParamKind,
} from '../../../api/generated/admissionregistration.ts'
import type { ApiKind } from '../../../api/kinds.ts'
import { withMetadata } from '../../../api/metadata.ts'
import { ApiError } from '../../api-error.ts'
import { CachedAdmissionConfig, isConfiguration } from '../matching/cached-admission-config.ts'
import { isSelected, matchedKind, namespaceOf, readNamespace } from '../matching/rules.ts'
import type { AdmissionAttributes, AdmissionObjectReader } from '../plugin.ts'
import { paramResource } from './param-resource.ts'
import { ConfigurationError, selectParams } from './params.ts'

/** A policy cannot touch the reviews by which a client finds out what it may do. */
const REVIEW_GROUPS = new Set(['authentication.k8s.io', 'authorization.k8s.io'])

/** What validating and mutating policies have in common. */
interface AnyAdmissionPolicy {
  readonly metadata: { readonly name: string }
  readonly spec: Pick<
    MutatingAdmissionPolicySpec,
    'matchConstraints' | 'paramKind' | 'failurePolicy'
  >
}

/** What their bindings have in common. */
interface AnyAdmissionPolicyBinding {
  readonly metadata: { readonly name: string }
  readonly spec: MutatingAdmissionPolicyBindingSpec
}

/** A policy that has bindings. One without has no effect. */
export interface BoundAdmissionPolicy<Policy, Binding> {
  readonly policy: Policy
  readonly bindings: readonly Binding[]
}

/** A policy and one of its bindings that both match a request. */
export interface AdmissionPolicyMatch<Policy, Binding> {
  readonly policy: Policy
  readonly binding: Binding
  /** The version in which the policy sees the request. */
  readonly kind: ApiKind
  /** The policy is evaluated once with each. */
  readonly params: readonly (JsonObject | null)[]
}

/** What is done with the policies of one request. */
export interface AdmissionPolicyVisitor<Policy, Binding> {
  visit(match: AdmissionPolicyMatch<Policy, Binding>): Promise<void> | void
  /** A policy or a binding cannot be applied, and the failure policy is `Fail`. */
  fail(policy: Policy, binding: Binding | undefined, why: string): void
}

/** Whether policies see a request at all. */
export function isSeenByPolicies({ kind }: AdmissionAttributes): boolean {
  return !isConfiguration(kind) && !REVIEW_GROUPS.has(kind.group)
}

/** Joins the policies below the first prefix with their bindings below the second. */
export function boundPolicies<
  Policy extends AnyAdmissionPolicy,
  Binding extends AnyAdmissionPolicyBinding,
>(
  prefixes: readonly string[],
): CachedAdmissionConfig<readonly BoundAdmissionPolicy<Policy, Binding>[]> {
  return new CachedAdmissionConfig(prefixes, (policies, all) =>
    (policies as unknown as readonly Policy[]).flatMap((policy) => {
      const isOwn = ({ spec }: Binding): boolean => spec.policyName === policy.metadata.name
      const bindings = (all as unknown as readonly Binding[]).filter(isOwn)
      return bindings.length === 0 ? [] : [{ policy, bindings }]
    }),
  )
}

/** Visits the matches of a request, by the names of the policies and then of the bindings. */
export async function visitMatches<
  Policy extends AnyAdmissionPolicy,
  Binding extends AnyAdmissionPolicyBinding,
>(
  all: readonly BoundAdmissionPolicy<Policy, Binding>[],
  attributes: AdmissionAttributes,
  lookup: AdmissionObjectReader,
  visitor: AdmissionPolicyVisitor<Policy, Binding>,
): Promise<void> {
  const onError = (policy: Policy, binding?: Binding) => (error: unknown) => {
    const isOwn = error instanceof ApiError && error.code !== 'Timeout'
    if (!isOwn && !(error instanceof ConfigurationError)) throw error
    if (policy.spec.failurePolicy === 'Ignore') return
    const subject = binding === undefined ? 'policy' : 'binding'
    visitor.fail(policy, binding, `failed to configure ${subject}: ${error.message}`)
  }
  const visitPolicy = async ({
    policy,
    bindings,
  }: BoundAdmissionPolicy<Policy, Binding>): Promise<void> => {
    const { matchConstraints, paramKind } = policy.spec
    const kind = matchConstraints && (await matchedBy(matchConstraints, attributes, lookup))
    if (kind === undefined) return
    const resource = paramKind && paramResource(paramKind, lookup.services.kinds)
    if (paramKind !== undefined && resource === undefined) {
      const why = `failed to find resource referenced by paramKind: '${kindText(paramKind)}'`
      throw new ConfigurationError(why)
    }
    const visitBinding = async (binding: Binding): Promise<void> => {
      const { matchResources, paramRef } = binding.spec
      if (matchResources && !(await matchedBy(matchResources, attributes, lookup))) return
      const params =
        resource && paramRef
          ? await selectParams(resource, paramRef, namespaceOf(attributes), lookup)
          : [null]
      await visitor.visit({ policy, binding, kind, params })
    }
    for (const binding of bindings) await visitBinding(binding).catch(onError(policy, binding))
  }
  for (const bound of all) await visitPolicy(bound).catch(onError(bound.policy))
}

/** The value of `namespaceObject`. Rejects with a 404 if the namespace does not exist. */
export async function namespaceObjectOf(
  { namespace }: AdmissionAttributes,
  lookup: AdmissionObjectReader,
): Promise<JsonObject | null> {
  if (namespace === '') return null
  const { apiVersion: _, kind: __, ...parts } = await readNamespace(namespace, lookup)
  return withMetadata(parts, { managedFields: undefined, ownerReferences: undefined })
}

/** Lets other work run. The cost budget bounds one evaluation, but not how many there are. */
export async function pause(
  { origin }: AdmissionAttributes,
  { services }: AdmissionObjectReader,
): Promise<void> {
  await services.main.registry.turn()
  origin?.deadline.check()
}

/** The version in which a policy or a binding matches the request; undefined if it does not. */
async function matchedBy(
  match: MatchResources,
  attributes: AdmissionAttributes,
  lookup: AdmissionObjectReader,
): Promise<ApiKind | undefined> {
  const { resourceRules, excludeResourceRules, matchPolicy } = match
  const { kinds } = lookup.services
  if (matchedKind(excludeResourceRules, matchPolicy, attributes, kinds)) return undefined
  const kind =
    resourceRules === undefined
      ? attributes.kind
      : matchedKind(resourceRules, matchPolicy, attributes, kinds)
  return kind && (await isSelected(match, attributes, lookup)) ? kind : undefined
}

function kindText({ apiVersion = '', kind = '' }: ParamKind): string {
  return `${apiVersion.includes('/') ? '' : '/'}${apiVersion}, Kind=${kind}`
}
