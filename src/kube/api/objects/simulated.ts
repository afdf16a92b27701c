import { NANO, parseQuantity } from '../quantity.ts'

/** The label, with the value `true`, of a Node whose containers are only simulated. */
export const SIMULATED_LABEL = 'keelson.io/simulated'

/** The prefix of the annotations that say how a simulated pod behaves. */
export const SIMULATED_PREFIX = 'simulated.keelson.io/'

const USAGE_MAX = 2 ** 60

/** The cores or bytes that an annotation makes a simulated pod use. Undefined if malformed. */
export function parseUsage(text: string): number | undefined {
  const amount = Number(parseQuantity(text)?.nano) / Number(NANO)
  return amount >= 0 && amount <= USAGE_MAX ? amount : undefined
}
