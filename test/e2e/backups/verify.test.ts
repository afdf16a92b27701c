// Rounds of checks on a folder with a real repository, in which one file at a time is damaged.
import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { rmSync, statSync, writeFileSync } from 'node:fs'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { backupName, openPlace } from '../../../src/store/backup/archive/index.ts'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { saveVolumes } from '../../../src/kube/addons/local-volumes/backups/transfer.ts'
import { openStorage } from '../../../src/kube/addons/local-volumes/storage.ts'
import { findProgram, realClock } from '../../../src/os/index.ts'
import { proveRepaired, repairIfNeeded } from '../../../src/machines/backups/repository/repair.ts'
import {
  prepareRepository,
  repositoryForNodes,
} from '../../../src/machines/backups/repository/repository.ts'
import { listSaved, restic } from '../../../src/kube/addons/local-volumes/backups/restic.ts'
import { PersistentVolume } from '../../../src/kube/api/generated/core.ts'
import {
  affinityTo,
  LOCAL_DRIVER,
  VOLUME_MARKS,
} from '../../../src/kube/api/objects/local-volumes.ts'
import { savedOf } from '../../../src/kube/api/objects/volume-backup.ts'
import { changeLedger } from '../../../src/store/backup/verify/ledger-file.ts'
import { markVolumes } from '../../../src/machines/backups/volumes/marks.ts'
import { ResticRestServer } from '../../../src/machines/backups/volumes/restic-rest-server.ts'
import { restUrl } from '../../../src/kube/addons/local-volumes/backups/backup-connection-relay.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { at, NEVER as signal, STORE, summed } from '../../store/snapshot/snapshot-files.ts'
import { placeProofOf } from '../../../src/store/backup/verify/status.ts'
import { verifyPlace } from '../../../src/machines/backups/verify/verify-place.ts'

const skip = findProgram('restic') === undefined && 'NOT TRIED: there is no restic'
const tell = (): void => {}

void test(
  'backup verification finds damage in a volume repository, and repair fixes it',
  { skip },
  async (t) => {
    const dir = temporaryDir(t)
    const url = join(dir, 'place')
    const scratch = join(dir, 'scratch')
    const repository = { url: join(url, 'volumes'), password: 'correct horse' }
    const bench = { repository, scratch, signal }
    const deps = { clock: realClock, log: SILENT_LOG }
    const storage = await openStorage({ nodeName: 'a', dir: join(dir, 'driver'), deps })
    await storage.volumes.create('db', async (data) => {
      mkdirSync(data)
      writeFileSync(join(data, 'table'), randomBytes(200_000))
      return { capacityBytes: 1 }
    })
    await prepareRepository(repository, signal)
    const { id: repositoryId } = await repositoryForNodes(repository, signal)
    const save = (backup: string, via?: string) => {
      const host = {
        storage,
        signal,
        pods: () => [],
        isRunning: async () => true,
        runHook: async () => undefined,
      }
      return saveVolumes(host, {
        type: 'save',
        id: backup,
        backup,
        volumes: ['db'],
        repository: { ...repository, ...(via && { via }) },
        repositoryId,
      })
    }
    const location = { url, s3Endpoint: '', s3Region: '' }
    const place = openPlace(location, {})
    const verify = (more: Partial<Parameters<typeof verifyPlace>[0]> = {}) =>
      verifyPlace({ ...bench, location, passwordFile: '', tell, ...more })
    await save('first')
    t.match(await verify(), {
      checks: [{ subject: 'db', outcome: 'proven' }],
      damage: { length: 0 },
    })
    t.same(readdirSync(scratch), [])
    cpSync(url, join(dir, 'intact'), { recursive: true })
    const fromIntact = (title: string, check: (t: Test) => Promise<unknown>) =>
      t.test(title, async (t) => {
        rmSync(url, { recursive: true })
        cpSync(join(dir, 'intact'), url, { recursive: true })
        await check(t)
      })
    const largestIn = (type: string): string => {
      const folder = join(repository.url, type)
      const paths = readdirSync(folder, { recursive: true }).map((name) => join(folder, `${name}`))
      const files = paths.filter((path) => statSync(path).isFile())
      return files.toSorted((a, b) => statSync(a).size - statSync(b).size).at(-1) ?? ''
    }
    const flip = (file: string): void => {
      const bytes = readFileSync(file)
      bytes.writeUInt8(bytes.readUInt8(100) ^ 1, 100)
      chmodSync(file, 0o600)
      writeFileSync(file, bytes)
    }

    const faults = [
      ['a flipped byte in a pack', () => flip(largestIn('data')), /data.* has changed/],
      ['a flipped byte in the index', () => flip(largestIn('index')), /index.* has changed/],
      [
        'a flipped byte in a snapshot',
        () => flip(largestIn('snapshots')),
        /snapshots.* has changed/,
      ],
      ['a missing index', () => rmSync(largestIn('index')), /lacks parts of some snapshots/],
    ] as const
    for (const [title, damage, text] of faults) {
      await fromIntact(`${title} is found, and the next backup is intact`, async (t) => {
        damage()
        const found = await verify()
        t.match(found.damage[0]?.text, text)
        t.notOk(found.checks.some(({ outcome }) => outcome !== 'damaged'))
        t.ok(await repairIfNeeded(bench, tell))
        await save('second')
        t.equal((await proveRepaired(bench, 'second')).size, 0)
        t.match(await verify(), { checks: [{ backup: 'second', outcome: 'proven' }] })
      })
    }

    const intact = join(dir, 'intact/volumes')
    const all = readdirSync(intact, { recursive: true }).map(String)
    for (const name of all.filter((one) => statSync(join(intact, one)).isFile())) {
      for (const [fault, damage] of Object.entries({
        'has a flipped byte': flip,
        'is missing': rmSync,
      })) {
        await fromIntact(
          `verification reports damage if a file in ${name.split('/')[0]} ${fault}`,
          async (t) => {
            damage(join(repository.url, name))
            t.ok(placeProofOf(url, await verify(), STORE).damaged > 0)
          },
        )
      }
    }

    await fromIntact('a missing config is found at a place that was never verified', async (t) => {
      rmSync(join(url, 'verified.json'))
      rmSync(join(repository.url, 'config'))
      await place.write(backupName(at(0)), [summed(512)])
      t.match((await verify({ repository: undefined })).damage, [{ text: /config is missing/ }])
    })

    await fromIntact('a missing snapshot is reported until the next backup', async (t) => {
      await place.write(backupName(at(0)), [summed(512)])
      await save(backupName(at(0)))
      await verify()
      await restic(repository, ['forget', (await listSaved(repository))[1]?.id ?? ''])
      await verify()
      t.match((await verify()).damage, [
        { text: /is missing, and it held a volume of the backup keelson-/ },
      ])
      t.ok(await repairIfNeeded(bench, tell))
      t.same((await verify()).damage, [])
    })

    await fromIntact('a damaged snapshot is no longer reported once it is forgotten', async (t) => {
      await place.write(backupName(at(0)), [summed(512)])
      await save(backupName(at(0)))
      await verify()
      const id = (await listSaved(repository))[1]?.id ?? ''
      await changeLedger(place, ({ proofs }) => ({
        proofs: { ...proofs, [id]: { volume: 'db', time: Date.now(), damage: 'torn' } },
      }))
      await restic(repository, ['forget', id])
      t.same((await verify()).damage, [])
    })

    await fromIntact(
      "a volume's backup annotation names an older backup only if the newer one is deleted",
      async (t) => {
        const annotations: Record<string, string> = {}
        const spec = {
          csi: { driver: LOCAL_DRIVER, volumeHandle: 'db' },
          nodeAffinity: affinityTo('a'),
        }
        const object = { ...PersistentVolume, metadata: { name: 'db', annotations }, spec }
        const client = {
          list: async () => ({ items: [object] }),
          patch: async (_: unknown, __: unknown, patch: typeof object) => {
            annotations[VOLUME_MARKS.saved] = patch.metadata.annotations[VOLUME_MARKS.saved] ?? ''
          },
        }
        const mark = async (saved: Awaited<ReturnType<typeof listSaved>>) => {
          await markVolumes(client as never, { place: repository.url, saved }, bench)
          return savedOf(object as never)?.backup
        }
        const stale = await listSaved(repository)
        await save('second')
        const fresh = await listSaved(repository)
        t.equal(await mark(fresh), 'second')
        t.equal(await mark(stale), 'second')
        t.equal(await mark([]), 'second')
        await restic(repository, ['forget', fresh[1]?.id ?? ''])
        t.equal(await mark(stale), 'first')
      },
    )

    await fromIntact(
      'verification names a wrong password, and a damaged or missing repository config',
      async (t) => {
        const wrong = verify({ repository: { ...repository, password: 'wrong' } })
        await t.rejects(wrong, /^wrong password for/)
        t.match(await verify({ repository: undefined }), { checks: [{ outcome: 'unproven' }] })
        flip(join(repository.url, 'config'))
        t.match((await verify()).damage, [
          { text: /the file "config" or a key file of .* is damaged/ },
        ])
        rmSync(join(repository.url, 'config'))
        t.match((await verify()).damage, [{ text: /config is missing/ }])
        await t.rejects(prepareRepository(repository, signal), /the file "config" is missing/)
      },
    )

    await fromIntact('a backup of unchanged files takes few requests', async (t) => {
      const server = new ResticRestServer(repository, 'append')
      await once(server.http.listen(0, '127.0.0.1'), 'listening')
      t.teardown(() => server.close())
      const via = restUrl(`127.0.0.1:${(server.http.address() as AddressInfo).port}`, server.token)
      await save('second', via)
      const requests: string[] = []
      server.http.on('request', ({ method, url }) => requests.push(`${method} ${url}`))
      t.match(await save('third', via), [{ outcome: 'saved' }])
      t.notMatch(requests.join(), /GET .(data|index|snapshots).\w/, 'the cache has what is needed')
      t.ok(requests.length < 40, `${requests.length} requests`)
    })

    await fromIntact(
      'scheduled verification stays within backup-verify-budget, and runs once a day',
      async (t) => {
        const round = (budgetBytes: number) => verify({ schedule: { budgetBytes } })
        const small = await round(100_000)
        t.match(small.checks, [
          { outcome: 'unproven', message: /200 kB exceeds the setting backup-verify-budget/ },
        ])
        t.ok((small.ledger.spent?.bytes ?? Infinity) < 100_000)
        t.match(await round(300_000), { checks: [{ outcome: 'proven' }] }, 'it is still due')
        t.match(await round(1e9), { checks: { length: 0 }, files: 0 }, 'and only once a day')
      },
    )
  },
)

void test('verification reports a store backup that has a valid checksum but does not restore', async (t) => {
  const url = temporaryDir(t)
  const location = { url, s3Endpoint: '', s3Region: '' }
  const place = openPlace(location, {})
  const order = { location, repository: undefined, passwordFile: '', tell, signal }
  const verify = () => verifyPlace({ ...order, scratch: join(url, 'scratch') })
  await t.rejects(verify(), /holds no backup/)
  await place.write(backupName(at(0)), [summed(512).fill('x', 5, 6)])
  await place.write(backupName(at(1)), [summed(8192)])
  t.match(await verify(), {
    checks: [{ subject: 'store', backup: backupName(at(1)), outcome: 'damaged' }],
    damage: [{ file: backupName(at(0)) }],
  })
})
