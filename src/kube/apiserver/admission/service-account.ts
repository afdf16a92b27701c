import type { JsonObject } from '../../../proto/index.ts'
import { MIRROR } from '../../api/objects/pods.ts'
import { isObject, objectsOf, partOf, textIn, withFields } from '../../api/json.ts'
import { annotationsIn, uidOf } from '../../api/metadata.ts'
import { isWriteOf, refusal, type AdmissionPlugin } from './plugin.ts'

const DEFAULT_ACCOUNT = 'default'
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

/** Gives a new pod its service account, with that account's token and image pull secrets. */
export const serviceAccount: AdmissionPlugin = {
  name: 'ServiceAccount',
  reads: ['serviceaccounts/'],
  handles: (attributes) => isWriteOf(attributes, '/pods', 'CREATE'),

  async mutate(attributes, lookup) {
    const { object: pod, namespace } = attributes
    const spec = partOf(pod, 'spec')
    // A mirror pod only reflects a static pod of its node, which must not gain credentials by it.
    if (MIRROR in annotationsIn(pod)) {
      const credentials = credentialsOf(spec)
      if (credentials === undefined) return pod
      throw refusal(attributes, `a mirror pod may not ${credentials}`)
    }
    const name = textIn(spec, 'serviceAccountName') || DEFAULT_ACCOUNT
    const account = await lookup.get(`serviceaccounts/${namespace}/${name}`)
    // In a new namespace the controller may not have created the default account yet.
    if (account === undefined && name !== DEFAULT_ACCOUNT) {
      const why = `error looking up service account ${namespace}/${name}`
      throw refusal(attributes, `${why}: serviceaccount "${name}" not found`)
    }
    const { imagePullSecrets = [], automountServiceAccountToken } = account ?? {}
    const named = { imagePullSecrets, ...spec, serviceAccountName: name, serviceAccount: name }
    const isMounted = spec['automountServiceAccountToken'] ?? automountServiceAccountToken ?? true
    return { ...pod, spec: isMounted === true ? withToken(named, uidOf(pod).slice(0, 5)) : named }
  },
}

function withToken(spec: JsonObject, suffix: string): JsonObject {
  const first = objectsOf(spec['initContainers'])
  const main = objectsOf(spec['containers'])
  if (first.every(hasToken) && main.every(hasToken)) return spec
  const volumes = objectsOf(spec['volumes'])
  const given = volumes.find((volume) => textIn(volume, 'name').startsWith(VOLUME_PREFIX))
  const name = given?.['name'] ?? VOLUME_PREFIX + suffix
  const mount = { name, readOnly: true, mountPath: MOUNT_PATH }
  const mounting = (one: JsonObject): JsonObject =>
    hasToken(one)
      ? one
      : withFields(one, { volumeMounts: [...objectsOf(one['volumeMounts']), mount] })
  return withFields(spec, {
    volumes: given ? volumes : [...volumes, { name, projected: { sources: SOURCES } }],
    initContainers: first.map(mounting),
    containers: main.map(mounting),
  })
}

function hasToken({ volumeMounts }: JsonObject): boolean {
  return objectsOf(volumeMounts).some(({ mountPath }) => mountPath === MOUNT_PATH)
}

/** How a pod asks for credentials, as the end of a refusal; undefined if it asks for none. */
function credentialsOf(spec: JsonObject): string | undefined {
  if (textIn(spec, 'serviceAccountName') !== '') return 'reference service accounts'
  if (namesSecret(spec)) return 'reference secrets'
  const hasProjection = objectsOf(spec['volumes'])
    .flatMap((volume) => objectsOf(partOf(volume, 'projected')['sources']))
    .some((source) => 'serviceAccountToken' in source)
  return hasProjection ? 'use ServiceAccountToken volume projections' : undefined
}

const SECRET_FIELD = /^(secret|imagePullSecrets|secretKeyRef|(\w+S|s)ecretRef)$/

/** Only structured values count: a string may be an entry of a map such as `nodeSelector`. */
function namesSecret(object: JsonObject): boolean {
  return Object.entries(object).some(([name, value]) => {
    if (name === 'azureFile') return isObject(value)
    const parts = isObject(value) ? [value] : objectsOf(value)
    return parts.some((part) => SECRET_FIELD.test(name) || namesSecret(part))
  })
}
