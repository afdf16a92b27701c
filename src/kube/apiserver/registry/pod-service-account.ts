import type { JsonObject } from '../../../proto/index.ts'
import { objectsOf, partOf, textIn } from '../../api/json.ts'
import { metadataOf, uidOf } from '../../api/metadata.ts'

const VOLUME_PREFIX = 'kube-api-access-'
const MOUNT_PATH = '/var/run/secrets/kubernetes.io/serviceaccount'

/** The sources of the projected volume with which a pod calls the API. */
const SOURCES: readonly JsonObject[] = [
  { serviceAccountToken: { path: 'token', expirationSeconds: 3607 } },
  { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
  {
    downwardAPI: { items: [{ path: 'namespace', fieldRef: { fieldPath: 'metadata.namespace' } }] },
  },
]

/** Returns a new pod's spec with its service account's token volume and image pull secrets. */
export function specWithServiceAccount(
  pod: JsonObject,
  account: JsonObject | undefined,
): JsonObject {
  const own = partOf(pod, 'spec')
  // A mirror pod only reflects a static pod of its node.
  const isMirror = 'kubernetes.io/config.mirror' in partOf(metadataOf(pod), 'annotations')
  if (account === undefined || isMirror) return own
  const spec = { imagePullSecrets: objectsOf(account['imagePullSecrets']), ...own }
  const isWanted = own['automountServiceAccountToken'] ?? account['automountServiceAccountToken']
  return isWanted === false ? spec : withToken(spec, uidOf(pod).slice(0, 5))
}

function withToken(spec: JsonObject, suffix: string): JsonObject {
  const first = objectsOf(spec['initContainers'])
  const main = objectsOf(spec['containers'])
  if ([...first, ...main].every(hasToken)) return spec
  const volumes = objectsOf(spec['volumes'])
  const given = volumes.find((volume) => textIn(volume, 'name').startsWith(VOLUME_PREFIX))
  const name = given?.['name'] ?? VOLUME_PREFIX + suffix
  const mount = { name, readOnly: true, mountPath: MOUNT_PATH }
  const mounting = (one: JsonObject): JsonObject =>
    hasToken(one) ? one : { ...one, volumeMounts: [...objectsOf(one['volumeMounts']), mount] }
  return {
    ...spec,
    volumes: given ? volumes : [...volumes, { name, projected: { sources: SOURCES } }],
    initContainers: first.map(mounting),
    containers: main.map(mounting),
  }
}

function hasToken({ volumeMounts }: JsonObject): boolean {
  return objectsOf(volumeMounts).some(({ mountPath }) => mountPath === MOUNT_PATH)
}
