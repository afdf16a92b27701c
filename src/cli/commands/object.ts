import { once } from 'node:events'
import { Command, InvalidArgumentError, Option } from 'commander'
import { printable } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { directory, duration } from '../flags/read-argument.ts'
import { stderrLog } from '../local/stderr-log.ts'
import { tlsSanOption } from '../local/tls-san-option.ts'

/** kube-apiserver's default port. */
const LISTEN = 'https://127.0.0.1:6443'
/** The timeout of a call to the store, with its retries. It outlasts an election. */
const TIMEOUT_MS = 10_000

interface FakeNodeFlags {
  readonly kubeconfig?: string
  readonly context?: string
  readonly name: string
}

interface ServeFlags {
  readonly etcdServers: readonly string[]
  readonly etcdServersOverrides?: ReadonlyMap<string, readonly string[]>
  readonly etcdPrefix: string
  readonly etcdCafile?: string
  readonly etcdCertfile?: string
  readonly etcdKeyfile?: string
  readonly listenUrl: string
  readonly keysDir: string
  readonly tlsSan: readonly string[]
  readonly kubeconfig?: string
  readonly eventTtl: number
  readonly etcdCompactionInterval: number
  readonly controllers: boolean
  readonly serviceClusterIpRange?: string
  readonly serviceNodePortRange?: string
}

/** `keelson object`: the Kubernetes API as a separate process, and a fake node to try it with. */
export function objectCommand(): Command {
  return new Command('object')
    .description('run the Kubernetes API over any etcd v3, or a fake node')
    .addCommand(serveCommand())
    .addCommand(fakeNodeCommand())
}

function fakeNodeCommand(): Command {
  return new Command('fake-node')
    .description('register a node that reports pods as running without starting containers')
    .option('--kubeconfig <file>', 'kubeconfig file (default: $KUBECONFIG, or ~/.kube/config)')
    .option('--context <name>', 'kubeconfig context (default: the current context)')
    .option('--name <name>', 'name of the node', 'fake')
    .action(fakeNode)
}

async function fakeNode({ kubeconfig, context, name }: FakeNodeFlags): Promise<void> {
  const { loadKubeconfig } = await import('../../kube/client/kubeconfig/index.ts')
  const { ApiClient } = await import('../../kube/client/api-client.ts')
  const { httpTransport } = await import('../../kube/client/http/http-transport.ts')
  const { runFakeNode } = await import('../../kube/node/fake-node.ts')
  const { realClock } = await import('../../member/real-world/index.ts')
  const access = await loadKubeconfig({ file: kubeconfig, context, env: process.env })
  const api = new ApiClient({
    transport: httpTransport(access),
    clock: realClock,
    name: 'fake-node',
  })
  const log = stderrLog('keelson object fake-node')
  const signal = abortOnSignals()
  console.log(printable(`node ${name} takes pods from ${access.url}; Ctrl-C stops it`))
  await runFakeNode({ api, clock: realClock, log, signal }, name)
}

function abortOnSignals(): AbortSignal {
  const closing = new AbortController()
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => closing.abort())
  return closing.signal
}

/** The `--etcd-*` flags have kube-apiserver's names and meanings. */
function serveCommand(): Command {
  return new Command('serve')
    .description('serve the Kubernetes API over a separate etcd or Keelson cluster')
    .addOption(
      new Option('--etcd-servers <urls>', 'comma-separated client URLs of the store')
        .argParser(readUrls)
        .default(['http://127.0.0.1:2379'], 'http://127.0.0.1:2379'),
    )
    .option(
      '--etcd-servers-overrides <list>',
      'separate stores for single resources: group/resource#URL;URL,...',
      readOverrides,
    )
    .option('--etcd-prefix <prefix>', 'prefix of all keys in the store', '/registry')
    .option('--etcd-cafile <file>', "CA certificate that verifies the store's certificates")
    .option('--etcd-certfile <file>', 'client certificate for the store')
    .option('--etcd-keyfile <file>', 'key of the client certificate')
    .addOption(
      new Option('--etcd-compaction-interval <time>', 'time between compactions; 0 turns them off')
        .argParser(duration)
        .default(300_000, '5m'),
    )
    .option('--listen-url <url>', 'URL to serve on; http gives every client full access', LISTEN)
    .addOption(tlsSanOption())
    .option(
      '--keys-dir <dir>',
      'directory of the CA and token keys; all API servers of a store must share it',
      directory,
      'object-keys',
    )
    .option('--kubeconfig <file>', "write an administrator's kubeconfig to this file")
    .addOption(
      new Option('--event-ttl <time>', 'how long Events are kept')
        .argParser(duration)
        .default(3_600_000, '1h'),
    )
    .option('--service-cluster-ip-range <networks>', 'CIDRs of Services (default: 10.0.0.0/24)')
    .option('--service-node-port-range <ports>', 'node ports of Services (default: 30000-32767)')
    .option('--no-controllers', 'run no built-in controllers and create no system namespaces')
    .action(serve)
}

/** Imports the API server here, because every command loads this file. */
async function serve(flags: ServeFlags): Promise<void> {
  const { serverDefaults } = await import('../flags/parse-server-flags.ts')
  const { createServerLog } = await import('../server/server-log.ts')
  const { notifyReady } = await import('../server/notify-ready.ts')
  const { ApiListener } = await import('../../kube/control-plane/listener.ts')
  const { startControlPlane } = await import('../../kube/control-plane/control-plane.ts')
  const { readRanges } = await import('../../kube/apiserver/index.ts')
  const { realClock } = await import('../../member/real-world/index.ts')
  const { tuneEngineForObjects } = await import('../tune-engine.ts')
  tuneEngineForObjects()
  const log = createServerLog(serverDefaults()).with({ caller: 'keelson/object' })
  const { keysDir, kubeconfig } = flags
  const ranges = readRanges(flags.serviceClusterIpRange, flags.serviceNodePortRange)
  const main = await openStore(flags.etcdServers, flags)
  const overrides = new Map<string, Client>()
  for (const [resource, urls] of flags.etcdServersOverrides ?? []) {
    overrides.set(resource, await openStore(urls, flags))
  }
  const listener = await ApiListener.listen(flags.listenUrl)
  const closing = new AbortController()
  const world = { clock: realClock, log, signal: closing.signal }
  try {
    if (kubeconfig !== undefined) {
      const admin = await import('../../kube/control-plane/admin-kubeconfig.ts')
      const target = { file: kubeconfig, keysDir, server: listener.url }
      await admin.maintainAdminKubeconfig(target, world)
    }
    const controlPlane = await startControlPlane(
      {
        listeners: [listener],
        keysDir,
        tlsSans: flags.tlsSan,
        main,
        overrides,
        root: `${flags.etcdPrefix.replace(/\/$/, '')}/`,
        runsControllers: flags.controllers,
        eventTtlMs: flags.eventTtl,
        compactionMs: flags.etcdCompactionInterval,
        ranges,
      },
      world,
    )
    const stopped = once(abortOnSignals(), 'abort').then(() => controlPlane.close())
    if (await controlPlane.ready) await notifyReady(process.env['NOTIFY_SOCKET'], log)
    await stopped
  } finally {
    closing.abort()
    listener.close()
  }
}

async function openStore(endpoints: readonly string[], flags: ServeFlags): Promise<Client> {
  const { openConnection } = await import('../ctl/index.ts')
  const { realClock, realRandom } = await import('../../member/real-world/index.ts')
  const { etcdCafile = '', etcdCertfile = '', etcdKeyfile = '' } = flags
  const target = {
    endpoints,
    cacert: etcdCafile,
    cert: etcdCertfile,
    key: etcdKeyfile,
    insecureTransport: etcdCafile === '' && etcdCertfile === '',
    insecureSkipTlsVerify: false,
    keepaliveTime: 10_000,
    keepaliveTimeout: 6000,
    commandTimeout: TIMEOUT_MS,
  }
  const world = { clock: realClock, random: realRandom() }
  return (await openConnection(target, undefined, world)).client
}

function readUrls(text: string): readonly string[] {
  const urls = text.split(/[,;]/).map((url) => url.trim())
  if (urls.every((url) => /^https?:\/\/[^/]+$/.test(url) && URL.canParse(url))) return urls
  throw new InvalidArgumentError('Expected URLs such as http://127.0.0.1:2379')
}

function readOverrides(text: string): ReadonlyMap<string, readonly string[]> {
  const stores = text.split(',').map((one): [string, readonly string[]] => {
    const [resource = '', urls = ''] = one.split('#')
    if (!/^[a-z0-9.-]*\/[a-z]+$/.test(resource)) {
      throw new InvalidArgumentError('Expected group/resource#URL;URL, as in /events#http://a:2379')
    }
    return [resource, readUrls(urls)]
  })
  return new Map(stores)
}
