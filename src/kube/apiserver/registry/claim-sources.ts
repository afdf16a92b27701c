import type { JsonObject } from '../../../proto/index.ts'
import { isObject, isSameJson, partOf, textIn, withFields } from '../../api/json.ts'

const SOURCES = ['dataSource', 'dataSourceRef']

/** The sources that `dataSource` alone may name, as `group/Kind`. */
const CLASSIC = new Set(['/PersistentVolumeClaim', 'snapshot.storage.k8s.io/VolumeSnapshot'])

/**
 * Makes `dataSource` and `dataSourceRef` of a claim mirror each other. Any other source that only
 * `dataSource` names is dropped, as it was before `dataSourceRef` existed.
 */
export function withMirroredSources(claim: JsonObject): JsonObject {
  const spec = partOf(claim, 'spec')
  const { dataSource, dataSourceRef } = spec
  const withSources = (source?: JsonObject, reference = source): JsonObject => {
    return { ...claim, spec: withFields(spec, { dataSource: source, dataSourceRef: reference }) }
  }
  if (isObject(dataSourceRef)) {
    // Sources in other namespaces are an alpha feature, which is off.
    if (textIn(dataSourceRef, 'namespace') !== '') {
      return withMirroredSources({ ...claim, spec: withFields(spec, { dataSourceRef: undefined }) })
    }
    return isObject(dataSource)
      ? claim
      : withSources(withFields(dataSourceRef, { namespace: undefined }), dataSourceRef)
  }
  if (!isObject(dataSource)) return claim
  const isClassic = CLASSIC.has(`${textIn(dataSource, 'apiGroup')}/${textIn(dataSource, 'kind')}`)
  return withSources(isClassic ? dataSource : undefined)
}

/** The same for an update. A claim that was stored with only one of the fields may stay so. */
export function withLastSources(next: JsonObject, live: JsonObject): JsonObject {
  const mirrored = partOf(withMirroredSources(next), 'spec')
  const expected = partOf(withMirroredSources(live), 'spec')
  const isKept = SOURCES.every((name) => isSameJson(mirrored[name], expected[name]))
  const { dataSource, dataSourceRef } = isKept ? partOf(live, 'spec') : mirrored
  return { ...next, spec: withFields(mirrored, { dataSource, dataSourceRef }) }
}
