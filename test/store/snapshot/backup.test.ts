import { createHash } from 'node:crypto'
import { test } from 'tap'
import { createStateMachine, type StateMachine } from '../../../src/store/state/apply/index.ts'
import { latin1ToBytes, seededRandom } from '../../../src/base/index.ts'
import { backupHash, backupStatus } from '../../../src/store/snapshot/index.ts'
import { leaseKey } from '../../../src/store/state/lease/record.ts'
import { HistoryHasher, range, readHistory } from '../../../src/store/state/mvcc/index.ts'
import { codec, type AlarmMember } from '../../../src/proto/index.ts'
import { randomLog, type LogEntry } from '../state/apply/log-entries.ts'
import { applyEntry, restoredMachine } from '../state/apply/machine-world.ts'
import { MemoryBackend } from '../state/mvcc/memory-world.ts'
import { allKeys, kvText, putOf } from '../state/mvcc/requests.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { fileOf, openBackup, restore, SUM_BYTES } from './memory-backup.ts'
import { STORE } from './snapshot-files.ts'

const alarmCodec = codec('etcdserverpb.AlarmMember')

function byMember(a: AlarmMember, b: AlarmMember): number {
  return Number(a.memberID - b.memberID) || a.alarm - b.alarm
}

/** All that clients can ask of a state, as text. */
function storyOf({ lessor, store }: StateMachine): readonly string[] {
  const leases = lessor
    .list(0)
    .whole()
    .map((id) => {
      return `lease ${id} ${lessor.grantedTtl(id)} ${[...lessor.keysNow(id)].join()}`
    })
  const story = [`${store.revision} ${store.compactRevision}`, ...leases.toSorted()]
  const oldest = Math.max(store.compactRevision, 1)
  for (let revision = oldest; revision <= store.revision; revision++) {
    story.push(`at ${revision}`, ...range(store, allKeys({ revision })).kvs.map(kvText))
  }
  const { revisions } = readHistory(store, oldest, { revisionsMax: Infinity, bytesMax: Infinity })
  const events = revisions.flatMap((revision) => revision.events)
  return [...story, ...events.map(({ key, kv, type }) => `${type} ${key} ${kvText(kv)}`)]
}

function newestOf({ store }: StateMachine): readonly string[] {
  return range(store, allKeys()).kvs.map(kvText)
}

/** A member that has applied a log and compacts when it finds the time. */
function applied(log: readonly LogEntry[], backend: MemoryBackend, hurry: () => number) {
  const machine = createStateMachine({ backend })
  for (const [at, entry] of log.entries()) {
    applyEntry(machine, at + 1, entry)
    machine.store.compactStep(hurry())
  }
  return machine
}

test("restoring a backup reproduces the store's keys and history exactly", async (t) => {
  for (const seed of seedsOf(t, 30)) {
    const random = seededRandom(seed)
    const backend = new MemoryBackend()
    const log = randomLog(random, 2 + random.below(300))
    const machine = applied(log, backend, () => 1 + random.below(4))
    const file = await fileOf(backend)
    const sum = createHash('sha256').update(file.subarray(0, -SUM_BYTES)).digest()
    t.ok(sum.equals(file.subarray(-SUM_BYTES)), 'the checksum is behind the database')
    t.strictSame(openBackup(file).owner(), STORE, `seed ${seed}: it names its store`)
    const status = backupStatus(openBackup(file))
    t.match(status, { totalKey: machine.store.keyCount, version: '3.7.0' }, `seed ${seed}`)
    const { compactRevision, revision: newest } = machine.store
    for (const revision of [0, Math.max(compactRevision, 1), newest]) {
      const hasher = new HistoryHasher(machine.store, revision)
      while (hasher.step()) continue
      t.same(backupHash(openBackup(file), revision), hasher.result, `seed ${seed}: as HashKV`)
    }
    t.throws(() => backupHash(openBackup(file), newest + 1), { code: 'futureRevision' })

    const { items } = [...openBackup(file).items()].find(({ bucket }) => bucket === 'alarm') ?? {}
    const alarms = [...(items ?? [])].map(({ key }) => alarmCodec.decode(key))
    t.strictSame(alarms.toSorted(byMember), machine.alarms.active.toSorted(byMember))

    const again = await restore(file, 0)
    t.strictSame(storyOf(again.machine), storyOf(machine), `seed ${seed}: all is as it was`)
    t.equal(again.restored.revision, machine.store.revision)
  }
})

test('a restore detaches a key from a lease that no longer exists', async (t) => {
  const backend = new MemoryBackend()
  const { lessor, store } = createStateMachine({ backend })
  lessor.grant(7n, 100)
  store.put(putOf({ key: 'k', value: 'old', lease: 7n }), lessor)
  backend.del(leaseKey(7n))
  const { machine, records } = await restore(await fileOf(backend), 0)
  t.strictSame(newestOf(machine), ['k=old 2/2/1'])
  machine.store.put(putOf({ key: 'k', value: 'new', ignoreLease: true }), machine.lessor)
  t.strictSame(newestOf(restoredMachine(records)), ['k=new 2/3/2'], 'and the next start reads it')
})

test('a restore reproduces users, roles and the auth revision', async (t) => {
  const backend = new MemoryBackend()
  const { auth } = createStateMachine({ backend })
  const hash = Buffer.from('$2a$04$a hash of bcrypt').toString('base64')
  const user = { password: '', hashedPassword: hash }
  auth.addUser({ ...user, name: 'root', options: undefined })
  auth.addUser({ ...user, name: 'gr\u00fcn', options: { noPassword: true } })
  auth.addRole('root')
  auth.addRole('reader')
  const all = { key: latin1ToBytes('a\xff'), rangeEnd: latin1ToBytes('\0') }
  auth.grantPermission('reader', { permType: 1, ...all })
  auth.grantRole('root', 'root')
  auth.grantRole('gr\u00fcn', 'reader')
  for (const enabled of [false, true]) {
    if (enabled) auth.enable()
    const { auth: again } = (await restore(await fileOf(backend), 5)).machine
    t.strictSame(again.users(), auth.users())
    t.strictSame(again.roles(), auth.roles())
    t.strictSame([again.enabled, again.revision], [enabled, auth.revision])
  }
  auth.disable()
  for (const { name } of auth.users()) auth.deleteUser(name)
  for (const { name } of auth.roles()) auth.deleteRole(name)
  const { auth: empty } = (await restore(await fileOf(backend), 5)).machine
  t.equal(empty.revision, auth.revision, 'a token of before is not good once more')
})

test('a restore with a revision bump marks all earlier revisions as compacted', async (t) => {
  for (const seed of seedsOf(t, 10)) {
    const random = seededRandom(seed)
    const backend = new MemoryBackend()
    const machine = applied(randomLog(random, 2 + random.below(200)), backend, () => 5)
    const { machine: bumped, records } = await restore(await fileOf(backend), 1000)
    const { store } = bumped
    const revision = machine.store.revision + 1000
    t.equal(store.revision, revision, `seed ${seed}`)
    t.strictSame(newestOf(bumped), newestOf(machine), 'keys keep their revisions')
    t.throws(() => range(store, allKeys({ revision: revision - 1 })), { code: 'compacted' })
    const { machine: twice } = await restore(await fileOf(records), 0)
    t.equal(twice.store.revision, revision, 'a backup of it does not fall back')
    const all = { revisionsMax: 10, bytesMax: Infinity }
    t.strictSame(readHistory(store, revision, all), { revisions: [], next: revision + 1 })
    while (!store.compactStep(3)) continue
    t.strictSame(newestOf(bumped), newestOf(machine), 'and so they do when the rest is gone')
    store.put(putOf({ key: 'new', value: 'one' }), bumped.lessor)
    t.equal(store.revision, revision + 1, 'writes go on behind it')
  }
})
