import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { entriesAfter, scanWal } from '../../../src/store/snapshot/adopt/etcd-wal.ts'
import { requestOf } from '../../../src/store/snapshot/adopt/replay-entry.ts'
import { RecordType } from '../../../src/store/snapshot/adopt/wal-records.ts'
import { adoptEtcdData } from '../../../src/store/snapshot/index.ts'
import { crc32c, SILENT_LOG } from '../../../src/base/index.ts'
import { loadState, FIRST_STATE } from '../../../src/store/member/disk/state.ts'
import { createLevelDisk } from '../../../src/store/member/index.ts'
import { codec, EntryType } from '../../../src/proto/index.ts'
import { HistoryHasher } from '../../../src/store/state/mvcc/index.ts'
import { temporaryDir } from '../../harness/processes.ts'

// etcd 3.8-alpha wrote this directory as the only member, with a Raft snapshot, and was killed. Its
// last writes are only in the WAL. The numbers are what it answered just before.
const FIXTURE = 'test/fixtures/etcd-3.8-killed.tar.gz'
const ETCD_ANSWERS = {
  revision: 12,
  hash: 2716193079,
  users: ['app'],
  leases: 1,
  members: ['default'],
}

function unpack(t: Test): string {
  const dataDir = temporaryDir(t)
  execFileSync('tar', ['xzf', FIXTURE, '-C', dataDir])
  return dataDir
}

function adopt(dataDir: string): Promise<void> {
  return adoptEtcdData({ dataDir, walDir: '', forceNewCluster: false }, SILENT_LOG)
}

async function answersOf(dataDir: string): Promise<object> {
  const disk = createLevelDisk(join(dataDir, 'member'), SILENT_LOG)
  const { machine, backend } = await loadState(disk, FIRST_STATE, 0)
  const hasher = new HistoryHasher(machine.store, 0)
  while (hasher.step());
  await backend.close()
  const { revision, hash } = hasher.result
  const users = machine.auth.users().map(({ name }) => name)
  const members = machine.cluster.members().map(({ name }) => name)
  return { revision, hash, users, leases: machine.lessor.size, members }
}

test("a recent etcd's data directory is adopted, also after an interrupted attempt", async (t) => {
  const dataDir = unpack(t)
  const inMember = (name: string): string => join(dataDir, 'member', name)
  const dropIdentity = (): void => {
    for (const name of ['member.json', 'member.json.copy']) rmSync(inMember(name))
  }
  await adopt(dataDir)
  t.strictSame(await answersOf(dataDir), ETCD_ANSWERS)
  dropIdentity()
  writeFileSync(inMember('state-1/CURRENT'), 'half written')
  await adopt(dataDir)
  t.strictSame(await answersOf(dataDir), ETCD_ANSWERS, 'a crash before the last step starts over')
  dropIdentity()
  writeFileSync(inMember('promises'), '')
  await t.rejects(adopt(dataDir), { code: 'damaged' }, 'a member that has run never starts over')
})

test('adoption refuses a damaged or incomplete etcd directory and names the file', async (t) => {
  const cut = unpack(t)
  truncateSync(join(cut, 'member/snap/db'), 10_000)
  await t.rejects(adopt(cut), { code: 'unreadable', message: /snap\/db: the database should have/ })
  t.strictSame(readdirSync(join(cut, 'member')), ['snap', 'wal'], 'nothing is left behind')
  rmSync(join(cut, 'member/snap/db'))
  await t.rejects(adopt(cut), /it has a WAL in .*, but no .*snap\/db/)
})

test("Keelson's own directory is refused once etcd has put data into it", async (t) => {
  const dataDir = unpack(t)
  await adopt(dataDir)
  await adopt(dataDir)
  rmSync(join(dataDir, 'member', 'adopted.json'))
  await t.rejects(adopt(dataDir), { code: 'diverged' })
})

/** Writes a WAL with one segment for each list of entries, given as `TERM/INDEX`. */
function writeWal(t: Test, ...segments: readonly (readonly string[])[]): string[] {
  const dir = temporaryDir(t)
  let crc = 0
  const frame = (type: number, data: Uint8Array): Buffer => {
    crc = crc32c(data, crc)
    const record = codec('walpb.WalRecord').encode({ type, crc, data })
    const padding = -record.length & 7
    const head = Buffer.alloc(8)
    head.writeUInt32LE(record.length)
    if (padding > 0) head[7] = 0x80 | padding
    return Buffer.concat([head, record, Buffer.alloc(padding)])
  }
  return segments.map((entries, at) => {
    const frames = [
      frame(RecordType.crc, new Uint8Array()),
      frame(RecordType.metadata, codec('etcdserverpb.Metadata').encode({ NodeID: 1n })),
    ]
    for (const entry of entries) {
      const [Term = 0, Index = 0] = entry.split('/').map(Number)
      const Data = Buffer.alloc(2000, 'x')
      frames.push(frame(RecordType.entry, codec('raftpb.Entry').encode({ Term, Index, Data })))
    }
    const path = join(dir, `${at}.wal`)
    writeFileSync(path, Buffer.concat(frames))
    return path
  })
}

function logOf(segments: readonly string[], applied = 0): string {
  const wal = scanWal(segments, () => {})
  return Array.from(entriesAfter(wal, applied), ({ Term, Index }) => `${Term}/${Index}`).join(' ')
}

test("etcd's WAL is read across segments, skipping overwritten entries", async (t) => {
  const segments = writeWal(t, ['1/1', '1/2', '1/3', '1/4'], ['2/3'], ['3/2', '3/3'])
  t.equal(logOf(segments), '1/1 3/2 3/3')
  t.equal(logOf(segments, 2), '3/3')
  t.equal(logOf(segments.slice(1), 1), '3/2 3/3', 'etcd purges old segments')
  t.throws(() => logOf(segments.slice(1)), /entry 1 is in neither its database nor its WAL/)
  t.throws(() => logOf(segments.toSpliced(1, 1)), /segment before .*2\.wal is missing/)
})

test('only a torn write at the very end of the WAL is dropped', async (t) => {
  const changed = (segment: number, change: (bytes: Buffer) => Buffer): string => {
    const segments = writeWal(t, ['1/1', '1/2'], ['1/3', '1/4'])
    const path = segments[segment] ?? ''
    writeFileSync(path, change(readFileSync(path)))
    return logOf(segments)
  }
  const cut = (bytes: Buffer): Buffer => bytes.subarray(0, -100)
  const unwrittenSector = (bytes: Buffer): Buffer => bytes.fill(0, 2560, 3072)
  t.equal(changed(1, cut), '1/1 1/2 1/3')
  t.equal(changed(1, unwrittenSector), '1/1 1/2 1/3')
  t.throws(() => changed(1, (bytes) => bytes.fill(1, 3000, 3001)), /1\.wal is damaged at offset/)
  t.throws(() => changed(0, cut), /0\.wal is damaged/)
  t.throws(() => changed(0, unwrittenSector), /0\.wal is damaged/)
})

test('a replayed password is hashed only if the WAL has it in clear text', async (t) => {
  const hashOf = async (password: string, hashedPassword: string): Promise<string | undefined> => {
    const authUserChangePassword = { name: 'app', password, hashedPassword }
    const Data = codec('etcdserverpb.InternalRaftRequest').encode({ authUserChangePassword })
    const request = await requestOf({ Term: 1, Index: 1, Type: EntryType.EntryNormal, Data })
    return request?.authUserChangePassword?.hashedPassword
  }
  t.match(atob((await hashOf('secret', '')) ?? ''), /^\$2[ab]\$10\$/)
  t.equal(await hashOf('', 'aGFzaA=='), 'aGFzaA==')
  t.equal(await hashOf('', ''), '', 'as in etcd, no password opens this account')
})
