// Reports of the store's load, for the tests of their checks and views.
import { codec, type Init, type LoadResponse } from '../../../src/proto/index.ts'
import type { ClientLoad, LoadSeries } from '../../../src/proto/index.ts'

const STEP_SECONDS = 5
const STEPS = 12

/** A report of the last minute. Encoding it fills in the fields that are not given. */
export function loadReport(fields: Init<LoadResponse>): LoadResponse {
  const report = codec('keelson.load.LoadResponse')
  const period = { coveredMs: 60_000, stepMs: STEP_SECONDS * 1000 }
  return report.decode(report.encode({ ...period, ...fields }))
}

/** These amounts a second in the last `seconds`. The step under way has just begun. */
export function seriesOf(
  rates: Partial<Record<keyof LoadSeries, number>>,
  seconds: number = 60,
): Init<LoadSeries> {
  const values = (rate = 0): number[] => [
    ...Array.from({ length: STEPS }, (_, step) =>
      (STEPS - step) * STEP_SECONDS <= seconds ? rate * STEP_SECONDS : 0,
    ),
    0,
  ]
  const { requests, bytes, busyMicros, events, cost = 1000 } = rates
  return {
    requests: values(requests),
    bytes: values(bytes),
    busyMicros: values(busyMicros),
    events: values(events),
    cost: values(cost),
  }
}

/** A client with one connection, which uses this prefix. */
export function clientOf(
  user: string,
  prefix: Uint8Array | string,
  series: Init<LoadSeries>,
): Init<ClientLoad> {
  const connection = { peer: '10.0.0.7:4100', member: 'm1', agent: 'job/1' }
  const connections = [{ ...connection, prefix: Buffer.from(prefix) }]
  return { user, address: '10.0.0.7', counts: { watchers: 3000 }, series, connections }
}
