// The flags that k3s passes on to Kubernetes' programs, as in `kubelet-arg: max-pods=200`. Pure.
import { resolve } from 'node:path'
import { errorText, UsageError } from '../../base/index.ts'
import { entryOf } from '../../kube/api/json.ts'
import { SECURITY_SETTINGS } from '../../kube/settings/control-plane.ts'
import { CONFIG_KEYS } from '../settings/machine.ts'
import { readSettings, type SettingsTable } from '../../base/settings/setting.ts'
import { flag, guard, harmless, type K3sFlagTranslation } from './translation.ts'

interface K3sComponentFlagRules {
  /** The flags that Keelson has under the same name. */
  readonly shared?: readonly string[]
  readonly renamed?: Readonly<Record<string, (value: string) => K3sFlagTranslation>>
  /** Whether a flag without effect may restrict access. */
  readonly mayGuard: (name: string) => boolean
}

const TABLE: SettingsTable = CONFIG_KEYS
/** These only tune a program, or choose what it logs. */
const TUNING =
  /^(v|vmodule|feature-gates|profiling|log-.*|logging-.*|kube-api-.*|.*-(timeout|frequency))$/
const API_SERVER_TUNING =
  /^(default-.*-seconds|max-.*-inflight|enable-aggregator-routing|watch-cache.*|.*-interval)$/
const KUBELET_TUNING =
  /^(container-log-.*|eviction-.*|image-.*|.*-reserved|fail-swap-on|.*-image-pulls|registry-.*)$/
const KUBELET_PLACES = /^(root-dir|volume-plugin-dir|provider-id|cgroup-driver|cluster-dns)$/

const PROGRAMS: Readonly<Record<string, K3sComponentFlagRules>> = {
  'kube-apiserver-arg': {
    shared: [...Object.keys(SECURITY_SETTINGS), 'event-ttl', 'service-node-port-range'],
    mayGuard: (name) => !TUNING.test(name) && !API_SERVER_TUNING.test(name),
  },
  'kubelet-arg': {
    shared: [
      'allowed-unsafe-sysctls',
      'cloud-provider',
      'container-log-max-files',
      'container-log-max-size',
      'eviction-hard',
      'eviction-max-pod-grace-period',
      'eviction-pressure-transition-period',
      'eviction-soft',
      'eviction-soft-grace-period',
      'image-gc-high-threshold',
      'image-gc-low-threshold',
      'kube-reserved',
      'node-ip',
      'pod-manifest-path',
      'resolv-conf',
      'system-reserved',
    ],
    renamed: {
      'max-pods': (value) => flag('capacity', `pods=${value}`),
      'node-labels': (value) => flag('label', ...value.split(',')),
      'register-with-taints': (value) => flag('taint', ...value.split(',')),
    },
    mayGuard: (name) => ![TUNING, KUBELET_TUNING, KUBELET_PLACES].some((one) => one.test(name)),
  },
  'kube-proxy-arg': { mayGuard: (name) => /^(config|nodeport-addresses)$|localhost/.test(name) },
  'etcd-arg': { mayGuard: (name) => /cipher|tls|allowed/.test(name) },
  'kube-controller-manager-arg': { mayGuard: (name) => /^controllers$|signing/.test(name) },
  'kube-scheduler-arg': { mayGuard: () => false },
  'kube-cloud-controller-manager-arg': { mayGuard: () => false },
}

/** Whether the texts of a key are flags of another program. */
export function isProgramKey(key: string): boolean {
  return Object.hasOwn(PROGRAMS, key)
}

/** Translates one text of such a key. A relative path starts in `dir`. */
export function programFlag(programKey: string, text: string, dir: string): K3sFlagTranslation {
  const { shared = [], renamed = {}, mayGuard = () => true } = PROGRAMS[programKey] ?? {}
  // k3s takes a + or a - before the equals sign, to extend its own value of that flag.
  const [, name, value = 'true'] = /^-*(\w[\w.-]*?)[+-]?(?:=(.*))?$/s.exec(text) ?? []
  if (name === undefined) throw new UsageError(`${programKey}: want each flag as NAME=VALUE`)
  const key = `${programKey}:${name}`
  const unused = mayGuard(name) ? guard : harmless
  if (name === 'audit-log-path' && value === '-') return guard(key, 'the audit log needs a file')
  const isPath = entryOf(TABLE, name)?.kind.absolute !== undefined && value !== ''
  const part = shared.includes(name)
    ? flag(name, isPath ? resolve(dir, value) : value)
    : entryOf(renamed, name)?.(value)
  if (part === undefined) return unused(key, 'Keelson has no such setting')
  try {
    readSettings(CONFIG_KEYS, part.given)
    return part
  } catch (error) {
    return unused(key, errorText(error))
  }
}
