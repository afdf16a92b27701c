/**
 * The load generator's process. It reads a {@link LoadSpec} from its argument, notifies its parent
 * when the warm-up is over, and prints its `LoadFigures`.
 */
import { errorText } from '../../../src/base/index.ts'
import { keepAliveCalls } from './lease-load.ts'
import type { LoadSpec } from './load-spec.ts'
import { UNARY_LOADS } from './loads.ts'
import { closedLoop, openLoop, type Call, type Span } from './pace.ts'
import { Tally, type LoadFigures } from './tally.ts'
import { unaryCalls } from './unary-load.ts'
import { watchCalls } from './watch-load.ts'

const EXIT_FAILED = 1

async function run(spec: LoadSpec): Promise<LoadFigures> {
  const stop = new AbortController()
  process.once('message', () => stop.abort())
  let tally = new Tally()
  const call = await open(spec, (ms) => tally.add(ms))
  await drive(call, spec, { ms: spec.warmMs, stop: stop.signal })
  process.send?.('begin')
  tally = new Tally()
  await drive(call, spec, { ms: spec.measureMs, stop: stop.signal })
  return tally.figures()
}

function open(spec: LoadSpec, took: (ms: number) => void): Promise<Call> | Call {
  const { endpoint, kind, pace } = spec
  switch (kind) {
    case 'watch event':
      return watchCalls(endpoint, took)
    case 'lease keep-alive':
      if (!('inFlight' in pace)) throw new Error('the keep-alive load needs a closed loop')
      return keepAliveCalls(endpoint, pace.inFlight, took)
    default:
      return unaryCalls(UNARY_LOADS[kind], spec, took)
  }
}

function drive(call: Call, { pace }: LoadSpec, span: Span): Promise<void> {
  return 'rate' in pace ? openLoop(call, pace.rate, span) : closedLoop(call, pace.inFlight, span)
}

/** Prints the error for the parent to report, and exits. */
function fail(error: unknown): void {
  process.stderr.write(errorText(error), () => process.exit(EXIT_FAILED))
}

// A call can fail while nothing awaits it, as in an open loop.
process.once('unhandledRejection', fail)
const spec = JSON.parse(process.argv[2] ?? '') as LoadSpec
// Exiting closes the connections.
const print = (figures: LoadFigures): void =>
  void process.stdout.write(JSON.stringify(figures), () => process.exit())
await run(spec).then(print, fail)
