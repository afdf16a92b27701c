import type { JsonObject } from '../../../proto/index.ts'
import type { CrossVersionObjectReference as Reference } from '../../api/generated/autoscaling.ts'
import { objectsOf, partOf, textIn, valueAt } from '../../api/json.ts'
import { groupVersion, versionPath } from '../../api/kinds.ts'
import type { Resource } from '../../api/objects/resource.ts'
import { discoverKind } from '../../client/discovery.ts'
import { hasStatus, type KubeClientRequests } from '../../client/kube-client.ts'
import type { HpaScaleValues } from './model.ts'

/** A scale, with what it takes to write it. */
export interface HpaWritableScale extends HpaScaleValues {
  readonly path: string
  readonly object: JsonObject
}

/** A user's text becomes part of a path. */
const API_VERSION = /^([a-z\d][a-z\d.-]*\/)?[a-z\d][a-z\d-]*$/
const ATTEMPTS_MAX = 4

/** The resource of a reference. As in Kubernetes, any version of its group will do. */
export async function resourceOf(
  api: KubeClientRequests,
  { apiVersion = 'v1', kind }: Reference,
): Promise<Resource> {
  const { group } = groupVersion(apiVersion)
  if (API_VERSION.test(apiVersion)) {
    const named = await discoverKind(api, apiVersion, kind)
    if (named !== undefined) return named
    for (const version of group === '' ? [] : await versionsOf(api, group)) {
      const other = await discoverKind(api, version, kind)
      if (other !== undefined) return other
    }
  }
  throw new Error(`no matches for kind "${kind}" in group "${group}"`)
}

/** The served versions of a group, such as `apps/v1`, the preferred one first. */
export async function versionsOf(
  api: KubeClientRequests,
  group: string,
): Promise<readonly string[]> {
  try {
    const { versions } = await api.call('GET', `/apis/${group}`)
    return objectsOf(versions).map((version) => textIn(version, 'groupVersion'))
  } catch (error) {
    if (hasStatus(error, 404)) return []
    throw error
  }
}

/** Reads the scale of an object. The path names the namespace, so no other object is found. */
export async function readTarget(
  api: KubeClientRequests,
  namespace: string,
  reference: Reference,
): Promise<HpaWritableScale> {
  const { apiVersion, plural } = await resourceOf(api, reference)
  const name = encodeURIComponent(reference.name)
  return readScale(
    api,
    `${versionPath(apiVersion)}/namespaces/${namespace}/${plural}/${name}/scale`,
  )
}

/** Sets the replicas, unless another writer has changed them since they were read. */
export async function writeTarget(
  api: KubeClientRequests,
  read: HpaWritableScale,
  replicas: number,
): Promise<void> {
  for (let target = read, attempt = 1; ; attempt++) {
    try {
      await api.call('PUT', target.path, { ...target.object, spec: { replicas } })
      return
    } catch (error) {
      if (!hasStatus(error, 409) || attempt === ATTEMPTS_MAX) throw error
      // Mostly it is the target's status that has changed.
      target = await readScale(api, read.path)
      if (target.replicas !== read.replicas || uidOf(target) !== uidOf(read)) throw error
    }
  }
}

async function readScale(api: KubeClientRequests, path: string): Promise<HpaWritableScale> {
  const object = await api.call('GET', path)
  return {
    path,
    object,
    replicas: Number(valueAt(object, 'spec.replicas') ?? 0),
    statusReplicas: Number(valueAt(object, 'status.replicas') ?? 0),
    selector: textIn(partOf(object, 'status'), 'selector'),
  }
}

function uidOf({ object }: HpaWritableScale): string {
  return textIn(partOf(object, 'metadata'), 'uid')
}
