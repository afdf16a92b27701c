/** The worker thread of `background-puts.ts`. */
import { parentPort, workerData } from 'node:worker_threads'
import { openLoop } from '../../index.ts'
import { http2Engine } from '../../../../src/rpc/http2/index.ts'
import { CallTally } from './call-tally.ts'
import { PutLoad } from './put-load.ts'
import type { PutReport, PutTask } from './background-puts.ts'

const { keys, ms, rate, urls, valueBytes } = workerData as PutTask
const channels = urls.map((url) => http2Engine.connect(url))
const load = new PutLoad(channels, keys, valueBytes)
const tally = new CallTally()
await openLoop(() => load.put(tally), rate, { ms, stop: new AbortController().signal })
for (const channel of channels) channel.close()
const report: PutReport = {
  answered: tally.answered,
  medianMs: tally.quantileMs(0.5),
  p99Ms: tally.quantileMs(0.99),
  longestMs: tally.longestMs,
  errors: tally.errors,
  known: load.known,
}
// oxlint-disable-next-line unicorn/require-post-message-target-origin -- no window
parentPort?.postMessage(report)
