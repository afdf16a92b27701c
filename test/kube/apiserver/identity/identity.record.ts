import { setTimeout as wait } from 'node:timers/promises'
import { startOracle } from '../../differential/oracle.ts'
import { writeRecording } from '../../differential/recording.ts'
import { NODE_RECORDING, nodeCases } from './node-cases.ts'
import { linesOf } from './stage.ts'
import { TOKEN_RECORDING, tokenCases } from './token-cases.ts'

/** kube-apiserver's plugins and authorizers read informers, whose progress no request shows. */
const SETTLE_MS = 500

for (const [path, cases] of [
  [TOKEN_RECORDING, tokenCases],
  [NODE_RECORDING, nodeCases],
] as const) {
  const oracle = await startOracle()
  try {
    writeRecording(path, await linesOf(cases, { ...oracle, settle: () => wait(SETTLE_MS) }))
  } finally {
    await oracle.stop()
  }
}
