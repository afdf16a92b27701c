import type { JsonObject } from '../../../../proto/index.ts'
import type {
  ValidatingAdmissionPolicySpec,
  Validation,
} from '../../../api/generated/admissionregistration.ts'
import {
  COST_MAX,
  AdmissionCelEvaluator,
  meetsConditions,
  type PolicyCelVariables,
} from '../matching/admission-cel-evaluator.ts'
import type { VersionedAdmissionRequest } from '../matching/versions.ts'
import type { AdmissionPluginDeps } from '../plugin.ts'

const MESSAGE_BYTES_MAX = 5 * 1024
const ANNOTATION_CHARACTERS_MAX = 10 * 1024

/** A validation that does not hold, or an error under `failurePolicy: Fail`. */
export interface PolicyValidationFailure {
  readonly message: string
  readonly reason?: string | undefined
  /** The position of the validation. */
  readonly index: number
}

/** What a policy finds about one request with one parameter. */
export interface PolicyValidationResult {
  readonly failures: readonly PolicyValidationFailure[]
  readonly annotations: readonly (readonly [key: string, value: string])[]
  /** Errors of audit annotations, which deny the request whatever the binding's actions are. */
  readonly errors: readonly string[]
}

/** The request and the other objects that a policy is evaluated with. */
export interface PolicyEvaluationInput {
  readonly request: VersionedAdmissionRequest
  readonly params: JsonObject | null
  readonly namespaceObject: JsonObject | null
}

const NOTHING: PolicyValidationResult = { failures: [], annotations: [], errors: [] }

/** Evaluates the match conditions, validations and audit annotations of a policy. */
export function judge(
  policy: ValidatingAdmissionPolicySpec,
  { request, params, namespaceObject }: PolicyEvaluationInput,
  services: AdmissionPluginDeps,
): PolicyValidationResult {
  const { variables, matchConditions = [], validations = [], auditAnnotations = [] } = policy
  const isStrict = policy.failurePolicy !== 'Ignore'
  const failed = (message: string): PolicyValidationResult =>
    isStrict ? { ...NOTHING, failures: [{ message, index: 0 }] } : NOTHING
  const isMet = meetsConditions(matchConditions, request, services, { params, variables })
  if (isMet !== true) return isMet === false ? NOTHING : failed(isMet.error)

  const inputs: PolicyCelVariables = { params, namespaceObject, variables }
  const validator = new AdmissionCelEvaluator(request, services, inputs, COST_MAX)
  const failures: PolicyValidationFailure[] = []
  for (const [index, validation] of validations.entries()) {
    const result = validator.evaluate(validation.expression, 'bool')
    if ('error' in result) {
      if (validator.isExhausted) return failed(result.error)
      if (isStrict) failures.push({ message: result.error, index })
    } else if (result.value !== true) {
      failures.push({ message: messageOf(validation, validator), reason: validation.reason, index })
    }
  }
  if (auditAnnotations.length === 0) return { ...NOTHING, failures }

  const annotator = new AdmissionCelEvaluator(request, services, inputs, COST_MAX)
  const annotations: [string, string][] = []
  const errors: string[] = []
  for (const { key, valueExpression } of auditAnnotations) {
    const result = annotator.evaluate(valueExpression, 'string-or-null')
    if ('error' in result) {
      if (annotator.isExhausted) return failed(result.error)
      if (isStrict) errors.push(result.error)
    } else if (typeof result.value === 'string' && result.value.trim() !== '') {
      annotations.push([key, result.value.trim().slice(0, ANNOTATION_CHARACTERS_MAX)])
    }
  }
  return { failures, annotations, errors }
}

/** A `messageExpression` that fails, or gives no short single line, is passed over. */
function messageOf(validation: Validation, evaluator: AdmissionCelEvaluator): string {
  const { expression, message = '', messageExpression } = validation
  const result = messageExpression && evaluator.evaluate(messageExpression, 'string')
  const computed = result && 'value' in result ? String(result.value).trim() : ''
  const isUsable = Buffer.byteLength(computed) <= MESSAGE_BYTES_MAX && !computed.includes('\n')
  return (isUsable && computed) || message.trim() || `failed expression: ${expression.trim()}`
}
