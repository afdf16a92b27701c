import type { JsonObject } from '../../../proto/index.ts'
import { isSameJson, objectsOf, partOf } from '../../api/json.ts'
import { invalidIf, type Problem } from '../validation/problem.ts'
import { approvalProblems } from './approval.ts'
import { defaultProblems } from './default-rules.ts'
import { newSchemas } from './new-schemas.ts'
import { ruleDefinitionProblems } from './rule-definitions.ts'
import { schemaProblems } from './schema-rules.ts'

/**
 * The checks of an otherwise valid CRD that apply only to what a write changes. They are slow, and
 * a CRD that an older release stored may fail them.
 */
export function definitionChangeProblems(
  definition: JsonObject,
  live: JsonObject | undefined,
): readonly Problem[] {
  const { versions } = partOf(definition, 'spec')
  const approval = approvalProblems(definition, live)
  if (isSameJson(versions, partOf(live ?? {}, 'spec')['versions'])) return approval
  const schemas = newSchemas(definition, live)
  const malformed = schemas.flatMap(([at, schema]) => schemaProblems(schema, at))
  const rules = malformed.length > 0 ? malformed : ruleDefinitionProblems(schemas)
  return [
    ...approval,
    ...objectsOf(versions).flatMap((one, at) => deprecationProblems(one, `spec.versions[${at}]`)),
    // Defaults are checked by the rules.
    ...(rules.length > 0 ? rules : defaultProblems(schemas)),
  ]
}

function deprecationProblems(version: JsonObject, at: string): readonly Problem[] {
  const { deprecated, deprecationWarning: text } = version
  if (typeof text !== 'string') return []
  const why = deprecated === true ? warningProblem(text) : 'can only be set for deprecated versions'
  return invalidIf(`${at}.deprecationWarning`, text, why)
}

function warningProblem(text: string): string | undefined {
  if (text === '') return 'must not be an empty string'
  if (Buffer.byteLength(text) > 256) return 'must be <= 256 characters long'
  const index = text.search(/(?! )[\p{C}\p{Z}]/u)
  if (index < 0) return undefined
  const where = `non-printable character found at index ${index}`
  return `must only contain printable UTF-8 characters; ${where}`
}
