import { join } from 'node:path'
import type { Log } from '../../../base/index.ts'
import {
  checkCaFile,
  checkKeyPair,
  FileBackedValue,
  type ClientCertificateRules,
  type RpcClientTls,
} from '../../../rpc/index.ts'
import type { RpcServerTls, TlsVersionsAndCiphers } from '../../../rpc/index.ts'
import { opensslCiphers, refuseSuites, unavailableSuites } from './cipher-suites.ts'
import { keyOf } from '../../../base/settings/setting.ts'
import type { MemberSettings } from '../member-settings.ts'

/** The TLS flags of the client side and of the peer side. */
const SIDES = {
  client: {
    urls: ['listen-client-urls', 'listen-client-http-urls', 'listen-metrics-urls'],
    cert: 'cert-file',
    key: 'key-file',
    ca: 'trusted-ca-file',
    certAuth: 'client-cert-auth',
    auto: 'auto-tls',
    crl: 'client-crl-file',
    names: 'client-cert-allowed-cn',
    hosts: 'client-cert-allowed-hostname',
  },
  peer: {
    urls: ['listen-peer-urls'],
    cert: 'peer-cert-file',
    key: 'peer-key-file',
    ca: 'peer-trusted-ca-file',
    certAuth: 'peer-client-cert-auth',
    auto: 'peer-auto-tls',
    crl: 'peer-crl-file',
    names: 'peer-cert-allowed-cn',
    hosts: 'peer-cert-allowed-hostname',
  },
} as const

type MemberTlsSide = keyof typeof SIDES

const VERSIONS = { 'TLS1.2': 'TLSv1.2', 'TLS1.3': 'TLSv1.3' } as const

/** The first error in the TLS flags, or undefined if there is none. */
export function refuseTlsFlags(flags: MemberSettings): string | undefined {
  return (
    refuseRange(flags) ??
    refuseSide(flags, 'client') ??
    refuseSide(flags, 'peer') ??
    refusePeerClient(flags)
  )
}

function refuseRange(flags: MemberSettings): string | undefined {
  const suites = flags.cipherSuites
  const min = flags.tlsMinVersion
  const max = flags.tlsMaxVersion
  for (const name of ['tls-min-version', 'tls-max-version'] as const) {
    const version = flags[keyOf(name)]
    if (version !== '' && !Object.hasOwn(VERSIONS, version)) {
      return `--${name} must be TLS1.2 or TLS1.3`
    }
  }
  if (max !== '' && min > max) return '--tls-min-version is above --tls-max-version'
  if (suites.length > 0 && min === 'TLS1.3') {
    return '--cipher-suites applies only to TLS 1.2, which --tls-min-version disables'
  }
  return refuseSuites(suites)
}

function refusePeerClient(flags: MemberSettings): string | undefined {
  const both = ['peer-client-cert-file', 'peer-client-key-file'] as const
  const given = both.filter((name) => flags[keyOf(name)] !== '')
  return given.length === 1 ? `--${both.join(' and --')} must be given together` : undefined
}

function refuseSide(flags: MemberSettings, side: MemberTlsSide): string | undefined {
  const { cert, key, ca, certAuth, auto, crl, names, hosts } = SIDES[side]
  const given = flags[keyOf(cert)] !== ''
  if (given !== (flags[keyOf(key)] !== '')) return `--${cert} and --${key} must be given together`
  const secure = secureUrls(flags, side)[0]
  if (!given && !flags[keyOf(auto)] && secure !== undefined) {
    // etcd's exact text, which tools match on.
    if (flags.listenMetricsUrls.includes(secure)) {
      return 'client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url'
    }
    return `--${cert} and --${key} are required to listen on ${secure}`
  }
  if (flags[keyOf(names)].length > 0 && flags[keyOf(hosts)].length > 0) {
    return `--${names} and --${hosts} are mutually exclusive`
  }
  if (flags[keyOf(ca)] !== '' || flags[keyOf(certAuth)]) return undefined
  // These rules would have no effect on a client without a certificate.
  const rule = ([names, hosts] as const).find((name) => flags[keyOf(name)].length > 0)
  const idle = rule ?? (flags[keyOf(crl)] === '' ? undefined : crl)
  return idle && `--${idle} needs --${certAuth} or --${ca}`
}

function allUrls(flags: MemberSettings, side: MemberTlsSide): readonly string[] {
  return SIDES[side].urls.flatMap((name) => flags[keyOf(name)])
}

/** The TLS URLs that the member listens on. */
function secureUrls(flags: MemberSettings, side: MemberTlsSide): readonly string[] {
  return allUrls(flags, side).filter((url) => /^(https|unixs):/i.test(url))
}

/**
 * The TLS settings of one side, or undefined if none of its URLs uses TLS, as in etcd. A CA file or
 * `--client-cert-auth` makes client certificates mandatory. With `--auto-tls`, a missing
 * certificate is generated and kept in the data directory.
 */
export async function serverTls(
  flags: MemberSettings,
  side: MemberTlsSide,
  dataDir: string,
  log: Log,
): Promise<RpcServerTls | undefined> {
  const { cert, ca, certAuth } = SIDES[side]
  const secure = secureUrls(flags, side)
  const plain = allUrls(flags, side).filter((url) => !secure.includes(url))
  if (flags[keyOf(cert)] !== '' && plain.length > 0) {
    log.warn(`--${cert} is given, and some addresses are served without TLS`, { urls: plain })
  }
  if (secure.length === 0) return undefined
  const suites = unavailableSuites(flags.cipherSuites)
  if (suites.length > 0) log.warn('ignoring cipher suites that Node.js lacks', { suites })
  const caFile = flags[keyOf(ca)]
  const required = caFile !== '' || flags[keyOf(certAuth)]
  const rules = required ? clientRules(flags, side) : undefined
  return {
    ...tlsRange(flags),
    ...(await ownFiles(flags, side, dataDir, log)),
    clientCertRequired: required,
    ...(caFile === '' ? {} : { clientCaFile: caFile }),
    ...(rules === undefined ? {} : { clientRules: rules }),
    ...(flags.revokedNamesFile === '' ? {} : { revokedNamesFile: flags.revokedNamesFile }),
  }
}

/** The member's certificate for clients, without any requirement of theirs, as browsers need. */
export async function browserTls(
  flags: MemberSettings,
  dataDir: string,
  log: Log,
): Promise<RpcServerTls | undefined> {
  const files = await ownFiles(flags, 'client', dataDir, log)
  return files.certFile === '' ? undefined : { ...tlsRange(flags), ...files }
}

/** Returns undefined if a trusted certificate is enough. */
function clientRules(
  flags: MemberSettings,
  side: MemberTlsSide,
): ClientCertificateRules | undefined {
  const names = flags[keyOf(SIDES[side].names)]
  const hosts = flags[keyOf(SIDES[side].hosts)]
  const crlFile = flags[keyOf(SIDES[side].crl)]
  const atItsAddress = side === 'peer' && !flags.peerSkipClientSanVerification
  if (names.length === 0 && hosts.length === 0 && crlFile === '' && !atItsAddress) return undefined
  return { names, hosts, atItsAddress, ...(crlFile === '' ? {} : { crlFile }) }
}

function tlsRange(flags: MemberSettings): TlsVersionsAndCiphers {
  const [min, max] = (['tls-min-version', 'tls-max-version'] as const).map(
    (name) => VERSIONS[flags[keyOf(name)] as keyof typeof VERSIONS],
  )
  const ciphers = opensslCiphers(flags.cipherSuites)
  return {
    ...(min === undefined ? {} : { minVersion: min }),
    ...(max === undefined ? {} : { maxVersion: max }),
    ...(ciphers === undefined ? {} : { ciphers }),
  }
}

async function ownFiles(
  flags: MemberSettings,
  side: MemberTlsSide,
  dataDir: string,
  log: Log,
): Promise<{ readonly certFile: string; readonly keyFile: string }> {
  const { cert, key, auto } = SIDES[side]
  const given = { certFile: flags[keyOf(cert)], keyFile: flags[keyOf(key)] }
  if (given.certFile !== '' || !flags[keyOf(auto)]) return given
  // Loaded on demand: the library adds a tenth of a second to the start.
  const { selfSigned } = await import('./self-signed.ts')
  const years = flags.selfSignedCertValidity
  return selfSigned(join(dataDir, 'fixtures', side), allUrls(flags, side), years, log)
}

/**
 * Returns a function that gives the current TLS settings for dialing peers, or undefined if no flag
 * sets any.
 */
export async function peerClientTls(
  flags: MemberSettings,
  dataDir: string,
  log: Log,
): Promise<(() => RpcClientTls) | undefined> {
  const range = tlsRange(flags)
  const own = await ownFiles(flags, 'peer', dataDir, log)
  const isAuto = flags.peerAutoTls && flags.peerCertFile === ''
  const files = {
    cert: flags.peerClientCertFile || own.certFile,
    key: flags.peerClientKeyFile || own.keyFile,
    ca: flags.peerTrustedCaFile,
  }
  // As in etcd, the name rules apply to outgoing peer connections too.
  const rules = { names: flags[keyOf(SIDES.peer.names)], hosts: flags[keyOf(SIDES.peer.hosts)] }
  const given = Object.entries(files).filter(([, path]) => path !== '')
  // As in etcd, without a CA file a peer found by DNS must be valid for the discovery domain.
  const serverName = files.ca === '' ? flags.discoverySrv : ''
  if (given.length === 0 && serverName === '') return undefined
  const fresh = new FileBackedValue(
    given.map(([, path]) => path),
    (contents): RpcClientTls => {
      const pem: Partial<typeof files> = Object.fromEntries(
        given.map(([name], at) => [name, String(contents[at])]),
      )
      const { cert, key, ca } = pem
      if (cert !== undefined && key !== undefined) {
        checkKeyPair({ certFile: files.cert, keyFile: files.key }, { cert, key })
      }
      if (ca !== undefined) checkCaFile(files.ca, ca)
      return {
        ...range,
        ...(rules.names.length + rules.hosts.length === 0 ? {} : { serverRules: rules }),
        ...pem,
        // As in etcd: self-signed peers have no CA to verify each other with.
        ...(isAuto ? { trustsAnybody: true } : {}),
        ...(serverName === '' ? {} : { serverName }),
      }
    },
    () => {},
  )
  return () => fresh.get()
}
