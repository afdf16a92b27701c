import { bytesText } from '../../base/index.ts'
import type { MemberFlagName, MemberSettings } from '../settings/member-settings.ts'
import type { KeyWithValueSize } from './compare.ts'
import {
  isSecure,
  portOf,
  urlsIn,
  type BindFailure,
  type EtcdMoveStorageSizes,
  type MoveSourceFacts,
} from './facts.ts'
import { alarmText } from './fence.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { notChecked } from '../../base/health/finding.ts'
import { verdictsOf } from '../health/codes.ts'

/** Flags of etcd that keep strangers out. Without one of them, the move would let someone in. */
const GUARDS: readonly MemberFlagName[] = [
  'client-cert-auth',
  'client-cert-allowed-hostname',
  'client-crl-file',
  'host-whitelist',
  'peer-client-cert-auth',
  'peer-cert-allowed-cn',
  'peer-cert-allowed-hostname',
]
/** Other flags of etcd whose absence clients notice. */
const NOTICED: readonly MemberFlagName[] = [
  'auth-token',
  'auth-token-ttl',
  'auto-compaction-mode',
  'auto-compaction-retention',
  'cipher-suites',
  'cors',
  'grpc-keepalive-min-time',
  'tls-min-version',
  'watch-progress-notify-interval',
]
/** etcd's listeners beside its client URLs, and who calls them. */
const LISTENERS = [
  { flag: 'listen-metrics-urls', callers: 'probes and scrapers' },
  { flag: 'listen-client-http-urls', callers: 'HTTP clients' },
] as const
/** The Raft log keeps up to a quarter of the history's size. */
const DISK_FACTOR = 1.25

export function judgeSource(facts: MoveSourceFacts): readonly HealthFinding[] {
  const { members, alarms, revision, fenceExposesUsers } = facts
  const { ok, warning, failure } = verdictsOf('etcd')
  const versions = [...new Set(members.flatMap(({ status }) => status?.version ?? []))]
  const names = members.map(({ name }) => name).join(', ')
  const absent = members.flatMap(({ name, url, reach }) => {
    if (reach === 'answers') return []
    if (reach === 'down')
      return warning(
        'EtcdMemberDown',
        `The etcd member ${name} is down at ${url}.`,
        'start that member now, or make sure that it stays down',
      )
    const remedy = 'add a direct URL of that member to --move-from'
    return reach === 'silent'
      ? warning(
          'EtcdMemberSilent',
          `The etcd member ${name} does not answer at ${url}.`,
          `${remedy}, or cut over with --silent-is-stopped`,
        )
      : failure(
          'EtcdMemberHidden',
          `${url} does not lead to ${name}, so Keelson would be unable to confirm that this etcd member has stopped.`,
          remedy,
        )
  })
  return [
    versions.some((version) => /^(2\.|3\.[0-3]\.)/.test(version))
      ? failure(
          'EtcdTooOld',
          `etcd ${versions.join(', ')} is too old for a move.`,
          'upgrade etcd to 3.4 or later',
        )
      : ok(
          `etcd ${versions.join(', ')} is at revision ${revision}, and has these members: ${names}.`,
        ),
    ...absent,
    ...(fenceExposesUsers
      ? [
          warning(
            'EtcdUsersNotFenced',
            'While the cut-over blocks writes to this etcd, any client can still change its users.',
            `keep that time short with --stop-etcd; Keelson copies such a change only if you pass --accept-users`,
          ),
        ]
      : []),
    ...alarms.map((alarm) =>
      failure(
        'EtcdAlarm',
        alarmText(alarm),
        'fix the cause of the alarm, and disarm it before the move',
      ),
    ),
  ]
}

export function judgeFlags(
  { args }: MoveSourceFacts,
  flags: MemberSettings,
): readonly HealthFinding[] {
  const { ok, warning, failure } = verdictsOf('flags')
  const byHand = "compare etcd's settings and listeners with this member's by hand"
  const unchecked = (reason: string): HealthFinding =>
    notChecked('flags', `${reason}; ${byHand}`, "Keelson could not check all of etcd's settings.")
  if (args === undefined) return [unchecked('etcd does not show its command line')]
  const names = args
    .filter((arg) => !/=(false)?$/.test(arg))
    .flatMap((arg) => /^--?(?:experimental-)?([a-z][\w-]+)/.exec(arg)?.[1] ?? [])
  const lacks = (name: string): boolean => names.includes(name) && !(name in flags.given)
  const text = (name: string): string => `etcd runs with --${name}, but this member does not.`
  const findings = [
    ...GUARDS.filter(lacks).map((name) =>
      failure('GuardMissing', text(name), 'pass that flag to this member too'),
    ),
    ...NOTICED.filter(lacks).map((name) =>
      warning('FlagMissing', text(name), 'pass that flag to this member too'),
    ),
  ]
  if (names.includes('enable-v2')) {
    findings.push(
      warning(
        'EtcdServesV2',
        'etcd serves the v2 API, and the move does not copy v2 keys.',
        'switch the v2 clients to the v3 API',
      ),
    )
  }
  if (!names.includes('data-dir') || names.includes('config-file')) {
    findings.push(
      unchecked(
        'etcd may have settings in a file or in environment variables, which it does not show',
      ),
    )
  }
  return findings.length > 0
    ? findings
    : [ok("This member has all of etcd's flags that clients depend on.")]
}

export function judgeLimits(
  source: MoveSourceFacts,
  { maxRequestBytes, maxTxnOps }: MemberSettings,
  room: EtcdMoveStorageSizes,
  largest: KeyWithValueSize | undefined,
): readonly HealthFinding[] {
  const { ok, warning, failure } = verdictsOf('limits')
  const asEtcd = 'raise that flag to the value that etcd has'
  const limit = `--max-request-bytes ${maxRequestBytes}`
  const findings: HealthFinding[] = []
  if (largest !== undefined && largest.bytes > maxRequestBytes) {
    const text = `The key ${JSON.stringify(largest.key)} has ${largest.bytes} bytes`
    findings.push(
      failure(
        'ValueTooLarge',
        `${text}, which no client could write with ${limit}.`,
        'raise that flag',
      ),
    )
  }
  if (source.takesLargerRequests)
    findings.push(
      failure(
        'RequestLimitLower',
        `etcd accepts more than ${limit}, which is this member's limit.`,
        asEtcd,
      ),
    )
  if (source.takesLongerTxns) {
    findings.push(
      failure(
        'TxnLimitLower',
        `etcd accepts more than --max-txn-ops ${maxTxnOps}, which is this member's limit.`,
        asEtcd,
      ),
    )
  }
  if (source.quotaBytes !== undefined && source.quotaBytes > room.quotaBytes) {
    findings.push(
      warning(
        'QuotaLower',
        `etcd has a higher --quota-backend-bytes (${source.quotaBytes}) than this member.`,
        asEtcd,
      ),
    )
  }
  return findings.length > 0
    ? findings
    : [ok('This member accepts requests and transactions as large as etcd does.')]
}

/** Any member may become the leader, which keeps etcd's snapshot while it imports it. */
export function judgeRoom(room: EtcdMoveStorageSizes): HealthFinding {
  const { ok, failure } = verdictsOf('room')
  const { fileBytes, usedBytes, copiedBytes, freeBytes, quotaBytes } = room
  const holds = `etcd holds ${bytesText(usedBytes)}`
  if (usedBytes > quotaBytes) {
    const text = `${holds}, more than the quota of ${bytesText(quotaBytes)}.`
    return failure('QuotaTooLow', text, 'raise --quota-backend-bytes')
  }
  const needed = fileBytes + Math.max(usedBytes - copiedBytes, 0) * DISK_FACTOR
  const text = `${holds}. The move needs ${bytesText(needed)} of disk space, and ${bytesText(freeBytes)} is free.`
  return needed <= freeBytes
    ? ok(text)
    : failure('DiskTooSmall', text, 'free some disk space, or give another --data-dir')
}

/**
 * `handshake` is why a client with the TLS files of `--move-from` cannot connect to this member.
 */
export function judgeCertificates(
  { members, replacedUrls, wantsClientCertificate }: MoveSourceFacts,
  flags: MemberSettings,
  handshake: string | undefined,
): HealthFinding {
  const { ok, failure } = verdictsOf('certificates')
  const etcdUrls = members.flatMap(({ clientUrls }) => clientUrls)
  const plain = flags.listenClientUrls.filter((url) => !isSecure(url))
  const hasTls = plain.length < flags.listenClientUrls.length
  const asEtcd = 'give https URLs, and the --cert-file, --key-file and --trusted-ca-file of etcd'
  const isOpenToAll = plain.some((url) => !isLoopback(url) && !replacedUrls.includes(url))
  if (etcdUrls.every(isSecure) && (!hasTls || isOpenToAll)) {
    return failure(
      'TlsMissing',
      `etcd serves TLS, but this member would serve ${plain.join(', ')} without TLS.`,
      asEtcd,
    )
  }
  if (wantsClientCertificate && !flags.clientCertAuth && flags.trustedCaFile === '') {
    return failure(
      'ClientAuthMissing',
      'etcd demands client certificates, but this member would not.',
      asEtcd,
    )
  }
  const openPeer = flags.listenPeerUrls.find((url) => !isSecure(url) && !isLoopback(url))
  if (openPeer !== undefined && members.every(({ peerUrls }) => peerUrls.every(isSecure))) {
    const text = `etcd's peers use TLS, but this member's peers would connect to ${openPeer} without TLS.`
    return failure(
      'PeerAuthMissing',
      text,
      "give https URLs, and etcd's --peer-cert-file and related flags",
    )
  }
  if (!hasTls) return ok('Clients connect without TLS, as they do to etcd.')
  if (!etcdUrls.some(isSecure)) {
    if (plain.length > 0) return ok('Clients can connect without TLS, as they do to etcd.')
    return failure(
      'TlsUnexpected',
      "etcd's clients do not use TLS, but this member would require it.",
      'add an http URL to --listen-client-urls',
    )
  }
  if (flags.certFile === '')
    return notChecked('certificates', `this member uses --auto-tls; ${asEtcd}`)
  if (handshake !== undefined)
    return failure('HandshakeFails', `A client of etcd would fail at ${handshake}`, asEtcd)
  return ok('A client with the TLS files of --move-from can connect to this member.')
}

/** A client address may be in use by etcd, which frees it at the cut-over. */
export function judgeAddresses(
  { members, replacedUrls }: MoveSourceFacts,
  flags: MemberSettings,
  failures: Readonly<Record<'client' | 'other', readonly BindFailure[]>>,
): readonly HealthFinding[] {
  const { ok, warning, failure } = verdictsOf('addresses')
  const etcdUrls = [...flags.moveFrom, ...members.flatMap(({ clientUrls }) => clientUrls)]
  const ports = [...etcdUrls, ...replacedUrls].map(portOf)
  const blocked = failures.client.filter(({ url, isInUse }) => {
    return !isInUse || !(ports.includes(portOf(url)) || flags.listenClientHttpUrls.includes(url))
  })
  const dropped = replacedUrls.filter(
    (url) => !flags.listenClientUrls.some((own) => covers(own, url)),
  )
  const findings = [
    ...dropped.map((url) =>
      failure(
        'ClientUrlMissing',
        `etcd also serves ${url}, but this member would not.`,
        'add it to --listen-client-urls',
      ),
    ),
    ...blocked.map(({ message }) =>
      failure('PortUnavailable', message, 'give other --listen-client-urls'),
    ),
    ...failures.other.map(({ message }) => {
      return failure(
        'PortUnavailable',
        message,
        'choose peer and metrics ports that etcd does not use',
      )
    }),
  ]
  if (findings.length > 0) return findings
  const own = flags.advertiseClientUrls
  const taken = own.filter((url) => etcdUrls.includes(url))
  if (taken.length > 0) return [ok(`This member will take over ${taken.join(', ')} from etcd.`)]
  const remedy =
    "add that address to the clients' endpoints, or to a load balancer with HTTP health checks"
  return [
    warning(
      'ClientUrlDiffers',
      `This member will serve clients at ${own.join(', ')}, which is not an address of etcd.`,
      remedy,
    ),
  ]
}

/** Names each further listener of etcd at whose address this member would not answer. */
export function judgeListeners(
  { args = [] }: MoveSourceFacts,
  flags: MemberSettings,
): readonly HealthFinding[] {
  const own = [...flags.listenClientUrls, ...flags.listenClientHttpUrls, ...flags.listenMetricsUrls]
  return LISTENERS.flatMap(({ flag, callers }) =>
    urlsIn(args, flag)
      .filter((url) => !own.some((one) => covers(one, url)))
      .map((url) =>
        verdictsOf('addresses').warning(
          'ListenerEnds',
          `etcd listens at ${url} (--${flag}), and nothing will answer there after the cut-over.`,
          `point its ${callers} at this member, or restart this member with that URL in --${flag} after the cut-over`,
        ),
      ),
  )
}

function isLoopback(url: string): boolean {
  return /^unix:|\/\/(localhost|127\.|\[::1\])/.test(url)
}

/** Whether a listener at `own` gets the clients of one at `other`. */
function covers(own: string, other: string): boolean {
  const plain = (url: string): string => url.replace('localhost', '127.0.0.1').replace(/\/$/, '')
  if (!/\/\/(0\.0\.0\.0|\[::\]):/.test(own)) return plain(own) === plain(other)
  return isSecure(own) === isSecure(other) && portOf(own) === portOf(other)
}
