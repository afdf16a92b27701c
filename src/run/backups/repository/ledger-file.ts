import { readAll, type Place } from '../../../backup/archive/index.ts'
import { encodeJson } from '../../../base/index.ts'
import { parseLedger, type Ledger } from './ledger.ts'

const LEDGER_FILE = 'verified.json'

/** An empty one if the place has none. */
export async function readLedger(place: Place): Promise<Ledger> {
  const part = await place.readPart(LEDGER_FILE, 0, Infinity)
  return parseLedger(part === undefined ? '' : (await readAll(part.stream)).toString())
}

/** Reads it afresh, so that another process loses its change only within one round trip. */
export async function changeLedger(
  place: Place,
  change: (ledger: Ledger) => Partial<Ledger>,
): Promise<Ledger> {
  const before = await readLedger(place)
  const ledger = { ...before, ...change(before) }
  if (JSON.stringify(ledger) === JSON.stringify(before)) return ledger
  const write = (): Promise<void> => place.write(LEDGER_FILE, [encodeJson(ledger)])
  await write().catch(async (error: unknown) => {
    // A process that was killed may have left its file in the way.
    const left = (await place.unfinished()).find(({ name }) => name === LEDGER_FILE)
    if (left === undefined) throw error
    await left.discard()
    await write()
  })
  return ledger
}
