import { Command, InvalidArgumentError, Option } from 'commander'
import { SILENT_LOG } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { directory, duration } from '../flags/read-argument.ts'

/** The port that Kubernetes' API has everywhere. */
const LISTEN = 'https://127.0.0.1:6443'
/** For a call with its repeats: as long as an election may take, and more. */
const TIMEOUT_MS = 10_000

interface ServeFlags {
  readonly etcdServers: readonly string[]
  readonly etcdServersOverrides?: ReadonlyMap<string, readonly string[]>
  readonly etcdPrefix: string
  readonly etcdCafile?: string
  readonly etcdCertfile?: string
  readonly etcdKeyfile?: string
  readonly listenUrl: string
  readonly keysDir: string
  readonly kubeconfig?: string
  readonly eventTtl: number
  readonly etcdCompactionInterval: number
  readonly controllers: boolean
  readonly serviceClusterIpRange?: string
  readonly serviceNodePortRange?: string
}

/** `keelson object`: Kubernetes' API as a program of its own, and what can be tried on it. */
export function objectCommand(): Command {
  return new Command('object')
    .description("Kubernetes' API over any etcd v3")
    .addCommand(serveCommand())
    .addCommand(fakeNodeCommand())
}

function fakeNodeCommand(): Command {
  return new Command('fake-node')
    .description('a node that runs nothing but says that it does, to try what is built upon pods')
    .requiredOption('--kubeconfig <file>', 'where the API is, and who may use it')
    .option('--name <name>', 'of the node', 'fake')
    .action(async ({ kubeconfig, name }: { kubeconfig: string; name: string }) => {
      const { readKubeconfig } = await import('../../kube/control-plane/kubeconfig.ts')
      const { ApiClient } = await import('../../kube/client/api-client.ts')
      const { runFakeNode } = await import('../../kube/node/fake-node.ts')
      const { realClock } = await import('../../member/real-world/index.ts')
      const closing = new AbortController()
      for (const signal of ['SIGTERM', 'SIGINT'] as const) {
        process.once(signal, () => closing.abort())
      }
      const api = new ApiClient({ ...(await readKubeconfig(kubeconfig)), name: 'fake-node' })
      console.log(`node ${name} takes pods; Ctrl-C ends it`)
      await runFakeNode({ api, clock: realClock, log: SILENT_LOG, signal: closing.signal }, name)
    })
}

/** The flags of the stores are those of Kubernetes' own server. */
function serveCommand(): Command {
  const list = (flags: string, about: string): Option => new Option(flags, about)
  return new Command('serve')
    .description("serve Kubernetes' API over a store that runs elsewhere")
    .addOption(
      list('--etcd-servers <urls>', 'members of the store, with commas')
        .argParser(readUrls)
        .default(['http://127.0.0.1:2379'], 'http://127.0.0.1:2379'),
    )
    .addOption(
      list(
        '--etcd-servers-overrides <list>',
        'stores of single resources: /events#URL;URL,...',
      ).argParser(readOverrides),
    )
    .option('--etcd-prefix <prefix>', 'of all keys', '/registry')
    .option('--etcd-cafile <file>', "who signs the stores' certificates")
    .option('--etcd-certfile <file>', 'what the stores know this program by')
    .option('--etcd-keyfile <file>', 'its key')
    .addOption(
      list('--etcd-compaction-interval <time>', 'how long the stores keep history; 0 for ever')
        .argParser(duration)
        .default(300_000, '5m'),
    )
    .option('--listen-url <url>', 'with http: everybody who reaches it may do all', LISTEN)
    .option(
      '--keys-dir <dir>',
      'who signs; one for all that serve a store',
      directory,
      'object-keys',
    )
    .option('--kubeconfig <file>', 'written for an administrator, for kubectl')
    .addOption(
      list('--event-ttl <time>', 'events are forgotten after it')
        .argParser(duration)
        .default(3_600_000, '1h'),
    )
    .option('--service-cluster-ip-range <networks>', 'of services; 10.0.0.0/24')
    .option('--service-node-port-range <ports>', 'that nodes have for services; 30000-32767')
    .option('--no-controllers', 'namespaces are not emptied, owned objects not collected, ...')
    .action(serve)
}

/** Loaded here, since no other command needs it. */
async function serve(flags: ServeFlags): Promise<void> {
  const { serverDefaults } = await import('../flags/parse-server-flags.ts')
  const { createServerLog } = await import('../server/server-log.ts')
  const { notifyReady } = await import('../server/notify-ready.ts')
  const { ObjectDoor } = await import('../../kube/control-plane/listener.ts')
  const { openObjectSite } = await import('../../kube/control-plane/control-plane.ts')
  const { readRanges } = await import('../../kube/apiserver/index.ts')
  const engine = await import('../tune-engine.ts')
  engine.tuneEngine()
  engine.collectYoungAtOnce()
  engine.keepYoungSmall()
  engine.keepOldSmall()
  const log = createServerLog(serverDefaults()).with({ caller: 'keelson/object' })
  const { listenUrl, keysDir, etcdPrefix, kubeconfig, controllers } = flags
  const overrides = new Map<string, Client>()
  for (const [resource, urls] of flags.etcdServersOverrides ?? []) {
    overrides.set(resource, await openStore(urls, flags))
  }
  if (kubeconfig !== undefined) {
    const { writeKubeconfig } = await import('../../kube/control-plane/kubeconfig.ts')
    await writeKubeconfig(kubeconfig, keysDir, listenUrl)
  }
  const site = await openObjectSite(
    {
      doors: [await ObjectDoor.listen(listenUrl)],
      keysDir,
      overrides,
      runsControllers: controllers,
      eventTtlMs: flags.eventTtl,
      compactionMs: flags.etcdCompactionInterval,
      ranges: readRanges(flags.serviceClusterIpRange, flags.serviceNodePortRange),
      main: await openStore(flags.etcdServers, flags),
      root: `${etcdPrefix.replace(/\/$/, '')}/`,
    },
    log,
  )
  await notifyReady(process.env['NOTIFY_SOCKET'], log)
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => void site.close())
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
  throw new InvalidArgumentError('want URLs such as http://127.0.0.1:2379')
}

function readOverrides(text: string): ReadonlyMap<string, readonly string[]> {
  const stores = text.split(',').map((one): [string, readonly string[]] => {
    const [resource = '', urls = ''] = one.split('#')
    if (!/^[a-z0-9.-]*\/[a-z]+$/.test(resource)) {
      throw new InvalidArgumentError('want group/resource#URL;URL, such as /events#http://a:2379')
    }
    return [resource, readUrls(urls)]
  })
  return new Map(stores)
}
