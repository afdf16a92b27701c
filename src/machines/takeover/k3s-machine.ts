// The layout of k3s, as its install script and its documentation describe it.
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseRecord } from '../../base/index.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { findProgram, textOrEmpty } from '../../os/index.ts'
import { ENCRYPTION_FILE } from '../restores/cluster/open-backup.ts'
import { PORTS, urlOf } from '../layout/machine.ts'
import { systemctl } from '../layout/systemctl.ts'
import { K3S } from '../../kube/control-plane/like-k3s/index.ts'
import type { UnusedK3sKey } from '../like-k3s/translation.ts'
import { readK3sSettings, registriesFileOf, type K3sSettings } from '../like-k3s/k3s-settings.ts'
import type { GivenSettingTexts } from '../../base/settings/setting.ts'
import { uninstalledDirsOf } from './objects/origin.ts'
import { judgeOmissions } from './k3s-omissions.ts'
import {
  boundTo,
  type TakeoverSourceControlPlane,
  type TakeoverDatastoreLocation,
  type TakeoverMachineInspection,
} from './old-machine.ts'
import { serviceLineOf, type SystemdUnitEnvironment } from './unit-text.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** The takeover itself acts on these keys of k3s's settings, or they only matter for a join. */
const HANDLED = new Set([
  'agent-token',
  'agent-token-file',
  'bind-address',
  'cluster-init',
  'container-runtime-endpoint',
  'data-dir',
  'datastore-endpoint',
  'docker',
  'flannel-backend',
  'https-listen-port',
  'secrets-encryption',
  'server',
  'token',
  'token-file',
])

const { warning, failure } = verdictsOf('settings')

/** Reads the service `unit`, and the settings that it runs with. */
export async function surveyK3s(unit: string): Promise<TakeoverMachineInspection> {
  const { words, env } = serviceLineOf(unit, await systemctl('cat', unit), textOrEmpty)
  const [program = '', role, ...args] = words
  if (role !== 'server' && role !== 'agent') {
    throw new Error(`${unit} runs neither k3s server nor k3s agent, so its layout is unknown`)
  }
  const settings = await readK3sSettings({ args, env })
  const valueOf = (key: string): string | undefined => settings.values[key]?.at(-1)
  const dir = valueOf('data-dir') ?? K3S.dataDir
  const endpoint = valueOf('container-runtime-endpoint')?.replace(/^unix:\/\//, '')
  const beside = join(dirname(program), 'k3s-killall.sh')
  // Keelson runs a containerd of its own, which the old uninstall script does not touch.
  const { 'runtime-endpoint': _, ...given } = settings.given
  const encryption = given['encryption-provider-config']?.at(-1)
  const bindAddress = boundTo(valueOf('bind-address'))
  const old = {
    distribution: 'k3s',
    unit,
    runtimeSocket: endpoint ?? K3S.runtimeSocket,
    uninstalledDirs: uninstalledDirsOf('k3s', dir),
    killall: findProgram(beside) ?? findProgram('k3s-killall.sh') ?? beside,
    kubeconfig: join(dir, 'agent/kubelet.kubeconfig'),
    // The kubeconfig names a proxy inside k3s, which ends with it.
    url: role === 'server' ? urlOf(bindAddress ?? '127.0.0.1', 'api') : valueOf('server'),
    otherUrls: role === 'agent' ? balancedUrlsIn(dir) : [],
    dataDir: dir,
    registriesFile: registriesFileOf(settings.values),
    staticPods: [],
    server:
      role === 'server'
        ? { ...k3sServerIn(join(dir, 'server'), encryption), bindAddress }
        : undefined,
    given: { ...proxyOf(env), ...given, like: ['k3s'] },
  } as const
  return { old, findings: [...judgeSettings(settings), ...judgeOmissions(dir)] }
}

/** An agent reaches the servers through a balancer of its own, which saves their addresses. */
function balancedUrlsIn(dir: string): readonly string[] {
  const saved = parseRecord(textOrEmpty(join(dir, 'agent/etc/k3s-agent-load-balancer.json')))
  const addresses = saved?.['ServerAddresses']
  return Array.isArray(addresses) ? addresses.map((address) => `https://${address}`) : []
}

/** The files of a server, whose folder is `server` in k3s's data directory. */
export function k3sServerIn(
  dir: string,
  encryption: string = join(dir, 'cred/encryption-config.json'),
): TakeoverSourceControlPlane {
  const tls = (name: string): string => join(dir, 'tls', name)
  const etcd = join(dir, 'db/etcd')
  const store: TakeoverDatastoreLocation = existsSync(join(etcd, 'member'))
    ? {
        type: 'etcd',
        dataDir: etcd,
        tls: {
          ca: tls('etcd/server-ca.crt'),
          cert: tls('etcd/client.crt'),
          key: tls('etcd/client.key'),
        },
      }
    : { type: 'sqlite', file: join(dir, 'db/state.db') }
  const charts = join(dir, 'static/charts')
  const isEncrypted = existsSync(encryption)
  return {
    store,
    keys: {
      'ca.crt': tls('server-ca.crt'),
      'ca.key': tls('server-ca.key'),
      'client-ca.crt': tls('client-ca.crt'),
      'front-proxy/ca.crt': tls('request-header-ca.crt'),
      'front-proxy/ca.key': tls('request-header-ca.key'),
      'sa.key': tls('service.key'),
      ...(isEncrypted && { [ENCRYPTION_FILE]: encryption }),
      ...(existsSync(charts) && { charts }),
    },
    fileFlags: isEncrypted ? { 'encryption-provider-config': ENCRYPTION_FILE } : {},
    servingCertificate: tls('serving-kube-apiserver.crt'),
    adminCertificate: tls('client-admin.crt'),
  }
}

function proxyOf(env: SystemdUnitEnvironment): GivenSettingTexts {
  const variable = (name: string): string | undefined => {
    return env[`CONTAINERD_${name}`] || env[name] || env[name.toLowerCase()]
  }
  const proxy = variable('HTTPS_PROXY')
  const bypass = variable('NO_PROXY')
  return proxy ? { 'https-proxy': [proxy], ...(bypass && { 'proxy-bypass': [bypass] }) } : {}
}

function judgeSettings({ values, unused }: K3sSettings): readonly HealthFinding[] {
  const valueOf = (key: string): string | undefined => values[key]?.at(-1)
  const port = valueOf('https-listen-port') ?? `${PORTS.api}`
  const blockers = [
    valueOf('datastore-endpoint') &&
      failure(
        'OutsideDatabase',
        'k3s keeps its objects in an outside database, ' +
          'and a takeover reads only SQLite and the embedded etcd.',
        'move the objects with a tool such as Velero instead',
      ),
    valueOf('flannel-backend') === 'none' &&
      failure(
        'ForeignNetwork',
        'k3s runs without flannel, and a takeover replaces no other network add-on.',
        'move the cluster to flannel first',
      ),
    valueOf('docker') === 'true' &&
      failure(
        'LayoutUnknown',
        'k3s runs its pods in Docker, and a takeover needs containerd.',
        'remove the setting docker first',
      ),
    port !== `${PORTS.api}` &&
      failure(
        'LayoutUnknown',
        `k3s serves its API on port ${port}, and Keelson only on ${PORTS.api}.`,
        'remove the setting https-listen-port first, and update your kubeconfigs',
      ),
  ].flatMap((finding) => finding || [])
  return [...blockers, ...judgeUnused(unused.filter(({ key }) => !HANDLED.has(key)))]
}

/** A finding for each key of k3s's files that has no effect. */
export function judgeUnused(unused: readonly UnusedK3sKey[]): readonly HealthFinding[] {
  return unused.map(({ key, reason, isGuard }) => {
    const message = `The setting ${key} has no effect on Keelson: ${reason}.`
    if (!isGuard) return warning('SettingIgnored', message)
    return failure('GuardIgnored', message, 'pass --force if the cluster is safe without it')
  })
}
