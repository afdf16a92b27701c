import type { JsonObject } from '../../../../proto/index.ts'
import { clientProblems, REVIEW_VERSIONS } from '../../crd/conversion-rules.ts'
import { objectsOf, textIn, textsOf } from '../../../api/json.ts'
import { subdomainProblem } from '../names.ts'
import {
  invalidIf,
  invalidValue,
  required,
  unsupported,
  type Problem,
  type TypeRule,
} from '../problem.ts'
import { repeatedNames, repeats } from '../repeated-names.ts'

/** The lists of a rule: field name, wildcard, and the noun for error texts. */
const LISTS = [
  ['operations', '*', 'operations'],
  ['apiGroups', '*', 'API groups'],
  ['apiVersions', '*', 'API versions'],
  ['resources', '*/*', 'resources'],
] as const

function webhookProblems(webhook: JsonObject, at: string): readonly Problem[] {
  const { sideEffects, timeoutSeconds = 1 } = webhook
  const name = textIn(webhook, 'name')
  const isInTime = Number(timeoutSeconds) >= 1 && Number(timeoutSeconds) <= 30
  const why = 'the timeout value must be between 1 and 30 seconds'
  return [
    ...(name === '' ? [] : invalidIf(`${at}.name`, name, fullNameProblem(name))),
    ...(sideEffects === 'Some' || sideEffects === 'Unknown'
      ? [unsupported(`${at}.sideEffects`, sideEffects, ['None', 'NoneOnDryRun'])]
      : []),
    ...(isInTime ? [] : [invalidValue(`${at}.timeoutSeconds`, timeoutSeconds, why)]),
    ...repeatedNames(objectsOf(webhook['matchConditions']), `${at}.matchConditions`),
    ...versionProblems(
      textsOf(webhook['admissionReviewVersions']),
      `${at}.admissionReviewVersions`,
    ),
  ]
}

function fullNameProblem(name: string): string | undefined {
  const why = 'should be a domain with at least three segments separated by dots'
  return subdomainProblem(name) ?? (name.split('.').length < 3 ? why : undefined)
}

function versionProblems(versions: readonly string[], at: string): readonly Problem[] {
  const isForeign = versions.length > 0 && !versions.some((one) => REVIEW_VERSIONS.includes(one))
  const why = `must include at least one of ${REVIEW_VERSIONS.join(', ')}`
  return [
    ...repeats(versions).map(([index, one]) =>
      invalidValue(`${at}[${index}]`, one, 'duplicate version'),
    ),
    ...(isForeign ? [invalidValue(at, versions, why)] : []),
  ]
}

/** Validated like a conversion webhook, except for `caBundle`, which may be injected later. */
function clientConfigProblems(config: JsonObject, at: string): readonly Problem[] {
  const { caBundle: _, ...clientConfig } = config
  return clientProblems(clientConfig, at)
}

function ruleProblems(rule: JsonObject, at: string): readonly Problem[] {
  return LISTS.flatMap(([name, all, what]) => {
    const list = textsOf(rule[name])
    if (list.length === 0) return [required(`${at}.${name}`)]
    const why = `if '${all}' is present, must not specify other ${what}`
    return list.length > 1 && list.includes(all) ? [invalidValue(`${at}.${name}`, list, why)] : []
  })
}

const configurationProblems: TypeRule = ({ webhooks }) =>
  repeatedNames(objectsOf(webhooks), 'webhooks')

export const webhookRules: Readonly<Record<string, TypeRule>> = {
  'admissionregistration.MutatingWebhook': webhookProblems,
  'admissionregistration.MutatingWebhookConfiguration': configurationProblems,
  'admissionregistration.NamedRuleWithOperations': ruleProblems,
  'admissionregistration.RuleWithOperations': ruleProblems,
  'admissionregistration.ValidatingWebhook': webhookProblems,
  'admissionregistration.ValidatingWebhookConfiguration': configurationProblems,
  'admissionregistration.WebhookClientConfig': clientConfigProblems,
}
