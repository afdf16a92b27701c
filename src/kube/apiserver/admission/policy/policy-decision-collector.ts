import { goJson } from '../../../../base/index.ts'
import type * as registration from '../../../api/generated/admissionregistration.ts'
import { StatusError, type ApiError } from '../../api-error.ts'
import { refusal, type AdmissionAttributes } from '../plugin.ts'
import type { PolicyValidationFailure, PolicyValidationResult } from './judge.ts'

type ValidatingPolicyBinding = registration.ValidatingAdmissionPolicyBinding

const FAILURE_KEY = 'validation.policy.admission.k8s.io/validation_failure'
const CODES: Readonly<Record<string, number>> = {
  Unauthorized: 401,
  Forbidden: 403,
  RequestEntityTooLarge: 413,
}

/** Collects what all policies find about one request, and carries out their bindings' actions. */
export class PolicyDecisionCollector {
  readonly #attributes: AdmissionAttributes
  readonly #annotations = new Map<string, Set<string>>()
  #isAudited = false
  #denial: ApiError | undefined

  constructor(attributes: AdmissionAttributes) {
    this.#attributes = attributes
  }

  /** The refusal for the first denial, if there was one. */
  get denial(): ApiError | undefined {
    return this.#denial
  }

  add(
    policy: string,
    binding: ValidatingPolicyBinding,
    { failures, annotations, errors }: PolicyValidationResult,
  ): void {
    for (const failure of failures) this.#act(policy, binding, failure)
    for (const error of errors) this.deny(policy, binding, error)
    for (const [name, value] of annotations) {
      const key = `${policy}/${name}`
      const values = (this.#annotations.get(key) ?? new Set()).add(value)
      this.#annotations.set(key, values)
      this.#attributes.notes.annotate(key, [...values].join(', '))
    }
  }

  deny(
    policy: string,
    binding: ValidatingPolicyBinding | undefined,
    why: string,
    reason = 'Invalid',
  ): void {
    if (this.#denial !== undefined) return
    const message = `${subjectOf(policy, binding)} denied request: ${why}`
    const status = refusal(this.#attributes, message, [{ message }]).toStatus()
    this.#denial = new StatusError({ ...status, reason, code: CODES[reason] ?? 422 })
  }

  #act(
    policy: string,
    binding: ValidatingPolicyBinding,
    { message, reason, index }: PolicyValidationFailure,
  ): void {
    const { notes } = this.#attributes
    const { validationActions = [] } = binding.spec
    if (validationActions.includes('Deny')) this.deny(policy, binding, message, reason)
    if (validationActions.includes('Warn')) {
      notes.warn(`Validation failed for ${subjectOf(policy, binding)}: ${message}`)
    }
    // As in kube-apiserver, the annotation holds only the first failure.
    if (!validationActions.includes('Audit') || this.#isAudited) return
    this.#isAudited = true
    const about = { message, policy, binding: binding.metadata.name, expressionIndex: index }
    notes.annotate(FAILURE_KEY, goJson([{ ...about, validationActions }]))
  }
}

function subjectOf(policy: string, binding: ValidatingPolicyBinding | undefined): string {
  const bound = binding === undefined ? '' : ` with binding '${binding.metadata.name}'`
  return `ValidatingAdmissionPolicy '${policy}'${bound}`
}
