import type { CtlDialedEndpoint } from '../connection.ts'
import { probeEndpoint, withOtherScheme, type EndpointState } from './probe.ts'

/** Long enough for a handshake on a busy host. A silent endpoint delays the exit by this much. */
const PROBE_MS = 1000

const TOO_SLOW =
  'The store answers now, so the request may need more time than --command-timeout allows. ' +
  'Raise that, or see keelson status for why the store is slow.'

/** One hint for each endpoint that does not serve. `hasTimedOut`: a call has run out of time. */
export async function endpointHints(
  dialed: readonly CtlDialedEndpoint[],
  hasTimedOut: boolean,
): Promise<readonly string[]> {
  const sorted = dialed.toSorted((a, b) => a.url.localeCompare(b.url))
  const hints = await Promise.all(
    sorted.map(async (endpoint) => {
      return stateHint(endpoint, await probeEndpoint(endpoint.url, endpoint.tls, PROBE_MS))
    }),
  )
  const found = hints.filter((hint) => hint !== undefined)
  return found.length === 0 && hints.length > 0 && hasTimedOut ? [TOO_SLOW] : found
}

function stateHint(
  { url, tls, flagPrefix }: CtlDialedEndpoint,
  { code, detail }: EndpointState,
): string | undefined {
  const cacert = `${flagPrefix}cacert`
  const cert = `${flagPrefix}cert`
  switch (code) {
    case 'serves':
      return undefined
    case 'noLeader':
      return (
        `The member at ${url} has no leader, so it has no quorum: more than half of the ` +
        'members must run and reach each other. keelson member list --consistency s lists them.'
      )
    case 'unknownHost':
      return `The host name in ${url} does not resolve. Check its spelling, and the DNS.`
    case 'notListening':
      return `Nothing listens at ${url}. Start the member, or correct the endpoint.`
    case 'unreachable':
      return `No connection to ${url} opens (${detail}). Check the address, and any firewall.`
    case 'silent':
      return (
        `${url} accepts connections, but does not answer. The member may be starting, paused ` +
        'or overloaded: see its log.'
      )
    case 'wantsTls':
      return `${url} expects TLS. Use ${withOtherScheme(url)}, with its CA in ${cacert} FILE.`
    case 'wantsPlain':
      return `${url} does not speak TLS. Use ${withOtherScheme(url)}.`
    case 'unknownCa':
      return tls?.ca === undefined
        ? `The TLS certificate of ${url} is from an unknown CA. Pass that CA with ${cacert} FILE.`
        : `The TLS certificate of ${url} is not from the CA in ${cacert}. Pass the CA that ` +
            "signed the member's --cert-file."
    case 'wrongName':
      return `At ${url}, ${detail}. Use one of these names in the endpoint.`
    case 'badServerCertificate':
      return `At ${url}, ${detail}. Check the member's --cert-file, and this host's clock.`
    case 'wantsCertificate':
      return (
        `${url} closes the connection after TLS has begun. A member does so if it requires a ` +
        `client certificate: pass ${cert} FILE and ${flagPrefix}key FILE.`
      )
    case 'refusesCertificate':
      return (
        `${url} closes the connection after TLS has begun. A member does so if it refuses the ` +
        `client certificate in ${cert}, which must be valid now, and be from the member's ` +
        "--trusted-ca-file. The member's log has the reason."
      )
    case 'otherService':
      return (
        `${url} is not the client port of a member: it may be a peer or metrics port, or ` +
        "another program's. Use one of the member's --listen-client-urls."
      )
  }
}
