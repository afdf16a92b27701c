import type { JsonObject } from '../../../../proto/index.ts'
import { isObject, partOf, textIn } from '../../../api/json.ts'
import { failureProblems, successProblems } from './job-policies.ts'
import { invalidValue, required, type Problem, type TypeRule } from '../problem.ts'

/** The status lists indexes, and must fit into one object. */
const INDEXES_MAX = 100_000
/** The lower limit with `backoffLimitPerIndex`, where the status also lists failed indexes. */
const FAILING_MAX = 10_000

/** A CronJob's name must leave space for the timestamp suffix of its Jobs. */
function cronJobProblems(cronJob: JsonObject): readonly Problem[] {
  const name = textIn(partOf(cronJob, 'metadata'), 'name')
  const why = 'must be no more than 52 characters'
  return name.length > 52 ? [invalidValue('metadata.name', name, why)] : []
}

function jobProblems(spec: JsonObject, at: string): readonly Problem[] {
  const isIndexed = spec['completionMode'] === 'Indexed'
  const isLimited = spec['maxFailedIndexes'] !== undefined
  return [
    ...(isLimited && spec['backoffLimitPerIndex'] === undefined
      ? [required(`${at}.backoffLimitPerIndex`, 'when maxFailedIndexes is specified')]
      : []),
    ...(isIndexed ? indexedProblems(spec, at) : unindexedProblems(spec, at)),
    ...failureProblems(spec, at),
    ...(isIndexed ? successProblems(spec, at) : []),
    ...restartProblems(spec, `${at}.template.spec.restartPolicy`),
  ]
}

/** A Job's pods must terminate, so `restartPolicy: Always` is invalid. */
function restartProblems(spec: JsonObject, at: string): readonly Problem[] {
  const policy = textIn(partOf(partOf(spec, 'template'), 'spec'), 'restartPolicy')
  if (policy === '' || policy === 'Always') {
    return [required(at, 'valid values: "OnFailure", "Never"')]
  }
  if (policy === 'Never' || !isObject(spec['podFailurePolicy'])) return []
  const why = 'only "Never" is supported when podFailurePolicy is specified'
  return [invalidValue(at, policy, why)]
}

function unindexedProblems(spec: JsonObject, at: string): readonly Problem[] {
  return ['backoffLimitPerIndex', 'maxFailedIndexes', 'successPolicy']
    .filter((name) => spec[name] !== undefined)
    .map((name) => invalidValue(`${at}.${name}`, spec[name], 'requires indexed completion mode'))
}

function indexedProblems(spec: JsonObject, at: string): readonly Problem[] {
  const { completions, backoffLimitPerIndex, maxFailedIndexes } = spec
  if (completions === undefined) {
    return [required(`${at}.completions`, 'when completion mode is Indexed')]
  }
  const atMost = (name: string, most: number, what: string): readonly Problem[] => {
    if (Number(spec[name] ?? 0) <= most) return []
    return [invalidValue(`${at}.${name}`, spec[name], `must be less than or equal to ${what}`)]
  }
  const isLong = Number(completions) > INDEXES_MAX && backoffLimitPerIndex !== undefined
  const when = `when completions are above ${INDEXES_MAX} and used with backoff limit per index`
  const isOpen = isLong && maxFailedIndexes === undefined
  const why = `must be specified when completions is above ${INDEXES_MAX}`
  return [
    ...atMost('parallelism', INDEXES_MAX, `${INDEXES_MAX} when completion mode is Indexed`),
    ...atMost('maxFailedIndexes', Number(completions), 'completions'),
    ...atMost('maxFailedIndexes', INDEXES_MAX, `${INDEXES_MAX}`),
    ...(isOpen ? [required(`${at}.maxFailedIndexes`, why)] : []),
    ...['parallelism', 'maxFailedIndexes'].flatMap((name) => {
      return isLong ? atMost(name, FAILING_MAX, `${FAILING_MAX} ${when}`) : []
    }),
  ]
}

export const jobRules: Readonly<Record<string, TypeRule>> = {
  'batch.CronJob': cronJobProblems,
  'batch.JobSpec': jobProblems,
}
