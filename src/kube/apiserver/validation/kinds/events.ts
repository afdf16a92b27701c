import type { JsonObject } from '../../../../proto/index.ts'
import { partOf, textIn } from '../../../api/json.ts'
import { metadataOf } from '../../../api/metadata.ts'
import { invalidValue, type Problem, type TypeRule } from '../problem.ts'

/** An old-style event (without `eventTime`) must be in the namespace of its involved object. */
function eventProblems(event: JsonObject): readonly Problem[] {
  const about = textIn(partOf(event, 'involvedObject'), 'namespace')
  const isBeside = (about || 'default') === metadataOf(event)['namespace']
  if (isBeside || textIn(event, 'eventTime') !== '') return []
  return [invalidValue('involvedObject.namespace', about, 'does not match event.namespace')]
}

export const eventRules: Readonly<Record<string, TypeRule>> = {
  'core.Event': eventProblems,
}
