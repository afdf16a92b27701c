// Which snapshot a restore takes from a place, and when it refuses to choose.
import { rmSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { backupName, openPlace, type StoreMoment } from '../../../src/store/backup/archive/index.ts'
import { stageSnapshot, takeSnapshot } from '../../../src/store/backup/changes/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { at, NEVER, order, summed } from '../snapshot/snapshot-files.ts'

const FILE = summed(4096)
const DAMAGED = Buffer.from(FILE).fill('x', 100, 101)

async function folder(t: Test, ...minutes: readonly number[]) {
  const dir = temporaryDir(t)
  const location = { url: dir, s3Endpoint: '', s3Region: '' }
  for (const minute of minutes) {
    const taken = { ...order(at(minute), { keep: 0 }), terms: [] }
    await takeSnapshot(openPlace(location, {}), taken, [FILE], NEVER)
  }
  const choose = async (url = dir): Promise<string> => {
    const source = { env: {}, passwordFile: '', tell: () => {}, signal: NEVER }
    const all = { ...source, location: { ...location, url } }
    return (await stageSnapshot(all, undefined, temporaryDir(t))).name
  }
  const addManual = (name: string, { time }: StoreMoment, bytes = FILE): void => {
    writeFileSync(join(dir, name), bytes)
    utimesSync(join(dir, name), time / 1000, time / 1000)
  }
  return { choose, addManual, pathOf: (minute: number) => join(dir, backupName(at(minute))) }
}

void test('a restore names both choices if a manual snapshot may be the newest', async (t) => {
  const { choose, addManual, pathOf } = await folder(t, 1)
  addManual('before.db', at(0))
  t.equal(await choose(), backupName(at(1)))
  addManual('after.db', at(2))
  await t.rejects(choose(), new RegExp(`after.db may be newer .* those, name ${pathOf(1)}$`))
  t.equal(await choose(pathOf(1)), backupName(at(1)))
})

void test('a restore does not pass over a damaged newest snapshot', async (t) => {
  const { choose, pathOf } = await folder(t, 1, 2, 3)
  for (const minute of [2, 3]) writeFileSync(pathOf(minute), DAMAGED)
  await t.rejects(choose(), new RegExp(`${pathOf(3)} is damaged.* name ${pathOf(1)}$`))
  writeFileSync(pathOf(1), DAMAGED)
  await t.rejects(choose(), /there is no intact backup before it/)

  const manual = await folder(t)
  manual.addManual('old.db', at(1))
  t.equal(await manual.choose(), 'old.db')
  manual.addManual('new.db', at(2), DAMAGED)
  await t.rejects(manual.choose(), /new.db is damaged.* name \S+old.db$/)
})

void test('a restore notices that the newest snapshot is missing', async (t) => {
  const { choose, pathOf } = await folder(t, 1, 2)
  rmSync(pathOf(2))
  const said = `last files of the backups are missing: .*${backupName(at(2))}.* name ${pathOf(1)}$`
  await t.rejects(choose(), new RegExp(said))
  t.equal(await choose(pathOf(1)), backupName(at(1)))
})
