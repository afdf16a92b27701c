// Reads the store of a server. Nothing here writes into the server's folders.
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  liveKeysIn,
  readKine,
  receiveBackup,
  saveStoppedEtcd,
  type StoreKeyValuesAtRevision,
} from '../../store/snapshot/index.ts'
import { hostOfUrl } from '../../base/index.ts'
import { connect, type Client } from '../../client/index.ts'
import { readEncryptionFile } from '../../kube/control-plane/process/api-security.ts'
import { urlOf } from '../layout/machine.ts'
import { decodeCluster, type DecodedTakeoverObjects } from './objects/stored-cluster.ts'
import type { TakeoverSourceControlPlane, TakeoverDatastoreLocation } from './old-machine.ts'

const CATCH_UP_MS = 10_000

/** Works on a copy in a private folder below `scratch`. A running etcd is asked for a snapshot. */
export async function readOldCluster(
  { store, keys }: TakeoverSourceControlPlane,
  state: 'running' | 'stopped',
  scratch: string,
): Promise<DecodedTakeoverObjects> {
  const rules = readEncryptionFile(keys['encryption.yaml'])
  const dir = await mkdtemp(join(scratch, 'keelson-takeover-'))
  try {
    return decodeCluster(await keysOf(store, state, dir), rules)
  } finally {
    await rm(dir, { recursive: true, force: true })
  }
}

async function keysOf(
  store: TakeoverDatastoreLocation,
  state: 'running' | 'stopped',
  dir: string,
): Promise<StoreKeyValuesAtRevision> {
  if (store.type === 'sqlite') return readKine(store.file, dir)
  const file = join(dir, 'snapshot.db')
  if (state === 'stopped') {
    await saveStoppedEtcd(store.dataDir, file)
    return liveKeysIn(file)
  }
  await withEtcd(store, '127.0.0.1', (etcd) => receiveBackup(etcd.snapshot(), file, () => {}))
  return liveKeysIn(file)
}

/** The addresses of the members of a running store. Empty for SQLite. */
export async function memberHostsOf({
  store,
}: TakeoverSourceControlPlane): Promise<readonly string[]> {
  if (store.type === 'sqlite') return []
  const members = await withEtcd(store, '127.0.0.1', (etcd) => etcd.members())
  return members.map(({ peerUrls }) => hostOfUrl(peerUrls[0] ?? ''))
}

/** Resolves when the member at `ip` has all that is committed. Rejects without a quorum. */
export async function awaitCaughtUp(
  { store }: TakeoverSourceControlPlane,
  ip: string,
): Promise<void> {
  if (store.type === 'sqlite') return
  await withEtcd(store, ip, (etcd) => etcd.get('health', { timeoutMs: CATCH_UP_MS }))
}

async function withEtcd<Result>(
  { tls: files }: TakeoverDatastoreLocation & { readonly type: 'etcd' },
  ip: string,
  use: (etcd: Client) => Promise<Result>,
): Promise<Result> {
  const tls = {
    ca: await readFile(files.ca),
    cert: await readFile(files.cert),
    key: await readFile(files.key),
  }
  const etcd = connect({ endpoints: [urlOf(ip, 'client')], tls })
  return use(etcd).finally(() => etcd.close())
}
