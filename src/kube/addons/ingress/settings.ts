import { ConfigMap } from '../../api/generated/core.ts'
import { parseImageReference } from '../../api/objects/image-reference.ts'
import { keyOf } from '../../api/objects/resource.ts'
import type { View } from '../../client/cache/view.ts'
import { warning, type EventDraft } from '../../client/events.ts'
import { quoted } from '../gateway-api/unsupported.ts'
import { HEADER_KIB } from '../haproxy/configuration.ts'
import { PROXY_IMAGE } from '../haproxy/container.ts'
import type { LastGood } from './last-good.ts'
import { PROXY_NAMESPACE } from './names.ts'

/** What an administrator may choose for all proxies. A wrong value is `undefined`. */
export interface Settings {
  readonly image: string | undefined
  /** If it is not set, `kubectl scale` or an autoscaler decides. */
  readonly replicas: number | undefined
  /** Whether Ingresses of several namespaces may have rules for one host. */
  readonly sharesHosts: boolean | undefined
  /** How large the headers of a request or a response may be. */
  readonly headerKiB: number | undefined
  readonly source: ConfigMap | undefined
  readonly warnings: readonly EventDraft[]
}

const AT = { namespace: PROXY_NAMESPACE, name: 'keelson-ingress' }

const CHECKS = new Map<string, readonly [what: string, holds: (text: string) => boolean]>([
  ['image', ['the name of an image', (text) => parseImageReference(text) !== undefined]],
  ['replicas', ['a number from 1 to 999', (text) => /^[1-9]\d{0,2}$/.test(text)]],
  [
    'maxHeaderKiB',
    [
      'a number from 16 to 256',
      (text) => /^\d+$/.test(text) && Number(text) >= 16 && Number(text) <= 256,
    ],
  ],
  ['shareHosts', ['true or false', (text) => text === 'true' || text === 'false']],
])

/** Whether this ConfigMap holds the settings. */
export function isSettings(map: ConfigMap): boolean {
  return keyOf(map.metadata) === keyOf(AT)
}

/** The limit on headers, or the last good one if the setting is wrong. */
export function headerLimitOf(
  { source, headerKiB }: Settings,
  lastGood: LastGood,
): number | undefined {
  if (source === undefined) return headerKiB
  // The ConfigMap's own uid keeps `shareHosts`.
  const metadata = { ...source.metadata, uid: `${source.metadata.uid}/maxHeaderKiB` }
  return lastGood.keep({ ...source, metadata }, headerKiB)
}

/** Reads the settings. */
export function readSettings(view: View): Settings {
  const about = view.get(ConfigMap, AT)
  const values = new Map(
    Object.entries({
      image: PROXY_IMAGE,
      shareHosts: 'false',
      maxHeaderKiB: String(HEADER_KIB),
      ...about?.data,
    }),
  )
  const warnings: EventDraft[] = []
  for (const [key, text] of values) {
    const [what, holds] = CHECKS.get(key) ?? []
    if (holds?.(text) === true) continue
    const message = what
      ? `${key} must be ${what}, not ${quoted(text)}`
      : `there is no setting ${key}; the settings are ${[...CHECKS.keys()].join(', ')}`
    warnings.push({ ...warning('InvalidSetting', message), about })
    values.delete(key)
  }
  return {
    image: values.get('image'),
    replicas: values.has('replicas') ? Number(values.get('replicas')) : undefined,
    sharesHosts: values.has('shareHosts') ? values.get('shareHosts') === 'true' : undefined,
    headerKiB: values.has('maxHeaderKiB') ? Number(values.get('maxHeaderKiB')) : undefined,
    source: about,
    warnings,
  }
}
