import { parseDuration } from '../../../base/index.ts'
import { ConfigMap, Secret } from '../../api/generated/core.ts'
import type { Resource } from '../../api/objects/resource.ts'
import { narrowed } from '../../client/cache/informers.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning } from '../../client/event-recorder.ts'
import {
  defineSingleton,
  SINGLETON_KEY,
  watch,
  type Controller,
} from '../../client/runner/controller.ts'
import { task } from '../../client/runner/writes.ts'
import { secretData } from '../haproxy/container.ts'
import type { ProxyKeyPair } from '../haproxy/model.ts'
import { createAuthority } from '../../pki/mesh.ts'
import { credentialsIn, filesOf } from './secrets.ts'

const AUTHORITY_AT = { namespace: 'kube-system', name: 'keelson-mesh-ca' }
const SETTINGS_AT = { namespace: 'kube-system', name: 'keelson-mesh' }
const LIFETIME_KEY = 'certificateLifetime'
const LIFETIME_MS = { min: 10_000, max: 720 * 3_600_000 }

/** The lifetime of a certificate unless the settings name another. */
export const DEFAULT_LIFETIME_MS: number = 24 * 3_600_000

/** The Secret of the mesh's CA. */
export const AUTHORITY: Resource<Secret> = only(Secret, AUTHORITY_AT)

/** The ConfigMap with the mesh's settings. */
export const SETTINGS: Resource<ConfigMap> = only(ConfigMap, SETTINGS_AT)

/** Creates the mesh's CA if there is none, and reports wrong settings. */
export const authority: Controller = defineSingleton({
  name: 'mesh-authority-controller',
  watches: [watch(AUTHORITY, () => [SINGLETON_KEY]), watch(SETTINGS, () => [SINGLETON_KEY])],
  plan(context) {
    const creation = task("create the mesh's CA", async (client) => {
      const data = secretData(filesOf(await createAuthority(context.now)))
      await client.create(Secret, { metadata: AUTHORITY_AT, type: 'kubernetes.io/tls', data })
    })
    const invalid = {
      ...warning('InvalidSetting', `${LIFETIME_KEY} must be a duration from 10s to 720h`),
      about: context.get(SETTINGS, SETTINGS_AT),
    }
    return {
      writes: authorityOf(context) === undefined ? [creation] : [],
      events: lifetimeOf(context) === undefined ? [invalid] : [],
    }
  },
})

/** The mesh's CA, once it exists. */
export function authorityOf(view: InformerCacheReader): ProxyKeyPair | undefined {
  return credentialsIn(view.get(AUTHORITY, AUTHORITY_AT))?.identity
}

/** The lifetime of a certificate in milliseconds. Undefined if the setting is wrong. */
export function lifetimeOf(view: InformerCacheReader): number | undefined {
  const text = view.get(SETTINGS, SETTINGS_AT)?.data?.[LIFETIME_KEY]
  const ms = text === undefined ? DEFAULT_LIFETIME_MS : (parseDuration(text) ?? 0)
  return ms >= LIFETIME_MS.min && ms <= LIFETIME_MS.max ? ms : undefined
}

function only<Type extends Secret | ConfigMap>(
  resource: Resource<Type>,
  { namespace, name }: typeof SETTINGS_AT,
): Resource<Type> {
  const fieldSelector = `metadata.namespace=${namespace},metadata.name=${name}`
  return narrowed(resource, { fieldSelector })
}
