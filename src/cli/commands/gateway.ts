import { Command, InvalidArgumentError, Option } from 'commander'
import { parseEndpoint } from '../../rpc/index.ts'
import { duration } from '../flags/read-argument.ts'
import type { GatewayTcpAddress } from '../../store/gateway/tcp-gateway.ts'

/** The defaults of `etcd gateway`. */
const LISTEN = '127.0.0.1:23790'
const MEMBER = '127.0.0.1:2379'

interface EtcdGatewayFlags {
  readonly endpoints: readonly GatewayTcpAddress[]
  readonly listenAddr: GatewayTcpAddress
  readonly retryDelay: number
  readonly discoverySrv?: string
  readonly discoverySrvName?: string
  readonly insecureDiscovery?: boolean
}

/** `keelson gateway`, with the flags of `etcd gateway`. */
export function gatewayCommand(): Command {
  const option = (flags: string, about: string, read: (text: string) => unknown, text: string) =>
    new Option(flags, about).argParser(read).default(read(text), text)
  return new Command('gateway')
    .description('run a TCP proxy in front of the members')
    .argument('[start]', 'optional, for compatibility with etcd', readStart)
    .addOption(option('--endpoints <list>', "members' client addresses", readPlaces, MEMBER))
    .addOption(option('--listen-addr <address>', 'address to listen on', readPlace, LISTEN))
    .addOption(
      option(
        '--retry-delay <time>',
        'how long to prefer the other endpoints after one has failed',
        duration,
        '1m',
      ),
    )
    .option('--discovery-srv <domain>', 'discover the members from DNS SRV records')
    .option('--discovery-srv-name <name>', 'suffix of the SRV service name')
    .option('--insecure-discovery', 'also accept discovered members without TLS')
    .option('--trusted-ca-file <file>', 'no effect: clients check certificates themselves')
    .action((_, flags: EtcdGatewayFlags) => startGateway(flags))
}

async function startGateway(flags: EtcdGatewayFlags): Promise<void> {
  const { discoverySrv, listenAddr, retryDelay } = flags
  let { endpoints } = flags
  if (discoverySrv !== undefined) {
    const { discover } = await import('../../store/ctl/index.ts')
    const { discoverySrvName = '', insecureDiscovery = false } = flags
    const found = await discover(discoverySrv, discoverySrvName, insecureDiscovery)
    endpoints = found.map(readPlace)
  }
  await (
    await import('../../store/gateway/gateway.ts')
  ).runGateway(endpoints, listenAddr, retryDelay)
}

function readStart(text: string): string {
  if (text === 'start') return text
  throw new InvalidArgumentError('want start, or nothing')
}

function readPlaces(text: string): readonly GatewayTcpAddress[] {
  return text
    .split(',')
    .map((part) => part.trim())
    .map(readPlace)
}

/** Parses `host:port` or an http(s) URL. */
function readPlace(text: string): GatewayTcpAddress {
  const url = /^https?:/i.test(text) ? text : `http://${text}`
  try {
    const endpoint = parseEndpoint(url)
    if (endpoint.type === 'tcp') return endpoint
  } catch {
    // Reported below.
  }
  throw new InvalidArgumentError('want host:port')
}
