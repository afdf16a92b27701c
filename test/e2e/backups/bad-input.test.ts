// One cluster with a schedule meets a changed password file, and places that do not answer.
import { once } from 'node:events'
import { copyFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test } from 'tap'
import { tryDecrypt } from '../../../src/store/backup/archive/index.ts'
import { idOf, listSaved } from '../../../src/kube/addons/local-volumes/backups/restic.ts'
import { findProgram, freePort } from '../../../src/os/index.ts'
import {
  prepareRepository,
  repositoryAt,
  withDerivedPassword,
} from '../../../src/machines/backups/repository/repository.ts'
import { NEVER } from '../../store/snapshot/snapshot-files.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { startUp } from '../../harness/up.ts'

const skip = findProgram('restic') === undefined && 'NOT TRIED: there is no restic'
const PATIENCE_MS = 120_000

void test(
  'backup commands handle wrong passwords and unreachable S3 servers',
  { skip },
  async (t) => {
    const dir = temporaryDir(t)
    const place = join(dir, 'backups')
    const dataDir = `--data-dir=${dir}/data`
    const file = join(dir, 'scheduled')
    for (const name of ['old', 'new', 'other']) writeFileSync(join(dir, name), `${name}\n`)
    copyFileSync(join(dir, 'old'), file)
    const schedule = [
      `--backup-to=${place}`,
      '--backup-schedule=10s',
      '--backup-keep=2',
      '--backup-keys',
      '--backup-volumes',
      `--backup-password-file=${file}`,
      '--backup-verify-budget=0',
    ]
    await startUp(t, join(dir, 'data'), ['--members=1', '--runtime=simulated', ...schedule])
    const filesOf = (suffix: string): string[] =>
      readdirSync(place).filter((name) => name.endsWith(suffix))
    const keyCount = (): number => {
      const keys = join(place, 'volumes/keys')
      return existsSync(keys) ? readdirSync(keys).length : 0
    }
    const repositoryWith = (password: string) => ({ url: join(place, 'volumes'), password })
    const opensArchive = async (password: string, name: string): Promise<boolean> =>
      (await tryDecrypt(readFileSync(join(place, name)), password)) !== undefined
    const opensVolumes = (password: string): Promise<boolean> =>
      idOf(repositoryWith(password), NEVER).then(Boolean, () => false)
    const status = async (): Promise<string> => (await keelson(t, ['status', dataDir])).out
    const changeFrom = (old: string): string[] => [
      'backup',
      'change-password',
      place,
      `--password-file=${join(dir, old)}`,
      `--new-password-file=${join(dir, 'new')}`,
    ]
    const hasBackups = (): boolean => filesOf('.db').length === 2 && keyCount() === 2
    await until('the schedule has taken two backups', hasBackups, PATIENCE_MS)

    await t.test(
      'with a wrong password, scheduled backups save nothing and delete nothing',
      async (t) => {
        copyFileSync(join(dir, 'other'), file)
        const hasFailed = async () =>
          /failure +backups .*(has failed|is missing)/.test(await status())
        await until('status reports the failure', hasFailed, PATIENCE_MS)
        // A backup that began with the old password writes this ledger last, and may still run.
        const saved = () => readdirSync(place).filter((name) => !name.includes('verified.json'))
        const before = saved()
        const manual = await keelson(t, [
          'backup',
          dataDir,
          `--to=${place}`,
          `--password-file=${file}`,
        ])
        t.match(manual, { code: 1, err: /nothing was saved: wrong password/ })
        t.same(saved(), before)
        t.equal(filesOf('.db').length, 2)
        for (const name of filesOf('.keys.tar')) t.ok(await opensArchive('old', name), name)
      },
    )

    await t.test(
      'a backup location that holds only key archives also rejects a wrong password',
      async (t) => {
        const url = join(dir, 'keys-only')
        const backUp = (password: string) =>
          keelson(t, ['backup', dataDir, `--to=${url}`, `--password-file=${join(dir, password)}`])
        t.match(await backUp('old'), { code: 0 })
        t.match(await backUp('other'), { code: 1, err: /nothing was saved: wrong password/ })
        const other = { url: join(url, 'volumes'), password: 'other' }
        await t.rejects(prepareRepository(other, NEVER), /wrong password for the backups/)
        t.equal(readdirSync(url).length, 2)
      },
    )

    await t.test(
      'backup change-password keeps every backup readable when killed, and can be rerun',
      async (t) => {
        t.match(await keelson(t, changeFrom('other')), {
          code: 1,
          err: /not changed: wrong password/,
        })
        const last = filesOf('.keys.tar').toSorted().at(-1) ?? ''
        const steps = ['new key of the nodes', `encrypting ${last}`, 'old key of the nodes']
        for (const step of steps) {
          const program = startKeelson(t, changeFrom('old'))
          await until(step, () => program.stderr.includes(step), PATIENCE_MS)
          await program.end('SIGKILL')
          for (const name of filesOf('.keys.tar')) {
            const password = (await opensArchive('old', name)) ? 'old' : 'new'
            const isWhole = (await opensArchive(password, name)) && (await opensVolumes(password))
            t.ok(isWhole, `after a kill at "${step}", the ${password} password opens ${name}`)
          }
        }
        const done = await keelson(t, changeFrom('old'))
        t.match(done, { code: 0, out: /opens the volumes and the keys of 2 backups/ })
        const id = await idOf(repositoryWith('new'), NEVER)
        for (const password of ['old', 'new']) {
          const ofNodes = withDerivedPassword(repositoryWith(password), id).password
          t.equal(await opensVolumes(password), password === 'new')
          t.equal(
            await opensVolumes(ofNodes),
            password === 'new',
            `the nodes' ${password} password`,
          )
        }
        const verify = ['backup', 'verify', place, dataDir, `--password-file=${join(dir, 'new')}`]
        t.match(await keelson(t, verify), { code: 0 }, 'the removed keys are no damage')
        copyFileSync(join(dir, 'new'), file)
        await until(
          'the schedule goes on',
          async () => /ok +backups/.test(await status()),
          PATIENCE_MS,
        )
        copyFileSync(join(dir, 'other'), file)
      },
    )

    await t.test(
      'restore local checks the password of the volume backups before it restores anything',
      async (t) => {
        const url = join(dir, 'without-keys')
        await keelson(t, ['backup', dataDir, `--to=${url}`])
        await prepareRepository({ url: join(url, 'volumes'), password: 'old' }, NEVER)
        const flags = ['--offline', `--password-file=${dir}/other`, `--data-dir=${dir}/restored`]
        const ran = await keelson(t, ['restore', 'local', url, ...flags])
        t.match(ran, { code: 1, err: /nothing was restored: .* wrong password for the volumes/ })
        t.notOk(existsSync(join(dir, 'restored')))
      },
    )

    const env = {
      PATH: process.env['PATH'] ?? '',
      HOME: dir,
      AWS_ACCESS_KEY_ID: 'tester',
      AWS_SECRET_ACCESS_KEY: 'secret',
    }
    const url = 's3://bucket/prefix'
    let isSilent = true
    const server = createServer((socket) => {
      socket.on('error', () => undefined).unref()
      socket.once('data', () => {
        if (!isSilent)
          socket.end(
            'HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n<ListBucketResult></ListBucketResult>',
          )
      })
    })
    await once(server.listen(0, '127.0.0.1').unref(), 'listening')
    const silent = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const endpoints = { refuses: `http://127.0.0.1:${await freePort()}`, 'stays silent': silent }
    for (const [fault, endpoint] of Object.entries(endpoints)) {
      await t.test(
        `each backup command names the S3 endpoint if that server ${fault}`,
        async (t) => {
          const access = `--password-file=${file} ${dataDir}`
          const lines = [
            `backup --to=${url} ${dataDir}`,
            `backup --to=${url} ${access}`,
            `backup list ${url} ${dataDir}`,
            `backup verify ${url} ${access}`,
            `backup change-password ${url} --new-password-file=${dir}/new ${access}`,
            `volume backup ${url} ${access}`,
            `volume list ${url} ${access}`,
            `volume points shop/data --from=${url} ${access}`,
            `volume extract shop/data . --into=${dir}/extracted --from=${url} ${access}`,
            `restore claim shop/data --yes --from=${url} ${access}`,
            `restore namespace shop --yes --from=${url} ${access}`,
            `restore volumes ${url} ${access}`,
            `restore local ${url} --offline --data-dir=${dir}/never`,
            `rewind namespace/shop --yes --from-backup=${url} ${dataDir}`,
            `snapshot status ${url}/one.db`,
          ]
          const options = { env: { ...env, AWS_ENDPOINT_URL: endpoint } }
          const check = async (line: string): Promise<void> => {
            const ran = await keelson(t, line.split(' '), options)
            t.match(ran, { code: 1, err: `cannot reach ${endpoint}` }, line)
          }
          await Promise.all(lines.map(check))
        },
      )
    }

    await t.test(
      'restic is stopped if the S3 server stops responding after the first check',
      async (t) => {
        isSilent = false
        const repository = await repositoryAt({ url, s3Endpoint: silent, s3Region: '' }, file, env)
        isSilent = true
        await t.rejects(listSaved(repository), /cannot reach .*: no answer/)
      },
    )
  },
)
