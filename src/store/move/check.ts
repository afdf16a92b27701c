import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { errorText, SILENT_LOG } from '../../base/index.ts'
import { createLevelDisk, isInitialised, isMarkedMoved, resolveOwnMember } from '../member/index.ts'
import { realClock } from '../../os/index.ts'
import { hostAddressesOf } from '../../rpc/index.ts'
import { parseInitialCluster } from '../state/membership/index.ts'
import { dataDirOf, memberOptions } from '../settings/options/member-options.ts'
import type { MemberSetup } from '../settings/sources.ts'
import type { MemberSettings } from '../settings/member-settings.ts'
import type { KeyWithValueSize } from './compare.ts'
import { bindFailures, handshakeFailure, readRoom, readSource } from './facts.ts'
import { judgeAddresses, judgeCertificates, judgeFlags } from './findings.ts'
import { judgeLimits, judgeListeners, judgeRoom, judgeSource } from './findings.ts'
import { judgeLogins, readLogins } from './logins.ts'
import { problemText, withSource, type SourceClient } from './source-client.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { verdictsOf } from '../health/codes.ts'

/** What a member knows that follows the source already. */
export interface EtcdMoveCopyState {
  readonly copiedBytes: number
  /** The client addresses that it has bound itself. */
  readonly heldUrls: readonly string[]
  readonly largest?: KeyWithValueSize | undefined
}

/** Says whether a member with these settings could take over from the source. Changes nothing. */
export async function checkMove(
  { flags, warnings }: MemberSetup,
  following: EtcdMoveCopyState | undefined,
  signal: AbortSignal,
): Promise<readonly HealthFinding[]> {
  const checked = withSource(flags, signal, (source) => checkAgainst(source, flags, following))
  const findings = await checked.catch((error: unknown) => {
    const isKine = /not supported|unsupported|unknown service/.test(errorText(error))
    const remedy = isKine
      ? 'to move from a store such as kine, use keelson migrate instead'
      : 'check the --move-from flags'
    return [verdictsOf('etcd').failure('EtcdUnusable', problemText(error), remedy)]
  })
  return [
    ...findings,
    ...warnings.map((text) =>
      verdictsOf('flags').warning(
        'FlagWarning',
        text,
        'review that flag; the member starts despite this warning',
      ),
    ),
    ...(following === undefined
      ? [...(await checkDataDir(flags)), ...(await checkInitialCluster(flags))]
      : []),
  ]
}

async function checkAgainst(
  source: SourceClient,
  flags: MemberSettings,
  following: EtcdMoveCopyState | undefined,
): Promise<readonly HealthFinding[]> {
  const facts = await readSource(source, flags)
  const room = await readRoom(flags, facts.members, following?.copiedBytes ?? 0)
  const handshake =
    flags.certFile === '' ? undefined : await handshakeFailure(flags, source.tls).catch(errorText)
  const otherUrls = following ? [] : [...flags.listenPeerUrls, ...flags.listenMetricsUrls]
  const clientUrls = [...flags.listenClientUrls, ...flags.listenClientHttpUrls]
  const client = await bindFailures(clientUrls.filter((url) => !following?.heldUrls.includes(url)))
  return [
    ...judgeSource(facts),
    ...judgeFlags(facts, flags),
    ...judgeLimits(facts, flags, room, following?.largest),
    judgeRoom(room),
    judgeCertificates(facts, flags, handshake),
    ...judgeLogins(await readLogins(source, facts, flags)),
    ...judgeAddresses(facts, flags, { client, other: await bindFailures(otherUrls) }),
    ...judgeListeners(facts, flags),
  ]
}

async function checkDataDir(flags: MemberSettings): Promise<readonly HealthFinding[]> {
  const dataDir = dataDirOf(flags)
  const folder = join(dataDir, 'member')
  const disk = createLevelDisk(folder, SILENT_LOG)
  const isEtcds = existsSync(join(folder, 'snap'))
  if (!isEtcds && (!(await isInitialised(disk)) || (await isMarkedMoved(disk)))) return []
  const text = `The directory ${dataDir} already holds ${isEtcds ? "etcd's data" : "a member's data"}.`
  return [verdictsOf('data').failure('DataDirNotEmpty', text, 'give an empty --data-dir')]
}

/** These flags are often copied from etcd, where they describe another cluster. */
async function checkInitialCluster(flags: MemberSettings): Promise<readonly HealthFinding[]> {
  const { failure } = verdictsOf('flags')
  if (flags.initialClusterState === 'existing') {
    return [
      failure(
        'InitialClusterWrong',
        'A move creates a new cluster, so this member cannot join an existing one.',
        'leave out --initial-cluster-state existing',
      ),
    ]
  }
  if (flags.discoverySrv !== '' || flags.discoveryToken !== '') return []
  try {
    const options = memberOptions(flags)
    await resolveOwnMember(
      { clock: realClock, log: SILENT_LOG, lookup: hostAddressesOf },
      parseInitialCluster(options.initialCluster, options.name),
      options,
    )
    return []
  } catch (error) {
    return [
      failure(
        'InitialClusterWrong',
        errorText(error),
        "give Keelson's own peer URLs in --initial-cluster",
      ),
    ]
  }
}
