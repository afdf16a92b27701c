// What an object of any kind says about itself.
import { objectsOf, partOf, textIn } from '../../../api/json.ts'
import { asJson, type KubeObject } from '../../../api/objects/resource.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import { on } from '../commands.ts'
import {
  findingOf,
  IN_PROGRESS,
  nameOf,
  worstOf,
  type TracedFinding,
  type ObjectFindingCode,
} from '../finding.ts'

/** The names of conditions that, by convention, are true on a broken object, and on a sound one. */
const BAD = [
  /Fail(?!over)|Error|Degraded|Stalled|Pressure|Denied|Conflict|Problem|Deadlock|Infeasible/,
  /Invalid|NotReady|Un(available|healthy|reachable|schedulable)/,
]
const GOOD = [
  /(Ready|Available|Accepted|Programmed|Established|Synced|Healthy|Succeeded|Valid|Reconciled)$/,
  /^(ResolvedRefs|AbleToScale|ScalingActive|Replicated|Admitted|Installed|Released|Successful)$/,
]
const FAILURE = /fail(?!over)|error|invalid|degraded|unhealthy/i
const UNDER_WAY = /^(Progressing|Pending|Issuing|Creating)$/
/** The reason of an autoscaler whose target was scaled to 0 by hand. */
const INTENDED = 'ScalingDisabled'

/** A condition, a phase or an error in the status that reports a failure. */
export function statusFinding(object: KubeObject): TracedFinding | undefined {
  const status = partOf(asJson(object), 'status')
  const reported = (code: ObjectFindingCode, what: string, text: string): TracedFinding =>
    findingOf(code, `The ${object.kind} ${object.metadata.name} reports: ${text || what}`, {
      chain: [`${nameOf(object)} has ${what}`],
      look: on(object, 'describe'),
    })
  const inConditions = worstOf(conditionsOf(object), (one) => {
    const code = codeOf(one)
    const reason = textIn(one, 'reason')
    const what = `${textIn(one, 'type')}=${textIn(one, 'status')}, with the reason ${reason}`
    const since = textIn(one, 'lastTransitionTime') || undefined
    return code && { ...reported(code, what, textIn(one, 'message')), since }
  })
  if (inConditions !== undefined && inConditions.code !== IN_PROGRESS) return inConditions
  const phase =
    textIn(status, 'phase') || textIn(status, 'state') || textIn(partOf(status, 'health'), 'status')
  const error = ['error', 'attachError', 'detachError']
    .map((name) => textIn(status, name) || textIn(partOf(status, name), 'message'))
    .find(Boolean)
  if (error === undefined && !isFailure(phase)) return inConditions
  const text = error ?? (textIn(status, 'message') || textIn(status, 'reason'))
  return reported('StatusFailed', phase ? `the phase ${phase}` : 'an error in its status', text)
}

/** Also those of its parts, such as the listeners of a Gateway. */
function conditionsOf(object: KubeObject): readonly JsonObject[] {
  const status = partOf(asJson(object), 'status')
  const parts = Object.values(status).flatMap((value) => objectsOf(value))
  return [status, ...parts].flatMap(({ conditions }) => objectsOf(conditions))
}

function codeOf(
  condition: JsonObject,
): 'ConditionTrue' | 'ConditionFalse' | typeof IN_PROGRESS | undefined {
  const type = textIn(condition, 'type')
  const reason = textIn(condition, 'reason')
  // Argo CD lists only the conditions that hold.
  const isTrue = (condition['status'] ?? 'True') === 'True'
  const isBad = !/^No[A-Z]/.test(type) && BAD.some((pattern) => pattern.test(type))
  if (isBad) return isTrue ? 'ConditionTrue' : undefined
  if (isTrue || reason === INTENDED) return undefined
  if (isFailure(reason)) return 'ConditionFalse'
  if (!GOOD.some((pattern) => pattern.test(type))) return undefined
  return condition['status'] === 'False' && !UNDER_WAY.test(reason) ? 'ConditionFalse' : IN_PROGRESS
}

function isFailure(word: string): boolean {
  return FAILURE.test(word) && !/^No[A-Z]/.test(word)
}
