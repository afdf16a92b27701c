import type { JsonValue } from '../../../../proto/index.ts'
import type { MatchCondition, Variable } from '../../../api/generated/admissionregistration.ts'
import { resourceAction } from '../../authz/action.ts'
import {
  celAuthorizer,
  CelError,
  compileExpression,
  CelCostBudget,
  CostLimitError,
  lazyFields,
  TypeNameError,
  type CompiledCelExpression,
  type CelExpressionOptions,
} from '../../cel/expression.ts'
import type { AdmissionPluginDeps } from '../plugin.ts'
import { admissionRequest } from './admission-request.ts'
import { namespaceOf } from './rules.ts'
import type { VersionedAdmissionRequest } from './versions.ts'

// This file loads CEL. Import it dynamically, once a configuration has an expression.

/** kube-apiserver's cost budget for one mutation, or for all validations with one parameter. */
export const COST_MAX = 10_000_000
/** Its budget for all match conditions of a webhook or a binding. */
const CONDITIONS_COST_MAX = 2_500_000

/** Validation has refused an expression that uses one of these where it may not. */
const ALL_VARIABLES = [
  'object',
  'oldObject',
  'request',
  'namespaceObject',
  'authorizer',
  'params',
  'variables',
]

/** What a policy adds to the inputs of its expressions. */
export interface PolicyCelVariables {
  readonly params?: JsonValue
  readonly namespaceObject?: JsonValue
  readonly variables?: readonly Variable[] | undefined
}

/** The value of an expression, or why it has none. */
export type CelEvaluationResult = { readonly value: unknown } | { readonly error: string }

/** Evaluates expressions about one request, within one cost budget. */
export class AdmissionCelEvaluator {
  readonly #values: Readonly<Record<string, unknown>>
  readonly #budget: CelCostBudget
  #exhaustion: string | undefined

  constructor(
    request: VersionedAdmissionRequest,
    { authorize }: AdmissionPluginDeps,
    { params = null, namespaceObject = null, variables = [] }: PolicyCelVariables,
    costMax: number,
  ) {
    const { attributes, object, oldObject } = request
    const { kind, subresource, name, user } = attributes
    const place = { subresource, name, namespace: namespaceOf(attributes) }
    const action = resourceAction({ group: kind.group, resource: kind.plural, ...place })
    const { authorizer, requestResource } = celAuthorizer(authorize, user, action)
    const fields = variables.map((variable) => [variable.name, this.#lazy(variable)] as const)
    this.#budget = new CelCostBudget(costMax)
    this.#values = {
      object,
      oldObject,
      request: admissionRequest(request),
      namespaceObject,
      params,
      authorizer,
      'authorizer.requestResource': requestResource,
      variables: lazyFields(Object.fromEntries(fields)),
    }
  }

  /** Whether the budget has run out. Every later expression then fails with the same error. */
  get isExhausted(): boolean {
    return this.#exhaustion !== undefined
  }

  evaluate(
    text: string,
    returns: NonNullable<CelExpressionOptions['returns']>,
  ): CelEvaluationResult {
    if (this.#exhaustion !== undefined) return { error: this.#exhaustion }
    let expression: CompiledCelExpression | undefined
    try {
      expression = compileExpression(text, { variables: ALL_VARIABLES, returns })
      return { value: expression.evaluate(this.#values, this.#budget) }
    } catch (error) {
      if (!(error instanceof CelError)) throw error
      if (error instanceof TypeNameError) return { error: error.message }
      if (error instanceof CostLimitError && error.isBudget) this.#exhaustion = error.message
      const subject =
        expression === undefined ? 'compilation error' : `expression '${text}' resulted in error`
      return { error: this.#exhaustion ?? `${subject}: ${error.message}` }
    }
  }

  #lazy({ name, expression }: Variable): () => unknown {
    let isRunning = false
    return () => {
      if (isRunning) throw new CelError(`composited variable "${name}" refers to itself`)
      isRunning = true
      try {
        const compiled = compileExpression(expression, { variables: ALL_VARIABLES })
        return compiled.evaluateRaw(this.#values, this.#budget)
      } catch (error) {
        if (!(error instanceof CelError) || error instanceof CostLimitError) throw error
        throw new CelError(`composited variable "${name}" fails to evaluate: ${error.message}`)
      } finally {
        isRunning = false
      }
    }
  }
}

/** Whether all match conditions hold. One that is false outweighs the errors of the others. */
export function meetsConditions(
  conditions: readonly MatchCondition[],
  request: VersionedAdmissionRequest,
  services: AdmissionPluginDeps,
  inputs: PolicyCelVariables = {},
): boolean | { readonly error: string } {
  if (conditions.length === 0) return true
  const evaluator = new AdmissionCelEvaluator(request, services, inputs, CONDITIONS_COST_MAX)
  const errors = new Set<string>()
  for (const { expression } of conditions) {
    const result = evaluator.evaluate(expression, 'bool')
    if (!('error' in result)) {
      if (result.value === false) return false
    } else if (evaluator.isExhausted) return result
    else errors.add(result.error)
  }
  if (errors.size === 0) return true
  const all = [...errors].join(', ')
  return { error: errors.size === 1 ? all : `[${all}]` }
}
