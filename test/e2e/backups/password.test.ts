// One password opens a whole backup. Each try of a password is slow, so `npm test` leaves this out.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { changePassword } from '../../../src/machines/backups/change-password.ts'
import { backupName, checksumOf, decryptSnapshot } from '../../../src/store/backup/archive/index.ts'
import { isEncrypted } from '../../../src/store/backup/archive/index.ts'
import { addBackup, openPlace, type StoreMoment } from '../../../src/store/backup/archive/index.ts'
import { readChainKey, writeChainStart } from '../../../src/store/backup/changes/chain-start.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { at, NEVER, order, summed } from '../../store/snapshot/snapshot-files.ts'

/** It has the magic number of a snapshot, by which a password is known to fit. */
const SNAPSHOT = summed(4096, Buffer.from('edda0ced', 'hex'))
const START = { revision: 1, revisionTime: 0, index: 0, time: 0 }

function folder(t: Test) {
  const [url, files] = [temporaryDir(t), temporaryDir(t)]
  const place = openPlace({ url, s3Endpoint: '', s3Region: '' }, {})
  const fileOf = (password: string): string => {
    writeFileSync(join(files, password), password)
    return join(files, password)
  }
  const begin = (origin: StoreMoment, password: string) =>
    writeChainStart(
      place,
      { snapshot: backupName(origin), start: START, appliedIndex: 1 },
      password,
    )
  const add = (origin: StoreMoment, password?: string) =>
    addBackup(
      place,
      order(origin, { passwordFile: password && fileOf(password) }),
      [SNAPSHOT],
      NEVER,
    )
  const snapshots = () => readdirSync(url).filter((name) => name.endsWith('.db'))
  return { url, place, fileOf, begin, add, snapshots }
}

void test('a password encrypts the snapshot, and a member without it saves nothing', async (t) => {
  const { url, add, snapshots } = folder(t)
  const { name } = await add(at(1), 'secret')
  t.ok(isEncrypted(readFileSync(join(url, name))))
  await t.rejects(add(at(2)), /nothing was saved: the backups in .* are encrypted/)
  t.same(snapshots(), [name])

  const mixed = folder(t)
  await mixed.add(at(1))
  await mixed.add(at(2), 'secret')
  await t.resolves(mixed.add(at(3)), 'an encrypted backup by hand does not stop a plain schedule')
})

void test('a backup is given up if its chain has another password', async (t) => {
  const { url, place, fileOf, begin, add, snapshots } = folder(t)
  await begin(at(1), 'old')
  await t.rejects(add(at(1), 'new'), /the password has changed during the backup/)
  async function* overtaken(): AsyncGenerator<Uint8Array> {
    yield SNAPSHOT
    const choice = { to: url, passwordFile: fileOf('old'), newPasswordFile: fileOf('new') }
    await changePassword(undefined, choice, { tell: () => {}, signal: NEVER })
  }
  const withOld = order(at(1), { passwordFile: fileOf('old') })
  await t.rejects(addBackup(place, withOld, overtaken(), NEVER), /the password has changed/)
  t.same(snapshots(), [])
})

void test('one password opens a whole backup after its change was interrupted', async (t) => {
  const { url, place, fileOf, begin, add } = folder(t)
  const chain = await begin(at(1), 'old')
  await add(at(1), 'old')
  const choice = { to: url, passwordFile: fileOf('old'), newPasswordFile: fileOf('new') }
  const opensAll = (password: string): Promise<unknown> => {
    const snapshot = checksumOf(decryptSnapshot(place, chain.snapshot, password))
    return Promise.all([snapshot, readChainKey(place, chain, password)])
  }
  for (const steps of [0, 1]) {
    let left = steps
    const tell = (): void => {
      if (left-- === 0) throw new Error('killed')
    }
    await t.rejects(changePassword(undefined, choice, { tell, signal: NEVER }), /not complete/)
    await t.resolves(Promise.any(['old', 'new'].map(opensAll)), `after ${steps} files`)
  }
  await changePassword(undefined, choice, { tell: () => {}, signal: NEVER })
  await t.resolves(opensAll('new'))
  t.same(
    readdirSync(url).filter((name) => name.endsWith('.new-password')),
    [],
  )
})
