// The checks of a machine that belongs to a cluster: its certificates, and the other machines.
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { errorText } from '../../base/index.ts'
import { endpointUrl, hostAndPort, hostOfUrl } from '../../base/index.ts'
import { familyOf } from '../../base/net/addresses.ts'
import { Node } from '../../kube/api/generated/core.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { addressOf } from '../../kube/network/pod-network/peers.ts'
import { textOrEmpty } from '../../os/index.ts'
import { knownApiServers } from '../agent/api-servers.ts'
import { commandClient } from '../layout/discovery.ts'
import { FILES, readCa, readMemberRecord, readPair } from '../layout/machine-dir.ts'
import { PORTS, urlOf, type MachineMemberRecord } from '../layout/machine.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { httpTransport } from '../../kube/client/http/http-transport.ts'
import type { CertificateValidity } from '../../store/health/certificates.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

const CONNECT_MS = 3000
/** The API server first waits for the port, and then shakes hands inside the tunnel. */
const TUNNEL_MS = 10_000
const ROTATE = 'run keelson certificate rotate on a member, before the CA expires'
const RENEW =
  'restart Keelson to renew the certificate; ' +
  'a node whose client certificate has already expired needs a new join token'
const AUTHORITIES: readonly string[] = [FILES.ca, join(FILES.storeKeys, 'ca.crt')]

/** A port that this machine calls. */
export interface ReachabilityTarget {
  readonly what: 'API server' | 'store peer' | 'agent'
  readonly host: string
  readonly port: number
  /** The name of an agent's node. */
  readonly node?: string
}

/** Whether a port took a connection. */
export interface PortReachability extends ReachabilityTarget {
  readonly outcome: 'open' | 'refused' | 'silent'
  /** The API server reaches this agent all the same, by a connection that the agent has opened. */
  readonly isTunnelled?: boolean
}

/** Reads the certificates that a machine's directory has. */
export function gatherCertificates(dir: string): CertificateValidity[] {
  const names = [...AUTHORITIES, FILES.client, FILES.serving, FILES.storeCertificate]
  return names.flatMap((name): CertificateValidity[] => {
    const remedy = AUTHORITIES.includes(name) ? ROTATE : RENEW
    const known = { file: join(dir, name), remedy }
    if (!existsSync(known.file)) return []
    try {
      const { validFrom, validTo } = new X509Certificate(textOrEmpty(known.file))
      return [{ ...known, from: Date.parse(validFrom), until: Date.parse(validTo) }]
    } catch (error) {
      return [{ ...known, error: errorText(error) }]
    }
  })
}

/** Connects to the known API servers and, from a member, to its peers and all agents. */
export async function gatherReach(dir: string, rootDir: string): Promise<PortReachability[]> {
  const member = await readMemberRecord(dir)
  const origins = new Set([
    ...(member ? [urlOf(member.ip, 'api')] : []),
    ...knownApiServers(rootDir),
  ])
  const servers = [...origins].map((origin): ReachabilityTarget => {
    return {
      what: 'API server',
      host: hostOfUrl(origin),
      port: Number(new URL(origin).port || 443),
    }
  })
  const reached = await Promise.all(servers.map(reach))
  if (member === undefined) return reached
  const peers = servers.map(({ host }): ReachabilityTarget => ({
    what: 'store peer',
    host,
    port: PORTS.peer,
  }))
  const client = await clientOf(dir, reached)
  const agents = client ? await agentsOf(client).catch(() => []) : []
  const others = [...peers, ...agents].map(async (target) => {
    const fact = await reach(target)
    if (fact.node === undefined || fact.outcome === 'open') return fact
    return { ...fact, isTunnelled: await answersApi(dir, member, fact.node).catch(() => false) }
  })
  return [...reached, ...(await Promise.all(others))]
}

/** A cluster works without some of its machines, but no node works without any API server. */
export function judgeReach(facts: readonly PortReachability[]): HealthFinding[] {
  const { ok, warning, failure } = verdictsOf('machines')
  if (facts.length === 0) {
    return [
      warning(
        'ApiNeverReached',
        'The agent has never reached an API server.',
        `start keelson join; if it already runs with --root-dir, pass the same --root-dir to doctor`,
      ),
    ]
  }
  const hasApi = facts.some(({ what, outcome }) => what === 'API server' && outcome === 'open')
  const findings = facts.flatMap(({ what, host, port, outcome, isTunnelled }) => {
    if (outcome === 'open') return []
    const verdict = what === 'API server' && !hasApi ? failure : warning
    const target = `The ${what} at ${hostAndPort(host, port)}`
    if (isTunnelled) return []
    return outcome === 'refused'
      ? verdict('PortRefuses', `${target} refuses connections.`, `start Keelson on ${host}`)
      : verdict(
          'PortSilent',
          `${target} does not answer.`,
          `check that ${host} is up, and run keelson doctor there`,
        )
  })
  const hosts = new Set(facts.map(({ host }) => host))
  return findings.length > 0
    ? findings
    : [
        ok(
          `This machine reaches every cluster port that it needs (ports: ${facts.length}, machines: ${hosts.size}).`,
        ),
      ]
}

/** A client with the node's certificate, if it has one and an API server answers. */
export async function clientOf(
  dir: string,
  reached: readonly PortReachability[],
): Promise<KubeClient | undefined> {
  const open = reached.find(({ what, outcome }) => what === 'API server' && outcome === 'open')
  // A file that cannot be read is reported with the certificates.
  const [ca, pair] = await Promise.all([readCa(dir), readPair(join(dir, FILES.client))]).catch(
    () => [],
  )
  if (open === undefined || pair === undefined) return undefined
  const url = endpointUrl(open.host, open.port, true)
  return commandClient({ url, ca, credentials: { get: async () => pair } })
}

async function agentsOf(client: KubeClient): Promise<ReachabilityTarget[]> {
  const { items } = await client.list(Node)
  return items.flatMap((node) => {
    // An agent listens at its node's first address.
    const host = addressOf(node, familyOf(node.status.addresses?.[0]?.address ?? ''))
    const port = node.status.daemonEndpoints?.kubeletEndpoint?.Port
    return host !== undefined && port
      ? { what: 'agent' as const, host, port, node: node.metadata.name }
      : []
  })
}

async function answersApi(
  dir: string,
  member: MachineMemberRecord,
  node: string,
): Promise<boolean> {
  const { ownAccess } = await import('../certificates/member-credentials.ts')
  const send = httpTransport(await ownAccess(dir, member))
  const path = `/api/v1/nodes/${node}/proxy/healthz`
  const signal = AbortSignal.timeout(TUNNEL_MS)
  const { body } = await send({ method: 'GET', path, headers: {}, signal })
  return (await text(body)) === 'ok'
}

/** Tries one connection. */
export async function reach<Port extends Pick<ReachabilityTarget, 'host' | 'port'>>(
  target: Port,
): Promise<Port & Pick<PortReachability, 'outcome'>> {
  const socket = connect(target.port, target.host)
  const outcome = await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_MS) }).then(
    () => 'open' as const,
    ({ code }: NodeJS.ErrnoException) => (code === 'ECONNREFUSED' ? 'refused' : 'silent'),
  )
  socket.destroy()
  return { ...target, outcome }
}
