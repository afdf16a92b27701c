import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { backupName } from '../../../src/store/backup/archive/catalog.ts'
import {
  listBackups,
  openPlace,
  surveyBackups,
  takeBackup,
} from '../../../src/store/backup/archive/index.ts'
import { readAll } from '../../../src/store/backup/archive/place.ts'
import { connect } from '../../../src/client/index.ts'
import * as engine from '../../../src/kube/addons/local-volumes/backups/restic.ts'
import { findProgram, freePort } from '../../../src/os/index.ts'
import {
  prepareRepository,
  repositoryAt,
} from '../../../src/machines/backups/repository/repository.ts'
import { askServer } from '../../../src/machines/backups/service-check.ts'
import { at, inPieces, NEVER, order, summed } from '../../store/snapshot/snapshot-files.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { present } from '../../harness/values.ts'
import { startUp } from '../../harness/up.ts'
import { S3_SERVERS, startS3Server, withoutS3 } from './s3-server.ts'

const MIB = 1024 * 1024

for (const server of S3_SERVERS) {
  const title = `backups are written to and read from the S3 server of ${server}`
  void test(title, { skip: withoutS3(server) }, (t) => tryServer(t, server))
}

async function tryServer(t: Test, server: (typeof S3_SERVERS)[number]): Promise<void> {
  const { dir, env, s3Endpoint } = await startS3Server(t, server)
  const open = (url: string, more = {}) =>
    openPlace({ url, s3Endpoint, s3Region: 'test-1' }, { ...env, ...more })

  await t.test('S3 errors name a wrong signature or a missing bucket', async (t) => {
    const wrong = open('s3://bucket', { AWS_SECRET_ACCESS_KEY: 'wrong' })
    await t.rejects(wrong.list(), /GET s3:..bucket.: 403 SignatureDoesNotMatch/)
    await t.rejects(open('s3://missing').list(), /404 NoSuchBucket/)
  })

  await t.test('settings set checks a new backup location against the S3 server', async (t) => {
    const ask = (url: string, at = s3Endpoint) =>
      askServer({ url, s3Endpoint: at, s3Region: 'test-1' }, env)
    t.equal(await ask('s3://bucket'), undefined)
    await t.rejects(ask('s3://missing'), /backup-to: .*NoSuchBucket/)
    t.match(await ask('s3://bucket', `http://127.0.0.1:${await freePort()}`), /cannot reach/)
  })

  const lacks = findProgram('restic') === undefined && 'NOT TRIED: there is no restic'
  await t.test(
    "restic stores volume backups under the S3 prefix of the store's backups",
    { skip: lacks },
    async (t) => {
      const cwd = temporaryDir(t)
      writeFileSync(join(cwd, 'password'), 'correct horse')
      writeFileSync(join(cwd, 'data'), 'rows')
      const location = { url: 's3://bucket/prod', s3Endpoint, s3Region: 'test-1' }
      const repository = await repositoryAt(location, join(cwd, 'password'), env)
      await prepareRepository(repository, NEVER)
      const tags = engine.tagsFor({
        backup: 'b',
        volume: 'v',
        claim: '',
        group: ['v', 'w'],
        time: 1,
      })
      await engine.restic(repository, ['backup', ...tags, 'data'], { cwd })
      t.match(await engine.listSaved(repository), [{ backup: 'b', volume: 'v', group: ['v', 'w'] }])
      t.match(await open(`${location.url}/volumes`).list(), [{ name: 'config' }])
      t.same(await listBackups(open(location.url)), [], "it is none of the store's backups")
      const wrong = prepareRepository({ ...repository, password: 'wrong' }, NEVER)
      await t.rejects(wrong, /wrong password/)
    },
  )

  await t.test(
    'large backups use S3 multipart uploads, and a failed upload is aborted',
    async (t) => {
      const place = open("s3://bucket/a b+c&(é)'/parts")
      t.same(await place.unfinished(), [], 'before its first one, rclone answers 404')
      for (const [minute, bytes] of [16 * MIB - 32, 9 * MIB].entries()) {
        const file = summed(bytes, `file ${minute}`)
        const taken = await takeBackup(place, order(at(minute)), inPieces(file, 100_000), NEVER)
        t.same(taken.warnings, [])
        t.ok(file.equals(await readAll(place.read(backupName(at(minute))))))
      }
      async function* broken(): AsyncGenerator<Uint8Array> {
        yield Buffer.alloc(9 * MIB)
        // MinIO lists no uploads by prefix, and deletes abandoned ones itself.
        if (server === 'minio') return
        t.match(await place.unfinished(), [{ name: backupName(at(2)) }], 'the upload has begun')
      }
      await t.rejects(
        takeBackup(place, order(at(2)), broken(), NEVER),
        /the snapshot was interrupted/,
      )
      t.same(await place.unfinished(), [])
      t.same(
        (await listBackups(place)).map(({ bytes }) => bytes),
        [16 * MIB, 9 * MIB + 32],
      )
    },
  )

  await t.test(
    'in S3, old backups and abandoned uploads are deleted, and a damaged backup is detected',
    async (t) => {
      const place = open('s3://bucket/kept')
      const begun = new Promise<void>((resolve) => {
        async function* endless(): AsyncGenerator<Uint8Array> {
          yield Buffer.alloc(8 * MIB)
          await new Promise(() => resolve())
        }
        void place.write(backupName(at(-600, { revision: 1 })), endless())
      })
      await begun
      await open('s3://bucket/kept/below').write(backupName(at(0)), [summed(512)])
      for (const minute of [1, 2, 3])
        await takeBackup(place, order(at(minute)), [summed(512)], NEVER)
      t.same(
        (await listBackups(place)).map(({ time }) => time),
        [at(2).time, at(3).time],
      )
      t.same(await place.unfinished(), [])
      t.equal((await open('s3://bucket/kept/below').list()).length, 1, 'another prefix stays')
      await place.write(backupName(at(3)), [summed(512).fill('x', 5, 6)])
      const survey = await surveyBackups(place, at(4), undefined)
      t.match(survey, { newest: { time: at(2).time }, damaged: [backupName(at(3))] })
    },
  )

  await t.test(
    'keelson up saves backups to S3, and the snapshot commands and --restore read them',
    async (t) => {
      const url = 's3://bucket/cluster'
      const flags = ['--no-objects', '--members=1', `--backup-s3-endpoint=${s3Endpoint}`]
      const wrong = [
        'up',
        '--offline',
        `--data-dir=${dir}/never`,
        ...flags,
        '--backup-to=s3://missing',
      ]
      t.match(await keelson(t, wrong, { env }), { code: 1, err: /--backup-to: .*NoSuchBucket/ })
      const scheduled = [...flags, `--backup-to=${url}`, '--backup-schedule=1s']
      const first = await startUp(t, join(dir, 'first'), scheduled, { env })
      const client = connect({ endpoints: first.endpoints })
      const { revision } = await client.put('greeting', 'hello')
      client.close()
      const newest = async () => (await listBackups(open(url))).at(-1)
      await until('it is saved', async () => ((await newest())?.origin?.revision ?? 0) >= revision)
      await first.program.end('SIGINT')

      const file = `${url}/${present(await newest()).name}`
      const options = { env: { ...env, AWS_ENDPOINT_URL: s3Endpoint, TMPDIR: join(dir, 'tmp') } }
      mkdirSync(options.env.TMPDIR)
      const snapshot = (...args: string[]) => keelson(t, ['snapshot', ...args], options)
      t.match(await snapshot('list', url, '--verify'), { code: 0, out: /Z-r\d+\.db, .*, ok\n$/ })
      t.match(JSON.parse((await snapshot('status', file, '-w=json')).out), { revision })
      t.match(await snapshot('restore', file, `--data-dir=${dir}/lone`), { code: 0 })
      t.ok(existsSync(join(dir, 'lone/member')))
      const plain = await readAll(open(url).read(present(await newest()).name))
      await open('s3://bucket/other').write('etcd-snapshot-1', [plain])
      t.match(await snapshot('status', 's3://bucket/other/etcd-snapshot-1'), { code: 0 })
      t.match(await snapshot('status', `${url}/none.db`), { code: 1, err: /404 NoSuchKey/ })
      t.same(readdirSync(options.env.TMPDIR), [], 'no download stays')

      const second = await startUp(t, join(dir, 'second'), [...flags, `--restore=${url}`], { env })
      t.match(second.program.stderr, `restoring ${file}`)
      const got = await keelson(t, ['get', 'greeting', `--endpoints=${second.endpoints.join()}`])
      t.equal(got.out, 'greeting\nhello\n')
    },
  )
}
