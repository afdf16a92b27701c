import { Namespace } from '../../../api/generated/core.ts'
import { valueAt } from '../../../api/json.ts'
import { checked } from '../../../client/manifests/parse.ts'
import { objectsIn, type PlanClusterObjectsCopy } from '../copy.ts'
import {
  isOfCrdsFolder,
  toolBlock,
  type ResolvedManifest,
  type PlannedHelmOrKubectlWrites,
} from './script.ts'

/**
 * Creates the namespace of the command, if a chart needs it and nothing else makes it. Throws for
 * other manifests: kubectl creates none, and the plan of a mistyped name would check nothing.
 */
export function withNamespace(
  script: PlannedHelmOrKubectlWrites,
  copy: PlanClusterObjectsCopy,
  name: string,
): PlannedHelmOrKubectlWrites {
  const { placed, unknowns } = script
  const isNeeded = placed.some(({ at }) => at.namespace === name)
  if (!isNeeded || exists(copy, name) || placed.some((one) => isNamespace(one, name))) return script
  if (!script.isChart) {
    const advice = 'check -n, or put its Namespace first in the manifests'
    throw new Error(`the namespace ${name} does not exist, so kubectl apply would fail; ${advice}`)
  }
  const value = { apiVersion: 'v1', kind: Namespace.kind, metadata: { name } }
  const manifest = checked({ value, origin: '' })
  const note =
    `The namespace ${name} does not exist. The plan assumes that it is created first. ` +
    'Helm fails unless it gets --create-namespace.'
  return {
    ...script,
    placed: [{ manifest, at: { name }, resource: Namespace, isWhole: false }, ...placed],
    unknowns: [...unknowns, note],
  }
}

/** Both tools look up all kinds before their first write, and then write in the given order. */
export function withOrderChecked(
  script: PlannedHelmOrKubectlWrites,
  copy: PlanClusterObjectsCopy,
): PlannedHelmOrKubectlWrites {
  const { placed } = script
  const blocks = placed.flatMap((one, index) => {
    const {
      manifest,
      resource,
      hook,
      at: { namespace },
    } = one
    const defines = (other: ResolvedManifest): boolean =>
      valueAt(other.manifest.object, 'spec.names.kind') === manifest.kind && !isOfCrdsFolder(other)
    if (resource === undefined && hook?.phase !== 'post' && placed.some(defines)) {
      return toolBlock(
        one,
        'the first kubectl apply fails with "no matches for kind"; apply its CRD first',
      )
    }
    const isEarly =
      namespace !== undefined &&
      !exists(copy, namespace) &&
      placed.findIndex((other) => isNamespace(other, namespace)) > index
    return isEarly
      ? toolBlock(one, 'the first kubectl apply fails, because its Namespace comes after it')
      : []
  })
  return { ...script, blocks: [...script.blocks, ...blocks] }
}

function exists({ parts }: PlanClusterObjectsCopy, namespace: string): boolean {
  return objectsIn(parts, Namespace).some(({ metadata }) => metadata.name === namespace)
}

function isNamespace({ manifest }: ResolvedManifest, name: string): boolean {
  return manifest.kind === Namespace.kind && manifest.name === name
}
