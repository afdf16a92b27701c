import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import {
  ApiCertificateAuthority,
  type ApiCertificateSubject,
} from '../../../../src/kube/pki/api-certificate-authority.ts'
import { tlsFlags, type TlsFiles } from '../../../harness/store/mutual-tls.ts'
import { untilServes } from '../../../harness/store/running-cluster.ts'
import { startLoad } from '../load.ts'
import { endpointsOf, startMembers } from '../members.ts'
import { combine, type Outcome } from '../outcome.ts'
import type { Run, Scenario } from '../scenario.ts'
import { DOMAIN } from './lan.ts'
import { ALL, hostNameOf, NamedMembers } from './named-members.ts'

const DAY_MS = 86_400_000
/** Long enough for a cluster to start on a busy host. */
const FIRST_LIFE_MS = 15_000

/** Writes a certificate of the CA in `dir` over the previous one. */
async function issue(dir: string, subject: Omit<ApiCertificateSubject, 'name'>): Promise<TlsFiles> {
  const authority = await ApiCertificateAuthority.open(dir, 'keelson-bench')
  const pair = await authority.issue({ name: 'member', isAlsoClient: true, ...subject })
  const files = { ca: join(dir, 'ca.crt'), cert: join(dir, 'tls.crt'), key: join(dir, 'tls.key') }
  writeFileSync(files.cert, pair.cert)
  writeFileSync(files.key, pair.key, { mode: 0o600 })
  return files
}

/**
 * Two members never restart after the renewal, so they must have loaded the new files by
 * themselves.
 */
async function renewWhileRunning(run: Run): Promise<Outcome> {
  const cluster = await startMembers(run, { hasTls: true })
  const { members, tls } = cluster
  const dir = join(tls?.ca ?? '', '..')
  const hosts = ['127.0.0.1']
  for (const member of members) await member.end('SIGKILL')
  await issue(dir, { hosts, days: FIRST_LIFE_MS / DAY_MS })
  const expired = wait(FIRST_LIFE_MS + 1000)
  for (const member of members) member.launch()
  for (const member of members) await untilServes(member)
  const leader = await cluster.leader()
  await issue(dir, { hosts })
  const steady = await startLoad(run, { workload: 'puts', endpoints: [leader.url], tls })
  await expired
  const follower = members.find((member) => member !== leader) ?? leader
  await follower.end('SIGKILL')
  follower.launch()
  for (const member of members) await untilServes(member)
  const fresh = await startLoad(run, { workload: 'puts', endpoints: endpointsOf(members), tls })
  return combine(await steady.finish(), await fresh.finish())
}

/** A member asks DNS whether a peer's address belongs to a name in its certificate. */
async function startWithNames(
  run: Run,
  hosts: readonly string[],
  dns: 'fast' | 'slow',
): Promise<Outcome> {
  const members = await NamedMembers.open(run, { scheme: 'https' })
  const flags = tlsFlags(await issue(members.lan.dir, { hosts }))
  members.flags = flags.filter((flag) => flag.startsWith('--peer-'))
  members.lan.setDns(dns)
  return combine(await members.startAll(), await members.tryPuts())
}

export const CERTIFICATES: readonly Scenario[] = [
  {
    title: 'certificates are renewed on disk, the old ones expire, and a member restarts',
    play: renewWhileRunning,
  },
  {
    title: 'peers share a wildcard certificate',
    needsRoot: true,
    play: (run) => startWithNames(run, [`*.${DOMAIN}`], 'fast'),
  },
  {
    title: "the peers' certificate has names, and each DNS lookup takes 5 s",
    needsRoot: true,
    play: (run) => startWithNames(run, ALL.map(hostNameOf), 'slow'),
  },
]
