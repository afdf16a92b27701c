import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { backupName, keysName } from '../../../src/store/backup/archive/catalog.ts'
import { checksumOf } from '../../../src/store/backup/archive/checksum.ts'
import {
  listBackups,
  openPlace,
  readKeysBeside,
  type BackupLocationConfig,
  readCredentials,
  surveyBackups,
  takeBackup,
  unpackKeys,
  type BackupWriteAndPruneOptions,
  type StoreMoment,
} from '../../../src/store/backup/archive/index.ts'
import type { BackupFileChunks } from '../../../src/store/backup/archive/place.ts'
import { s3Address } from '../../../src/store/backup/archive/s3-address.ts'
import { stageSnapshot } from '../../../src/store/backup/changes/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { at, inPieces, NEVER, order, summed } from '../snapshot/snapshot-files.ts'
import { decryptKeys } from '../../../src/store/backup/archive/password.ts'
import { runProgram } from '../../../src/os/index.ts'

const FILE = summed(4096)

function choose(location: BackupLocationConfig) {
  const source = { location, env: {}, passwordFile: '', tell: () => {}, signal: NEVER }
  return stageSnapshot(source, undefined, '')
}

async function newestKeys(location: BackupLocationConfig) {
  const place = openPlace(location, {})
  const name = (await listBackups(place)).at(-1)?.name ?? ''
  return (await readKeysBeside(place, name)) ?? Buffer.of()
}

function folder(t: Test) {
  const dir = temporaryDir(t)
  const location = { url: dir, s3Endpoint: '', s3Region: '' }
  const place = openPlace(location, {})
  const take = (
    origin: StoreMoment,
    more: Partial<BackupWriteAndPruneOptions> = {},
    pieces: BackupFileChunks = [FILE],
  ) => takeBackup(place, order(origin, more), pieces, NEVER)
  const damage = (origin: StoreMoment): void => {
    writeFileSync(join(dir, backupName(origin)), Buffer.from(FILE).fill('x', 100, 101))
  }
  return { dir, location, place, take, damage, names: () => readdirSync(dir).toSorted() }
}

const namesOf = (...origins: readonly StoreMoment[]): string[] => origins.map(backupName).toSorted()

test("a backup's checksum is verified however the file is split into chunks", async (t) => {
  for (const size of [1, 7, 31, 32, 33, 4096, 4100, 9999]) {
    const { sum } = await checksumOf(inPieces(FILE, size))
    t.equal(sum, FILE.subarray(-32).toString('hex'), `pieces of ${size}`)
  }
  for (const length of [0, 32, 4096, 4127]) {
    t.equal((await checksumOf([FILE.subarray(0, length)])).sum, undefined, `cut at ${length}`)
  }
})

test("retention deletes only the store's own oldest backups and leftovers", async (t) => {
  const { dir, take, names } = folder(t)
  t.equal(backupName(at(4)), 'keelson-00000000000000aa-0000000000000001-20260102T030400Z-r5.db')
  const other = at(0, { clusterId: '00000000000000bb' })
  const foreign = ['mine.db', 'mine.db.part', `${backupName(other)}.part`]
  const killed = backupName(at(-600, { revision: 1 }))
  const leftovers = [`${killed}.part`, keysName(killed)]
  for (const name of [...foreign, ...leftovers, ...namesOf(other, at(99))]) {
    writeFileSync(join(dir, name), FILE)
  }
  for (const minute of [1, 2, 3, 4]) await take(at(minute))
  const stay = [...foreign, ...namesOf(other, at(99))]
  t.same(names(), [...stay, ...namesOf(at(3), at(4))].toSorted())
  t.equal(statSync(join(dir, backupName(at(4)))).mode & 0o777, 0o600)
  await take(at(5), { keep: 0 })
  t.same(names(), [...stay, ...namesOf(at(3), at(4), at(5))].toSorted(), '0 keeps all')
  await take(at(6), { keep: 1 })
  t.same(names(), [...stay, ...namesOf(at(6))].toSorted())
})

test('finishing a backup does not delete another that is still being written', async (t) => {
  const { take, names } = folder(t)
  const keysDir = t.testdir({ 'ca.key': 'key' })
  async function* overtaken(): AsyncGenerator<Uint8Array> {
    await take(at(2))
    await t.rejects(take(at(1), { keysDir }), /EEXIST/, 'so does one that fails on the same name')
    yield FILE
  }
  await take(at(1), { keysDir }, overtaken())
  t.same(names(), [...namesOf(at(1), at(2)), keysName(backupName(at(1)))].toSorted())
})

test('a wrong clock neither makes retention delete good backups nor stops retention', async (t) => {
  const { take, names } = folder(t)
  const numbered = (minute: number, revision: number): StoreMoment => at(minute, { revision })
  const good = [numbered(1, 1), numbered(2, 2)]
  const behind = [3, 4, 5].map((revision) => numbered(revision - 2_000_000, revision))
  for (const origin of [...good, ...behind]) await take(origin)
  t.same(names(), namesOf(...good, ...behind.slice(1)))

  const other = folder(t)
  const ahead = numbered(600_000, 3)
  const later = [4, 5, 6].map((revision) => numbered(revision, revision))
  for (const origin of [...good, ahead, ...later]) await other.take(origin)
  t.same(other.names(), namesOf(ahead, ...later.slice(1)))
})

test('after the revision drops, earlier backups are kept and a restore needs a file name', async (t) => {
  const { location, take, names } = folder(t)
  const beforeLoss = at(0, { revision: 3 })
  const empty = at(1, { revision: 1 })
  for (const origin of [beforeLoss, empty, at(4), at(5), at(6)]) await take(origin, { keep: 1 })
  t.same(names(), namesOf(beforeLoss, empty, at(6)), 'also once the revision has passed theirs')
  await t.rejects(choose(location), /fell between .*-r3.db and .*-r1.db/)
})

test('a backup that fails leaves no file, and the last good one stays', async (t) => {
  const { place, take, names } = folder(t)
  await take(at(1))
  await t.rejects(
    take(at(2), { keep: 1 }, [FILE.subarray(0, 4096)]),
    /the snapshot was interrupted/,
  )
  const write = place.write.bind(place)
  place.write = async (name, pieces) => {
    await checksumOf(pieces)
    await write(name, [summed(4096, 'another')])
  }
  await t.rejects(take(at(3), { keep: 1 }), /differs from what was written/)
  t.same(names(), namesOf(at(1)))
})

test('a damaged backup does not count as good', async (t) => {
  const { place, take, damage, names } = folder(t)
  for (const minute of [1, 2]) await take(at(minute))
  t.match(await surveyBackups(place, at(3), undefined), { newest: { time: at(2).time } })
  damage(at(2))
  const { newest, damaged, warnings } = await surveyBackups(place, at(3), undefined)
  t.same(newest, { name: backupName(at(1)), time: at(1).time, bytes: FILE.length })
  t.match(warnings, [/is damaged/])
  await take(at(3), { damaged })
  t.same(names(), namesOf(at(1), at(3)), 'it does not take the place of a good one')
})

test('a backup with a future timestamp does not count as the newest backup', async (t) => {
  const { place, take } = folder(t)
  await take(at(60, { revision: 1 }))
  t.equal((await surveyBackups(place, at(5), undefined)).newest, undefined)
})

test("a backup's keys are encrypted with the password, and OpenSSL can decrypt them", async (t) => {
  const { dir, location, take } = folder(t)
  const keysDir = temporaryDir(t)
  const passwordFile = join(temporaryDir(t), 'password')
  writeFileSync(join(keysDir, 'ca.key'), 'secret')
  writeFileSync(passwordFile, 'correct horse\n')
  await take(at(1), { keysDir, passwordFile })
  const keys = await newestKeys(location)
  t.notOk(keys.includes('secret'))
  const plain = await decryptKeys(keys, passwordFile)
  t.ok(plain.includes('secret'))
  t.equal(await decryptKeys(plain, ''), plain, 'a plain archive needs no password')
  const cipher = 'openssl enc -d -aes-256-cbc -pbkdf2 -iter 600000'.split(' ')
  const files = ['-pass', `file:${passwordFile}`, '-in', join(dir, keysName(backupName(at(1))))]
  t.equal(await runProgram([...cipher, ...files]), plain.toString())
  await t.rejects(decryptKeys(keys, ''), /pass its --backup-password-file/)
  writeFileSync(passwordFile, 'wrong')
  await t.rejects(decryptKeys(keys, passwordFile), /is wrong, or the archive is damaged/)
  writeFileSync(passwordFile, '\n')
  await t.rejects(take(at(2), { keysDir, passwordFile }), /holds no password/)
})

test("a backup's key archive has mode 0600 and is deleted with its backup", async (t) => {
  const { dir, location, take, names } = folder(t)
  const keysDir = join(temporaryDir(t), 'keys')
  await take(at(1), { keysDir })
  t.same(names(), namesOf(at(1)), 'there are no keys yet')
  mkdirSync(join(keysDir, 'front-proxy'), { recursive: true })
  writeFileSync(join(keysDir, 'front-proxy/ca.key'), 'secret', { mode: 0o644 })
  for (const minute of [2, 3]) await take(at(minute), { keysDir, keep: 1 })
  const archive = keysName(backupName(at(3)))
  t.same(names(), [backupName(at(3)), archive])
  t.equal(statSync(join(dir, archive)).mode & 0o777, 0o600)
  const keys = await newestKeys(location)
  const restored = temporaryDir(t)
  await unpackKeys(keys, restored)
  t.equal(readFileSync(join(restored, 'front-proxy/ca.key'), 'utf8'), 'secret')
  t.equal(statSync(join(restored, 'front-proxy/ca.key')).mode & 0o777, 0o600)
  for (const bad of [keys.subarray(0, 515), Buffer.alloc(2048, 'no tar'), Buffer.of()]) {
    await t.rejects(unpackKeys(bad, restored), /the archive of the keys is damaged/)
  }
})

test("an S3 bucket's URL comes from flags first, then from AWS environment variables", (t) => {
  t.same(s3Address('s3://my-bucket/a//b/', '', '', {}), {
    bucket: 'my-bucket',
    prefix: 'a/b/',
    region: 'us-east-1',
    bucketUrl: 'https://my-bucket.s3.us-east-1.amazonaws.com',
  })
  const dotted = s3Address('s3://my.bucket', '', '', { AWS_REGION: 'eu-west-1' })
  t.equal(dotted.bucketUrl, 'https://s3.eu-west-1.amazonaws.com/my.bucket')
  const env = { AWS_ENDPOINT_URL: 'http://203.0.113.1:9000/', AWS_REGION: 'one' }
  t.equal(s3Address('s3://abc', '', '', env).bucketUrl, 'http://203.0.113.1:9000/abc')
  const flagged = s3Address('s3://abc', 'https://203.0.113.2', 'two', env)
  t.match(flagged, { region: 'two', bucketUrl: 'https://203.0.113.2/abc' })
  t.throws(() => s3Address('s3://id:secret@abc', '', '', {}), /only the name of a bucket/)
  t.throws(() => s3Address('s3://abc/../def', '', '', {}), /cannot have the parts/)
  t.throws(() => s3Address('s3://abc', 'https://id:secret@203.0.113.1', '', {}), /without cred/)
  t.end()
})

test('S3 credentials come from environment variables, or else from ~/.aws/credentials', async (t) => {
  const HOME = temporaryDir(t)
  await t.rejects(readCredentials({ HOME }), /S3 needs AWS_ACCESS_KEY_ID .* no such file/)
  mkdirSync(join(HOME, '.aws'))
  const profile = (name: string): string =>
    `[${name}]\r\n# a comment\r\naws_access_key_id = ${name}-id\r\naws_secret_access_key=a/b+c=\r\n`
  writeFileSync(join(HOME, '.aws/credentials'), profile('default') + profile('other'))
  const found = { accessKeyId: 'default-id', secretAccessKey: 'a/b+c=', sessionToken: '' }
  t.same(await readCredentials({ HOME }), found)
  t.match(await readCredentials({ HOME, AWS_PROFILE: 'other' }), { accessKeyId: 'other-id' })
  await t.rejects(readCredentials({ HOME, AWS_PROFILE: 'none' }), /no keys in the profile \[none]/)
  const quoted = `[default]\naws_access_key_id = "default-id"\naws_secret_access_key='a/b+c='\n`
  writeFileSync(join(HOME, '.aws/credentials'), quoted)
  t.same(await readCredentials({ HOME }), found, 'quotes are no part of a key')
  const half = { HOME, AWS_ACCESS_KEY_ID: 'id', AWS_SESSION_TOKEN: 'token' }
  await t.rejects(readCredentials(half), /only one of them is set/)
  const set = await readCredentials({ ...half, AWS_SECRET_ACCESS_KEY: 'secret' })
  t.same(set, { accessKeyId: 'id', secretAccessKey: 'secret', sessionToken: 'token' })
})
