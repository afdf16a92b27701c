import { bytesToLatin1, DiskError, EMPTY_BYTES, KeelsonError } from '../../../base/index.ts'
import type { MemberDataDisk, StoreIdentity, StoreLineage } from '../../../base/index.ts'
import { DAMAGE_ADVICE } from '../../raft/log/index.ts'
import { copiesOf, readChecksummed, readMirrored, writeMirrored } from './checksummed-file.ts'
import { VOTE_FILE } from './vote-file.ts'

/** The data directory's format, raised when the last release could not read it. */
const FORMAT = 5
/**
 * The format of a cluster that began with a move from etcd: format 5 with the move's record and
 * entries. Other directories keep format 5, so that they need no migration.
 */
const FORMAT_MOVED = 6
/** The format of the first release, which `readMember` upgrades. */
const FORMAT_READ = 4
/** The file that identifies the member. */
export const IDENTITY = 'member.json'

/** The ids of a data directory's member, written once everything else in it is ready. */
export interface DataDirIdentity {
  readonly memberId: bigint
  readonly clusterId: bigint
  /**
   * It has no id until the members of a restored store have agreed on one. It is absent in a store
   * that has got no identity since its upgrade.
   */
  readonly store?: StoreIdentity | StoreLineage | undefined
  /** Replaces `store` once a recovery has made this member the only one in its log. */
  readonly successor?: StoreIdentity | undefined
}

/** The identity of a directory's store, if it has one. */
export function identityOf({ store }: Pick<DataDirIdentity, 'store'>): StoreIdentity | undefined {
  return store !== undefined && 'id' in store ? store : undefined
}

/** The identity of the store whose member is on this disk. */
export async function readStoreIdentity(disk: MemberDataDisk): Promise<StoreIdentity | undefined> {
  return identityOf((await readIdentity(disk)) ?? {})
}

/**
 * Why a data directory was refused:
 * - `newerFormat`, `olderFormat`: this version of Keelson cannot read it.
 * - `foreign`: it holds another program's data.
 * - `damaged`: the identity file is unreadable.
 * - `noMember`: a member was expected, but there is none.
 * - `logElsewhere`: the log is not where the flags say.
 * - `unfitForMove`: it has data that `--move-from` excludes, or a move that needs the flag.
 * - `otherStore`: it holds another store than the one that expects a member at this address.
 */
export type DataDirErrorCode =
  | 'newerFormat'
  | 'olderFormat'
  | 'foreign'
  | 'damaged'
  | 'noMember'
  | 'logElsewhere'
  | 'unfitForMove'
  | 'otherStore'

/** The data directory cannot be used with the given options. Nothing in it was changed. */
export class DataDirError extends KeelsonError<DataDirErrorCode> {}

/** An identity, and its format if that is older than the current one. */
export interface StoredDataDirIdentity extends DataDirIdentity {
  readonly oldFormat: number | undefined
}

/** Reads the identity; undefined if the directory was never fully initialised. */
export async function readIdentity(
  disk: MemberDataDisk,
): Promise<StoredDataDirIdentity | undefined> {
  const line = await readLine(disk)
  if (line === undefined) return undefined
  const record = parseRecord(line)
  if (record.format > FORMAT_MOVED) {
    throw new DataDirError(
      'newerFormat',
      `the data directory has format ${record.format}, this Keelson reads up to ${FORMAT_MOVED}: ` +
        'start it with the newer Keelson that wrote it',
    )
  }
  if (record.format < FORMAT_READ) {
    throw new DataDirError(
      'olderFormat',
      `the data directory has format ${record.format}, of a Keelson before its first release: ` +
        'remove the directory and let the member join again, or start it with that Keelson',
    )
  }
  const { clusterId, format, memberId, successor } = record
  // A restored member that a release without identities has run is not new any more.
  const isUnnamed = record.store && !identityOf(record) && (await disk.exists(VOTE_FILE))
  const store = isUnnamed ? undefined : record.store
  return { memberId, clusterId, store, successor, oldFormat: format < FORMAT ? format : undefined }
}

/** Whether the directory holds a member, which then needs no initial cluster flags. */
export async function isInitialised(disk: MemberDataDisk): Promise<boolean> {
  for (const copy of copiesOf(IDENTITY)) if (await disk.exists(copy)) return true
  return false
}

/** Marks the directory as initialised. It keeps the mark of a move. */
export async function writeIdentity(
  disk: MemberDataDisk,
  { memberId, clusterId, store, successor }: DataDirIdentity,
  format?: number,
): Promise<void> {
  const copies = await Promise.all(copiesOf(IDENTITY).map((file) => readChecksummed(disk, file)))
  const isMoved = copies.some(
    (copy) => copy?.line && parseRecord(copy.line).format === FORMAT_MOVED,
  )
  const record = {
    format: format ?? (isMoved ? FORMAT_MOVED : FORMAT),
    memberId: String(memberId),
    clusterId: String(clusterId),
    store,
    successor,
  }
  await writeMirrored(disk, IDENTITY, JSON.stringify(record))
}

/** Whether the member was ever part of a move from etcd. */
export async function isMarkedMoved(disk: MemberDataDisk): Promise<boolean> {
  return parseRecord((await readLine(disk)) ?? '').format === FORMAT_MOVED
}

/** Keeps an older Keelson out, which would take the record of a move for damage. */
export async function markMoved(disk: MemberDataDisk): Promise<void> {
  const record = parseRecord((await readLine(disk)) ?? '')
  if (record.format === FORMAT) await writeIdentity(disk, record, FORMAT_MOVED)
}

async function readLine(disk: MemberDataDisk): Promise<string | undefined> {
  try {
    return await readMirrored(disk, IDENTITY)
  } catch (cause) {
    if (!(cause instanceof DiskError) || cause.code !== 'damaged') throw cause
    // Another format may use another checksum, so read only its format number.
    const [line = ''] = bytesToLatin1((await disk.readFile(IDENTITY)) ?? EMPTY_BYTES).split('\n')
    const { format } = parseRecord(line)
    if (format < FORMAT_READ || format > FORMAT_MOVED) return line
    throw damaged(cause)
  }
}

function parseRecord(text: string): DataDirIdentity & { readonly format: number } {
  try {
    const record = JSON.parse(text) as Record<string, unknown>
    const format = Number(record['format'])
    if (!Number.isSafeInteger(format)) throw new Error('no format')
    // A newer format may store the ids differently. It is refused by its number alone.
    if (format > FORMAT_MOVED) return { format, memberId: 0n, clusterId: 0n }
    return {
      format,
      memberId: BigInt(String(record['memberId'])),
      clusterId: BigInt(String(record['clusterId'])),
      store: record['store'] as DataDirIdentity['store'],
      successor: record['successor'] as DataDirIdentity['successor'],
    }
  } catch (cause) {
    throw damaged(cause)
  }
}

function damaged(cause?: unknown): DataDirError {
  return new DataDirError(
    'damaged',
    `${IDENTITY} in the data directory is unreadable, and so is its copy; ${DAMAGE_ADVICE}`,
    { cause },
  )
}
