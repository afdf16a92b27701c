import { lookup } from 'node:dns/promises'
import { Command, InvalidArgumentError, Option } from 'commander'
import { endpointUrl, KeelsonError } from '../../base/index.ts'
import { parseEndpoint } from '../../rpc/index.ts'
import { duration } from '../flags/read-argument.ts'
import { TcpGateway, type Place } from '../tcp-gateway.ts'

/** Where etcd's gateway and its members are, unless told. */
const LISTEN = '127.0.0.1:23790'
const MEMBER = '127.0.0.1:2379'

interface GatewayFlags {
  readonly endpoints: readonly Place[]
  readonly listenAddr: Place
  readonly retryDelay: number
  readonly discoverySrv?: string
  readonly discoverySrvName?: string
  readonly insecureDiscovery?: boolean
}

/** A gateway that would call itself. */
export class GatewayError extends KeelsonError<'loop'> {}

/** `keelson gateway`, with the flags of etcd's. */
export function gatewayCommand(): Command {
  const option = (flags: string, about: string, read: (text: string) => unknown, text: string) =>
    new Option(flags, about).argParser(read).default(read(text), text)
  return new Command('gateway')
    .description('one address for all members: passes connections on as they are')
    .argument('[start]', 'as etcd has it', readStart)
    .addOption(option('--endpoints <list>', "members' client addresses", readPlaces, MEMBER))
    .addOption(option('--listen-addr <address>', 'where clients come in', readPlace, LISTEN))
    .addOption(option('--retry-delay <time>', 'who fails is asked last so long', duration, '1m'))
    .option('--discovery-srv <domain>', 'ask DNS for the members')
    .option('--discovery-srv-name <name>', 'the service that DNS is asked for')
    .option('--insecure-discovery', 'take members from DNS that serve without TLS, too')
    .option('--trusted-ca-file <file>', 'no effect: clients check certificates themselves')
    .action((_, flags: GatewayFlags) => startGateway(flags))
}

async function startGateway(flags: GatewayFlags): Promise<void> {
  const { discoverySrv, listenAddr, retryDelay } = flags
  // Loaded here, since no other command needs them.
  const { serverDefaults } = await import('../flags/parse-server-flags.ts')
  const { createServerLog } = await import('../server/server-log.ts')
  const { notifyReady } = await import('../server/notify-ready.ts')
  const { realClock } = await import('../../member/real-world/index.ts')
  const log = createServerLog(serverDefaults()).with({ caller: 'keelson/gateway' })
  let { endpoints } = flags
  if (discoverySrv !== undefined) {
    const { discover } = await import('../ctl/index.ts')
    const { discoverySrvName = '', insecureDiscovery = false } = flags
    const found = await discover(discoverySrv, discoverySrvName, insecureDiscovery)
    endpoints = found.map(readPlace)
  }
  await refuseLoop(endpoints, listenAddr)
  const gateway = new TcpGateway(endpoints, retryDelay, realClock, log)
  await gateway.listen(listenAddr)
  // Etcd's words, which are looked for.
  log.info('ready to proxy client requests', { endpoints: endpoints.map(showPlace) })
  await notifyReady(process.env['NOTIFY_SOCKET'], log)
}

async function refuseLoop(endpoints: readonly Place[], listenAddr: Place): Promise<void> {
  const own = (await lookup(listenAddr.host)).address
  for (const place of endpoints.filter(({ port }) => port === listenAddr.port)) {
    const { address } = await lookup(place.host)
    if (address !== own) continue
    throw new GatewayError('loop', `--endpoints has ${showPlace(place)}, which is --listen-addr`)
  }
}

function readStart(text: string): string {
  if (text === 'start') return text
  throw new InvalidArgumentError('want start, or nothing')
}

function readPlaces(text: string): readonly Place[] {
  return text.split(',').map(readPlace)
}

/** `host:port`, or the URL of it. */
function readPlace(text: string): Place {
  const url = /^https?:/i.test(text) ? text : `http://${text}`
  try {
    const endpoint = parseEndpoint(url.trim())
    if (endpoint.type === 'tcp') return endpoint
  } catch {
    // Said below.
  }
  throw new InvalidArgumentError('want host:port')
}

function showPlace({ host, port }: Place): string {
  return endpointUrl(host, port).replace('http://', '')
}
