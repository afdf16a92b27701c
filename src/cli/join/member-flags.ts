import { join } from 'node:path'
import { InvalidArgumentError } from 'commander'
import { parseServerFlags } from '../flags/parse-server-flags.ts'
import { FILES, type MemberRecord } from './machine-dir.ts'

/** The ports of a member. They are the same on every machine. */
export const PORTS = { api: 6443, client: 2379, peer: 2380 } as const

/** An operator may override these. Learners that failed joins left must not block later ones. */
const DEFAULTS = [
  '--auto-compaction-retention=1h',
  '--auto-compaction-near-quota',
  '--max-learners=8',
]

/** The URL of one of a member's ports. */
export function urlOf(ip: string, port: keyof typeof PORTS): string {
  return `https://${ip}:${PORTS[port]}`
}

/**
 * Adds flags to earlier ones, and replaces those of the same name. Rejects for a reserved or an
 * invalid flag, which must not be remembered.
 */
export async function mergeServerFlags(
  earlier: readonly string[],
  given: readonly string[] = [],
): Promise<readonly string[]> {
  const blank = { name: '', ip: '', serverFlags: [], peers: [], isLearner: false }
  // With a config file, the member would ignore all of its flags.
  const reserved = [...Object.keys(ownFlags('', blank)), 'config-file']
  const taken = given.map(nameOf).find((name) => reserved.includes(name))
  if (taken !== undefined) {
    throw new InvalidArgumentError(`--server-flag cannot set --${taken}, which Keelson chooses`)
  }
  const parsed = await parseServerFlags(given, {})
  if (parsed.type !== 'run') {
    const problem = parsed.type === 'refused' ? parsed.message : 'it must set something'
    throw new InvalidArgumentError(`--server-flag: ${problem}`)
  }
  return [...earlier.filter((flag) => !given.map(nameOf).includes(nameOf(flag))), ...given]
}

/** The arguments of `keelson server` for the member in `dir`. */
export function serverArguments(dir: string, record: MemberRecord): readonly string[] {
  const own = Object.entries(ownFlags(dir, record)).map(([name, value]) => `--${name}=${value}`)
  return [...DEFAULTS, ...record.serverFlags, ...own]
}

/** Both ports of the store admit only certificates of the store's CA, which signs nothing else. */
function ownFlags(dir: string, { name, ip, peers }: MemberRecord): Record<string, string> {
  const certificate = join(dir, FILES.storeCertificate)
  const ca = join(dir, FILES.storeKeys, 'ca.crt')
  const members = [...peers, { name, ip }].map((one) => `${one.name}=${urlOf(one.ip, 'peer')}`)
  return {
    name,
    'data-dir': join(dir, FILES.store),
    'initial-cluster': members.join(),
    'initial-cluster-state': peers.length === 0 ? 'new' : 'existing',
    'listen-client-urls': urlOf(ip, 'client'),
    'advertise-client-urls': urlOf(ip, 'client'),
    'cert-file': certificate,
    'key-file': certificate,
    'trusted-ca-file': ca,
    'client-cert-auth': 'true',
    'listen-peer-urls': urlOf(ip, 'peer'),
    'initial-advertise-peer-urls': urlOf(ip, 'peer'),
    'peer-cert-file': certificate,
    'peer-key-file': certificate,
    'peer-trusted-ca-file': ca,
    'peer-client-cert-auth': 'true',
    // A machine with several addresses may call from another. Every member has the CA's key anyway.
    'peer-skip-client-san-verification': 'true',
    'listen-object-urls': urlOf(ip, 'api'),
    'object-keys-dir': join(dir, FILES.keys),
  }
}

function nameOf(flag: string): string {
  return flag.slice(2).replace(/=.*/s, '')
}
