// The check of the folders of `--manifests`. Pure.
import { INVENTORIES, manifestProblemText } from '../api/objects/reports/manifests.ts'
import type { KubeObject } from '../api/objects/resource.ts'
import { verdictsOf } from './finding.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** Undefined unless the object is the inventory of a folder with problems. */
export function manifestsFinding(object: KubeObject): HealthFinding | undefined {
  const message = manifestProblemText(object)
  if (message === undefined) return undefined
  const { namespace } = INVENTORIES
  const { name } = object.metadata
  const forget = `kubectl -n ${namespace} delete configmap ${name}`
  const remedy = `fix the files; if you no longer pass that folder to --manifests, run ${forget}`
  const finding = verdictsOf('manifests').warning('ManifestsNotApplied', message, remedy)
  return { ...finding, subject: { kind: 'ConfigMap', namespace, name } }
}
