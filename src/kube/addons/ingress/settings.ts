import { ConfigMap } from '../../api/generated/core.ts'
import { parseImageReference } from '../../api/objects/image-reference.ts'
import { INGRESS_SETTINGS } from '../../api/objects/settings/ingress-proxy.ts'
import { keyOf } from '../../api/objects/resource.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import { quoted } from '../gateway-api/unsupported.ts'
import { HEADER_KIB } from '../haproxy/configuration.ts'
import { PROXY_IMAGE } from '../haproxy/container.ts'
import type { HaproxyConfigModel } from '../haproxy/model.ts'
import { rangesOf } from '../haproxy/syntax.ts'
import type { LastGoodProxyObjects } from './last-good.ts'
import { STATUS_PORT } from './names.ts'

/** What an administrator may choose for all proxies. A wrong value is `undefined`. */
export interface IngressProxySettings {
  readonly image: string | undefined
  /** If it is not set, `kubectl scale` or an autoscaler decides. */
  readonly replicas: number | undefined
  /** Whether Ingresses of several namespaces may have rules for one host. */
  readonly sharesHosts: boolean | undefined
  /** How large the headers of a request or a response may be. */
  readonly headerKiB: number | undefined
  /** The addresses that may read a proxy's metrics, which name the Services of all namespaces. */
  readonly metricsRanges: readonly string[] | undefined
  readonly logsRequests: boolean | undefined
  readonly source: ConfigMap | undefined
  readonly warnings: readonly KubeEventDraft[]
}

/** Where the connections of `kubectl port-forward` come from. */
const LOOPBACK = '127.0.0.1'

const BOOLEAN = ['true or false', (text: string) => text === 'true' || text === 'false'] as const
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
  ['shareHosts', BOOLEAN],
  ['accessLog', BOOLEAN],
  [
    'metricsFrom',
    ['IP addresses or CIDRs with commas between them', (text) => rangesOf(text) !== undefined],
  ],
])

/** Whether this ConfigMap holds the settings. */
export function isSettings(map: ConfigMap): boolean {
  return keyOf(map.metadata) === keyOf(INGRESS_SETTINGS)
}

/** What the settings put into each proxy's model. A wrong one keeps its last good value. */
export function modelSettingsOf(
  { source, headerKiB, metricsRanges, logsRequests }: IngressProxySettings,
  lastGood: LastGoodProxyObjects,
): Omit<HaproxyConfigModel, 'listeners'> {
  const keep = <Value>(key: string, value: Value | undefined): Value | undefined => {
    if (source === undefined) return value
    // The ConfigMap's own uid keeps `shareHosts`.
    const metadata = { ...source.metadata, uid: `${source.metadata.uid}/${key}` }
    return lastGood.keep({ ...source, metadata }, value)
  }
  return {
    statusPort: STATUS_PORT,
    headerKiB: keep('maxHeaderKiB', headerKiB),
    metricsRanges: keep('metricsFrom', metricsRanges) ?? [LOOPBACK],
    logsRequests: keep('accessLog', logsRequests),
  }
}

/** Reads the settings. */
export function readSettings(view: InformerCacheReader): IngressProxySettings {
  const about = view.get(ConfigMap, INGRESS_SETTINGS)
  const values = new Map(
    Object.entries({
      image: PROXY_IMAGE,
      shareHosts: 'false',
      maxHeaderKiB: String(HEADER_KIB),
      accessLog: 'false',
      // Releases have served the metrics to all, and a Prometheus may rely on that.
      metricsFrom: '0.0.0.0/0,::/0',
      ...about?.data,
    }),
  )
  const warnings: KubeEventDraft[] = []
  for (const [key, text] of values) {
    const [what, holds] = CHECKS.get(key) ?? []
    if (holds?.(text) === true) continue
    const message = what
      ? `${key} must be ${what}, not ${quoted(text)}`
      : `there is no setting ${key}; the settings are ${[...CHECKS.keys()].join(', ')}`
    warnings.push({ ...warning('InvalidSetting', message), about })
    values.delete(key)
  }
  const flag = (key: string) => (values.has(key) ? values.get(key) === 'true' : undefined)
  const readers = rangesOf(values.get('metricsFrom') ?? '')
  return {
    image: values.get('image'),
    replicas: values.has('replicas') ? Number(values.get('replicas')) : undefined,
    sharesHosts: flag('shareHosts'),
    headerKiB: values.has('maxHeaderKiB') ? Number(values.get('maxHeaderKiB')) : undefined,
    metricsRanges: readers && [...new Set([LOOPBACK, ...readers])],
    logsRequests: flag('accessLog'),
    source: about,
    warnings,
  }
}
