// The last placement of each volume in which this node has had a part, on its disk. After a restore
// of the store, these records lead from the node that the store names to the one with the files.
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { encodeJson, parseRecord } from '../../../../base/index.ts'
import { hasCode, ifExists, makeFolder, replaceFile } from '../../../../os/index.ts'
import { isId } from '../volume-folder-store.ts'
import { RECORDS_DIR } from '../names.ts'
import type { LocalVolumeStorage } from '../storage.ts'
import type { LastActedVolumePlacement } from './state.ts'

export type { LastActedVolumePlacement } from './state.ts'

/** Makes room for records on a full disk, since a volume cannot move away without one. */
const RESERVE = '.reserve'
const RESERVE_BYTES = 1 << 20

export async function readRecord(
  storage: LocalVolumeStorage,
  id: string,
): Promise<LastActedVolumePlacement | undefined> {
  const record = parseRecord((await ifExists(readFile(fileOf(storage, id), 'utf8'))) ?? '')
  return record as LastActedVolumePlacement | undefined
}

/** Undefined removes the record. */
export async function writeRecord(
  storage: LocalVolumeStorage,
  id: string,
  record: LastActedVolumePlacement | undefined,
): Promise<void> {
  const file = fileOf(storage, id)
  if (record === undefined) return rm(file, { force: true })
  await makeFolder(dirname(file))
  const reserve = join(dirname(file), RESERVE)
  try {
    await replaceFile(file, encodeJson(record))
  } catch (error) {
    if (!hasCode(error, 'ENOSPC')) throw error
    await rm(reserve, { force: true })
    return replaceFile(file, encodeJson(record))
  }
  if (existsSync(reserve)) return
  await writeFile(reserve, randomBytes(RESERVE_BYTES)).catch(() => rm(reserve, { force: true }))
}

/** Also those of volumes that this node has given up, or that the store no longer knows. */
export async function listRecords(
  storage: LocalVolumeStorage,
): Promise<readonly LastActedVolumePlacement[]> {
  const names = (await ifExists(readdir(join(storage.dir, RECORDS_DIR)))) ?? []
  const records = await Promise.all(names.filter(isId).map((id) => readRecord(storage, id)))
  return records.filter((one) => one !== undefined)
}

function fileOf({ dir }: LocalVolumeStorage, id: string): string {
  if (!isId(id)) throw new Error(`${JSON.stringify(id)} is not a valid id`)
  return join(dir, RECORDS_DIR, id)
}
