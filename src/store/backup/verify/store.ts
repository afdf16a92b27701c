// Proves a backup of the store: a member starts on it, and reads each key.
import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { decryptKeys, readAll } from '../archive/index.ts'
import type { BackupCatalogEntry, BackupStorage } from '../archive/index.ts'
import { pointText, stageSnapshot, writeReplayed } from '../changes/index.ts'
import type { BackupSource, ReplayPlan } from '../changes/index.ts'
import {
  BackupError,
  backupHash,
  SnapshotFileReader,
  backupStatus,
  EtcdDatabase,
} from '../../snapshot/index.ts'
import { restoreBackup } from '../../snapshot/index.ts'
import { SILENT_LOG, unlessThrown, type MemberNetwork } from '../../../base/index.ts'
import { createLevelDisk, MEMBER_DEFAULTS, startMember } from '../../member/index.ts'
import { realClock, realRandom, sha1 } from '../../../os/index.ts'
import { CLUSTER_VERSION } from '../../server/index.ts'
import { readKey, type HistoryHash, type MvccStore } from '../../state/mvcc/index.ts'

/** Nothing listens there. A port would show the Secrets to each user of the machine. */
const PEER_URL = 'http://127.0.0.1:2380'
const CLUSTER = {
  name: 'verify',
  initialCluster: `verify=${PEER_URL}`,
  initialClusterToken: 'verify',
  initialAdvertisePeerUrls: [PEER_URL],
}
const NO_NETWORK: MemberNetwork = {
  serve: async () => ({ close: async () => {} }),
  connect: () => {
    throw new Error('the member of a proof has no peers')
  },
}
const PEM = /-----BEGIN ([A-Z ]+)-----[^]*?-----END [A-Z ]+-----/g
const KEYS_PER_TURN = 1000

/** The copy of the file and the data directory need about this many times its size. */
export const STORE_ROOM_FACTOR = 3

/**
 * Asks a running store for its hash at a revision, or at an earlier one. Undefined if it cannot.
 */
export type StoreHashSource = (revision: number) => Promise<HistoryHash | undefined>

/** Restores a snapshot below `dir`, and says what that has shown. Rejects with `BackupError`. */
export async function proveSnapshot(source: BackupSource, dir: string): Promise<string> {
  const { file } = await stageSnapshot(source, undefined, dir)
  return `a test member started from this backup and read all ${await countKeys(file, dir)} keys`
}

/**
 * Like {@link proveSnapshot}, for the newest state that a store's saved changes lead to. `hashAt`
 * must ask that store.
 */
export async function proveChanges(
  source: BackupSource,
  place: BackupStorage,
  plan: ReplayPlan,
  { dir, hashAt }: { readonly dir: string; readonly hashAt: StoreHashSource | undefined },
): Promise<string> {
  const own = await hashAt?.(plan.chains.at(-1)?.end.revision ?? 0)
  const compactAt = own && Math.max(own.compactRevision, 0)
  const { file, replayed } = await writeReplayed(source, place, plan, dir, compactAt)
  const isSame = own && (await hasHash(file, own))
  if (isSame === false) {
    const text = `the replayed changes differ from the store's history up to revision ${own?.revision}`
    throw new BackupError('damaged', text)
  }
  const until = replayed === undefined ? '' : ` with its changes until ${pointText(replayed)}`
  const read = `read all ${await countKeys(file, dir)} keys`
  const compared = isSame
    ? `its hash equals the store's at revision ${own?.revision}`
    : 'no running store could give a hash to compare'
  return `a test member started from this backup${until}, and ${read}; ${compared}`
}

/** Undefined if the two do not have the same span of history. */
async function hasHash(path: string, live: HistoryHash): Promise<boolean | undefined> {
  const file = await SnapshotFileReader.open(path)
  try {
    const backup = new EtcdDatabase(file)
    // Both 0 and -1 mean that nothing was compacted.
    const isCompactedAlike =
      Math.max(backup.compactRevision(), 0) === Math.max(live.compactRevision, 0)
    if (!isCompactedAlike || live.revision > backup.revision()) return undefined
    return backupHash(backup, live.revision, { skipsPlaceholders: true }).hash === live.hash
  } finally {
    await file.close()
  }
}

/** Starts a member on a snapshot file, and reads each of its keys. */
async function countKeys(file: string, dir: string): Promise<number> {
  const dataDir = join(dir, 'data')
  const options = { ...CLUSTER, file, dataDir, walDir: '', skipHashCheck: false, bumpRevision: 0 }
  const { revision } = await restoreBackup(options, () => {})
  const keys = await keysIn(file)
  const failure = Promise.withResolvers<never>()
  const disk = createLevelDisk(join(dataDir, 'member'), SILENT_LOG)
  const deps = { clock: realClock, disk, network: NO_NETWORK, random: realRandom(), sha1 }
  const member = await startMember(
    { ...deps, log: SILENT_LOG },
    {
      ...MEMBER_DEFAULTS,
      ...CLUSTER,
      listenPeerUrls: [PEER_URL],
      advertiseClientUrls: [PEER_URL],
      clusterVersion: CLUSTER_VERSION,
    },
    failure.reject,
  )
  try {
    const read = async (): Promise<number> => {
      await member.linearizable()
      return countServed(member.store, keys, revision)
    }
    const served = await Promise.race([read(), failure.promise])
    if (served === keys.size) return served
    throw new BackupError(
      'damaged',
      `a test member that started from this backup serves only ${served} of its ${keys.size} keys`,
    )
  } finally {
    await member.stop()
  }
}

/** Decrypts the keys beside a backup, and parses each. Rejects with `BackupError` for damage. */
export async function proveKeys(
  place: BackupStorage,
  { keys }: BackupCatalogEntry,
  passwordFile: string,
): Promise<void> {
  if (keys === undefined) return
  const stored = await readAll(place.read(keys))
  const archive = await decryptKeys(stored, passwordFile, { place, name: keys }).catch(
    (cause: unknown) => {
      throw passwordFile
        ? cause
        : new Error(`${keys} is encrypted; pass --password-file`, { cause })
    },
  )
  const text = archive.toString('latin1')
  const parsed = [...text.matchAll(PEM)].filter(([pem, label = '']) => {
    return !/[^ -~\r\n]/.test(pem) && unlessThrown(() => parsePem(pem, label)) !== undefined
  })
  const marks = text.match(/-----(BEGIN|END) /g) ?? []
  if (parsed.length > 0 && 2 * parsed.length === marks.length) return
  throw new BackupError('damaged', `${keys} has a key or a certificate that cannot be read`)
}

function parsePem(pem: string, label: string): object {
  if (label === 'CERTIFICATE') return new X509Certificate(pem)
  return label.includes('PRIVATE') ? createPrivateKey(pem) : createPublicKey(pem)
}

/** At the backup's revision, because the member begins to revoke leases. */
async function countServed(
  store: MvccStore,
  keys: Iterable<string>,
  revision: number,
): Promise<number> {
  let count = 0
  for (const key of keys) {
    if (readKey(store, key, revision) === undefined) continue
    if (++count % KEYS_PER_TURN === 0) await setImmediate()
  }
  return count
}

async function keysIn(path: string): Promise<ReadonlySet<string>> {
  const file = await SnapshotFileReader.open(path)
  try {
    const keys = new Set<string>()
    backupStatus(new EtcdDatabase(file), keys)
    // A restore with a revision bump leaves a placeholder without a key.
    keys.delete('')
    return keys
  } finally {
    await file.close()
  }
}
