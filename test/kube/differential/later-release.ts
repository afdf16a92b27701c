// Keelson reports Kubernetes 1.37, and the recordings are of 1.34. These changes between the two
// have no feature gate in 1.34, and each would show in every case of its kind.
import { objectsOf, partOf, textsOf, withFields } from '../../../src/kube/api/json.ts'
import { withMetadata } from '../../../src/kube/api/metadata.ts'
import type { JsonObject, JsonValue } from '../../../src/proto/index.ts'

const SECRETS_COLUMN = 'Secrets,string,,0'

/** An answer of either server without what the later release added or removed. */
export function withoutLaterChanges(answer: JsonObject): JsonObject {
  const body = partOf(answer, 'body')
  if (body['kind'] === 'HorizontalPodAutoscaler') {
    return { ...answer, body: withoutGeneration(body) }
  }
  if (body['kind'] === 'HorizontalPodAutoscalerList') {
    return { ...answer, body: { ...body, items: objectsOf(body['items']).map(withoutGeneration) } }
  }
  return body['kind'] === 'Table'
    ? { ...answer, body: withoutDefinitionColumns(withoutSecretsColumn(body)) }
    : answer
}

/** Autoscalers have a generation since 1.37. */
function withoutGeneration(autoscaler: JsonObject): JsonObject {
  return withMetadata(autoscaler, { generation: undefined })
}

/** The table of ServiceAccounts no longer counts their Secrets. */
function withoutSecretsColumn(table: JsonObject): JsonObject {
  const columns = textsOf(table['columnDefinitions'])
  const at = columns.indexOf(SECRETS_COLUMN)
  if (at === -1) return table
  const rows = objectsOf(table['rows']).map((row) => {
    return withFields(row, { cells: (row['cells'] as readonly JsonValue[]).toSpliced(at, 1) })
  })
  return withFields(table, { columnDefinitions: columns.toSpliced(at, 1), rows })
}

/** The table of CustomResourceDefinitions had only the name and the time of creation. */
function withoutDefinitionColumns(table: JsonObject): JsonObject {
  const columns = textsOf(table['columnDefinitions'])
  if (!columns.includes('Established,boolean,,1')) return table
  const isOld = (_: unknown, at: number): boolean => /^(Name|Created At),/.test(columns[at] ?? '')
  const rows = objectsOf(table['rows']).map((row) => {
    return withFields(row, { cells: (row['cells'] as readonly JsonValue[]).filter(isOld) })
  })
  return withFields(table, { columnDefinitions: columns.filter(isOld), rows })
}
