import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { errorText, SILENT_LOG } from '../../base/index.ts'
import { createLevelDisk, isInitialised, isMarkedMoved } from '../../member/index.ts'
import { verdictsOf, type Finding } from '../doctor/finding.ts'
import { dataDirOf } from '../member/member-options.ts'
import type { ServerSetup } from '../settings/server-sources.ts'
import type { ServerSettings } from '../settings/server.ts'
import type { KeySize } from './compare.ts'
import { bindFailures, handshakeFailure, readRoom, readSource } from './facts.ts'
import { judgeAddresses, judgeCertificates, judgeFlags } from './findings.ts'
import { judgeLimits, judgeRoom, judgeSource } from './findings.ts'
import { problemText, withSource, type Source } from './source.ts'

/** What a member knows that follows the source already. */
export interface Following {
  readonly copiedBytes: number
  readonly largest?: KeySize | undefined
}

/** Says whether a member with these settings could take over from the source. Changes nothing. */
export async function checkMove(
  { flags, warnings }: ServerSetup,
  following: Following | undefined,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const checked = withSource(flags, signal, (source) => checkAgainst(source, flags, following))
  const findings = await checked.catch((error: unknown) => {
    const remedy = 'check the --move-from flags; a store such as kine moves by keelson migrate'
    return [verdictsOf('etcd').failure(problemText(error), remedy)]
  })
  return [
    ...findings,
    ...warnings.map((text) => verdictsOf('flags').warning(text, 'the member starts all the same')),
    ...(following === undefined ? await checkDataDir(flags) : []),
  ]
}

async function checkAgainst(
  source: Source,
  flags: ServerSettings,
  following: Following | undefined,
): Promise<readonly Finding[]> {
  const facts = await readSource(source, flags)
  const room = await readRoom(flags, facts.members, following?.copiedBytes ?? 0)
  const handshake =
    flags.certFile === '' ? undefined : await handshakeFailure(flags, source.tls).catch(errorText)
  const otherUrls = following ? [] : [...flags.listenPeerUrls, ...flags.listenMetricsUrls]
  const client = await bindFailures([...flags.listenClientUrls, ...flags.listenClientHttpUrls])
  return [
    ...judgeSource(facts),
    ...judgeFlags(facts, flags),
    ...judgeLimits(facts, flags, room, following?.largest),
    judgeRoom(room),
    judgeCertificates(facts, flags, handshake),
    ...judgeAddresses(facts, flags, { client, other: await bindFailures(otherUrls) }),
  ]
}

async function checkDataDir(flags: ServerSettings): Promise<readonly Finding[]> {
  const dataDir = dataDirOf(flags)
  const folder = join(dataDir, 'member')
  const disk = createLevelDisk(folder, SILENT_LOG)
  const isEtcds = existsSync(join(folder, 'snap'))
  if (!isEtcds && (!(await isInitialised(disk)) || (await isMarkedMoved(disk)))) return []
  const text = `${dataDir} holds ${isEtcds ? "etcd's data" : 'a member already'}`
  return [verdictsOf('data').failure(text, 'give an empty --data-dir')]
}
