import { bytesToLatin1, DiskError, EMPTY_BYTES, KeelsonError } from '../../base/index.ts'
import type { Disk } from '../../base/index.ts'
import { DAMAGE_ADVICE } from '../../raft/log/index.ts'
import { copiesOf, readMirrored, writeMirrored } from './checksummed-file.ts'
import { VOTE_FILE } from './vote-file.ts'

/**
 * Of what the directory holds as a whole; raised when an older Keelson could not read it. Format 1
 * had a record for each write of history instead of pages; format 2 no sums in the state; format 3
 * some records of the state behind history.
 */
const FORMAT = 4
/** The oldest that `upgradeData` brings to the present one. */
const FORMAT_READ = 2
/** The file that says who lives there. */
export const IDENTITY = 'member.json'
const OWN_FOLDER = /^(forced|log|state-\d+)$/

/** Who lives in a data directory, written once when all else in it is ready. */
export interface DataDirIdentity {
  readonly memberId: bigint
  readonly clusterId: bigint
}

/**
 * - `newerFormat`, `olderFormat`: written by another Keelson, and not read by this one. -
 * `foreign`: another program's data, such as etcd's. - `damaged`: the identity file does not read.
 * - `noMember`: there is none, for who looks for one.
 * - `logElsewhere`: the log is not where it was said to be.
 */
export type DataDirErrorCode =
  'newerFormat' | 'olderFormat' | 'foreign' | 'damaged' | 'noMember' | 'logElsewhere'

/** The data directory cannot be used as it was asked for; nothing in it was changed. */
export class DataDirError extends KeelsonError<DataDirErrorCode> {}

/** Who lives there, and the format where it is that of an earlier Keelson. */
export interface FoundIdentity extends DataDirIdentity {
  readonly oldFormat: number | undefined
}

/** Reads who lives here; undefined in a directory that was never, or not wholly, initialised. */
export async function readIdentity(disk: Disk): Promise<FoundIdentity | undefined> {
  const line = await readLine(disk)
  if (line === undefined) return undefined
  const record = parseRecord(line)
  if (record.format > FORMAT) {
    throw new DataDirError(
      'newerFormat',
      `the data directory has format ${record.format}, this Keelson reads up to ${FORMAT}: ` +
        'start it with the newer Keelson that wrote it',
    )
  }
  if (record.format < FORMAT_READ) {
    throw new DataDirError(
      'olderFormat',
      `the data directory has format ${record.format}, of a Keelson before its first release: ` +
        'remove the directory and let the member join anew, or start it with that Keelson',
    )
  }
  const { clusterId, format, memberId } = record
  return { memberId, clusterId, oldFormat: format < FORMAT ? format : undefined }
}

/** Whether a member lives here, so that it need not be told of its cluster. */
export async function isInitialised(disk: Disk): Promise<boolean> {
  for (const copy of copiesOf(IDENTITY)) if (await disk.exists(copy)) return true
  return false
}

/** Marks the directory as initialised. */
export async function writeIdentity(disk: Disk, identity: DataDirIdentity): Promise<void> {
  const record = {
    format: FORMAT,
    memberId: String(identity.memberId),
    clusterId: String(identity.clusterId),
  }
  await writeMirrored(disk, IDENTITY, JSON.stringify(record))
}

/**
 * Empties a directory that was never wholly initialised: what is in it was promised to nobody.
 * Throws `foreign` for what no Keelson has written, and `damaged` where a member has run.
 */
export async function clearUnfinished(disk: Disk): Promise<void> {
  const foreign = (await disk.list('')).find((name) => !OWN_FOLDER.test(name))
  if (foreign !== undefined) {
    throw new DataDirError(
      'foreign',
      `the data directory holds "${foreign}", which is not Keelson's: give an empty --data-dir`,
    )
  }
  await removeUnfinished(disk)
}

/** Like {@link clearUnfinished}, but leaves the folders of other programs where they are. */
export async function removeUnfinished(disk: Disk): Promise<void> {
  const names = (await disk.list('')).filter((name) => OWN_FOLDER.test(name))
  // The vote file is written only after the identity.
  if (names.length > 0 && (await disk.exists(VOTE_FILE))) throw damaged()
  for (const name of names) await disk.remove(name)
}

async function readLine(disk: Disk): Promise<string | undefined> {
  try {
    return await readMirrored(disk, IDENTITY)
  } catch (cause) {
    if (!(cause instanceof DiskError) || cause.code !== 'damaged') throw cause
    // Another format may be sealed in another way: its number is all that is asked for then.
    const [line = ''] = bytesToLatin1((await disk.readFile(IDENTITY)) ?? EMPTY_BYTES).split('\n')
    if (parseRecord(line).format !== FORMAT) return line
    throw damaged(cause)
  }
}

function parseRecord(text: string): { format: number; memberId: bigint; clusterId: bigint } {
  try {
    const record = JSON.parse(text) as Record<string, unknown>
    const format = Number(record['format'])
    if (!Number.isSafeInteger(format)) throw new Error('no format')
    // A newer format may say who lives here in another way: it is refused by its number alone.
    if (format > FORMAT) return { format, memberId: 0n, clusterId: 0n }
    return {
      format,
      memberId: BigInt(String(record['memberId'])),
      clusterId: BigInt(String(record['clusterId'])),
    }
  } catch (cause) {
    throw damaged(cause)
  }
}

function damaged(cause?: unknown): DataDirError {
  return new DataDirError(
    'damaged',
    `${IDENTITY} in the data directory does not read, nor does its copy; ${DAMAGE_ADVICE}`,
    { cause },
  )
}
