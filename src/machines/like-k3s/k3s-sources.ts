// The places from which k3s takes its settings, and the order in which they count.
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { UsageError } from '../../base/index.ts'
import { ifExists } from '../../os/index.ts'
import { isBlank, readYamlFile, truthOf, type K3sYamlMapping } from './yaml-file.ts'

/** The texts of k3s's keys, by their long names. A switch has `true` or `false`. */
export type K3sValues = Readonly<Record<string, readonly string[]>>

/** A key with its texts. It replaces earlier texts, unless it `adds` to them. */
interface K3sConfigEntry {
  readonly key: string
  readonly texts: readonly string[]
  readonly adds: boolean
}

const LONG_NAMES = new Map([
  ['c', 'config'],
  ['d', 'data-dir'],
  ['i', 'node-ip'],
  ['l', 'log'],
  ['o', 'write-kubeconfig'],
  ['s', 'server'],
  ['t', 'token'],
  ['kube-controller-arg', 'kube-controller-manager-arg'],
  ['kube-cloud-controller-arg', 'kube-cloud-controller-manager-arg'],
])

/** These may be repeated, and may have several values with commas between them. */
const COMMA_LISTS = new Set([
  'cluster-cidr',
  'cluster-dns',
  'disable',
  'node-external-dns',
  'node-external-ip',
  'node-internal-dns',
  'node-ip',
  'node-label',
  'node-taint',
  'service-cidr',
  'tls-san',
])

/** These take no value on a command line, as all that begin with `disable-`. */
const SWITCHES = new Set([
  'alsologtostderr',
  'cluster-init',
  'cluster-reset',
  'debug',
  'docker',
  'embedded-registry',
  'enable-pprof',
  'etcd-disable-snapshots',
  'etcd-expose-metrics',
  'etcd-s3',
  'etcd-s3-insecure',
  'etcd-s3-skip-ssl-verify',
  'etcd-snapshot-compress',
  'flannel-external-ip',
  'flannel-ipv6-masq',
  'nonroot-devices',
  'prefer-bundled-bin',
  'protect-kernel-defaults',
  'rootless',
  'secrets-encryption',
  'selinux',
  'supervisor-metrics',
  'tls-san-security',
  'with-node-id',
])

const VARIABLES = {
  K3S_AGENT_TOKEN: 'agent-token',
  K3S_AGENT_TOKEN_FILE: 'agent-token-file',
  K3S_CLUSTER_INIT: 'cluster-init',
  K3S_CLUSTER_RESET: 'cluster-reset',
  K3S_DATA_DIR: 'data-dir',
  K3S_DATASTORE_CAFILE: 'datastore-cafile',
  K3S_DATASTORE_CERTFILE: 'datastore-certfile',
  K3S_DATASTORE_ENDPOINT: 'datastore-endpoint',
  K3S_DATASTORE_KEYFILE: 'datastore-keyfile',
  K3S_DEBUG: 'debug',
  K3S_KUBECONFIG_GROUP: 'write-kubeconfig-group',
  K3S_KUBECONFIG_MODE: 'write-kubeconfig-mode',
  K3S_KUBECONFIG_OUTPUT: 'write-kubeconfig',
  K3S_LB_SERVER_PORT: 'lb-server-port',
  K3S_NODE_NAME: 'node-name',
  K3S_RESOLV_CONF: 'resolv-conf',
  K3S_SELINUX: 'selinux',
  K3S_SYSTEM_DEFAULT_REGISTRY: 'system-default-registry',
  K3S_TOKEN: 'token',
  K3S_TOKEN_FILE: 'token-file',
  K3S_URL: 'server',
  K3S_VPN_AUTH: 'vpn-auth',
  K3S_VPN_AUTH_FILE: 'vpn-auth-file',
}

export function isSwitch(key: string): boolean {
  return SWITCHES.has(key) || key.startsWith('disable-')
}

/** The drop-ins of a config file, in the order in which they count. */
export async function dropInsOf(configFile: string): Promise<readonly string[]> {
  const dir = `${configFile}.d`
  const found = (await ifExists(readdir(dir, { withFileTypes: true }))) ?? []
  const names = found.filter((one) => !one.isDirectory()).map(({ name }) => name)
  return names
    .filter((name) => /\.ya?ml$/i.test(name))
    .toSorted()
    .map((name) => join(dir, name))
}

/**
 * Merges the variables, the config file with its drop-ins, and the arguments. Each overrides those
 * before it, except that arguments add to the lists of the files. Rejects with a `UsageError`.
 */
export async function readK3sValues(
  defaultFile: string,
  args: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<K3sValues> {
  const ofArgs = argumentEntries(args)
  const named = ofArgs.findLast(({ key }) => key === 'config')?.texts[0]
  const configFile = env['K3S_CONFIG_FILE'] || named || defaultFile
  const entries: K3sConfigEntry[] = []
  for (const file of [configFile, ...(await dropInsOf(configFile))]) {
    entries.push(...((await readYamlFile(file, fileEntries)) ?? []))
  }
  const ofVariables = Object.entries(VARIABLES).map(([name, key]) => {
    return entryOf(key, [env[name] ?? ''], false)
  })
  return { ...merged(ofVariables), ...merged([...entries, ...ofArgs]) }
}

function merged(entries: readonly K3sConfigEntry[]): K3sValues {
  const values = new Map<string, readonly string[]>()
  for (const { key, texts, adds } of entries) {
    const all = [...(adds ? (values.get(key) ?? []) : []), ...texts]
    values.set(key, isList(key) ? all : all.slice(-1))
  }
  return Object.fromEntries([...values].filter(([, texts]) => texts.length > 0))
}

function isList(key: string): boolean {
  return COMMA_LISTS.has(key) || key.endsWith('-arg')
}

function entryOf(name: string, given: readonly string[], adds: boolean): K3sConfigEntry {
  const key = LONG_NAMES.get(name) ?? name
  const texts = given
    .flatMap((text) => (COMMA_LISTS.has(key) ? text.split(',') : text))
    .map((text) => text.trim())
    .filter((text) => text !== '')
    .map((text) => (isSwitch(key) ? `${truthOf(key, text)}` : text))
  return { key, texts, adds }
}

function fileEntries(mapping: K3sYamlMapping): readonly K3sConfigEntry[] {
  return Object.entries(mapping).map(([written, value], at) => {
    const name = written.replace(/\+$/, '')
    // Text in the place of a key may be a token, so it is named by its position.
    if (!/^[\w.-]{1,50}$/.test(name)) throw new Error(`key ${at + 1} is not the name of a flag`)
    const items = [value].flat().filter((item) => !isBlank(item))
    if (items.every((item) => typeof item === 'string')) {
      return entryOf(name, items, name !== written)
    }
    throw new Error(`${name}: want a value or a list of values, each without a colon and a space`)
  })
}

/** As in Go, a flag has one dash or two. */
function argumentEntries(args: readonly string[]): readonly K3sConfigEntry[] {
  const entries: K3sConfigEntry[] = []
  for (let at = 0; at < args.length; at++) {
    const [, name, attached] = /^--?(\w[\w.-]*)(?:=(.*))?$/s.exec(args[at] ?? '') ?? []
    if (name === undefined) throw new UsageError(`argument ${at + 1} of k3s is not a flag`)
    const next = args[at + 1]
    const takesNext = !isSwitch(name) && next !== undefined && !next.startsWith('--')
    const text = attached ?? (takesNext ? args[++at] : 'true')
    entries.push(entryOf(name, [text ?? ''], true))
  }
  return entries
}
